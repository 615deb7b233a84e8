"""Unmodified programs as nodes. scripts/checks/programs-gallery runs the large servers.

    programs_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import glob
import fcntl
import json
import os
import pathlib
import signal
import subprocess
import sys
import unittest

import test_util

FIRST = "scenarios/programs/first.toml"
POWER = "scenarios/programs/gallery/redis-power-loss.toml"
TRANSACTIONS = "tests/sim/systems/programs/transactions.toml"
SHELL = """format = 1
system = "programs"
name = "shell"
seed = 1
run = { length = "2s", settle = "1s" }
[[guests]]
nodes = ["n1"]
"""
IDLE = SHELL + 'run = "sleep 1000"\n'


class WithPrograms(test_util.InScratch):
    def call(self, code, *words):
        done = test_util.wringer(*words, "--out", self.results)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return " ".join((done.stdout + done.stderr).split())

    def run_text(self, code, text, *words):
        return self.call(code, "run", self.write("scenario.toml", text), *words)

    def found(self, name):
        return next(pathlib.Path(self.results).glob("*/findings/*/" + name))


class Gallery(WithPrograms):
    def test_redis_examples_show_their_violations_and_the_fixed_variants_pass(self):
        done = subprocess.run([os.path.join(test_util.SOURCE, "scripts/checks/programs-gallery"), "redis"], check=False,
                              env=test_util.environment({"WRINGER": test_util.WRINGER}), capture_output=True, text=True)
        self.assertEqual((done.returncode, done.stdout.count("ok  ")), (0, 4), done.stdout + done.stderr)

    def test_all_example_program_scenarios_are_valid(self):
        self.call(0, "scenario", "check", *glob.glob(test_util.SOURCE + "/scenarios/programs/**/*.toml", recursive=True))

    def test_key_reference_page_matches_the_schema(self):
        page = pathlib.Path(test_util.SOURCE, "docs/reference/program-keys.md").read_text(encoding="utf-8")
        self.assertEqual(page.split("-->\n")[1], test_util.wringer("scenario", "reference", "programs").stdout)


class FirstStart(WithPrograms):
    def test_disks_are_synced_before_the_workload_unless_disabled(self):
        text = SHELL + '''run = """if [ -e started ]; then echo WRINGER always $(cat id) the id is kept
else touch started; sync; echo true > id; fi; echo ready; exec sleep 1000"""
ready = { log = "ready" }
[faults]
timeline = [{ at = "1s", do = "power-loss", node = "n1", keep = "0%", for = "100ms" }]
'''
        self.run_text(0, text)
        self.run_text(1, text, "--no-keep", "--set", "sync_before_load=false")

    def test_missing_executable_error_says_it_is_not_installed(self):
        said = self.run_text(2, SHELL + 'run = "exec no-such-server"\nready = { port = 1 }\n')
        self.assertIn("help: no-such-server is not installed", said)
        self.assertNotIn("change the scenario", said)

    def test_missing_directory_error_refers_to_the_install_instructions(self):
        self.assertRegex(self.run_text(2, IDLE + 'folders = ["{here}/env"]\n'), "env' does not exist = help: .*`# Install:`")

    def test_daemonizing_server_gets_a_hint_to_stay_in_the_foreground(self):
        ready = 'ready = { port = 1 }\n'
        self.assertIn("help: `run` must stay in the foreground", self.run_text(2, SHELL + 'run = "sleep 99 &"\n' + ready))
        self.assertNotIn("help:", self.run_text(2, SHELL + 'run = "exit 10"\n' + ready))

    def test_wrong_address_or_port_error_shows_where_the_server_listens(self):
        def start(address, ready, client):
            return self.run_text(2, SHELL + f"""run = '''exec python3 -Sc '
import _socket, time
listener = _socket.socket()
listener.bind(("{address}", 7000)), listener.listen(), time.sleep(999)' '''
ready = {{ port = {ready} }}
[client]
protocol = "redis"
port = {client}
""")
        self.assertIn("help: n1 listens on 127.0.0.1:7000, which other machines cannot reach", start("127.0.0.1", 7000, 7000))
        self.assertIn("but not on port 7001. Correct `client.port`", start("0.0.0.0", 7000, 7001))
        said = start("0.0.0.0", 7001, 7000)
        self.assertIn("help: n1 listens on 0.0.0.0:7000, but not on port 7001. Correct `ready.port`", said)

    def test_a_client_that_lacks_a_method_is_an_error_in_the_scenario(self):
        text = IDLE + """[client]
