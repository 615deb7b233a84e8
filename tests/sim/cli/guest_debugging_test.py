"""Looking into programs: crash stacks, core files, gdb, a shell, traces, coverage and function triggers.

    guest_debugging_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import glob
import os
import re
import shutil
import struct
import subprocess
import sys
import tempfile
import unittest

import test_util

SCENARIO = """format = 1
system = "programs"
name = "debugging"
seed = 1
run = { length = "1s", settle = "200ms" }
%s
[[guests]]
nodes = ["n1", "n2"]
folders = ["%s"]
run = '''
echo WRINGER always true it has started
%s'''
%s
"""
# n2 crashes half a second after its start.
CRASH = "echo {node} > name; test {node} = n1 && exec sleep 99; sleep 0.5; exec DEBUGGEE crash"
RACE = "DEBUGGEE race | grep 'steps: 3' && echo WRINGER always false the steps are atomic; exec sleep 99"
NETWORK = """
import socket, sys, time
if sys.argv[1] == "n1":
    peer, _ = socket.create_server(("", 80)).accept()
    peer.recv(100)
    peer.sendall(b"HTTP/1.1 200 OK\\r\\nContent-Length: 100000\\r\\n\\r\\n" + b"x" * 100000)
    peer.close()
else:
    time.sleep(0.1)
    socket.socket(type=socket.SOCK_DGRAM).sendto(b"odd", ("n1", 9))
    server = socket.create_connection(("n1", 80))
    server.sendall(b"GET /answer HTTP/1.1\\r\\n\\r\\n")
    while server.recv(9999):
        pass
