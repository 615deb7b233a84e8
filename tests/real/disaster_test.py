"""Backups, exports and rescues when disks were damaged, lost or rolled back.

    disaster_test.py WRINGER WRINGERD
"""
import contextlib
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import time
import unittest

from deploy_test import WRINGERD, RealTest
from real_cluster import LEADERLESS, Client, Disconnected, Node, free_ports, wait_for


class ClusterTest(RealTest):
    def test_incremental_backup_is_rejected_after_all_nodes_are_rolled_back(self):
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
        self.assertIn("create a full backup", text)

    def test_incremental_backup_is_rejected_after_a_majority_is_rolled_back(self):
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

    def test_rescue_proceeds_if_the_witness_blocks_leader_election(self):
        cluster = self.cluster
        cluster.settings.append("replication.raft.witness=true")
        cluster.deploy("up")
        self.assertEqual(self.ask("n1", "SET", "a", "old"), "OK")
        cluster.await_copies()
        cluster.deploy("down", "n2")
        self.assertEqual(self.ask("n1", "SET", "b", "new"), "OK")
        cluster.deploy("down")
        shutil.rmtree(f"{cluster.folder}/n1")
        self.assertIn("no rescue needed", cluster.deploy("rescue", check=False)[1])
        self.assertNotEqual(cluster.deploy("up", check=False)[0], 0)
        text = cluster.deploy("rescue")[1]
        self.assertIn("1 key imported", text)
        self.assertRegex(text, r"the data of n2 is from 20.* UTC or earlier")
        self.assertIn("A backup may have newer data", text)
        self.assertEqual(self.ask("n1", "GET", "a"), "old")

    def test_interrupted_rescue_can_be_resumed_without_data_loss(self):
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
            self.assertIn(f"incomplete, and the previous data is in {cluster.folder}.lost-1", text)
        inside = shutil.copytree(backup, cluster.folder + "/saved")
        self.assertIn("inside", cluster.deploy("restore", inside, check=False)[1])
        # The advice has the --set flags, without which it means another cluster.
        advice = text.split("since then: ")[1].split(". To keep")[0]
        done = subprocess.run(advice, shell=True, check=True, text=True,
                              capture_output=True, timeout=200)
        self.assertIn(f"previous data was moved to {cluster.folder}.lost-1", done.stdout)
        self.assertEqual(self.ask("n1", "GET", "k"), "v")
        cluster.deploy("up")

    def test_clients_are_refused_until_the_import_is_complete(self):
        cluster = self.cluster
        saved = self.write_backup("saved", [("SET", f"k{i}", "v") for i in range(30000)])

        def last_key():
            try:
                with contextlib.closing(Client(cluster.port_of("n2"))) as client:
                    return client.ask("GET", "k29999")
            except (Disconnected, OSError):
                return "down"

        seen = set()
        with subprocess.Popen(cluster.command("restore", saved),
                              stdout=subprocess.DEVNULL) as restore:
            while restore.poll() is None:
                seen.add(last_key())
                time.sleep(0.01)
        self.assertEqual(restore.returncode, 0)
        self.assertNotIn(None, seen)
        self.assertEqual(self.ask("n2", "GET", "k29999"), "v")
        # As if the command had been killed just before it admitted clients.
        pathlib.Path(cluster.folder, "n2/importing").touch()
        wait_for("the refusal", lambda: last_key().startswith("LOADING"))
        self.assertIn("n2 rejects clients", cluster.deploy("status", check=False)[1])
        cluster.deploy("up")
        self.assertEqual(self.ask("n2", "GET", "k29999"), "v")

    def test_restore_follows_a_symlinked_data_directory(self):
        cluster = self.cluster
        disk = pathlib.Path(cluster.folder + ".disk", "data")
        disk.mkdir(parents=True)
        os.rmdir(cluster.folder)
        os.symlink(disk, cluster.folder)
        cluster.deploy("restore", self.write_backup("saved", [("SET", "k", "v")]))
        self.assertEqual(self.ask("n1", "GET", "k"), "v")
        self.assertTrue((disk / "n1/node.id").exists())

    def test_incremental_backup_is_rejected_when_wal_sync_is_off(self):
        cluster = self.cluster
        cluster.settings.append('wal.sync="none"')
        cluster.deploy("up")
        monday, tuesday = cluster.folder + ".monday", cluster.folder + ".tuesday"
        cluster.deploy("backup", monday)
        code, text = cluster.deploy("backup", tuesday, monday, check=False)
        self.assertEqual(code, 2)
        self.assertIn("wal.sync", text)

    def test_failed_node_addition_can_be_cancelled_with_remove(self):
        cluster = self.cluster
        cluster.settings.append("cluster.nodes=1")
        cluster.deploy("up")
        pathlib.Path(cluster.folder, "n2").touch()
        self.assertNotEqual(cluster.deploy("add", check=False)[0], 0)
        cluster.deploy("remove", "n2")
        self.assertEqual(list(cluster.status()), ["n1"])

    def test_concurrent_deploy_commands_are_mutually_exclusive(self):
        cluster = self.cluster
        # `up` waits three seconds for this port.
        with socket.create_server(("127.0.0.1", cluster.port_of("n1"))):
            both = [subprocess.Popen(cluster.command("up"), text=True,
                                     stderr=subprocess.PIPE) for _ in range(2)]
            said = "".join(one.communicate(timeout=100)[1] for one in both)
        self.assertEqual(said.count("another `deploy` command"), 1, said)


