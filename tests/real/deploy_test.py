"""`wringer deploy` with three real nodes, which are killed and restarted.

    deploy_test.py WRINGER WRINGERD

Everything is on 127.0.0.1 and in a temporary directory.
"""
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent.parent
                       / "scripts" / "lib"))
# pylint: disable=wrong-import-position
from real_cluster import (
    Client, Cluster, Disconnected, LEADERLESS, SCENARIO, wait_for)

WRINGERD = sys.argv.pop()
WRINGER = sys.argv.pop()


class Writers:
    """Threads that count up one key each, through any node that answers."""

    def __init__(self, cluster, keys=4):
        self.cluster = cluster
        self.stop = threading.Event()
        self.acknowledged = {f"count{i}": 0 for i in range(keys)}
        self.threads = [threading.Thread(target=self.write, args=(key,))
                        for key in self.acknowledged]

    def write(self, key):
        number = 0
        while not self.stop.is_set():
            for name in list(self.cluster.names):
                try:
                    connection = Client(self.cluster.port_of(name))
                except OSError:
                    continue
                try:
                    while not self.stop.is_set():
                        number += 1
                        if connection.ask("SET", key, str(number)) == "OK":
                            self.acknowledged[key] = number
                        time.sleep(0.002)
                except (Disconnected, OSError):
                    pass
                connection.close()

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *error):
        self.stop.set()
        for thread in self.threads:
            thread.join()


class RealTest(unittest.TestCase):
    scenario = SCENARIO

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        place = folder.name + "/cluster"
        os.mkdir(place)
        self.cluster = Cluster(WRINGER, place, scenario=self.scenario)
        self.addCleanup(self.cluster.end)

    def ask(self, node, *words):
        """Asks the node until the command was executed."""
        for _ in range(100):
            try:
                connection = Client(self.cluster.port_of(node))
                reply = connection.ask(*words)
                connection.close()
                if not isinstance(reply, Client.Error):
                    return reply
            except (Disconnected, OSError):
                pass
            time.sleep(0.1)
        self.fail(f"{node} does not answer {words}")

    def write_backup(self, name, commands):
        """Returns the directory of a new backup with these commands."""
        data = "".join(
            f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)
            for words in commands).encode()
        table = list(range(256))
        for _ in range(8):
            table = [crc >> 1 ^ 0x82F63B78 * (crc & 1) for crc in table]
        crc = 0xFFFFFFFF
        for byte in data:
            crc = table[(crc ^ byte) & 255] ^ crc >> 8
        folder = pathlib.Path(self.cluster.folder).with_name(name)
        folder.mkdir()
        (folder / "data.resp").write_bytes(data)
        (folder / "backup.toml").write_text(
            f"format = 1\nkeys = {len({words[1] for words in commands})}\n"
            f"bytes = {len(data)}\ncrc32c = {crc ^ 0xFFFFFFFF}\n", encoding="utf-8")
        return folder

    def back_up(self, *names):
        """Copies the directories of stopped nodes."""
        for name in names:
            shutil.copytree(f"{self.cluster.folder}/{name}",
                            f"{self.cluster.folder}.copy/{name}")

    def restore(self, *names):
        """Kills nodes, and gives them the copies of their directories back."""
        for name in names:
            self.cluster.kill(name)
        for name in names:
            shutil.rmtree(f"{self.cluster.folder}/{name}")
            shutil.copytree(f"{self.cluster.folder}.copy/{name}",
                            f"{self.cluster.folder}/{name}")

    def expect_local_reads(self, *keys):
        """Of a node that starts alone, after all were killed."""
        cluster = self.cluster
        for key in keys:
            self.assertEqual(self.ask("n1", "SET", key, "v"), "OK")
        for group, end in cluster.await_copies().items():
            # Nodes note every second what is committed: term, index, CRC.
            note = pathlib.Path(cluster.folder, "n1", "committed" if group == 2
                                else f"g{group}-committed")
            wait_for(note, lambda note=note, end=end: note.exists() and
                     int.from_bytes(note.read_bytes()[8:16], "little") >= end)
        for name in cluster.names:
            cluster.kill(name)
        with subprocess.Popen([WRINGERD, "run", "--data", f"{cluster.folder}/n1"],
                              stderr=subprocess.DEVNULL) as alone:
            try:
                self.assertEqual(self.ask("n1", "PING"), "PONG")
                connection = Client(cluster.port_of("n1"))
                self.assertEqual(connection.ask("READONLY"), "OK")
                for key in keys:
                    self.assertEqual(connection.ask("GET", key), "v")
                self.assertEqual(connection.ask("MGET", *keys), ["v"] * len(keys))
                self.assertEqual(connection.ask("READWRITE"), "OK")
                for key in keys:
                    self.assertIn("no leader", connection.ask("GET", key))
                connection.close()
            finally:
                alone.kill()