time.sleep(99)
"""
GO = """package main
import ("os"; "time")
type Log struct{ entries []*[100]int }
//go:noinline
func (l *Log) Append() { l.entries = append(l.entries[:0], new([100]int)) }
//go:noinline
func retry() { for l := new(Log); ; { l.Append() } }
func main() {
    if len(os.Args) > 1 { go retry() }
    new(Log).Append()
    time.Sleep(time.Hour)
}
"""


class Programs(test_util.InScratch):
    def scenario(self, run, faults="", more="", program=None):
        program = program or os.path.normpath(os.path.join(test_util.WRINGER, "../../../tests/sim/linux/guest_debuggee"))
        timeline = f"faults.timeline = [{faults}]" if faults else ""
        return self.write("s.toml", SCENARIO % (timeline, os.path.dirname(program), run.replace("DEBUGGEE", program), more))

    def call(self, code, *words, typed=""):
        done = subprocess.run([test_util.WRINGER, *words, "--out", self.results], input=typed, text=True, timeout=600,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env=test_util.environment(), check=False)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def run_once(self, code, scenario, *words):
        """Returns the output, with wrapped lines joined."""
        return " ".join(self.call(code, "run", scenario, "--no-keep", "-v", "--reruns", "0", *words).split())

    def digest(self, output):
        return re.search(r"digest (\w+ \w+)", output)[1]

    def read(self, pattern):
        (path,) = glob.glob(pattern)
        with open(path, "rb") as file:
            return file.read()


class Crashes(Programs):
    def finding(self):
        return self.call(1, "run", self.scenario(CRASH), "--reruns", "0")

    def test_the_finding_has_the_stack_and_a_core_file(self):
        output = self.finding()
        self.assertRegex(output, r"(?s)Stack +crash::Dereference\n +crash::HandleRequest\n +main\n.*FAIL .*guest_debuggee died of SIGSEGV")
        self.assertNotIn("NOT DETERMINISTIC", output)
        nodes = self.latest("findings/*/nodes/")
        self.assertIn(b"crash::Sleeper", self.read(nodes + "n2.guest_debuggee.*.stacks"))
        self.assertEqual(self.read(nodes + "n2.guest_debuggee.*.core")[:4], b"\x7fELF")

    @unittest.skipUnless(shutil.which("gdb"), "needs gdb: apt-get install gdb")
    def test_gdb_opens_the_crashed_process(self):
        self.finding()
        output = self.call(0, "replay", self.latest(), "--gdb", typed="print (long) answer\nthread apply all bt\n")
        for part in ["terminated with signal SIGSEGV", r"#0 .*crash::Dereference ?\(", "crash::Sleeper", r"\$1 = 42"]:
            self.assertRegex(output, part)
        self.assertNotIn("no violations", output)

    def test_the_shell_opens_on_the_node_that_crashed(self):
        self.finding()
        self.assertIn("I am n2", self.call(0, "replay", self.latest(), "--shell", typed="echo I am $(cat name)\n"))

    @unittest.skipUnless(shutil.which("gdb"), "needs gdb: apt-get install gdb")
    def test_gdb_finds_a_program_that_exists_only_on_the_node(self):
        scenario = self.scenario("cp DEBUGGEE built; sleep 0.1; exec ./built crash")
        output = self.call(0, "replay", scenario, "--seed", "1", "--gdb", "--node", "n2", typed="bt\n")
        self.assertIn("n2: built died of SIGSEGV", output)
        self.assertRegex(output, r"#1 .*crash::HandleRequest")

    @unittest.skipUnless(shutil.which("gdb"), "needs gdb: apt-get install gdb")
    def test_gdb_opens_the_server_that_exited_and_not_its_wrapper(self):
        run = "grep -q x /dev/null; sleep 0.3; python3 -c 'import json; exit(3)'; sleep 0.4; ls missing; exit 1"
        self.call(1, "run", self.scenario(run), "--reruns", "0")
        output = self.call(0, "replay", self.latest(), "--gdb", typed="bt\n")
        self.assertRegex(output, r"(?s)Core was generated by `python3.*#0 .*_[eE]xit")
        self.assertEqual(len(os.listdir(os.path.join(self.results, "stopped"))), 2)

    def test_a_finding_does_not_stop_at_an_exit_that_a_fault_waives(self):
        run = "echo x >> starts; [ -e log ] && exit 1; while touch log && sync log; do sleep 0.1; done; exit 1"
        error = '{ at = "300ms", do = "io-error", node = "n2", on = ["sync"], for = "200ms" }'
        output = self.call(1, "run", self.scenario(run, error), "-v")
        self.assertRegex(output, r"(?s)The first file operations that failed.*n2  fsync log failed with EIO")
        self.assertIn("2 starts", self.call(0, "replay", self.latest(), "--shell", typed="wc -l starts\n"))

    def test_a_failed_start_shows_the_stack(self):
        output = self.run_once(2, self.scenario("exec DEBUGGEE crash abort", more='ready = { log = "never" }'))
        self.assertIn("at abort at crash::GiveUp at crash::HandleRequest", output)

    def test_an_allowed_crash_does_not_stop_the_run(self):
        run = "DEBUGGEE crash; sleep 0.3; echo survived > state; exec sleep 99"
        scenario = self.scenario(run, more='[expect]\ncrashes = ["guest_debuggee"]')
        self.assertIn("survived", self.call(0, "replay", scenario, "--seed", "1", "--shell", typed="cat state\n"))


class Stops(Programs):
    def replay(self, code, *words, typed="", faults=""):
        return self.call(code, "replay", self.scenario(CRASH, faults), "--seed", "1", *words, typed=typed)

    def dumps(self):
        return sorted(re.sub(r"\.\d+", "", name) for name in os.listdir(os.path.join(self.results, "stopped")))

    def test_all_processes_are_dumped_and_the_run_is_the_same(self):
        output = self.replay(0, "--stop-at", "200ms")
        self.assertIn("Stopped at 0.200000000 s", output)
        self.assertEqual(self.digest(output), self.digest(self.replay(0, "--until", "200ms")))
        self.assertEqual(self.dumps(), [f"{process}.{kind}" for process in ["n1.sleep", "n2.sh", "n2.sleep"]
                                        for kind in ["core", "stacks"]])
        self.assertIn(b"blocked in clock_nanosleep", self.read(self.results + "/stopped/n1.*.stacks"))
        self.replay(0, "--stop-at", "200ms", "--node", "n1")
        self.assertEqual(self.dumps(), ["n1.sleep.core", "n1.sleep.stacks"])

    def test_a_finding_stops_at_its_violation(self):
        run = "echo 1 > step; sleep 0.3; echo 2 > step; echo WRINGER always false it works; sleep 0.3; echo 3 > step; exec sleep 99"
        self.call(1, "run", self.scenario(run), "--reruns", "0")
        self.assertIn("step 2", self.call(1, "replay", self.latest(), "--shell", typed="echo step $(cat step)\n"))

    def test_an_event_number(self):
        self.assertIn("(event 3)", self.replay(0, "--stop-at", "3"))

    def test_a_shell_sees_the_node(self):
        output = self.replay(0, "--stop-at", "200ms", "--node", "n2", "--shell",
                             typed="echo $(uname -n) $(id -un) $PWD $(cat name) $HOME\n")
        self.assertIn("n2 guest /data n2 /tmp", output)

    def test_a_shell_sees_the_disk_of_a_node_that_is_down(self):
        for fault, seen in ('"crash"', "[n1]"), ('"power-loss", keep = "0%"', "[]"):
            down = f'{{ at = "100ms", do = {fault}, node = "all", for = "500ms" }}'
            output = self.replay(0, "--stop-at", "200ms", "--shell", typed='echo "[$(cat name)]"\n', faults=down)
            self.assertIn("n1, which is down", output)
            self.assertIn(seen, output)
            self.assertEqual(self.digest(output), self.digest(self.replay(0, "--until", "200ms", faults=down)))

    def test_mistakes_are_explained(self):
        self.assertIn("neither an event nor a time", self.replay(2, "--stop-at", "soon"))
        self.assertIn("the servers are n1 to n2", self.replay(2, "--shell", "--node", "n3"))
        self.assertIn("--pcap", self.replay(2, "--pcap", "/no/such/directory/file"))
        down = '{ at = "100ms", do = "crash", node = "n1", for = "500ms" }'
        self.assertIn("n1 is down at 0.2", self.replay(2, "--stop-at", "200ms", "--node", "n1", "--gdb", faults=down))
        self.assertIn("require a scenario that runs programs", self.call(2, "run", self.tiny, "--pcap", self.path("p")))


class Traces(Programs):
    def capture(self, *words):
        scenario = self.scenario("exec python3 -S /files/net.py {node}", more=f"[[files]]\nname = 'net.py'\ntext = '''{NETWORK}'''")
        return self.run_once(0, scenario, *words)

    def test_they_change_no_digest(self):
        output = self.capture("--syscalls", self.path("calls"), "--pcap", self.path("pcap"), "--node", "n2")
        self.assertEqual(self.digest(output), self.digest(self.capture()))
        calls = self.read(self.path("calls")).decode()
        self.assertRegex(calls, r'\d s  n2 python3\[2\]  sendto\(.*\) = 24  "GET /answer')
        self.assertIn("= -2 (No such file or directory)", calls)
        self.assertNotIn(" s  n1 ", calls)
        pcap = self.read(self.path("pcap"))
        self.assertEqual(struct.unpack(">I16xII", pcap[:28]), (0xa1b23c4d, 101, 1704067200))

    @unittest.skipUnless(shutil.which("tshark"), "needs tshark: apt-get install tshark")
    def test_tshark_decodes_the_packets(self):
        self.capture("--pcap", self.path("pcap"))
        checks = [f"-o{protocol}.check_checksum:TRUE" for protocol in ["ip", "tcp", "udp"]]
        fields = [f"-e{field}" for field in ["ip.src", "udp.payload", "http.request.uri", "http.content_length"]]
        wanted = "udp or http or tcp.analysis.flags and not tcp.analysis.window_update or _ws.expert.severity >= warning"
        done = subprocess.run(["tshark", "-r", self.path("pcap"), *checks, "-Y", wanted, "-Tfields", *fields],
                              capture_output=True, text=True, check=True)
        # Newer versions of tshark repeat the URI in the response.
        packets = done.stdout.replace("/answer\t100000", "100000")
        self.assertEqual([line.split() for line in packets.splitlines()],
                         [["10.0.0.2", b"odd".hex()], ["10.0.0.2", "/answer"], ["10.0.0.1", "100000"]])


class Functions(Programs):
    def fault(self, name, what="stall", count=4):
        return f'{{ when = {{ function = "{name}", count = {count}, node = "n1" }}, do = "{what}", node = "same", for = "50ms" }}'

    def test_a_stall_exposes_a_race_between_syscalls(self):
        self.run_once(0, self.scenario(RACE))
        output = self.call(1, "run", self.scenario(RACE, self.fault("*::Step")), "--ledger", "--reruns", "0")
        self.assertIn("a thread was entering work::Step", " ".join(output.split()))
        self.assertNotIn("NOT DETERMINISTIC", output)

    def test_a_crash_comes_before_the_function(self):
        run = "test -e again && exec sleep 99; touch again; DEBUGGEE race; echo WRINGER always $(test {node} = n2 && echo true || echo false) n1 dies first; exec sleep 99"
        self.run_once(0, self.scenario(run, self.fault("work::Step", "crash")))
        self.run_once(1, self.scenario(run, self.fault("work::Step", "crash", count=11)))

    def test_an_unknown_name_is_pointed_out(self):
        self.assertIn('no server has a function named "Step"', self.run_once(4, self.scenario(RACE, self.fault("Step"))))
        self.assertNotIn("no server has", self.run_once(4, self.scenario(RACE, self.fault("work::Unused"))))

    def test_a_sweep_reports_coverage_and_keeps_the_digests(self):
        scenario = self.scenario(RACE)
        output = self.call(0, "sweep", scenario, "--seeds", "1..3", "-j", "1", "-v")
        self.assertRegex(output, r" code +guest_debuggee: \d+ of \d+ functions reached; nothing new after seed 1\n")
        self.assertRegex(output, r" 0 of \d+ +crash\n")
        digests, _ = test_util.records(self.latest())
        self.assertEqual(digests[scenario, "0x1"], self.digest(self.run_once(0, scenario)).replace(" ", ""))
        reports = [self.sweep_json(scenario, "--seeds", "1..3", "-j", jobs)[1]["programs"] for jobs in "12"]
        self.assertEqual(reports[0], reports[1])
        (program,) = reports[0].values()
        self.assertGreater(program["packages"]["work"]["reached"], 1)

    def test_a_busy_thread_is_named_at_the_wall_limit(self):
        # A busy machine may use up a short limit before the program has started.
        for limit in ["300ms", "3s", "20s"]:
            output = self.run_once(4, self.scenario("exec DEBUGGEE compute"), "--set", f"run.limits.wall={limit}")
            if "work::Compute" in output:
                break
        self.assertIn("of real time (run.limits.wall)", output)
        self.assertRegex(output, r'busy thread .* n\d, thread 2 "guest_debuggee", function work::Compute')

    def test_the_last_line_before_a_busy_loop_is_in_the_log(self):
        scenario = self.scenario("i=0; echo last words; while :; do i=$((i + 1)); done")
        for limit in ["300ms", "3s", "20s"]:
            output = self.run_once(4, scenario, "--set", f"run.limits.wall={limit}", "--log", "node")
            if "last words" in output:
                break
        self.assertRegex(output, r"node\.log +last words")

    def test_a_busy_thread_is_named_in_the_record_of_a_sweep(self):
        for limit in ["300ms", "3s", "20s"]:
            code, report = self.sweep_json(self.scenario("exec DEBUGGEE retry"), "--seeds", "1..1", "--run-limit", limit)
            (kind,) = report["buckets"]
            if "work::Compute" in kind["summary"]:
                break
        self.assertEqual((code, kind["violation"]), (1, "engine/hang"))
        self.assertRegex(kind["summary"], r'n\d, thread 2 "guest_debuggee", function work::Compute .*work::RetryForever')


@unittest.skipUnless(shutil.which("go"), "needs Go: apt-get install golang-go")
class StrippedGo(Programs):
    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.program = os.path.join(folder.name, "server")
        with open(cls.program + ".go", "w", encoding="utf-8") as file:
            file.write(GO)
        subprocess.run(["go", "build", "-ldflags=-s -w", "-o", cls.program, cls.program + ".go"], check=True)

    def test_coverage_keeps_the_digest(self):
        scenario = self.scenario("exec DEBUGGEE", program=self.program)
        _, report = self.sweep_json(scenario, "--seeds", "1..1")
        self.assertEqual(report["programs"][self.program]["packages"]["main"], {"functions": 3, "reached": 2})
        digests, _ = test_util.records(self.latest())
        self.assertEqual(digests[scenario, "0x1"], self.digest(self.run_once(0, scenario)).replace(" ", ""))

    def test_a_held_goroutine_is_in_the_dump(self):
        stall = '{ when = { function = "main.(*Log).Append", count = 9 }, do = "stall", node = "same", for = "900ms" }'
        scenario = self.scenario("test {node} = n1 && exec DEBUGGEE retry; exec sleep 99", stall, program=self.program)
        self.call(0, "replay", scenario, "--seed", "1", "--stop-at", "100ms")
        self.assertRegex(self.read(self.results + "/stopped/n1.*.stacks").decode(),
                         r"paused by a fault\n  #0  main.\(\*Log\).Append .*\n  #1  main.retry ")


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv))
