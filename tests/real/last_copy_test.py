"""Wrong settings, and causes that make all nodes reject their data, lose nothing.

    last_copy_test.py WRINGERD

Everything is on 127.0.0.1 and in a temporary directory.
"""
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent.parent
                       / "scripts" / "lib"))
# pylint: disable=wrong-import-position
from real_cluster import PATIENCE_S, Client, Disconnected, free_ports, wait_for

WRINGERD = sys.argv.pop()
ENGINES = ("btree", "lsm", "memory", "sqlite")
# With these sizes, a few writes make the log too short to rebuild the data.
SMALL = {"storage.memory.checkpoint_every": '"64KiB"', "storage.lsm.memtable": '"64KiB"',
         "wal.segment": '"32KiB"', "wal.prefill": '"0B"', "replication.keep_log": '"0B"',
         "replication.raft.keep_entries": "5"}
ALONE = {"replication.quorum.n": "1", "replication.quorum.w": "1", "replication.quorum.r": "1"}
# Another value for each setting of the disk formats that may change.
OTHER_VALUES = {
    "storage.scrub": '"0B"', "storage.memory.checkpoint_every": '"32KiB"',
    "storage.lsm.memtable": '"16KiB"', "storage.lsm.block": '"512B"', "storage.lsm.table": '"8KiB"',
    "storage.lsm.cache": '"1MiB"', "storage.lsm.open_tables": "2", "storage.lsm.bloom_bits": "3",
    "storage.lsm.compression": '"zstd"', "storage.lsm.compaction": '"tiered"', "storage.lsm.level": '"32KiB"',
    "storage.lsm.level_ratio": "3", "storage.lsm.level0_compact": "2", "storage.lsm.level0_slow": "5",
    "storage.lsm.level0_stop": "7", "storage.lsm.direct_io": "true", "storage.lsm.read_ahead": '"0B"',
    "storage.btree.page": '"16KiB"', "storage.btree.cache": '"1MiB"', "storage.btree.vacuum_pages": "0",
    "storage.btree.direct_io": "true", "storage.sqlite.page": '"1KiB"', "storage.sqlite.cache": '"1MiB"',
    "storage.sqlite.journal_mode": '"delete"', "storage.sqlite.synchronous": '"extra"',
    "wal.sync": '"every"', "wal.delay": '"3ms"', "wal.gather": "false", "wal.segment": '"16KiB"',
    "wal.prefill": '"8KiB"'}
BASE_PORT = free_ports()


class LastCopyTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.place = pathlib.Path(folder.name)
        self.running = []
        self.addCleanup(self.kill)

    def create(self, nodes, model, engine, more=None):
        """A new cluster with 40 keys, whose nodes were killed."""
        self.kill()
        home = pathlib.Path(tempfile.mkdtemp(dir=self.place))
        self.dirs = [home / f"n{n}" for n in range(1, nodes + 1)]
        self.settings = SMALL | (ALONE if nodes == 1 else {}) | {
            "members": self.members(nodes), "listen.metrics": '""',
            "replication.model": f'"{model}"', "storage.engine": f'"{engine}"'} | (more or {})
        for n, path in enumerate(self.dirs, 1):
            config = path.with_suffix(".toml")
            config.write_text(self.text_of(n, {}), encoding="utf-8")
            subprocess.run([WRINGERD, "format", "--data", path, "--node", str(n), "--config", config,
                            *(["--like", self.dirs[0]] if n > 1 else [])], check=True, timeout=PATIENCE_S)
        self.values = {}
        self.start()
        self.write()
        self.kill()

    @staticmethod
    def members(nodes):
        return '"' + " ".join(f"n{n}=127.0.0.1:{BASE_PORT + 9 + n}" for n in range(1, nodes + 1)) + '"'

    def text_of(self, number, changes):
        settings = self.settings | changes | {"listen.clients": f'"127.0.0.1:{BASE_PORT + number - 1}"'}
        return "".join(f"{key} = {value}\n" for key, value in settings.items())

    def command(self, number, changes):
        path = self.dirs[number - 1]
        (path / "node.toml").write_text(self.text_of(number, changes), encoding="utf-8")
        return [WRINGERD, "run", "--data", path]

    def start(self, changes=None):
        for number, path in enumerate(self.dirs, 1):
            with path.with_suffix(".log").open("w", encoding="utf-8") as log:
                self.running.append(subprocess.Popen(self.command(number, changes or {}), stderr=log))

    def kill(self):
        while self.running:
            node = self.running.pop()
            node.kill()
            node.wait()

    def logs(self):
        return [path.with_suffix(".log").read_text(encoding="utf-8") for path in self.dirs]

    def ask(self, *words):
        def attempt():
            self.assertEqual({node.poll() for node in self.running}, {None}, self.logs())
            try:
                client = Client(BASE_PORT)
            except OSError:
                return None
            try:
                reply = client.ask(*words)
            except Disconnected:
                return None
            finally:
                client.close()
            return None if isinstance(reply, Client.Error) else [reply]
        return wait_for(words[0], attempt)[0]

    def write(self):
        for i in range(len(self.values), len(self.values) + 40):
            self.values[f"key-{i}"] = f"{i:08}" * 1000
            self.assertEqual(self.ask("SET", f"key-{i}", self.values[f"key-{i}"]), "OK")

    def expect_all_keys(self, changes=None):
        self.start(changes)
        self.assertTrue(self.ask("MGET", *self.values) == list(self.values.values()), self.logs())

    def files(self):
        return {file: file.read_bytes() for path in self.dirs for file in path.rglob("*")
                if file.is_file() and file.name not in ("node.toml", "lock")}

    def expect_refusal(self, changes, remedy):
        before = self.files()
        for number in range(1, len(self.dirs) + 1):
            done = subprocess.run(self.command(number, changes), capture_output=True, text=True,
                                  timeout=PATIENCE_S, check=False)
            self.assertEqual(done.returncode, 2, done.stderr)
            self.assertIn(remedy, done.stderr)
        self.assertTrue(self.files() == before, "a file has changed")

    def forget(self, name):
        """Makes the directories look like those of a version without this file."""
        for path in self.dirs:
            (path / name).unlink()

    def test_cluster_refuses_another_engine_and_serves_after_the_undo(self):
        for model in "raft", "quorum":
            with self.subTest(model):
                self.create(3, model, "lsm")
                self.expect_refusal({"storage.engine": '"btree"'}, 'written with "lsm": restore that value')
                self.expect_all_keys()

    def test_each_engine_is_recognized_with_and_without_a_record(self):
        # The last of these has no checkpoint.
        cases = [("raft", engine, {}) for engine in ENGINES]
        for model, engine, more in [*cases, ("quorum", "memory", {"storage.memory.checkpoint_every": '"8MiB"'})]:
            with self.subTest(model=model, engine=engine):
                self.create(1, model, engine, more)
                for recorded in True, False:
                    if not recorded:
                        self.forget("settings")
                    for other in set(ENGINES) - {engine}:
                        self.expect_refusal({"storage.engine": f'"{other}"'}, f'written with "{engine}"')
                self.expect_all_keys()

    def test_wrong_engine_stays_correctable_if_an_older_version_has_tried_it(self):
        self.create(1, "raft", "lsm")
        self.forget("settings")
        (self.dirs[0] / "g2/data/tree").write_bytes(b"")
        self.expect_refusal({"storage.engine": '"sqlite"'}, 'written with "btree" or "lsm"')
        self.start({"storage.engine": '"btree"'})
        self.assertEqual(self.running[0].wait(PATIENCE_S), 5)
        self.kill()
        self.expect_all_keys()

    def test_other_groups_are_refused_with_and_without_a_record(self):
        self.create(1, "raft", "lsm", {"split_at": '"key-2"'})
        self.expect_refusal({"split_at": '"key-3"'}, "split_at has changed")
        self.forget("split_at")
        for keys in '""', '"key-2 key-3"':
            self.expect_refusal({"split_at": keys}, "split_at has changed")
        self.expect_all_keys()

    def test_quorum_settings_that_would_hide_keys_are_refused(self):
        self.create(3, "quorum", "lsm")
        self.expect_refusal({"members": self.members(4)}, "distributed among n1 n2 n3")
        self.expect_refusal({"replication.quorum.versions": '"keep"'}, 'written with "abd"')
        self.expect_refusal({"replication.quorum.w": "3", "replication.quorum.r": "1"},
                            "set replication.quorum.r = 2")
        self.expect_refusal({"replication.model": '"raft"'}, 'created for the model "quorum"')
        self.expect_all_keys({"replication.quorum.versions": '"lww"', "replication.quorum.w": "3"})

    def test_all_other_storage_settings_may_change_and_change_back(self):
        for engine in ENGINES:
            subprocess.run([WRINGERD, "format", "--data", self.place / engine, "--config", "/dev/stdin"],
                           input=f'storage.engine = "{engine}"', text=True, check=True, timeout=PATIENCE_S)
            text = (self.place / engine / "node.toml").read_text(encoding="utf-8")
            keys = {f"{table}.{key}" for table, lines in re.findall(r"(?ms)^\[((?:storage|wal).*?)\]$(.*?)(?=^\[)", text)
                    for key in re.findall(r"(?m)^#?(\w+) = ", lines)}
            self.assertEqual(keys - set(OTHER_VALUES), {"storage.engine"})
            for model in "raft", "quorum":
                with self.subTest(model=model, engine=engine):
                    self.create(1, model, engine)
                    self.expect_all_keys(OTHER_VALUES)
                    self.write()
                    self.kill()
                    self.expect_all_keys()

    def test_data_that_all_nodes_have_rejected_returns_when_it_is_readable_again(self):
        def invert(file):
            file.write_bytes(file.read_bytes().translate(bytes(range(255, -1, -1))))

        for model in "raft", "quorum":
            with self.subTest(model):
                self.create(3, model, "lsm", {"replication.quorum.w": "3"})
                for path in self.dirs:
                    invert(path / "g2/data/manifest")
                # They set their data aside, and restart without it; then they reject that, too.
                self.start()
                wait_for("the restarts", lambda: all("node.serving" in log for log in self.logs()))
                self.kill()
                for path in self.dirs:
                    invert(path / "g2/data/manifest")
                self.start()
                wait_for("the restarts", lambda: all("node.serving" in log for log in self.logs()))
                self.kill()
                for path in self.dirs:
                    invert(path / "g2/data.damaged/manifest")
                    invert(path / "g2/data.damaged.2/manifest")
                self.expect_all_keys()
                wait_for("the removal of the copies", lambda: not list(self.dirs[0].parent.glob("*/g2/data.*")))


if __name__ == "__main__":
    unittest.main()