class DeployTest(RealTest):
    def test_write_survives_leader_crash_and_data_directory_loss(self):
        cluster = self.cluster
        plan = cluster.deploy("plan")[1]
        self.assertIn("tolerates 1 node failure", plan)
        self.assertEqual(plan.count("would be created"), 3)
        self.assertIn("is the leader after", cluster.deploy("up")[1])
        self.assertIn("nothing to do", cluster.deploy("up")[1])
        leader = cluster.await_leader()
        others = sorted({"n1", "n2", "n3"} - {leader})
        self.assertEqual(self.ask(others[0], "SET", "k", "v"), "OK")
        self.assertTrue(cluster.kill(leader))
        for name in others:
            self.assertEqual(self.ask(name, "GET", "k"), "v")
        code, status = cluster.deploy("status", check=False)
        self.assertEqual(code, 1)
        self.assertIn("tolerates no further failure", status)

        # A node whose directory is lost gets its data from the others.
        shutil.rmtree(f"{cluster.folder}/{leader}")
        self.assertIn("has lost its data", cluster.deploy("plan")[1])
        cluster.deploy("up")
        self.assertEqual(self.ask(leader, "GET", "k"), "v")
        # After `up` it votes again, so the next disk may be lost at once.
        for name in others:
            cluster.kill(name)
            shutil.rmtree(f"{cluster.folder}/{name}")
            cluster.deploy("up")
            self.assertEqual(self.ask(name, "GET", "k"), "v")
        cluster.deploy("down")
        self.assertEqual([n["state"] for n in cluster.status().values()],
                         ["down"] * 3)

    def test_cluster_accepts_writes_during_a_rolling_restart(self):
        cluster = self.cluster
        cluster.deploy("up")
        gaps = []
        done = threading.Event()

        def write():
            last = time.monotonic()
            while not done.is_set():
                # Clients go to another node if theirs restarts.
                for port in cluster.ports:
                    try:
                        connection = Client(port)
                        if connection.ask("SET", "k", "v") == "OK":
                            gaps.append(time.monotonic() - last)
                            last = time.monotonic()
                        connection.close()
                    except (Disconnected, OSError):
                        pass

        writer = threading.Thread(target=write)
        writer.start()
        pids = {name: node["pid"] for name, node in cluster.status().items()}
        try:
            text = cluster.deploy("restart", "--set",
                                  'replication.raft.heartbeat="90ms"')[1]
        finally:
            done.set()
            writer.join()
        self.assertEqual(text.count("restarted"), 3)
        self.assertLess(max(gaps), 5)
        for name, node in cluster.status().items():
            self.assertNotEqual(node["pid"], pids[name])
        # The file still says 100ms.
        self.assertIn("is running with different options", cluster.deploy("plan")[1])

    def test_users_are_deployed_and_config_drift_is_reported_without_passwords(self):
        cluster = self.cluster
        users = ("--set", 'deployment.users="ann:read:hidden"')
        self.assertIn("requires a password", cluster.deploy("plan", *users, check=False)[1])
        users += ("--set", 'deployment.password="hidden"',
                  "--set", "deployment.redirect=true", "--set", "deployment.command_timeout=9s")
        cluster.deploy("up", *users)
        self.assertEqual(self.ask("n1", "AUTH", "ann", "hidden"), "OK")
        self.assertEqual(os.stat(f"{cluster.folder}/n1/log.txt").st_mode & 0o077, 0)
        for verb in ("plan", "up", "restart"):
            text = cluster.deploy(verb)[1]
            self.assertEqual(text.count("redirect, command_timeout, password, users"), 3, text)
            self.assertNotIn("hidden", text)

    def test_explicit_setting_is_written_to_node_config_even_if_it_is_the_default(self):
        self.cluster.deploy("up", "--set=storage.scrub=0B", "--set=wal.prefill=0B")
        text = pathlib.Path(self.cluster.folder, "n1/node.toml").read_text("utf-8")
        for line in ('scrub = "0B"', 'prefill = "0B"', 'cache = "64MiB"'):
            self.assertIn(line, text)

    def test_malformed_users_setting_is_rejected_without_stopping_nodes(self):
        cluster = self.cluster
        cluster.deploy("up")
        users = ("--set", "deployment.users=ann:hidden", "--set", "deployment.password=p")
        for verb in ("plan", "up", "restart", "add"):
            code, text = cluster.deploy(verb, *users, check=False)
            self.assertEqual(code, 2, text)
            self.assertIn("is invalid: use name:read", text)
            self.assertNotIn("hidden", text)
        cluster.deploy("status", *users)
        cluster.deploy("down", *users)

    def test_up_reports_no_config_drift_after_updating_peer_addresses(self):
        cluster = self.cluster
        cluster.deploy("up")
        cluster.kill("n3")
        file = pathlib.Path(cluster.folder, "n1", "node.toml")
        text = file.read_text(encoding="utf-8")
        file.write_text(text.replace("n3=127.0.0.1", "n3=127.0.0.2"), encoding="utf-8")
        self.assertNotIn("different options", cluster.deploy("up")[1])

    def binary_that(self, first):
        """Options for a wringerd that runs a shell command before it starts."""
        script = pathlib.Path(self.cluster.folder + ".wringerd")
        script.write_text(f'#!/bin/sh\n[ "$1" != run ] || {{ {first}; }}\n'
                          f'exec "{WRINGERD}" "$@"\n', encoding="utf-8")
        script.chmod(0o755)
        return "--binary", str(script)

    def test_up_waits_for_a_node_that_starts_slowly(self):
        text = self.cluster.deploy("up", *self.binary_that("sleep 1.2"))[1]
        self.assertIn("is the leader after", text)

    def test_export_of_a_cluster_member_requires_the_retire_flag(self):
        self.cluster.deploy("up")
        self.cluster.deploy("down")
        folder = self.cluster.folder
        done = subprocess.run(
            [WRINGERD, "export", "--data", f"{folder}/n1", "--to", f"{folder}.resp"],
            capture_output=True, text=True, timeout=100, check=False)
        self.assertEqual(done.returncode, 2)
        self.assertIn("--retire", done.stderr)
        self.cluster.deploy("up")

    def test_add_reports_that_the_new_node_exited(self):
        self.cluster.deploy("up")
        code, text = self.cluster.deploy(
            "add", *self.binary_that("echo broken; exit 1"), check=False)
        self.assertNotEqual(code, 0)
        self.assertIn("n4 exited: broken", text)

    def begin_and_kill(self, verb, *words):
        """kill -9 of the command as soon as it has started the new node."""
        code, text = self.cluster.deploy(
            verb, *words, *self.binary_that("kill -9 $PPID"), check=False)
        self.assertEqual(code, -signal.SIGKILL, text)

    def test_nodes_join_are_replaced_and_leave_under_load(self):
        cluster = self.cluster
        cluster.deploy("up")
        with Writers(cluster) as writers:
            self.begin_and_kill("add")
            self.assertIn("deploy add", cluster.deploy("up")[1])
            self.assertIn("voters: n1 n2 n3 n4\n", cluster.deploy("add")[1])
            cluster.names.append("n4")

            cluster.kill("n3")
            self.assertIn("tolerates 1 node failure",
                          cluster.deploy("plan", "replace", "n3")[1])
            cluster.names.append("n5")
            self.assertIn("voters: n1 n2 n4 n5\n",
                          cluster.deploy("replace", "n3")[1])

            leader = cluster.await_leader()
            self.assertIn(f"{leader} removed", cluster.deploy("remove", leader)[1])
        left = sorted({"n1", "n2", "n4", "n5"} - {leader})
        self.assertEqual(list(cluster.status()), left)
        wait_for("a leader and two followers", lambda: sorted(
            node["role"] for node in cluster.status().values())
            == ["follower", "follower", "leader"])
        for key, number in writers.acknowledged.items():
            self.assertGreater(number, 0)
            for name in left:
                self.assertGreaterEqual(int(self.ask(name, "GET", key)), number)
        self.assertIn("nothing to do", cluster.deploy("up")[1])
        # Numbers are not used again.
        self.assertIn("n6 ", cluster.deploy("plan", "add")[1])
        code, text = cluster.deploy("remove", "n3", check=False)
        self.assertEqual(code, 2)
        self.assertIn("unknown node n3", text)

    def test_cluster_stays_available_after_an_interrupted_node_replacement(self):
        cluster = self.cluster
        cluster.deploy("up")
        cluster.kill("n2")
        self.begin_and_kill("replace", "n2")
        self.assertEqual(self.ask("n1", "SET", "k", "v"), "OK")
        text = cluster.deploy("status", check=False)[1]
        self.assertIn("2 of 3 nodes serving\n  ! group 2 tolerates no further failure", text)
        self.assertRegex(text, "to continue: .* deploy replace .* n2")
        self.assertIn("voters: n1 n3 n4\n", cluster.deploy("replace", "n2")[1])

    def test_unresponsive_node_is_reported_with_its_pid(self):
        cluster = self.cluster
        cluster.deploy("up")
        pid = cluster.status()["n2"]["pid"]
        os.kill(pid, signal.SIGSTOP)
        for verb in ("status", "up"):
            code, text = cluster.deploy(verb, check=False)
            self.assertEqual(code, 1)
            self.assertIn(f"n2 is not responding (pid {pid})", text)
            self.assertIn(f"kill -9 {pid}", text)
        code, text = cluster.deploy("restart", "n1", check=False)
        self.assertEqual(code, 1)
        self.assertIn("n2 is down, so", text)

    def test_node_without_quorum_serves_local_reads(self):
        self.cluster.deploy("up")
        self.expect_local_reads("k")

    def test_rescue_recovers_data_after_a_majority_of_disks_is_lost(self):
        cluster = self.cluster
        cluster.deploy("up")
        for i in range(100):
            self.assertEqual(self.ask("n1", "SET", f"k{i}", f"v{i}"), "OK")
        self.assertEqual(self.ask("n1", "HSET", "h", "f", "1", "g", "2"), 2)
        self.ask("n1", "QUERY", "create index 'by f' on h* field f")
        cluster.await_copies()
        self.assertEqual(cluster.deploy("rescue", check=False)[0], 2)
        for name in ("n2", "n3"):
            cluster.kill(name)
            shutil.rmtree(f"{cluster.folder}/{name}")
        code, text = cluster.deploy("up", check=False)
        self.assertEqual(code, 2)
        self.assertIn("deploy rescue", text)
        self.assertNotIn("would be created", cluster.deploy("plan", check=False)[1])
        os.mkdir(f"{cluster.folder}.rescued")  # as an earlier rescue left it
        with open(f"{cluster.folder}.rescued/data.resp", "wb") as file:
            file.write(b"earlier")
        text = cluster.deploy("rescue")[1]
        self.assertIn("101 keys imported", text)
        with open(f"{cluster.folder}.rescued.earlier-1/data.resp", "rb") as file:
            self.assertEqual(file.read(), b"earlier")
        for name in cluster.names:
            self.assertEqual(self.ask(name, "GET", "k99"), "v99")
            self.assertEqual(self.ask(name, "HMGET", "h", "f", "g"), ["1", "2"])
        self.assertEqual(self.ask("n1", "QUERY", "indexes"),
                         ["by f on h* field f   complete"])
        # The old node could have writes that its old cluster never had.
        done = subprocess.run(
            [WRINGERD, "run", "--data", f"{cluster.folder}.lost-1/n1"],
            capture_output=True, text=True, timeout=100, check=False)
        self.assertEqual(done.returncode, 3)
        self.assertIn("was exported", done.stderr)

    def test_empty_replacement_node_does_not_prevent_rescue(self):
        cluster = self.cluster
        cluster.deploy("up")
        self.assertEqual(self.ask("n3", "SET", "k", "v"), "OK")
        cluster.await_copies()
        cluster.deploy("down")
        shutil.rmtree(f"{cluster.folder}/n2")
        cluster.deploy("up", "n2", check=False)
        shutil.rmtree(f"{cluster.folder}/n1")
        cluster.deploy("rescue")
        self.assertEqual(self.ask("n1", "GET", "k"), "v")

    def test_node_restored_from_before_cluster_growth_does_not_serve_stale_data(self):
        cluster = self.cluster
        cluster.settings.append("cluster.nodes=1")
        cluster.deploy("up")
        self.assertEqual(self.ask("n1", "SET", "k", "old"), "OK")
        cluster.deploy("down")
        self.back_up("n1")
        for verb in ("up", "add", "add"):
            cluster.deploy(verb)
        self.assertEqual(self.ask("n1", "SET", "k", "new"), "OK")
        cluster.deploy("down")
        shutil.rmtree(f"{cluster.folder}/n1")
        shutil.copytree(f"{cluster.folder}.copy/n1", f"{cluster.folder}/n1")
        cluster.deploy("up", "n1", check=False)
        alone = Client(cluster.port_of("n1"))
        self.assertIsInstance(alone.ask("GET", "k"), Client.Error)
        alone.close()
        cluster.deploy("up")
        self.assertEqual(self.ask("n1", "GET", "k"), "new")

    def test_witness_cannot_be_used_as_a_data_replica(self):
        cluster = self.cluster
        cluster.settings.append("replication.raft.witness=true")
        cluster.deploy("up")
        self.assertIn("are fixed", cluster.deploy("add", check=False)[1])
        cluster.deploy("down")
        cluster.settings.pop()
        self.assertIn("belongs to a witness", cluster.deploy("up", check=False)[1])
        cluster.deploy("down")
        cluster.settings.append("replication.raft.witness=true")
        for name in ("n1", "n2"):
            shutil.rmtree(f"{cluster.folder}/{name}")
        code, text = cluster.deploy("rescue", check=False)
        self.assertNotEqual(code, 0)
        self.assertIn("no node has readable data", text)

    def test_restoring_an_old_data_directory_on_one_node_loses_no_writes(self):
        cluster = self.cluster
        cluster.deploy("up")
        self.assertEqual(self.ask("n1", "SET", "old", "1"), "OK")
        cluster.deploy("down", "n1")
        self.back_up("n1")
        cluster.deploy("up")
        for i in range(20):
            self.assertEqual(self.ask("n1", "SET", f"before{i}", "x"), "OK")
        self.restore("n1")
        cluster.deploy("up")
        for i in range(20):
            self.assertEqual(self.ask("n1", "SET", f"after{i}", "x"), "OK")
            self.assertEqual(self.ask("n2", "GET", f"after{i}"), "x")
            self.assertEqual(self.ask("n1", "GET", f"before{i}"), "x")

    def test_newest_data_survives_when_a_majority_of_disks_is_rolled_back(self):
        cluster = self.cluster
        cluster.deploy("up")
        self.assertEqual(self.ask("n1", "SET", "old", "1"), "OK")
        cluster.deploy("down")
        self.back_up("n1", "n2")
        cluster.deploy("up")
        for i in range(50):
            self.assertEqual(self.ask("n1", "SET", f"k{i}", "v"), "OK")
        cluster.await_copies()  # n3 need not be in the majority of a write
        cluster.kill("n3")
        self.restore("n1", "n2")
        cluster.deploy("up")
        for i in range(50):
            self.assertEqual(self.ask("n1", "GET", f"k{i}"), "v")

    def test_a_backup_of_a_running_cluster_can_be_restored(self):
        cluster = self.cluster
        cluster.deploy("up")
        for i in range(50):
            self.assertEqual(self.ask("n1", "SET", f"k{i}", "old"), "OK")
        self.assertEqual(self.ask("n1", "HSET", "h", "f", "1"), 1)
        saved = cluster.folder + ".saved"
        self.assertIn("51 keys", cluster.deploy("backup", saved)[1])
        self.assertEqual(cluster.deploy("backup", saved, check=False)[0], 2)
        self.assertEqual(self.ask("n1", "SET", "k1", "new"), "OK")
        self.assertEqual(cluster.deploy("restore", saved, check=False)[0], 2)
        cluster.deploy("down")
        self.assertIn("51 keys imported", cluster.deploy("restore", saved)[1])
        self.assertEqual(self.ask("n2", "GET", "k1"), "old")
        self.assertEqual(self.ask("n3", "HGET", "h", "f"), "1")

        # A backup of the changes since the first one, and one since that.
        self.assertEqual(cluster.deploy("backup", saved + "2", saved,
                                        check=False)[0], 2)  # another cluster
        whole, next_day, last_day = (cluster.folder + f".day{i}"
                                     for i in range(3))
        self.assertIn("51 keys", cluster.deploy("backup", whole)[1])
        self.assertEqual(self.ask("n1", "DEL", "k2", "k3"), 2)
        self.assertEqual(self.ask("n1", "HDEL", "h", "f"), 1)
        self.assertEqual(self.ask("n1", "HSET", "h", "g", "2"), 1)
        self.assertIn("3 changes", cluster.deploy("backup", next_day, whole)[1])
        self.assertEqual(self.ask("n1", "SET", "k3", "back"), "OK")
        self.assertIn("1 change", cluster.deploy("backup", last_day, next_day)[1])
        cluster.deploy("down")
        for folders in ((next_day,), (whole, last_day), (whole, whole)):
            self.assertEqual(cluster.deploy("restore", *folders, check=False)[0],
                             2)
        cluster.deploy("restore", whole, next_day, last_day)
        self.assertEqual(self.ask("n2", "MGET", "k1", "k2", "k3"),
                         ["old", None, "back"])
        self.assertEqual(self.ask("n2", "HGETALL", "h"), ["g", "2"])

        cluster.deploy("down")
        with open(saved + "/data.resp", "r+b") as data:
            data.write(b"x")
        code, text = cluster.deploy("restore", saved, check=False)
        self.assertEqual(code, 2)
        self.assertIn("is corrupt", text)

    def test_commands_fail_early_on_busy_port_missing_binary_or_lost_quorum(self):
        cluster = self.cluster
        with socket.socket() as other:
            other.bind(("127.0.0.1", cluster.port_of("n3")))
            other.listen()
            for verb in ("plan", "up"):
                code, text = cluster.deploy(verb, check=False)
                self.assertEqual(code, 2)
                self.assertIn("n3 cannot start: another program uses", text)
                self.assertNotIn("would be", text)
        self.assertEqual(os.listdir(cluster.folder), [])
        # The port of a program that is just ending.
        with socket.socket() as ending:
            ending.bind(("127.0.0.1", cluster.port_of("n3")))
            ending.listen()
            threading.Timer(1, ending.close).start()
            cluster.deploy("up")
        code, text = cluster.deploy("plan", "--binary", "/nosuch", check=False)
        self.assertEqual(code, 2)
        self.assertIn("cannot run /nosuch", text)
        # A running node keeps its address until it is restarted.
        text = cluster.deploy("status", "--set",
                              'deployment.clients="127.0.0.1:6379"')[1]
        self.assertIn(f"127.0.0.1:{cluster.port_of('n1')}", text)
        cluster.kill("n2")
        cluster.kill("n3")
        began = time.monotonic()
        code, text = cluster.deploy("restart", check=False)
        self.assertEqual(code, 1)
        self.assertIn("n2 and n3 are down, so", text)
        code, text = cluster.deploy("replace", "n3", check=False)
        self.assertEqual(code, 2)
        self.assertIn("no leader", text)
        self.assertIn("down: n2, n3", text)
        self.assertLess(time.monotonic() - began, 10)

    def test_invalid_arguments_are_rejected_before_any_node_starts(self):
        code, text = self.cluster.deploy("up", "n4", check=False)
        self.assertEqual(code, 2)
        self.assertIn("the nodes are n1, n2, n3", text)
        code, text = self.cluster.deploy("replace", check=False)
        self.assertEqual(code, 2)
        self.assertIn("replace FILE n3", text)
        code, text = self.cluster.deploy(
            "up", "--set", 'replication.model="primary_backup"', check=False)
        self.assertEqual(code, 2)
        self.assertIn("is supported only in the simulator", text)
        self.assertIn("real nodes ignore cluster.placement", self.cluster.deploy(
            "plan", "--set=cluster.groups=2", "--set=deployment.split_at=m",
            "--set=cluster.placement=hash")[1])
        for key in ("max_batch", "snapshot_chunk"):
            self.assertIn("use 8MiB or less", self.cluster.deploy(
                "up", f"--set=replication.raft.{key}=16MiB", check=False)[1])
        self.assertEqual([n["state"] for n in self.cluster.status().values()],
                         ["missing"] * 3)


