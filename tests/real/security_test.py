"""Who has access to a real cluster: nodes, users, and changed keys.

    security_test.py WRINGER WRINGERD
"""
import contextlib
import pathlib
import shutil
import signal
import subprocess
import unittest

from deploy_test import WRINGERD, RealTest
from real_cluster import PATIENCE_S, Client, Disconnected, wait_for


class RemovedNodeTest(RealTest):
    def replace_n3(self):
        """Kills n3 when it has all data, and replaces it."""
        cluster = self.cluster
        cluster.deploy("up")
        self.assertEqual(self.ask("n1", "SET", "k", "old"), "OK")
        cluster.await_copies()
        cluster.kill("n3")
        cluster.deploy("replace", "n3")
        self.assertEqual(self.ask("n1", "SET", "k", "new"), "OK")

    def start_n3(self):
        node = subprocess.Popen([WRINGERD, "run", "--data", f"{self.cluster.folder}/n3"],
                                stderr=subprocess.PIPE, text=True)
        self.addCleanup(node.stderr.close)
        self.addCleanup(node.wait)
        self.addCleanup(node.kill)
        return node

    def attack_through(self, node):
        """Tries to read and to delete all keys, until the node has ended."""
        def ended():
            with contextlib.suppress(OSError, Disconnected), \
                    contextlib.closing(Client(self.cluster.port_of("n3"))) as client:
                self.assertNotEqual(client.ask("GET", "k"), "new")
                self.assertNotEqual(client.ask("FLUSHALL"), "OK")
            return node.poll() is not None
        wait_for("the end of n3", ended)
        self.assertEqual(self.ask("n1", "GET", "k"), "new")

    def test_a_removed_node_has_no_access_and_says_so_and_ends(self):
        self.replace_n3()
        self.cluster.deploy("restart")  # the members forget the address of n3
        node = self.start_n3()
        self.attack_through(node)
        self.assertEqual(node.returncode, 3)
        self.assertIn("node.removed", node.stderr.read())
        self.cluster.deploy("down")
        node = self.start_n3()
        self.assertEqual(node.wait(PATIENCE_S), 3)
        self.assertIn("was removed from its cluster", node.stderr.read())

    # It cannot tell by its log that it was removed, so it runs for some
    # seconds, and only the members stop its commands.
    def test_a_copy_of_a_removed_node_has_no_access_either(self):
        self.replace_n3()
        pathlib.Path(self.cluster.folder, "n3/admin.sock").unlink()
        self.back_up("n3")
        shutil.rmtree(f"{self.cluster.folder}/n3")
        shutil.copytree(f"{self.cluster.folder}.copy/n3", f"{self.cluster.folder}/n3")
        node = self.start_n3()
        self.attack_through(node)
        self.assertEqual(node.returncode, 4)
        self.assertIn("this node is no member", node.stderr.read())

    def test_a_member_that_has_missed_the_change_does_not_end_the_new_node(self):
        cluster = self.cluster
        cluster.deploy("up")
        self.assertEqual(self.ask("n3", "SET", "k", "old"), "OK")
        cluster.await_copies()
        cluster.kill("n3", signal.SIGTERM)
        file = pathlib.Path(cluster.folder, "n3/node.toml")
        old = file.read_text("utf-8")
        cluster.deploy("add")
        file.write_text(old, "utf-8")
        cluster.deploy("down", "n1", "n2")
        node = self.start_n3()
        self.assertTrue(any("n4 is no member" in line for line in node.stderr))
        cluster.deploy("up")
        self.assertEqual(self.ask("n4", "SET", "k", "v"), "OK")
        self.assertNotIn("node.removed",
                         pathlib.Path(cluster.folder, "n4/log.txt").read_text("utf-8"))


if __name__ == "__main__":
    unittest.main()