class FolderTest(RealTest):
    """Mistakes of an operator with the directories of nodes."""

    def refusal(self, *words):
        code, text = self.cluster.deploy(*words, check=False)
        self.assertEqual(code, 2, text)
        return text

    def write_without_n3(self):
        self.cluster.deploy("up", "n1", "n2")
        for i in range(20):
            self.assertEqual(self.ask("n1", "SET", f"k{i}", "v"), "OK")
        self.cluster.deploy("down")

    def expect_n1_to_wait_for_n2(self):
        cluster = self.cluster
        with subprocess.Popen(cluster.command("up", "n1", "n3"),
                              stdout=subprocess.DEVNULL) as up:
            self.addCleanup(up.kill)
            wait_for("n3", lambda: cluster.status()["n3"]["pid"])
            time.sleep(3)  # several election timeouts
            up.kill()
        self.assertIsNone(cluster.leader())
        cluster.deploy("up")
        self.assertEqual(self.ask("n1", "GET", "k19"), "v")

    def setUp(self):
        super().setUp()
        self.cluster.deploy("up")
        self.assertEqual(self.ask("n1", "SET", "old", "v"), "OK")
        self.cluster.await_copies()
        self.n1 = pathlib.Path(self.cluster.folder, "n1")

    def test_node_with_a_truncated_wal_waits_for_an_up_to_date_peer(self):
        self.cluster.deploy("down")
        self.write_without_n3()
        for file in self.n1.glob("g2/log/wal/*"):
            file.write_bytes(file.read_bytes().split(b"k10")[0])
        self.expect_n1_to_wait_for_n2()

    def test_cluster_recovers_when_restarted_after_truncating_corrupt_wals(self):
        cluster = self.cluster
        for i in range(20):
            self.assertEqual(self.ask("n1", "SET", f"k{i}", "v"), "OK")
        cluster.await_copies()
        cluster.deploy("down")
        for file in pathlib.Path(cluster.folder).glob("n[12]/g2/log/wal/*"):
            file.write_bytes(file.read_bytes().replace(b"k10", b"K10"))
        with subprocess.Popen(cluster.command("up", "n1", "n2"),
                              stdout=subprocess.DEVNULL) as up:
            self.addCleanup(up.kill)
            wait_for("n2", lambda: cluster.status()["n2"]["pid"])
            time.sleep(1)
            up.kill()
        cluster.deploy("down")
        cluster.deploy("up")
        self.assertEqual(self.ask("n1", "GET", "k19"), "v")

    def test_retried_remove_is_rejected_if_it_would_lose_the_majority(self):
        cluster = self.cluster
        pathlib.Path(cluster.folder, "n2/node.toml.tmp").mkdir()
        self.assertIn("repeat", cluster.deploy("remove", "n3", check=False)[1])
        cluster.kill("n2")
        shutil.rmtree(f"{cluster.folder}/n2")
        self.assertIn("not a majority", self.refusal("remove", "n3"))
        cluster.deploy("up")
        cluster.deploy("remove", "n3")
        self.assertEqual(self.ask("n2", "GET", "old"), "v")

    def test_missing_membership_file_is_not_rebuilt_from_a_removed_node(self):
        self.cluster.deploy("replace", "n1")
        roster = f"{self.cluster.folder}/nodes.toml"
        os.rename(roster, roster + ".gone")
        self.assertIn("nodes.toml is missing", self.refusal("down"))
        os.rename(roster + ".gone", roster)

    def test_rolling_restart_rejects_changed_peer_addresses(self):
        cluster = self.cluster
        cluster.settings.append(f'deployment.peers="127.0.0.1:{free_ports(nodes=3)}"')
        self.assertIn("`down`, then `up`", self.refusal("restart"))
        cluster.deploy("down")
        cluster.deploy("up")

    def test_node_exits_when_its_data_directory_disappears(self):
        pid = self.cluster.status()["n1"]["pid"]
        os.rename(self.n1, self.cluster.folder + ".gone")
        wait_for("the end of n1", lambda: not os.path.exists(f"/proc/{pid}/exe"))

    def test_empty_replacement_node_does_not_count_as_a_data_replica(self):
        cluster = self.cluster
        cluster.deploy("down")
        shutil.rmtree(f"{cluster.folder}/n3")
        for _ in range(2):  # the second `up` must not report a success either
            with subprocess.Popen(cluster.command("up", "n3"),
                                  stdout=subprocess.DEVNULL) as up:
                self.addCleanup(up.kill)
                wait_for("n3", lambda: cluster.status()["n3"]["pid"])
                time.sleep(1)
                self.assertNotEqual(up.poll(), 0)
                up.kill()
        cluster.deploy("down")
        shutil.rmtree(f"{cluster.folder}/n2")
        cluster.deploy("rescue")
        self.assertEqual(self.ask("n1", "GET", "old"), "v")

    def test_in_place_rollback_of_a_data_directory_is_detected(self):
        cluster = self.cluster
        cluster.deploy("down", "n3")
        copy = pathlib.Path(cluster.folder + ".copy")
        cluster.kill("n1")
        shutil.copytree(self.n1, copy, ignore=shutil.ignore_patterns("*.sock"))
        self.write_without_n3()
        shutil.rmtree(self.n1 / "g2")
        shutil.copytree(copy, self.n1, dirs_exist_ok=True)  # keeps the inodes
        self.expect_n1_to_wait_for_n2()

    def test_node_tolerates_lock_file_removal_chown_and_directory_rename(self):
        cluster = self.cluster
        pid = cluster.status()["n1"]["pid"]
        (self.n1 / "lock").unlink()
        self.assertEqual(cluster.status()["n1"]["pid"], pid)
        self.assertIn("n1 stopped", cluster.deploy("down")[1])
        subprocess.run(["chown", "-R", str(os.getuid()), self.n1], check=True)
        self.n1.rename(f"{self.n1}.moved").rename(self.n1)
        (self.n1.parent / "n2/stamp").write_bytes(b"")  # after a power failure
        cluster.deploy("up")
        cluster.deploy("status")

    def test_node_reformatted_from_an_existing_member_does_not_vote(self):
        self.cluster.deploy("down", "n3")
        self.write_without_n3()
        old = self.n1.rename(f"{self.n1}.old")
        subprocess.run([WRINGERD, "format", "--data", self.n1, "--config",
                        old / "node.toml", "--like", self.n1.parent / "n3"],
                       check=True, timeout=100)
        self.expect_n1_to_wait_for_n2()

    def test_status_reports_lost_writes_but_not_repaired_corruption(self):
        (self.n1 / "g2/data.damaged").mkdir()
        self.cluster.deploy("status")
        self.assertEqual(self.cluster.by_group("n1", "lost_writes"), {2: 0})
        (self.n1 / "g2/log.damaged.2").mkdir()
        self.assertEqual(self.cluster.by_group("n1", "lost_writes"), {2: 1})
        code, text = self.cluster.deploy("status", check=False)
        self.assertEqual(code, 1)
        self.assertIn(f"{self.n1}/g2/log.damaged", text)
        self.cluster.deploy("restart", "n1")
        self.assertIn(f"{self.n1}/g2/log.damaged.2 and {self.n1}/g2/data.damaged.2",
                      (self.n1 / "log.txt").read_text(encoding="utf-8"))

    def test_unreadable_missing_or_other_cluster_data_directories_are_rejected(self):
        cluster = self.cluster
        cluster.deploy("down")
        shutil.rmtree(self.n1.parent / "n2")
        (self.n1 / "node.id").unlink()
        for verb in ("up", "rescue"):
            self.assertIn(f"cannot read {self.n1}", self.refusal(verb))
        shutil.rmtree(self.n1)
        subprocess.run([WRINGERD, "format", "--data", self.n1], check=True)
        for verb in ("up", "rescue", "add"):
            self.assertRegex(self.refusal(verb), "different clusters.* has n3")
        for name in ("n1", "n3"):
            shutil.rmtree(self.n1.parent / name)
        self.assertIn(f"remove {cluster.folder}/served", self.refusal("up"))
        os.remove(f"{cluster.folder}/served")
        cluster.deploy("up")

    def test_restore_reports_that_the_new_cluster_has_fewer_nodes(self):
        cluster = self.cluster
        cluster.deploy("add")
        cluster.deploy("backup", cluster.folder + ".saved")
        cluster.deploy("down")
        self.assertIn("had 4 nodes; the new one has 3",
                      cluster.deploy("restore", cluster.folder + ".saved")[1])


