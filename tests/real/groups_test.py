"""A wringerd whose keys are divided among three groups, and Redis clients that
do not notice it.

    groups_test.py WRINGERD
"""
import concurrent.futures
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent.parent
                       / "scripts" / "lib"))
# pylint: disable=wrong-import-position
from real_cluster import PATIENCE_S, Client, Node, free_ports, wait_for
from required_tools import needs

WRINGERD = sys.argv.pop()


class GroupsTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = folder.name + "/node"
        self.create("m t")

    def create(self, split_at):
        subprocess.run([WRINGERD, "format", "--data", self.folder], check=True,
                       capture_output=True, timeout=100)
        file = pathlib.Path(self.folder, "node.toml")
        text = file.read_text(encoding="utf-8")
        file.write_text(text.replace('split_at = ""', f'split_at = "{split_at}"'),
                        encoding="utf-8")
        self.node = self.start()

    def start(self):
        node = Node(WRINGERD, self.folder)
        self.addCleanup(lambda: node.log.closed or node.end(signal.SIGKILL))
        return node

    def test_each_replication_group_has_its_own_log_directory(self):
        for group in (1, 2, 3, 4):
            self.assertTrue(pathlib.Path(self.folder, f"g{group}/log").exists())

    def test_multi_key_commands_work_across_groups(self):
        cli = self.node.cli
        self.assertEqual(cli("MSET", "a", "1", "n", "2", "z", "3"), "OK")
        self.assertEqual(cli("MGET", "z", "a", "n", "a"), "3\n1\n2\n1")
        self.assertEqual(cli("MSETNX", "b", "1", "n", "9"), "0")
        self.assertEqual(cli("GET", "b"), "")
        self.assertEqual(cli("MSETNX", "b", "1", "o", "9"), "1")
        self.assertEqual(cli("EXISTS", "a", "b", "o", "x"), "3")
        self.assertEqual(cli("DEL", "a", "o", "y"), "2")
        self.assertEqual(cli("DBSIZE"), "3")
        self.assertEqual(cli("KEYS", "*").split(), ["b", "n", "z"])
        self.assertEqual(cli("QUERY", "count *"), "3")
        self.assertEqual(cli("RENAME", "b", "zz"), "OK")
        self.assertEqual(cli("GET", "zz"), "1")
        self.assertEqual(cli("FLUSHALL"), "OK")
        self.assertEqual(cli("DBSIZE"), "0")

    def test_command_error_does_not_roll_back_a_transaction(self):
        done = self.node.cli(
            stdin="SET n text\nMULTI\nINCRBY a 5\nINCR n\nSET z 7\nGET a\nEXEC\n")
        self.assertEqual(done.splitlines(),
                         ["OK", "OK"] + 4 * ["QUEUED"]
                         + ["5", "ERR value is not an integer or out of range",
                            "", "OK", "5"])
        self.assertEqual(self.node.cli("MGET", "a", "n", "z"), "5\ntext\n7")

    def test_a_transaction_renames_a_key_into_another_group(self):
        done = self.node.cli(
            stdin="SET a 1\nMULTI\nINCR a\nRENAME a z\nRENAME a n\nINCR z\n"
                  "RENAMENX z b\nEXEC\n")
        self.assertEqual(done.splitlines()[7:],
                         ["2", "OK", "ERR no such key", "", "3", "1"])
        self.assertEqual(self.node.cli("MGET", "a", "b", "n", "z"), "3")

    def test_change_to_a_watched_key_in_another_group_aborts_the_transaction(self):
        done = self.node.cli(
            stdin="WATCH z\nSET z 1\nMULTI\nSET a 1\nSET n 1\nEXEC\n"
                  "WATCH z\nMULTI\nSET a 2\nSET n 2\nEXEC\n")
        self.assertEqual(done.split(),
                         ["OK", "OK", "OK", "QUEUED", "QUEUED",
                          "OK", "OK", "QUEUED", "QUEUED", "OK", "OK"])
        self.assertEqual(self.node.cli("MGET", "a", "n"), "2\n2")

    def connect(self):
        client = Client(int(self.node.port))
        self.addCleanup(client.close)
        return client

    def restart_with(self, old, new):
        self.node.end(signal.SIGKILL)
        file = pathlib.Path(self.folder, "node.toml")
        text, count = re.subn(old, new, file.read_text(encoding="utf-8"))
        self.assertEqual(count, 1)
        file.write_text(text, encoding="utf-8")
        self.node = self.start()

    def test_transaction_over_the_write_size_limit_is_rejected(self):
        client = self.connect()
        for last in ("b", "z"):  # in one group, and in two
            client.ask("MULTI")
            for i in range(2000):
                client.ask("SETRANGE", f"a{i}", "1048575", "x")
            client.ask("SET", last, "v")
            self.assertIn("too large", str(client.ask("EXEC")))
        self.assertEqual(client.ask("MGET", "a0", "b", "z"), [None] * 3)

    def test_transaction_with_an_oversized_reply_fails_without_deleting_keys(self):
        client = self.connect()
        for key in ("a", "b", "z"):
            client.ask("SET", key, "x" * 600_000)
        for last in ("b", "z"):  # in one group, and in two
            for words in ("MULTI", "MGET a b", f"DEL a {last}"):
                client.ask(*words.split())
            self.assertIn("too large", str(client.ask("EXEC")))
        self.assertEqual(client.ask("EXISTS", "a", "b", "z"), 3)
        client.socket.sendall(b"GETEX a EX 99\r\nGETEX b EX 99\r\n")
        self.assertEqual([len(client.take()) for _ in "ab"], [600_000] * 2)

    def test_pipeline_is_not_subject_to_the_transaction_size_limit(self):
        client = self.connect()
        client.socket.sendall("".join(f"SETRANGE a{i} 1048575 x\r\n"
                                      for i in range(80)).encode())
        self.assertEqual([client.take() for _ in range(80)], [1048576] * 80)

    def test_mget_can_return_the_same_large_value_many_times(self):
        client = self.connect()
        value = "v" * 1000000
        client.ask("MSET", "a", value, "z", "1")
        self.assertEqual(client.ask("MGET", *["a"] * 30, "z"), [value] * 30 + ["1"])

    def test_cross_group_delete_succeeds_on_a_full_disk(self):
        self.assertEqual(self.node.cli("MSET", "a", "1", "z", "1"), "OK")
        self.assertIn("complete", self.node.cli("QUERY", "create index i on * field f"))
        # A node keeps four times this much free.
        half = shutil.disk_usage(self.folder).free >> 21
        self.restart_with(r"#checkpoint_every = .*", f'checkpoint_every = "{half}MiB"')
        self.assertIn("MISCONF", self.node.cli("SET", "b", "1"))
        wait_for("the log line", lambda: "disk.full" in self.node.said())
        with urllib.request.urlopen(f"http://127.0.0.1:{self.node.metrics}/metrics",
                                    timeout=50) as answer:
            self.assertIn(b"wringer_disk_full 1", answer.read())
        self.assertEqual(self.node.cli("DEL", "a", "z"), "2")
        self.assertEqual(self.node.cli("QUERY", "drop index i"), "")

    def test_transaction_can_span_more_than_16_groups(self):
        keys = "abcdefghijklmnopq"
        self.node.end(signal.SIGKILL)
        self.folder += "-many"
        self.create(" ".join(keys[1:]))
        words = [word for key in keys for word in (key, "v")]
        for _ in range(100):  # until each group has raised its format
            if self.node.cli("MSET", *words) == "OK":
                return
            time.sleep(0.1)
        self.fail(self.node.cli("MSET", *words))

    def test_key_scan_is_not_starved_by_concurrent_transactions(self):
        done = threading.Event()

        def write(number):
            client = Client(int(self.node.port))
            while not done.is_set():
                client.ask("MSET", f"a{number}", "1", f"z{number}", "1")
            client.close()

        self.assertEqual(self.node.cli("MSET", "b", "1", "y", "1"), "OK")
        with concurrent.futures.ThreadPoolExecutor(32) as writers:
            try:
                writers.map(write, range(32))
                for _ in range(10):
                    self.assertEqual(self.node.cli("KEYS", "[by]"), "b\ny")
            finally:
                done.set()

    @needs("redis-cli", "redis-tools")
    def test_cross_group_transaction_is_atomic_across_sigkill(self):
        for value in map(str, range(8)):
            transfer = subprocess.Popen(
                ["redis-cli", "-p", self.node.port, "MSET", "a", value, "n",
                 value, "z", value], stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL)
            time.sleep(0.002 * int(value))
            self.node.end(signal.SIGKILL)
            transfer.wait(10)
            self.node = self.start()
            held = self.node.cli("MGET", "a", "n", "z").split("\n")
            self.assertEqual(len(set(held)), 1, held)

    def test_cross_group_transactions_and_backup_work_with_wal_sync_off(self):
        """Raft then offers only the write level `os`."""
        self.restart_with('(?m)^#sync = "group"', 'sync = "none"')
        clients = [self.connect() for _ in range(16)]
        for i, client in enumerate(clients):
            client.socket.sendall(200 * f"MSET a{i} 1 z{i} 1\r\n".encode())
        for client in clients:
            self.assertEqual(client.take(), "OK")
        self.node.end(signal.SIGKILL)  # abandons some transactions
        self.node = self.start()
        wait_for("free keys", lambda: self.node.cli("QUERY", "count * snapshot") == "32")
        with socket.socket(socket.AF_UNIX) as admin:
            admin.connect(self.folder + "/admin.sock")
            admin.sendall(b"GROUP BACKUP\r\n")
            self.assertEqual(admin.recv(99), b"+OK\r\n")
        wait_for("the backup", lambda: "backup." in self.node.said())
        self.assertIn("backup.written", self.node.said())


