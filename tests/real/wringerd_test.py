"""wringerd with stock Redis clients, on real disks and sockets.

    wringerd_test.py WRINGERD

Ports are chosen by the system, data lies in a temporary directory.
"""
import pathlib
import re
import resource
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent.parent
                       / "scripts" / "lib"))
# pylint: disable=wrong-import-position
from real_cluster import Client, Node, wait_for
from required_tools import needs

WRINGERD = sys.argv.pop()
SANITIZED = b"__asan_init" in pathlib.Path(WRINGERD).read_bytes()
exhausts_files = unittest.skipIf(SANITIZED, "UBSan needs spare file descriptors; use the release build")
# They fill a small file of the log. The reads keep them in separate entries.
WRITES = 8 * (b"SET k " + 6000 * b"v" + b"\r\nSTRLEN k\r\n")


class WringerdTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = folder.name + "/node"
        self.node = self.start()

    def start(self, program=WRINGERD):
        node = Node(program, self.folder)
        self.addCleanup(lambda: node.log.closed or node.end(signal.SIGKILL))
        return node

    def test_keys_survive_sigkill_and_sigterm_exits_cleanly(self):
        self.assertEqual(self.node.cli("SET", "k", "v"), "OK")
        self.assertEqual(self.node.cli("INCRBY", "n", "41"), "41")
        self.node.end(signal.SIGKILL)
        node = self.start()
        self.assertEqual(node.cli("GET", "k"), "v")
        self.assertEqual(node.cli("INCR", "n"), "42")
        self.assertEqual(node.cli("DBSIZE"), "2")
        self.assertEqual(node.end(signal.SIGTERM), 0)

    def test_pipelined_commands_are_answered_before_graceful_shutdown(self):
        client = Client(self.node.port)
        self.addCleanup(client.close)
        client.socket.sendall(600 * b"SET k v\r\nGET k\r\n")
        self.assertEqual(client.take(), "OK")
        self.node.process.send_signal(signal.SIGTERM)
        self.assertEqual([client.take() for _ in range(199)][-1], "v")

    def test_a_client_may_send_a_long_pipeline_before_it_reads(self):
        client = Client(self.node.port)
        self.addCleanup(client.close)
        text = "x" * 30_000
        client.socket.sendall(1000 * f"ECHO {text}\r\n".encode())
        self.assertEqual({client.take() for _ in range(1000)}, {text})

    def test_second_process_cannot_use_the_same_data_directory(self):
        second = subprocess.run([WRINGERD, "run", "--data", self.folder],
                                capture_output=True, text=True, timeout=100,
                                check=False)
        self.assertEqual(second.returncode, 3)
        self.assertIn(f"pid {self.node.process.pid}", second.stderr)
        pathlib.Path(self.folder, "lock").unlink()
        code, text = self.refuse("run", "--data", self.folder)
        self.assertEqual(code, 3)
        self.assertIn("in use by another process", text)

    def test_port_in_use_exits_with_a_retryable_error_code(self):
        """systemd does not start a node again after a mistake (code 2)."""
        code, text = self.refuse(
            "run", "--data", self.folder + "-new", "--create", "--metrics", "",
            "--clients", f"127.0.0.1:{self.node.port}")
        self.assertEqual(code, 4)
        self.assertIn("Address already in use. Stop the program", text)

    @exhausts_files
    def test_file_descriptor_exhaustion_exits_with_a_retryable_error_code(self):
        self.node.end(signal.SIGKILL)
        done = subprocess.run(
            ["prlimit", "--nofile=8", WRINGERD, "run", "--data", self.folder],
            capture_output=True, text=True, timeout=100, check=False)
        self.assertIn("Too many open files", done.stderr)
        self.assertEqual(done.returncode, 4)

    def start_without_spare_files(self):
        """A node that halts when its log needs a new file."""
        self.node.cli("-x", "SET", "large", stdin="x" * 1_000_000)
        self.node.end(signal.SIGKILL)
        pathlib.Path(self.folder, "node.toml").write_text(
            'wal = { segment = "16KiB", prefill = "0B" }\n', encoding="utf-8")
        node = self.start()
        client = Client(node.port)
        self.addCleanup(client.close)
        client.socket.sendall(b"SET k v\r\n")
        self.assertEqual(client.take(), "OK")
        resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE,
                         (8, resource.getrlimit(resource.RLIMIT_NOFILE)[1]))
        return node, client

    @exhausts_files
    def test_process_name_is_preserved_when_the_node_restarts_itself(self):
        node, client = self.start_without_spare_files()
        client.socket.sendall(WRITES)
        wait_for("the restart", lambda: node.said().count("node.serving") == 2)
        name = pathlib.Path(f"/proc/{node.process.pid}/comm")
        self.assertEqual(name.read_text(encoding="utf-8"), "wringerd\n")

    @exhausts_files
    def test_io_error_during_shutdown_does_not_restart_the_node(self):
        node, client = self.start_without_spare_files()
        # The writes wait until the client reads the long replies.
        client.socket.sendall(40 * b"GET large\r\nLEVELS READ strong\r\n" + WRITES)
        client.take()
        node.process.terminate()
        wait_for("the signal", lambda: "node.stopping" in node.said())
        while client.socket.recv(1 << 20):
            pass
        wait_for("the end", lambda: node.process.poll() is not None)
        self.assertEqual(node.said().count("node.serving"), 1)

    def test_a_restarted_node_waits_for_free_inodes(self):
        mount = ["unshare", "-rm", "sh", "-c",
                 'mount -t tmpfs -o nr_inodes=12,size=1g x "$0" && exec "$@"', self.folder]
        if subprocess.run([*mount, "true"], capture_output=True, check=False).returncode:
            self.skipTest("mounting a file system needs user namespaces: see docs/reference/platforms.md")
        with subprocess.Popen([*mount, "env", "WRINGERD_RESTARTS=0", WRINGERD, "run",
                               "--data", self.folder, "--create"],
                              stderr=subprocess.PIPE, text=True) as node:
            line = node.stderr.readline()
            node.terminate()
        self.assertIn("too few inodes", line)
        self.assertEqual(node.returncode, 0)

    def test_sighup_reloads_only_settings_that_need_no_restart(self):
        file = pathlib.Path(self.folder, "node.toml")
        text = file.read_text(encoding="utf-8")
        file.write_text(
            text.replace('#password = ""', 'password = "secret"')
            .replace('#gather = true', 'gather = false'), encoding="utf-8")
        self.node.process.send_signal(signal.SIGHUP)
        wait_for("the reload", lambda: "node.reload" in self.node.said())
        self.assertIn("restart required to apply wal.gather", self.node.said())
        self.assertIn("NOAUTH", self.node.cli("GET", "k"))
        self.assertEqual(
            self.node.cli("-a", "secret", "--no-auth-warning", "PING"), "PONG")

    def test_sighup_rejects_invalid_config_without_logging_passwords(self):
        file = pathlib.Path(self.folder, "node.toml")
        for count, (line, error) in enumerate([
                ('users = "ann:read:hidden"', "`users` requires a password"),
                ('password = "hidden" x', "may contain a password"),
                ('password = hidden', "may contain a password"),
                ('pasword = "hidden"', "may contain a password"),
                ('requirepass = "hidden"', "may contain a password"),
                ('users = """\nann:read:hidden\\q"""', "may contain a password"),
                ('password = "p"\nusers = """ann:read:a\nann:read:b"""', "duplicate user"),
                ('password = "p"\nusers = "ann:write:a ann:read:b"', "duplicate user"),
                ('password = "p"\nusers = "ann:read:a hidden"', "is invalid: use name:read")], 1):
            file.write_text(line + "\n", encoding="utf-8")
            self.node.process.send_signal(signal.SIGHUP)
            wait_for(line, lambda n=count: self.node.said().count("node.reload") == n)
            self.assertIn(error, self.node.said().split("node.reload")[-1])
        self.assertNotIn("hidden", self.node.said())

    def test_rejected_config_reload_applies_no_settings(self):
        pathlib.Path(self.folder, "node.toml").write_text(
            'announce = "n1=127.0.0.9:1"\nlog = "nonsense"\n', encoding="utf-8")
        self.node.process.send_signal(signal.SIGHUP)
        wait_for("the refusal", lambda: "nonsense" in self.node.said())
        self.assertIn(f"127.0.0.1\n{self.node.port}", self.node.cli("CLUSTER", "SLOTS"))

    def test_open_lsm_tables_stay_within_the_file_descriptor_limit(self):
        self.node.end(signal.SIGKILL)
        pathlib.Path(self.folder, "node.toml").write_text(
            'wal.sync = "none"\nstorage.lsm = { memtable = "32KiB", table = "1KiB" }\n',
            encoding="utf-8")
        limited = pathlib.Path(self.folder + ".sh")
        limited.write_text(f'#!/bin/sh\nulimit -n 64\nexec "{WRINGERD}" "$@"\n',
                           encoding="utf-8")
        limited.chmod(0o700)
        node = self.start(limited)
        client = Client(int(node.port))
        self.addCleanup(client.close)
        for i in range(300):  # on a slow disk, a write may wait too long for the tables
            wait_for(i, lambda n=i * 7 % 300: client.ask("SET", f"k{n}", "v" * 1000) == "OK")
        self.assertEqual(node.cli("DBSIZE"), "300")
        self.assertIn("open_tables is lowered to 16", node.said())
        self.assertNotIn("Too many open files", node.said())

    def test_command_replies_are_compatible_with_redis(self):
        cli = self.node.cli
        self.assertEqual(cli("MSET", "a", "1", "b", "2"), "OK")
        self.assertEqual(cli("MGET", "a", "b", "c"), "1\n2")
        self.assertEqual(cli("SET", "a", "9", "NX"), "")
        self.assertEqual(cli("SET", "a", "9", "XX", "GET"), "1")
        self.assertEqual(cli("DEL", "a", "b", "c"), "2")
        self.assertEqual(cli("EXISTS", "a"), "0")
        self.assertIn("not an integer", cli("INCRBY", "a", "x"))
        self.assertIn("Wringer has only strings and hashes, not lists", cli("LPUSH", "a", "1"))
        self.assertEqual(
            cli(stdin="SET w 1\nWATCH w\nSET w 2\nMULTI\nSET w 3\nEXEC\n"
                      "GET w\nDEL w\n").split(),
            ["OK", "OK", "OK", "OK", "QUEUED", "2", "1"])
        self.assertEqual(cli("LEVELS"), "read\nstrong\nwrite\nquorum")
        self.assertIn("not supported", cli("LEVELS", "READ", "best"))
        self.assertEqual(cli(stdin="SET r 1\nREADONLY\nGET r\nLEVELS\n").split(),
                         ["OK", "OK", "1", "read", "session", "write", "quorum"])
        self.assertEqual(cli("DEL", "r"), "1")
        self.assertEqual(cli("MSETNX", "a", "1", "b", "2"), "1")
        self.assertEqual(cli("MSETNX", "b", "1", "c", "2"), "0")
        self.assertEqual(cli("KEYS", "*"), "a\nb")

    def test_key_ttls_keep_counting_down_across_a_restart(self):
        cli = self.node.cli
        began = time.monotonic()
        self.assertEqual(cli("SET", "long", "v", "EX", "1000"), "OK")
        self.assertEqual(cli("SET", "short", "v", "PX", "700"), "OK")
        self.assertEqual(cli("GET", "long"), "v")
        self.node.end(signal.SIGKILL)
        time.sleep(0.7)
        cli = self.start().cli
        wait_for("the end of a value", lambda: cli("EXISTS", "short") == "0")
        left = int(cli("TTL", "long"))
        self.assertLess(left, 1000)
        self.assertGreater(left, 999 - (time.monotonic() - began))
        self.assertEqual(cli("DBSIZE"), "1")

    def test_clients_in_cluster_mode_find_the_leader(self):
        cli = self.node.cli
        self.assertEqual(cli("SET", "k", "v"), "OK")  # waits for a leader
        slots = cli("CLUSTER", "SLOTS").split("\n")
        self.assertEqual(slots[:4], ["0", "16383", "127.0.0.1", self.node.port])
        self.assertEqual(cli("CLUSTER", "KEYSLOT", "{user}.name"),
                         cli("CLUSTER", "KEYSLOT", "user"))
        self.assertEqual(cli("-c", "SET", "k", "v"), "OK")

    def test_command_describes_where_the_keys_of_a_command_are(self):
        cli = self.node.cli
        self.assertEqual(cli("COMMAND", "INFO", "mset").split()[:6], ["mset", "-3", "write", "1", "-1", "2"])
        self.assertEqual(cli("COMMAND", "INFO", "get").split()[:6], ["get", "2", "readonly", "1", "1", "1"])
        for words, reply in [("MSET a 1 b 2", "a\nb"), ("SET k v EX 1", "k"), ("RENAME a b", "a\nb"),
                             ("PING", "ERR The command has no key arguments"), ("NOSUCH k", "ERR Invalid command specified"),
                             ("GET", "ERR Invalid number of arguments specified for command")]:
            self.assertEqual(cli("COMMAND", "GETKEYS", *words.split()).strip(), reply, words)

    def test_time_returns_the_wall_clock(self):
        before = time.time()
        seconds, microseconds = map(int, self.node.cli("TIME").split())
        self.assertTrue(before - 1 <= seconds + microseconds / 1e6 <= time.time() + 1)

    def test_read_modify_write_commands_return_correct_replies(self):
        cli = self.node.cli
        for words, reply in [
                ("SET k hello", "OK"), ("GETRANGE k 1 -2", "ell"),
                ("SETRANGE k 7 you", "10"), ("STRLEN k", "10"),
                ("OBJECT ENCODING k", "embstr"),
                ("INCRBYFLOAT n 10.5", "10.5"), ("INCRBYFLOAT n 0.1", "10.6"),
                ("INCRBYFLOAT n -5.0e3", "-4989.4"),
                ("INCRBYFLOAT k 1", "ERR value is not a valid float"),
                ("RENAME n m", "OK"), ("EXISTS n m", "1"),
                ("RENAMENX m k", "0"), ("RENAME gone k", "ERR no such key"),
                ("HSETNX h f 1", "1"), ("HSETNX h f 2", "0"),
                ("HGET h f", "1"), ("HSTRLEN h f", "1"),
                ("HSCAN h 0", "0\nf\n1"), ("FLUSHALL", "OK"),
                ("DBSIZE", "0")]:
            self.assertEqual(cli(*words.split()).strip(), reply, words)

    def test_multi_exec_and_scan_return_correct_results(self):
        done = self.node.cli(stdin="MULTI\nSET a 1\nINCR a\nGET a\nEXEC\n")
        self.assertEqual(done.split(),
                         ["OK", "QUEUED", "QUEUED", "QUEUED", "OK", "2", "2"])
        self.node.cli(stdin="".join(f"SET user:{i} {i}\n" for i in range(50)))
        keys = self.node.cli("--scan", "--pattern", "user:*").split()
        self.assertEqual(sorted(keys), sorted(f"user:{i}" for i in range(50)))

    def test_hashes_survive_a_restart_and_can_be_queried(self):
        cli = self.node.cli
        for i in range(40):
            cli("HSET", f"user:{i}", "age", str(i), "city", "Oslo")
        cli("SET", "plain", "7")
        self.assertIn("WRONGTYPE", cli("HSET", "plain", "f", "v"))
        self.assertEqual(cli("HGETALL", "user:7"), "age\n7\ncity\nOslo")
        self.node.end(signal.SIGKILL)
        cli = self.start().cli
        self.assertEqual(cli("HINCRBY", "user:7", "age", "1"), "8")
        self.assertEqual(cli("QUERY", "count user:* where age >= 30"), "10")
        self.assertEqual(
            cli("QUERY", "scan * where age > 36 fields age limit 2").split(),
            ["user:38", "user:37", "age", "37", "user:38", "age", "38"])
        self.assertIn('did you mean "where"?', cli("QUERY", "count * wehre a"))

    def test_copy_of_a_stopped_data_directory_works_as_a_backup(self):
        self.node.cli("SET", "k", "old")
        self.assertEqual(self.node.end(signal.SIGTERM), 0)
        copy = self.folder + "-backup"
        shutil.copytree(self.folder, copy)
        node = self.start()
        node.cli("SET", "k", "new")
        node.end(signal.SIGTERM)
        self.folder = copy
        self.assertEqual(self.start().cli("GET", "k"), "old")

    def memory(self):
        """Bytes of RAM that the node uses."""
        text = pathlib.Path(f"/proc/{self.node.process.pid}/status").read_text()
        return int(re.search(r"VmRSS:\s+(\d+)", text)[1]) * 1024

    @unittest.skipIf(SANITIZED, "ASan keeps freed memory; use the release build")
    def test_large_reply_is_streamed_with_bounded_memory(self):
        self.node.cli("-x", "SET", "k", stdin="x" * 500_000)
        command = b"*401\r\n$4\r\nMGET\r\n" + b"$1\r\nk\r\n" * 400
        before = self.memory()
        with socket.create_connection(("127.0.0.1", int(self.node.port))) as gone:
            gone.sendall(command)
        with socket.create_connection(("127.0.0.1", int(self.node.port))) as client:
            client.sendall(command)
            time.sleep(1)  # a client that is slow at first
            left = 400 * (500_000 + len("$500000\r\n\r\n")) + len("*400\r\n")
            while left > 0:
                got = client.recv(1 << 20)
                self.assertTrue(got)
                left -= len(got)
                self.assertLess(self.memory() - before, 64 << 20)
        self.assertEqual(left, 0)

    def refuse(self, *words):
        """The error of a command that must fail, and its exit code."""
        done = subprocess.run([WRINGERD, *words], capture_output=True, text=True,
                              timeout=100, check=False)
        self.assertNotEqual(done.returncode, 0)
        return done.returncode, done.stderr

    def test_invalid_arguments_are_rejected_before_any_file_is_written(self):
        new = self.folder + "-new"
        for option in ("--clients", "--metrics"):
            code, text = self.refuse("run", "--data", new, "--create", option,
                                     "127.0.0.1:99999")
            self.assertEqual(code, 2)
            self.assertIn(f'{option}: invalid address "127.0.0.1:99999"', text)
        code, text = self.refuse("run", "--data", new, "--create", "--clients",
                                 "0.0.0.0:17999")
        self.assertEqual(code, 2)
        self.assertIn("set a password", text)
        self.assertFalse(pathlib.Path(new).exists())
        code, text = self.refuse("format", "--data", self.folder)
        self.assertEqual(code, 3)
        self.assertIn("already the directory of n1", text)

        self.node.end(signal.SIGTERM)
        file = pathlib.Path(self.folder, "node.toml")
        good = file.read_text(encoding="utf-8")
        file.write_text(re.sub('\n#clients = .*',
                               '\nclients = "127.0.0.1:70000"', good),
                        encoding="utf-8")
        code, text = self.refuse("run", "--data", self.folder)
        self.assertEqual(code, 2)
        self.assertIn("node.toml: listen.clients", text)

    def test_exported_data_can_be_imported_into_a_new_node(self):
        cli = self.node.cli
        cli("SET", "k", "a b\nc")
        cli("HSET", "h", "f", "1")
        self.node.end(signal.SIGKILL)
        file = self.folder + ".resp"
        done = subprocess.run([WRINGERD, "export", "--data", self.folder, "--to",
                               file], capture_output=True, text=True, timeout=100,
                              check=True)
        self.assertIn("keys = 2\n", done.stdout)
        self.assertEqual(self.start().cli("GET", "k"), "a b\nc")
        self.folder += "-new"
        node = self.start()
        with open(file, encoding="utf-8", newline="") as commands:
            self.assertIn("errors: 0, replies: 2",
                          node.cli("--pipe", stdin=commands.read()))
        self.assertEqual(node.cli("GET", "k"), "a b\nc")
        self.assertEqual(node.cli("HGET", "h", "f"), "1")

    @needs("redis-benchmark", "redis-tools")
    def test_redis_benchmark_and_monitoring_work(self):
        done = subprocess.run(
            ["redis-benchmark", "-p", self.node.port, "-n", "1600", "-c", "20",
             "-P", "16", "-r", "100", "-t", "ping,set,get,incr,mset", "-q"],
            capture_output=True, text=True, timeout=150, check=True).stdout
        self.assertIn("MSET (10 keys):", done)
        self.assertNotIn("rror", done)
        base = f"http://127.0.0.1:{self.node.metrics}"
        with urllib.request.urlopen(base + "/health", timeout=50) as answer:
            self.assertEqual(answer.read(), b"ok\ngroup 2 tolerates 0 more failures\n")
        head = urllib.request.Request(base + "/health", method="HEAD")
        with urllib.request.urlopen(head, timeout=50) as answer:
            self.assertEqual(answer.status, 200)
        with urllib.request.urlopen(base + "/metrics", timeout=50) as answer:
            metrics = answer.read().decode()
        self.assertIn("wringer_requests_unknown_total 0", metrics)
        self.assertIn("wringer_disk_full 0", metrics)
        self.assertRegex(metrics, r'wringer_commands_total{command="mset"} \d')
        self.assertRegex(metrics, 'request_duration_seconds_bucket'
                                  r'{class="write",le="\+Inf"} [1-9]')
        # scripts/benchmarks/bench-servers compares this with the simulator.
        syncs = re.search(r"wringer_disk_syncs_total (\d+)", metrics)
        self.assertGreater(int(syncs[1]), 10)


if __name__ == "__main__":
    unittest.main()