protocol = "command"
run = "exec python3 /files/client.py {servers}"
[workload]
clients = 1
mix = { get = 1, put = 1, cas = 8 }
[[files]]
name = "client.py"
text = '''
from wringer_client import serve
class Client(dict):
    def __init__(self, server): pass
    def get(self, key): return super().get(key)
    def put(self, key, value): self[key] = value
serve(Client)
'''
"""
        self.assertRegex(self.run_text(2, text), r'c1 cannot execute {"op":"cas".* help: define Client.cas\(\)')

    def test_python_client_library_validates_parameters_and_return_values(self):
        client = self.write("client.py", """
from wringer_client import serve
class Client:
    def __init__(self, server): pass
    def put(self, key, value, retries=0): return object()
    def get(self, key): return object()
    def delete(self, name): pass
serve(Client)
""")
        operations = [{"op": "put", "key": "k", "value": "v"}, {"op": "get", "key": "k"}, {"op": "delete", "key": "k"}]
        done = subprocess.run([sys.executable, "-B", client, "n1"], capture_output=True, text=True,
                              input="".join(json.dumps(operation) + "\n" for operation in operations), check=True,
                              env=test_util.environment({"PYTHONPATH": test_util.SOURCE + "/sim/linux"}))
        put, get, delete = map(json.loads, done.stdout.splitlines())
        self.assertEqual([put["type"], get["type"], delete["type"]], ["ok", "fatal", "fatal"])
        self.assertIn("Client.get() must return", get["error"])
        self.assertIn("parameter 'name'", delete["error"])

    def test_python_client_library_reports_ok_failed_and_unknown_outcomes(self):
        client = self.write("client.py", """
from wringer_client import NoEffect, serve
class Client:
    def __init__(self, server):
        if server == "down": raise OSError("refused")
    def get(self, key): return b"v"
    def cas(self, expected): return False
    def put(self, key): raise (NoEffect if key == "rejected" else OSError)()
