"""Backups, exports and rescues when disks were damaged, lost or rolled back.

    disaster_test.py WRINGER WRINGERD
"""
import pathlib
import shutil
import signal
import socket
import subprocess
import time
import unittest

from deploy_test import WRINGERD, RealTest
from real_cluster import Client, Node, free_ports, wait_for


class ClusterTest(RealTest):
    def test_a_backup_is_not_continued_after_its_data_was_rolled_back(self):
        cluster = self.cluster
        cluster.deploy("up")
        self.assertEqual(self.ask("n1", "SET", "k", "old"), "OK")
        cluster.deploy("down")
        self.back_up(*cluster.names)
        cluster.deploy("up")
        self.assertEqual(self.ask("n1", "SET", "k", "rolled back"), "OK")
        monday, tuesday = cluster.folder + ".monday", cluster.folder + ".tuesday"
        cluster.deploy("backup", monday)
        self.restore(*cluster.names)
        cluster.deploy("up")
        for i in range(20):  # the log grows beyond the place of the backup
            self.assertEqual(self.ask("n1", "SET", f"k{i}", "new"), "OK")
        code, text = cluster.deploy("backup", tuesday, monday, check=False)
        self.assertEqual(code, 2)
        self.assertIn("write a whole backup", text)

    def test_a_leader_with_its_own_folder_does_not_continue_it_either(self):
        cluster = self.cluster
        cluster.deploy("up")
        self.assertEqual(self.ask("n1", "SET", "k", "old"), "OK")
        cluster.deploy("down")
        self.back_up("n2", "n3")
        cluster.deploy("up", "n2", "n3")
        self.assertEqual(self.ask("n2", "SET", "k", "rolled back"), "OK")
        monday, tuesday = cluster.folder + ".monday", cluster.folder + ".tuesday"
        cluster.deploy("backup", monday)
        self.restore("n2", "n3")
        cluster.deploy("up")
        code, text = cluster.deploy("backup", tuesday, monday, check=False)
        self.assertEqual(code, 2)
        self.assertIn("most nodes", text)

    def test_rescue_goes_on_if_the_witness_blocks_the_election(self):
        cluster = self.cluster
        cluster.settings.append("replication.raft.witness=true")
        cluster.deploy("up")
        self.assertEqual(self.ask("n1", "SET", "a", "old"), "OK")
        cluster.await_copies()
        cluster.deploy("down", "n2")
        self.assertEqual(self.ask("n1", "SET", "b", "new"), "OK")
        cluster.deploy("down")
        shutil.rmtree(f"{cluster.folder}/n1")
        self.assertIn("that is enough", cluster.deploy("rescue", check=False)[1])
        self.assertNotEqual(cluster.deploy("up", check=False)[0], 0)
        self.assertIn("1 key imported", cluster.deploy("rescue")[1])
        self.assertEqual(self.ask("n1", "GET", "a"), "old")

    def test_an_interrupted_rescue_loses_nothing_and_goes_on(self):
        cluster = self.cluster
        cluster.deploy("up")
        self.assertEqual(self.ask("n1", "SET", "k", "v"), "OK")
        cluster.await_copies()
        cluster.deploy("down")
        for name in ("n1", "n2"):
            shutil.rmtree(f"{cluster.folder}/{name}")
        obstacle = pathlib.Path(cluster.folder, "n3/saved.resp/folder")
        obstacle.mkdir(parents=True)
        self.assertIn("repeat this", cluster.deploy("rescue", check=False)[1])
        shutil.rmtree(obstacle.parent)
        with socket.create_server(("127.0.0.1", cluster.port_of("n1"))):
            self.assertIn("cannot start", cluster.deploy("rescue", check=False)[1])
        backup = cluster.folder + ".rescued"
        for verb in ("up", "status", "add"):
            code, text = cluster.deploy(verb, check=False)
            self.assertNotEqual(code, 0)
            self.assertIn(backup, text)
        inside = shutil.copytree(backup, cluster.folder + "/saved")
        self.assertIn("inside", cluster.deploy("restore", inside, check=False)[1])
        # The advice has the --set flags, without which it means another cluster.
        advice = text.split("since then: ")[1].split(". To keep")[0]
        subprocess.run(advice, shell=True, check=True, capture_output=True,
                       timeout=200)
        self.assertEqual(self.ask("n1", "GET", "k"), "v")
        cluster.deploy("up")

    def test_one_command_at_a_time_changes_a_cluster(self):
        cluster = self.cluster
        # `up` waits three seconds for this port.
        with socket.create_server(("127.0.0.1", cluster.port_of("n1"))):
            both = [subprocess.Popen(cluster.command("up"), text=True,
                                     stderr=subprocess.PIPE) for _ in range(2)]
            said = "".join(one.communicate(timeout=100)[1] for one in both)
        self.assertEqual(said.count("another `deploy` command"), 1, said)


class SingleNodeTest(RealTest):
    """A stopped node with the keys k0 to k19."""

    def setUp(self):
        super().setUp()
        self.folder = pathlib.Path(self.cluster.folder + ".single")
        node = Node(WRINGERD, self.folder)
        node.cli(stdin="".join(f"SET k{i} value-{i}-end\n" for i in range(20)))
        node.end(signal.SIGKILL)

    def damage(self, value):
        for file in self.folder.glob("g2/log/wal/*"):
            file.write_bytes(file.read_bytes().replace(value, value.upper()))

    def export(self):
        return subprocess.run(
            [WRINGERD, "export", "--data", self.folder, "--to",
             f"{self.folder}.resp"],
            capture_output=True, text=True, timeout=100, check=False)

    def test_an_export_of_a_damaged_log_is_no_success(self):
        self.damage(b"value-9-end")
        done = self.export()
        self.assertEqual(done.returncode, 5)
        self.assertIn("keys = 9\n", done.stdout)
        self.assertIn("is damaged or lost", done.stderr)

    def test_an_export_without_the_log_is_no_success(self):
        shutil.rmtree(self.folder / "g2/log")
        self.assertEqual(self.export().returncode, 5)

    def test_an_export_needs_the_groups_that_the_node_had(self):
        file = self.folder / "node.toml"
        file.write_text(file.read_text(encoding="utf-8").replace(
            'split_at = ""', 'split_at = "m"'), encoding="utf-8")
        self.assertIn("split_at has changed", self.export().stderr)

    def test_a_copy_with_a_damaged_log_does_not_serve(self):
        self.damage(b"value-9-end")
        copy = shutil.copytree(self.folder, f"{self.folder}.copy",
                               ignore=shutil.ignore_patterns("*.sock"))
        port = free_ports()
        with subprocess.Popen(
                [WRINGERD, "run", "--data", copy, "--metrics", "127.0.0.1:0",
                 "--clients", f"127.0.0.1:{port}"],
                stderr=subprocess.DEVNULL) as node:
            try:
                client = wait_for("the port", lambda: connect(port))
                time.sleep(2)  # several election timeouts
                self.assertIsInstance(client.ask("GET", "k19"), Client.Error)
                client.close()
            finally:
                node.kill()


def connect(port):
    try:
        return Client(port)
    except OSError:
        return None


if __name__ == "__main__":
    unittest.main()