class QuorumTest(RealTest):
    scenario = LEADERLESS

    def test_lost_data_directory_is_recreated_if_peers_have_all_data(self):
        cluster = self.cluster
        cluster.settings += ["replication.quorum.w=3", "replication.quorum.r=1"]
        cluster.deploy("up")
        for name, value in (("n1", None), ("n2", "v")):  # before any write, and after
            cluster.kill(name)
            shutil.rmtree(f"{cluster.folder}/{name}")
            cluster.deploy("up")
            self.assertEqual(self.ask(name, "GET", "k"), value)
            self.assertEqual(self.ask(name, "SET", "k", "v"), "OK")
        cluster.deploy("down")
        shutil.rmtree(f"{cluster.folder}/n3")
        cluster.settings.append("replication.quorum.r=3")
        text = cluster.deploy("up", check=False)[1]
        self.assertIn(f"wringerd format --data {cluster.folder}/n3 --node 3", text)

    def test_restore_of_unsupported_value_types_fails_without_side_effects(self):
        cluster = self.cluster
        cluster.settings.append('replication.quorum.versions="keep"')
        for words, why in ((("HSET", "k", "f", "v"), "is a hash"),
                           (("SET", "k", "v", "PXAT", "9"), "has a time to live")):
            saved = self.write_backup(words[0], [("SET", "a", "HSET"), words])
            code, text = cluster.deploy("restore", saved, check=False)
            self.assertEqual(code, 2, text)
            self.assertIn(f'"k" {why}', text)
        self.assertEqual(sorted(os.listdir(saved.parent)), ["HSET", "SET", "cluster"])

    def test_status_and_up_diagnose_a_stopped_node_and_an_invalid_config(self):
        cluster = self.cluster
        cluster.settings += ["replication.quorum.w=1", "replication.quorum.r=1",
                             'workload.levels.read="quorum"']
        cluster.deploy("up")
        cluster.deploy("down", "n3")
        self.assertNotIn("cluster is down", cluster.deploy("status", check=False)[1])
        pathlib.Path(cluster.folder, "n3/node.toml").write_text("[", encoding="utf-8")
        self.assertIn("node.toml cannot be read", cluster.deploy("up", check=False)[1])

    def test_quorum_size_change_is_rejected_if_reads_could_miss_stored_keys(self):
        def up(**numbers):
            words = [f"--set=replication.quorum.{key}={value}"
                     for key, value in numbers.items()]
            return self.cluster.deploy("up", *words, check=False)

        self.assertEqual(up(n=1, w=1, r=1)[0], 0)
        self.assertEqual(self.ask("n1", "SET", "k", "v"), "OK")
        self.cluster.deploy("down")
        self.assertIn("set replication.quorum.r = 3", up(n=3, w=2, r=2)[1])
        self.assertEqual(up(n=3, w=2, r=3)[0], 0)
        self.assertEqual(self.ask("n1", "GET", "k"), "v")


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

    def test_export_fails_if_the_log_is_corrupt(self):
        self.damage(b"value-9-end")
        done = self.export()
        self.assertEqual(done.returncode, 5)
        self.assertIn("keys = 9\n", done.stdout)
        self.assertIn("is corrupt or missing", done.stderr)

    def test_export_fails_if_the_log_is_missing(self):
        shutil.rmtree(self.folder / "g2/log")
        self.assertEqual(self.export().returncode, 5)

    def test_export_rejects_changed_shard_boundaries(self):
        file = self.folder / "node.toml"
        file.write_text(file.read_text(encoding="utf-8").replace(
            'split_at = ""', 'split_at = "m"'), encoding="utf-8")
        self.assertIn("split_at has changed", self.export().stderr)

    def test_copied_node_with_a_corrupt_log_does_not_serve_reads(self):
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