class ClusterModeTest(RealTest):
    def test_followers_redirect_to_the_leader_that_all_descriptions_name(self):
        cluster = self.cluster
        cluster.settings.append("deployment.redirect=true")
        cluster.deploy("up")

        # A real node may lose its leadership at any time, so all is asked again until it agrees.
        def agrees():
            leader = cluster.await_leader()
            port = cluster.port_of(leader)
            client = Client(cluster.port_of("n2" if leader == "n1" else "n1"))
            try:
                redirection, nodes, shards, info = (client.ask(*words.split()) for words in (
                    "SET foo v", "CLUSTER NODES", "CLUSTER SHARDS", "CLUSTER INFO"))
            finally:
                client.close()
            lines = [line.split() for line in nodes.splitlines()]
            members = [dict(zip(member[::2], member[1::2], strict=True)) for member in shards[0][3]]
            return (f"MOVED 12182 127.0.0.1:{port}" in str(redirection)  # Redis has "foo" in this slot
                    and [line[1:3] + line[-1:] for line in lines[:1]] == [[f"127.0.0.1:{port}@{port}", "master", "0-16383"]]
                    and sorted(line[2] for line in lines[1:]) == ["myself,slave", "slave"]
                    and [one["role"] for one in members] == ["master", "replica", "replica"] and members[0]["port"] == port
                    and "cluster_state:ok" in info and "cluster_known_nodes:3" in info)
        wait_for("the same leader in all replies", agrees)