class ThreeNodesTest(unittest.TestCase):
    def connect_to_new_nodes(self, split_at, command_timeout=f"{PATIENCE_S}s"):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        base = free_ports()
        members = " ".join(f"n{n}=127.0.0.1:{base + 10 + n}" for n in (1, 2, 3))
        config = pathlib.Path(folder.name, "node.toml")
        config.write_text(f'members = "{members}"\nsplit_at = "{split_at}"\n',
                          encoding="utf-8")
        folders = [f"{folder.name}/n{n}" for n in (1, 2, 3)]
        for number, data in enumerate(folders, 1):
            like = ["--like", folders[0]] if number > 1 else []
            subprocess.run([WRINGERD, "format", "--data", data, "--node",
                            str(number), "--config", config, *like],
                           check=True, capture_output=True, timeout=100)

        def connect(data):
            node = Node(WRINGERD, data, command_timeout)
            self.addCleanup(lambda: node.log.closed or node.end(signal.SIGKILL))
            client = Client(int(node.port))
            self.addCleanup(client.close)
            self.nodes[client] = node
            return client

        self.nodes = {}
        # A node serves only when a majority runs, so start them together.
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            return list(pool.map(connect, folders))

    def read_own_writes(self, split_at):
        for node, client in enumerate(self.connect_to_new_nodes(split_at)):
            self.assertEqual(client.ask("READONLY"), "OK")
            for turn in range(10):
                one, two = f"{node}.{turn}", f"{node}-{turn}"
                self.assertEqual(client.ask("SET", "a", one), "OK")
                self.assertEqual(client.ask("GET", "a"), one)
                self.assertEqual(client.ask("MSET", "a", two, "z", two), "OK")
                self.assertEqual(client.ask("MGET", "a", "z"), [two, two])
                self.assertEqual(client.ask("MSET", "b" + one, "", "y" + one, ""), "OK")
                self.assertEqual(client.ask("KEYS", "?" + one), ["b" + one, "y" + one])

    def test_transaction_waits_for_the_replicas_required_by_its_write_level(self):
        client, _, last = self.connect_to_new_nodes("m", command_timeout="2500ms")
        self.assertEqual(client.ask("LEVELS", "WRITE", "all"), "OK")
        wait_for("all replicas", lambda: client.ask("MSET", "a", "1", "z", "1") == "OK")
        self.nodes[last].end(signal.SIGKILL)
        for level in ("all", "k(3)"):
            client.ask("LEVELS", "WRITE", "quorum")
            wait_for("leaders", lambda: client.ask("MSET", "a", "2", "z", "2") == "OK")
            client.ask("LEVELS", "WRITE", level)
            self.assertRegex(client.ask("MSET", "a", "3", "z", "3"), "UNKNOWN .* for 2500 ms")

    def test_dbsize_includes_keys_written_through_other_nodes(self):
        clients = self.connect_to_new_nodes("m")
        for count in range(1, 31):
            self.assertEqual(clients[count % 3].ask("SET", f"k{count}", ""), "OK")
            self.assertEqual([one.ask("DBSIZE") for one in clients], [count] * 3)

    def test_readonly_connection_reads_its_own_writes_in_one_group(self):
        self.read_own_writes("")

    def test_readonly_connection_reads_its_own_writes_in_two_groups(self):
        self.read_own_writes("m")


if __name__ == "__main__":
    unittest.main()
