"""Stock Redis clients, unchanged, with wringerd.

    clients_test.py WRINGERD

The program for a client connects, sets and gets, pipelines, runs a transaction,
iterates over keys, and expects errors. That for a web framework uses its cache
and its sessions. All are Debian packages, except the latest clients for Node.js and
the session store of Express: npm downloads what clients/package-lock.json names, so
only .ci/run, which sets WRINGER_REQUIRE_ALL_TOOLS, tests these.
"""
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent.parent
                       / "scripts" / "lib"))
# pylint: disable=wrong-import-position
from real_cluster import Node
from required_tools import all_required

WRINGERD = sys.argv.pop()
CLIENTS = pathlib.Path(__file__).resolve().parent / "clients"


def needs(*packages):
    """Skips a test if one of these Debian packages is missing, except in .ci/run."""
    missing = [name for name in packages if not os.path.exists("/usr/share/doc/" + name)]
    return unittest.skipIf(missing and not all_required(),
                           "needs Debian packages: apt-get install " + " ".join(missing))


class ClientsTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = folder.name
        self.node = Node(WRINGERD, self.folder + "/node")
        self.addCleanup(self.node.end, signal.SIGKILL)

    def run_client(self, *command):
        done = subprocess.run(
            [*command, "127.0.0.1", self.node.port], stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, text=True, timeout=600, check=False,
            env={**os.environ, "NODE_PATH": "/usr/share/nodejs"})
        self.assertEqual(done.returncode, 0, done.stdout)

    @needs("libhiredis-dev")
    def test_hiredis_client_works(self):
        program = self.folder + "/hiredis"
        subprocess.run(["gcc", "-Wall", "-Werror", CLIENTS / "hiredis.c", "-o",
                        program, "-lhiredis"], timeout=600, check=True)
        self.run_client(program)

    @needs("python3-redis")
    def test_redis_py_client_works(self):
        # Debian's Python has Debian's packages; another one may be in PATH.
        self.run_client("/usr/bin/python3", CLIENTS / "redis_py.py")

    @needs("nodejs", "node-redis")
    def test_node_redis_client_works(self):
        self.run_client("/usr/bin/node", CLIENTS / "node_redis.js")

    @needs("python3-django-redis")
    def test_django_cache_backend_works(self):
        self.run_client("/usr/bin/python3", CLIENTS / "django_cache.py")

    @needs("ruby-activesupport", "ruby-redis")
    def test_rails_cache_store_works(self):
        self.run_client("/usr/bin/ruby", CLIENTS / "rails_cache.rb")

    @unittest.skipUnless(all_required() or
                         os.path.exists("/usr/share/doc/ruby-redis-rack"),
                         "needs the package ruby-redis-rack, which only Debian 12 has")
    def test_rack_session_store_works(self):
        self.run_client("/usr/bin/ruby", CLIENTS / "rack_sessions.rb")

    @unittest.skipUnless(all_required(),
                         "npm would have to download ioredis: set WRINGER_REQUIRE_ALL_TOOLS=1")
    def test_latest_node_clients_and_express_session_store_work(self):
        # `import` looks for packages only next to the program.
        shutil.copytree(CLIENTS, self.folder, dirs_exist_ok=True)
        subprocess.run(["npm", "ci", "--silent"], cwd=self.folder, timeout=1200,
                       check=True)
        for program in ("ioredis.js", "node_redis.js", "express_sessions.mjs"):
            self.run_client("node", f"{self.folder}/{program}")


if __name__ == "__main__":
    unittest.main()