serve(Client)
""")
        operations = [{"op": "prepare"}, {"op": "prepare"}, {"op": "get", "key": "k", "level": "strong"},
                      {"op": "cas", "expected": "w"}, {"op": "put", "key": "rejected"}, {"op": "put", "key": "k"}]
        done = subprocess.run([sys.executable, "-B", client, "down", "n1", "n2"], capture_output=True, text=True,
                              input="".join(json.dumps(operation) + "\n" for operation in operations), check=True,
                              env=test_util.environment({"PYTHONPATH": test_util.SOURCE + "/sim/linux"}))
        results = [json.loads(line) for line in done.stdout.splitlines()]
        self.assertEqual([(result["type"], result["node"]) for result in results],
                         [("fail", "down"), ("ok", "n1"), ("ok", "n1"), ("fail", "n1"), ("fail", "n1"), ("unknown", "n2")])
        self.assertEqual(results[2]["value"], "v")
        self.run_text(0, SHELL + 'run = "cd /files; python3 -c \'import wringer_client\' && exec sleep 1000"\n'
                      + '[[commands]]\nname = "idle"\nat = "end"\nnode = "n1"\nrun = "true"\n')


class Failures(WithPrograms):
    def test_saved_failure_includes_the_replay_file_logs_and_disks(self):
        self.assertNotIn("NOT DETERMINISTIC", self.call(1, "run", POWER, "--no-expect", "--reruns", "0"))
        self.assertIn("Ready to accept connections", self.found("nodes/n1.log").read_text())
        self.assertTrue(self.found("nodes/n1/appendonlydir").is_dir())
        page = self.found("report.html").read_text(encoding="utf-8")
        for text in "Ready to accept connections", "accepts a connection from c1 to n1:6379", ">n1 loses power\n", "<time>-0.":
            self.assertIn(text, page[page.index('<section id="log">'):])
        capsule = self.found("capsule.toml")
        self.assertIn("/usr/bin/redis-check-rdb", capsule.read_text().split("[host]")[1])
        self.assertNotIn("warning", self.call(1, "replay", capsule, "--reruns", "0"))
        self.assertIn("syscalls are identical", self.call(0, "replay", "--twice", capsule))
        self.assertIn("n1 loses power", self.call(1, "replay", capsule, "-v", "--reruns", "0"))

    def test_replay_reports_a_host_file_that_has_changed(self):
        script = self.write("script.sh", "echo WRINGER always false it works; sleep 1000")
        self.run_text(1, SHELL + f'run = "sh {script}"\nfolders = ["{self.folder}"]\n')
        self.write("script.sh", "echo other; sleep 1000")
        self.assertIn(f"{script} has changed since", self.call(3, "replay", self.found("capsule.toml")))

    def test_nondeterministic_runs_report_their_first_differing_syscall(self):
        def change_between_runs():
            """A run reads `letter` and then opens `gate`. The lease blocks that open until the letter has changed."""
            self.write("letter", "a")
            gate = os.open(self.write("gate", ""), os.O_RDWR)

            def on_open(*_):
                self.write("letter", "b")
                os.close(gate)
            signal.signal(signal.SIGIO, on_open)
            fcntl.fcntl(gate, fcntl.F_SETLEASE, fcntl.F_WRLCK)

        self.addCleanup(signal.signal, signal.SIGIO, signal.SIG_DFL)
        text = SHELL + f'folders = ["{self.folder}"]\nrun = "cd {self.folder}; echo WRINGER always false x: $(cat letter gate); sleep 9"\n'
        change_between_runs()
        self.assertRegex(self.call(3, "replay", "--twice", self.write("s.toml", text)), r"first .* (\w+)\(.* second .* \1\(")
        change_between_runs()
        self.assertRegex(self.run_text(1, text, "--reruns", "0"), "NOT DETERMINISTIC")

    def test_unsupported_syscall_error_refers_to_the_compatibility_page(self):
        said = self.run_text(2, SHELL + 'run = "ipcmk -Q; sleep 1000"\n', "--no-keep")
        self.assertRegex(said, r"ipcmk used msgget.*\s+= help: .*compatibility.md")

    def test_a_program_that_exits_fails_the_run(self):
        self.assertIn("exited with code 7", self.run_text(1, SHELL + 'run = "sleep 1; exit 7"\n', "--no-keep"))

    def test_durability_is_reported_as_unchecked_if_the_server_fails_to_restart(self):
        text = pathlib.Path(test_util.SOURCE, FIRST).read_text().replace(
            '"exec python3 /files/server.py', '"mkdir once && exec python3 /files/server.py')
        said = self.run_text(1, text.replace('"power-loss"', '"crash"'), "--seed", "1", "--no-keep", "--reruns", "0", "-v")
        self.assertIn("FAIL liveness/halt", said)
        self.assertIn("· durability not checked", said)
        self.assertRegex(said, r"longest outage (at least )?[\d.]+ (s|min[^w]*) without \w+, from 1(\.\d)? s")

    def test_compare_runs_program_variants_under_the_same_faults(self):
        said = self.call(0, "compare", POWER, "--axis", "variant=everysec,always", "--seeds", "1", "--json")
        self.assertEqual([cell["eligible"] for cell in json.loads(said)["cells"]], [False, True])


class Clients(WithPrograms):
    def test_starter_scenario_passes_with_fsync_and_fails_without(self):
        self.call(0, "sweep", FIRST, "--seeds", "1..2")
        self.assertIn("safety/lost-ack", self.call(1, "run", FIRST, "--seed", "1", "--set", "variant=lazy", "--no-keep"))

    def test_transaction_workloads_detect_isolation_balance_and_list_anomalies(self):
        self.assertIn("✓ total balance is constant", self.call(0, "run", TRANSACTIONS, "-v"))
        said = self.call(1, "run", TRANSACTIONS, "--set", "variant=open", "--no-keep")
        self.assertRegex(said, "✗ (not [a-z ]*serializable|snapshot isolation violated)")
        self.assertIn("✗ total balance changed", said)
        self.assertIn("✗ a list lost or reordered elements", self.call(1, "run", TRANSACTIONS, "--set", "variant=forgets", "--no-keep"))

    def test_redis_client_follows_cluster_redirects(self):
        said = self.call(0, "run", "tests/sim/systems/programs/redis-cluster.toml", "--history", self.path("h.jsonl"),
                         "-v")
        self.assertRegex(said, r"[1-9]\d* connections reset")
        history = pathlib.Path(self.path("h.jsonl")).read_text(encoding="utf-8")
        self.assertNotIn("MOVED", history)

    def test_a_client_that_hangs_or_exits_is_started_again(self):
        text = IDLE + """[client]
