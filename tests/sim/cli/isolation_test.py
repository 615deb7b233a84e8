"""Hostile guests, capsules and bundles cannot reach host files that they were not given (SECURITY.md).

    isolation_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import os
import pathlib
import re
import shutil
import socket
import stat
import subprocess
import sys
import unittest

import test_util
import images_test
from services_test import CHECK, HEAD, IDLE, command, file, guests

SECRET = "the secret of the host"
FAIL = "echo WRINGER always false it fails; " + IDLE
# Every name that the supervisor writes or reads.
OWN_NAMES = ["/.wringer/exchange/generated", "/.wringer/exchange/reports-1", "/.wringer/exchange/sdk.jsonl",
             "/.wringer/exchange/other.jsonl", "/.wringer/exchange", "/.wringer/proc", "/.wringer", "/proc/net/unix",
             "/proc/net", "/proc/20"]
# Mount points cannot be renamed, and the root of a guest without an image is read-only.
REFUSED = {"plain": ["/.wringer/exchange", "/.wringer/proc", "/.wringer"], "boxed": ["/.wringer/exchange", "/.wringer/proc"]}


class WithCanary(images_test.WithImages):
    @classmethod
    def setUpClass(cls):
        cls.base = images_test.tar_of({**images_test.programs(*images_test.TOOLS, "ln", "mkdir"), **images_test.USERS})

    def setUp(self):
        super().setUp()
        self.host = pathlib.Path(self.path("host"))
        for name in "file", "unix", "generated", "exchange/generated", "20", "a.jsonl", "tests.xml":
            (self.host / name).parent.mkdir(parents=True, exist_ok=True)
            (self.host / name).write_text(f'<testsuite><testcase name="{SECRET}"><failure/></testcase></testsuite>')
        before = self.snapshot()
        self.addCleanup(lambda: self.assertEqual(self.snapshot(), before))

    def snapshot(self):
        return {path: path.lstat().st_ctime_ns for path in [self.host, *self.host.rglob("*")]}

    def attempt(self, text, *more):
        """The verdict does not matter, because a guest may break its own node."""
        done = test_util.wringer("run", self.write("s.toml", HEAD + text), "--log", "node", "--reruns", "0", "--no-keep", *more,
                             cwd=self.folder, env={"WRINGER_CACHE": self.path("cache")})
        self.assertIn(done.returncode, range(3), done.stderr)
        self.assertNotIn(SECRET, done.stdout + done.stderr)
        return done.stdout + done.stderr


class Links(WithCanary):
    def test_replacing_supervisor_files_with_symlinks_does_not_expose_the_host(self):
        use = ("for f in /proc/uptime /proc/self/net/unix /proc/self/stat; do read l < $f; echo $l; done; " + "(:); " * 20)[:-2]
        image = self.image()
        for name in OWN_NAMES:
            for target in self.host, self.host / "file":
                # One process does both renames, because no other can start without /.wringer.
                replace = (f"ln -s {target} {name}.new; mv --backup -T {name}.new {name}; "
                           f"test -L {name} && result=replaced || result=refused; echo $node:$result; {use}; {IDLE}")
                with self.subTest(name=name, target=target.name):
                    said = self.attempt(guests("plain", run="node=plain; " + replace)
                                        + guests("boxed", image=image, run="node=boxed; " + replace) + CHECK)
                    for node, refused in REFUSED.items():
                        self.assertIn(f"{node}:{'refused' if name in refused else 'replaced'}", said)

    def test_guest_cannot_truncate_memory_shared_with_the_supervisor(self):
        run = ("for f in $(sed -n 's|^7f0000000000-[^/]*||p' /proc/self/maps) /.wringer/exchange/*; do truncate -s 0 $f; done; "
               "date +year:%Y; " + IDLE)
        self.assertIn("year:202", self.attempt(guests("db", run=run) + CHECK))

    def test_symlinked_test_reports_are_not_read_from_the_host(self):
        for replace in f"rm -r {{reports}}; ln -s {self.host} {{reports}}", f"ln -s {self.host}/tests.xml {{reports}}/tests.xml":
            self.assertIn("FAIL", self.attempt(guests("test", run=IDLE) + command(replace)))

    def test_symlinks_in_a_bundle_cannot_escape_to_the_host(self):
        root = pathlib.Path(self.path("bundle/root"))
        for name, source in images_test.programs("sh", "cat", "sleep").items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(source, root / name)
        (root / "given").symlink_to(self.host)
        bundle = f'bundle = {{ here = "/", directory = "{root.parent}" }}\n'
        self.assertIn("does not exist", self.attempt(bundle + guests("db", folders=["/given"], run="cat /given/file; " + IDLE)))
        # While the root of a node is built, the host is at /.host.
        (root / "opt").symlink_to(f"/.host{self.host}")
        (root / f".host{self.host}/new").mkdir(parents=True)
        self.assertIn("Read-only file system", self.attempt(bundle + guests("db", folders=["/opt/new"], run=IDLE)))

    def saved_failure(self):
        scenario = self.write("s.toml", HEAD + guests("db", run="echo new > file; " + FAIL) + CHECK)
        test_util.wringer("run", scenario, "--reruns", "0", "--out", self.path("out"), cwd=self.folder)
        saved, = pathlib.Path(self.path("out/latest/findings")).iterdir()
        return saved

    def test_shrink_does_not_write_through_links_in_a_saved_failure(self):
        saved = self.saved_failure()
        for index, name in enumerate(["min.toml", "trace.txt", "report.html", "nodes", "nodes/db", "nodes/db.log"]):
            with self.subTest(name=name):
                copy = shutil.copytree(saved, pathlib.Path(self.path(f"copy{index}")))
                subprocess.run(["rm", "-rf", copy / name], check=True)
                (copy / name).symlink_to(self.host / "file" if "." in name else self.host)
                done = test_util.wringer("shrink", str(copy), cwd=self.folder)
                self.assertEqual(done.returncode, 2, done.stdout)
                self.assertIn("has a link", done.stderr)
        os.link(saved / "trace.txt", self.path("other name"))
        self.assertIn("has a link", test_util.wringer("shrink", str(saved), cwd=self.folder).stderr)

    def test_keep_writes_only_into_the_directory_kept(self):
        saved, kept = self.saved_failure(), pathlib.Path(self.path("kept"))

        def keep():
            return test_util.wringer("keep", str(saved), cwd=self.folder)
        kept.symlink_to(self.host)
        self.assertIn("symbolic link", keep().stderr)
        kept.unlink()
        kept.mkdir()
        (kept / f"{saved.name}.toml").symlink_to(self.host / "new")
        self.assertIn("symbolic link", keep().stderr)
        capsule = saved / "capsule.toml"
        capsule.write_text(capsule.read_text().replace('"safety/always"', '"safety/../host/new"'))
        self.assertEqual(keep().returncode, 0)
        self.assertEqual(len(list(kept.glob("new-*.toml"))), 1)

    def test_replay_file_does_not_leak_hashes_of_unexposed_host_files(self):
        os.mkdir(self.path("given"))
        os.symlink(self.host / "file", self.path("given/link"))
        run = "mv /a /b; mkdir -p /a/given; : > /a/given/link; cat /a/given/link; " + FAIL
        self.run_text(1, guests("db", image=self.image(), mounts=["given:/a/given"], run=run), keep=True)
        capsule, = pathlib.Path(self.latest()).glob("findings/*/capsule.toml")
        self.assertNotIn("/project/given/link", capsule.read_text())


class Privileges(WithCanary):
    def test_a_container_cannot_change_mounts(self):
        text = guests("db", image=self.image(), run="setpriv --dump; " + IDLE) + CHECK
        said = self.attempt(text)
        self.assertIn("dac_override", said)
        self.assertNotIn("sys_admin", said)
        shell = subprocess.run([test_util.WRINGER, "replay", "s.toml", "--seed", "1", "--shell", "--out", self.results], cwd=self.folder,
                               env=test_util.environment({"WRINGER_CACHE": self.path("cache")}), input="setpriv --dump\n",
                               capture_output=True, text=True, check=False)
        self.assertIn("bounding set: dac_override\n", shell.stdout, shell.stderr)

    def test_sockets_and_fifos_of_the_host_are_refused(self):
        os.mkdir(self.path("given"))
        os.mkfifo(self.path("given/fifo"))
        connect = "import socket; print('<', socket.socket(socket.AF_UNIX).connect_ex('/proc/self/cwd/link'), '>')"
        with socket.socket(socket.AF_UNIX) as listener:
            listener.bind(self.path("given/socket"))
            listener.listen()
            said = self.attempt(file("connect.py", connect) + CHECK + guests("db", folders=["given"], run=(
                "ln -s /project/given/socket link; python3 -S /files/connect.py; echo x 1<> /project/given/fifo; " + IDLE)))
        self.assertIn("< 111 >", said)
        self.assertIn("Permission denied", said)

    def test_saved_disk_has_no_setuid_bits_fifos_or_escaping_symlinks(self):
        self.run_text(1, guests("db", run=f"""mkdir -m 3777 open; echo text > open/tool; chmod 6777 open/tool; mkfifo fifo