class NewKeys:
    """Threads that write each key once. An unknown write of a leaderless
    cluster may take effect late, so a second write could be replaced by it."""

    def __init__(self, cluster):
        self.stop = threading.Event()
        self.acknowledged = []
        self.threads = [
            threading.Thread(target=self.write, args=(cluster.port_of(name),))
            for name in cluster.names]

    def write(self, port):
        number = 0
        while not self.stop.is_set():
            try:
                connection = Client(port)
                while not self.stop.is_set():
                    number += 1
                    key = f"{port}:{number}"
                    if connection.ask("SET", key, key) == "OK":
                        self.acknowledged.append(key)
                    time.sleep(0.002)
                connection.close()
            except (Disconnected, OSError):
                time.sleep(0.05)

    def grow(self, keys):
        """Waits until so many more keys are written."""
        end = len(self.acknowledged) + keys
        for _ in range(6000):
            if len(self.acknowledged) >= end:
                return
            time.sleep(0.05)
        raise AssertionError("the cluster does not accept writes")

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *error):
        self.stop.set()
        for thread in self.threads:
            thread.join()


class LeaderlessTest(RealTest):
    scenario = LEADERLESS

    def expect_all(self, node, keys):
        for i in range(0, len(keys), 100):
            some = keys[i:i + 100]
            self.assertEqual(self.ask(node, "MGET", *some), some)

    def test_acknowledged_writes_survive_kills_and_data_directory_loss(self):
        cluster = self.cluster
        self.assertIn("quorum, lsm, wal.sync group   tolerates 1 node",
                      cluster.deploy("plan")[1])
        self.assertIn("  serving after", cluster.deploy("up")[1])
        with NewKeys(cluster) as writers:
            writers.grow(100)
            cluster.kill("n2")
            writers.grow(100)
            self.assertEqual(cluster.deploy("status", check=False)[0], 1)
            cluster.deploy("up")
            writers.grow(100)
            text = cluster.deploy("restart")[1]
        self.assertEqual(text.count("restarted"), 3)
        for node in cluster.names:
            self.expect_all(node, writers.acknowledged)
        self.assertEqual({node["role"] for node in cluster.status().values()},
                         {"peer"})

        cluster.kill("n3")
        shutil.rmtree(f"{cluster.folder}/n3")
        self.assertIn("has lost its data", cluster.deploy("plan")[1])
        cluster.deploy("up")
        cluster.kill("n1")
        self.expect_all("n3", writers.acknowledged)

    def test_membership_change_incr_and_model_change_are_rejected(self):
        cluster = self.cluster
        cluster.deploy("up")
        code, text = cluster.deploy("add", check=False)
        self.assertEqual(code, 2)
        self.assertIn("cannot add, replace or remove", text)
        connection = Client(cluster.port_of("n1"))
        self.assertIn("'incr' is not supported", connection.ask("INCR", "n"))
        connection.close()
        cluster.deploy("down")
        code, text = cluster.deploy(
            "up", "--set", 'replication.model="raft"', check=False)
        self.assertEqual(code, 2)
        self.assertIn('created for the replication model "quorum"', text)