protocol = "command"
run = '''for i in 1 2 3; do read op; echo '{"type": "ok", "value": null}'; done; [ {number} = 1 ] || sleep 99'''
[workload]
clients = 2
mix = { get = 1, put = 0 }
timeout = "200ms"
pace = "closed 50ms"
"""
        # It only reads, so there is no verdict.
        self.assertRegex(self.run_text(4, text, "-v"), r"operations: \d\d ok, 0 failed, [1-9] outcome unknown")

    def test_malformed_client_response_is_shown_in_the_error(self):
        said = self.run_text(2, IDLE + '[client]\nprotocol = "command"\nrun = "read op; echo {}; sleep 9"\n')
        self.assertIn('responded to {"op":"prepare"} with {}', said)

    def test_malformed_server_response_is_reported_as_an_error(self):
        text = SHELL + """run = '''exec python3 -c '
import random, socket
listener = socket.create_server(("", 1))
words = [b"R", b"D", b"E", b"Z", b"\\0\\0\\0\\4", b"\\0\\0\\0\\7", b"*", b"$", b"-", b"2", b"\\r\\n", b"\\377", b"-MOVED "]
while link := listener.accept()[0]:
    link.recv(999), link.send(b"".join(random.choices(words, k=9)) + b"!"), link.close()' '''