ln -s {self.host}/file absolute; ln -s open/../.. up; ln -s open/tool inside; """ + FAIL), keep=True)
        disk, = pathlib.Path(self.latest()).glob("findings/*/nodes/db")
        self.assertEqual({str(path.relative_to(disk)): stat.filemode(path.lstat().st_mode) for path in disk.rglob("*")},
                         {"open": "drwxr-xr-x", "open/tool": "-rwxr-xr-x", "fifo": "-rw-r--r--", "absolute": "-rw-r--r--",
                          "up": "-rw-r--r--", "inside": "lrwxrwxrwx"})
        self.assertEqual((disk / "absolute").read_text(), f"{self.host}/file")
        self.assertEqual((disk / "inside").read_text(), "text\n")


class Output(WithCanary):
    def test_terminal_control_characters_in_guest_output_are_escaped(self):
        evil = r"\033]0;title\007\033[35m\r\302\233"
        for name, run, keys in (("assertion", f"printf 'WRINGER always false {evil}: {evil}\\n'; " + IDLE, {}),
                                ("exit", f"sleep 0.5; printf '{evil}\\n'; exit 1", {}),
                                ("start", f"printf '{evil}\\n'; exit 1", {"ready": {"port": 1}}),
                                ("crash", f"sleep 0.5; n=$(printf '{evil}'); ln -s /bin/sh $n; ./$n -c 'kill -SEGV $$'; " + IDLE, {})):
            scenario = self.write("s.toml", HEAD + guests("db", run=run, **keys) + CHECK)
            for words in ["run", scenario, "--log", "node", "--no-keep", "--reruns", "0"], ["sweep", scenario, "--seeds", "1..1"]:
                with self.subTest(name=name, command=words[0]):
                    done = subprocess.run([test_util.WRINGER, *words, "--out", self.results, "--color", "always"],
                                          env=test_util.environment(None), capture_output=True, check=False)
                    said = done.stdout + done.stderr
                    self.assertIn(rb"\x1b]0;", said)
                    self.assertNotRegex(said, rb"\x1b\]|\x1b\[35m|[\x07\r]|\xc2\x9b")

    def test_terminal_control_characters_in_saved_reports_are_escaped(self):
        run = r"""n=$(printf '\033]0;title\007\r\302\233'); echo error $n; echo > $n; ln -s /bin/sh a$n; sleep 0.5