class GroupsTest(RealTest):
    """Three groups of keys: up to "m", up to "t", and the rest."""

    def setUp(self):
        super().setUp()
        self.cluster.settings += ["cluster.groups=3",
                                  'deployment.split_at="m t"']

    def expect(self, value, *nodes):
        for node in nodes:
            self.assertEqual(self.ask(node, "MGET", "a", "n", "z"), [value] * 3)

    def test_node_without_quorum_serves_local_reads_for_all_groups(self):
        self.cluster.deploy("up")
        self.expect_local_reads("a", "n", "z")

    def test_backup_is_a_consistent_snapshot_across_groups(self):
        cluster = self.cluster
        cluster.deploy("up")
        self.assertEqual(self.ask("n1", "MSET", "a", "0", "n", "0", "z", "0"),
                         "OK")
        done = threading.Event()

        def count():
            connection = Client(cluster.port_of("n2"))
            number = 0
            while not done.is_set():
                number += 1
                connection.ask("MSET", *[word for key in "anz"
                                         for word in (key, str(number))])
            connection.close()

        writer = threading.Thread(target=count)
        writer.start()
        saved = [cluster.folder + f".saved{i}" for i in range(3)]
        try:
            for folder in saved:
                self.assertIn("3 keys", cluster.deploy("backup", folder)[1])
        finally:
            done.set()
            writer.join()
        for folder in saved:
            data = pathlib.Path(folder, "data.resp").read_bytes()
            values = [value.decode() for value in data.split(b"\r\n")[6::7]]
            self.assertEqual(len(set(values)), 1, values)
        cluster.deploy("down")
        self.assertIn("3 keys imported", cluster.deploy("restore", saved[-1])[1])
        self.expect(values[0], "n1", "n2", "n3")

    def test_backup_and_restore_preserve_indexes(self):
        cluster = self.cluster
        cluster.deploy("up")
        self.ask("n1", "QUERY", "create index a on * field 'it''s \"f\"'")
        indexes = self.ask("n1", "QUERY", "indexes")
        cluster.deploy("backup", cluster.folder + ".saved")
        cluster.deploy("down")
        cluster.deploy("restore", cluster.folder + ".saved")
        self.assertEqual(self.ask("n2", "QUERY", "indexes"), indexes)
        self.assertEqual(len(indexes), 1)

    def test_rescue_restores_each_group_from_the_node_with_the_newest_log(self):
        cluster = self.cluster
        cluster.settings += ["cluster.nodes=4", "cluster.copies=4"]
        folder = cluster.folder
        for value in ("old", "new"):
            cluster.deploy("up")
            self.assertEqual(
                self.ask("n1", "MSET", "a", value, "n", value, "z", value), "OK")
            cluster.await_copies()
            cluster.deploy("down")
            if value == "old":
                shutil.copytree(folder, folder + ".old",
                                ignore=shutil.ignore_patterns("*.sock"))
        # n1 lags in one group, n2 in the others.
        for part in ("n1/g2", "n2/g3", "n2/g4"):
            shutil.rmtree(f"{folder}/{part}")
            shutil.copytree(f"{folder}.old/{part}", f"{folder}/{part}")
        for name in ("n3", "n4"):
            shutil.rmtree(f"{folder}/{name}")
        self.assertIn("group 2: n2 has the latest log", cluster.deploy("rescue")[1])
        self.expect("new", "n1")

    def test_multi_group_data_survives_disk_loss_membership_changes_and_rescue(self):
        cluster = self.cluster
        cluster.deploy("up")
        self.assertEqual(self.ask("n1", "MSET", "a", "1", "n", "1", "z", "1"),
                         "OK")
        cluster.kill("n2")
        shutil.rmtree(f"{cluster.folder}/n2")
        cluster.deploy("up")
        self.expect("1", "n2")
        self.assertIn("voters: n1 n2 n3 n4\n", cluster.deploy("add")[1])
        cluster.names.append("n4")
        self.assertIn("n1 removed", cluster.deploy("remove", "n1")[1])
        self.assertEqual(self.ask("n4", "MSET", "a", "2", "n", "2", "z", "2"),
                         "OK")
        self.assertEqual(cluster.deploy("restart")[1].count("restarted"), 3)
        self.expect("2", "n2", "n3", "n4")
        cluster.await_copies()
        for name in ("n2", "n3"):
            cluster.kill(name)
            shutil.rmtree(f"{cluster.folder}/{name}")
        self.assertIn("3 keys imported", cluster.deploy("rescue")[1])
        self.expect("2", "n2", "n3", "n4")


if __name__ == "__main__":
    unittest.main()