[client]
port = 1
"""
        for protocol in "etcd", "postgres":
            self.assertIn("first write did not succeed", self.run_text(2, text + f'protocol = "{protocol}"'))


class Scenarios(WithPrograms):
    def test_assertions_printed_by_programs_are_evaluated_and_reported(self):
        said = self.run_text(1, SHELL + 'run = """echo "[info] WRINGER always true a"; echo WRINGER sometimes false b\n'
                             'sleep 1; echo WRINGER always false c: the reason; sleep 9"""\n', "--no-keep", "-v")
        for text in "✓ a checked once", "b not reached in this run", "✗ assertion failed: c n1 at 1 s: the reason":
            self.assertIn(text, said)

    @test_util.needs("ss", "iproute2")
    def test_ss_and_ip_describe_the_simulated_network(self):
        self.run_text(0, SHELL + 'run = "exec python3 -m http.server 8000"\nready = { port = 8000 }\n' + "".join(
            f'[[commands]]\nname = "{name}"\nat = "end"\nnode = "n1"\nrun = "{command}"\n' for name, command in (
                ("listening", "ss -tln | grep 'LISTEN.*0.0.0.0:8000'"), ("no udp", "! ss -uln | grep 8000"),
                ("routes", "ip route | grep '^default dev eth0'"))))

    def test_simulated_time_advances_while_no_program_has_a_pending_timer(self):
        self.run_text(0, 'system = "programs"\nname = "idle"\nrun = { length = "5s", settle = "3s" }\n'
                      '[[guests]]\nnodes = ["n1"]\nrun = "date +%s > started; mkfifo /tmp/never; read line < /tmp/never"\n'
                      '[[commands]]\nname = "waited"\nat = "end"\nnode = "n1"\nrun = "test $(($(date +%s) - $(cat started))) -ge 5"\n')

    def test_a_node_starts_when_its_dependencies_are_ready(self):
        self.run_text(0, SHELL + 'run = "sleep 3; echo up; sleep 99"\nready = { log = "up" }\n[[guests]]\nnodes = ["n2"]\ndepends_on = ["n1"]\n'
                      'run = "echo WRINGER always $(($(date +%s) > 1704067201)) {node} waited; sleep 99"\n')

    def test_startup_failure_shows_the_last_log_lines(self):
        self.assertRegex(self.call(2, "run", POWER, "--set", "guests.0.run=no-such-program"), "code 127.*not found")
        self.assertRegex(self.run_text(2, SHELL + 'run = "echo busy; sleep 99"\nready = { port = 80 }\n'), r"port 80 \(ready.port\).* busy")

    def test_command_killed_by_a_fault_is_rerun(self):
        text = IDLE + """[[commands]]
name = "slow"
at = "500ms"
node = "n1"
run = "echo >> starts; sleep 1"
[[commands]]
name = "check"
at = "end"
node = "n1"
run = "[ $(wc -l < starts) = 2 ]"
"""
        said = self.run_text(0, text + '[faults]\ntimeline = [{ id = "f", at = "1s", do = "crash", node = "n1", for = "200ms" }]\n')
        self.assertIn("on attempt 2", said)
        page = pathlib.Path(self.path("report.html"))
        self.assertIn('✗ command "check" failed', self.run_text(1, text, "--no-keep", "--html", str(page)))
        self.assertRegex(page.read_text(), "<h1>Command .{1,6}check.{1,6} failed")

    def test_inode_numbers_and_birth_times_survive_a_power_loss(self):
        self.run_text(0, SHELL + """setup = "touch z a; stat -c '%i %W' z a > first"
run = '''sleep 1; echo >> a; stat -c '%i %W' z a | cmp - first; echo WRINGER always $((! $?)) same
grep -q sh /proc/$$/comm; echo WRINGER always $((! $?)) found; sleep 9'''
[faults]
timeline = [{ id = "f", at = "1500ms", do = "power-loss", node = "n1", for = "10ms" }]
""")

    def test_new_hard_link_to_a_host_file_does_not_change_syscall_results(self):
        path = self.write("s.toml", SHELL + f'folders = ["{self.folder}"]\nrun = "stat {self.tiny} >/dev/null; sleep 9"\n')
        before = self.call(0, "replay", "--twice", path)
        os.link(self.tiny, self.path("backup"))
        self.assertEqual(self.call(0, "replay", "--twice", path), before)

    def test_every_fault_type_has_an_effect_on_external_programs(self):
        said = self.call(0, "run", "tests/sim/systems/programs/every-fault.toml", "-v")
        for text in "23 fired, 23 had an effect", "✓ Input/output error", "✓ No space left on device":
            self.assertIn(text, said)

    def test_key_for_another_system_type_is_rejected_with_a_hint(self):
        said = self.run_text(2, SHELL.replace('system = "programs"', "") + 'run = "sleep 9"\n')
        self.assertIn('system "kv" does not support `guests`', said)
        self.assertIn('system = "programs"', said)
        said = self.run_text(2, SHELL + 'run = "sleep 9"\n[expect]\nmarks = []\n')
        self.assertIn('system "programs" does not support `expect.marks`', said)

    def test_invalid_settings_are_rejected_with_a_hint(self):
        for setting, words in (('guests.0.nodes=["n2"]', "must be consecutive"), ("client.protocol=http", "unsupported client protocol"),
                               ("workload.mix.append=1", "does not support transactions"), ("replication.model=raft", "unknown key"),
                               ("client.user=ann", "does not support `user`"), ("faults.timeline.0.node=leader", "leader_log")):
            self.assertIn(words, self.call(2, "run", POWER, "--set", setting))


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv))