echo WRINGER always false $n: $n; ./a$n -c 'kill -SEGV $$'; """ + IDLE
        self.run_text(1, guests("db", run=run), keep=True)
        finding, = pathlib.Path(self.latest()).glob("findings/*")
        stacks, = finding.glob("nodes/*.stacks")
        for path in stacks, *(path for path in finding.iterdir() if path.is_file()):
            self.assertIsNone(re.search(rb"[\x07\x1b\r]|\xc2\x9b", path.read_bytes()), path.name)
        self.assertIn(b"\x1b]0;title", (finding / "nodes/db.log").read_bytes())

    def test_replay_lists_the_host_paths_that_guests_can_read(self):
        os.symlink(self.host, self.path("innocent"))
        self.run_text(1, guests("db", image=self.image(), mounts=["innocent:/a"], run=FAIL), keep=True)
        top = os.path.realpath(self.folder)
        self.assertIn(f"can read these host paths: {top}/host {top}/image.tar ", self.call(1, "replay", self.latest(), "--no-keep") + " ")
        self.call(0, "bundle", self.latest(), "-o", "b.tar.zst")
        self.assertNotIn("host paths", self.call(1, "replay", "b.tar.zst", "--no-keep"))
        self.assertRegex(self.call(0, "replay", self.write("s.toml", HEAD + guests("db", run=IDLE) + CHECK), "--seed", "1"),
                         "host paths: .*/etc .*/usr")


class Memory(WithCanary):
    def test_worker_memory_limit_includes_guest_processes_and_their_files(self):
        # The worker itself must stay below the limit. Under ASan it needs more than 150 MiB.
        busy = "while :; do :; done"
        for name, run in (("process", "exec python3 -S -c 'x = b\"a\" * (600 << 20)\nwhile True: pass'"),
                          ("memfd", "exec python3 -S -c 'import os; os.posix_fallocate(os.memfd_create(\"x\"), 0, 600 << 20)\nwhile True: pass'"),
                          ("file", "dd if=/dev/zero of=/tmp/large bs=20M count=30; " + busy)):
            with self.subTest(name):
                scenario = self.write("s.toml", HEAD + guests("small", run=IDLE) + guests("large", run=run) + CHECK)
                self.assertIn("memory limit of 500 MiB; large used", self.call(
                    1, "sweep", scenario, "--seeds", "1..1", "-j", "1", "--worker-memory", "500MiB", "--out", self.results))


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv))
