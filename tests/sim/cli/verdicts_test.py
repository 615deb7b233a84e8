"""Runs of programs that once passed, although they tested nothing or showed a bug.

Usage: verdicts_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import os
import pathlib
import sys
import tempfile
import unittest

import cases_test
import test_util

MISSING_PROGRAM = """format = 1
system = "programs"
name = "The server is not installed"
[[guests]]
nodes = ["n1"]
run = "exec my-server"
ready = { port = 80 }
"""


def data(name):
    return pathlib.Path(test_util.SOURCE, "tests/testdata", name)


class Cases(unittest.TestCase):
    def test_every_regression_scenario_gives_its_expected_verdict(self):
        paths = sorted(data("cases/guests").glob("*.toml"))
        self.assertGreater(len(paths), 5)
        for path in paths:
            with self.subTest(path.name):
                cases_test.Cases.judge(self, path)


class Tcp(test_util.InScratch):
    CONNECTS = """system = "programs"
name = "A connect to a machine without power"
seed = 1
run = { length = "6s", settle = "1s" }
network.unreachable = %s
faults.timeline = [{ at = "100ms", do = "power-loss", node = "n1", for = "5500ms" }]
[[guests]]
nodes = ["n1"]
run = "exec sleep 999"
[[guests]]
nodes = ["n2"]
[[commands]]
name = "connect"
at = "500ms"
node = "n2"
run = "timeout 4 bash -c '< /dev/tcp/10.0.0.1/80' 2>&1; echo status $?"
"""

    def test_fuzzing_splits_messages_and_names_that_as_the_cause(self):
        done = self.fuzz(str(data("linux/one-recv-per-message.toml")), "--seeds", "1..12", "--fail-fast", "--reruns", "60")
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertRegex(done.stdout, r"(?s)a message is whole.*network\.split")

    def test_a_server_that_reassembles_messages_gets_every_byte_in_order(self):
        text = data("linux/one-recv-per-message.toml").read_text()
        text = text.replace("peer.recv(65536)", 'b"".join(iter(lambda: peer.recv(65536), b""))')
        text = text.replace("len(message) == 3000", "message == bytes(range(250)) * 12").replace('b"x" * 3000', "bytes(range(250)) * 12")
        done = self.sweep(self.write("whole.toml", text), "--seeds", "1..3", "--set", "network.split=90%")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_a_dead_machine_is_silent_or_unreachable(self):
        for setting, result in ("true", "No route to host"), ("false", "status 124"):
            done = test_util.wringer("run", self.write("s.toml", self.CONNECTS % setting), "--no-keep", "--log", "node")
            self.assertIn(result, done.stdout + done.stderr)


class DiskFaults(test_util.InScratch):
    """A disk fault waives only the halt of the process that it has hit. No client notices whether n2 is up."""
    SCENARIO = """system = "programs"
name = "halts"
seed = 1
run = { length = "2s", settle = "1s" }
faults.timeline = [{ at = "500ms", node = "n2", %s }]
[[guests]]
nodes = ["n1"]
run = "while sleep 0.2; do echo WRINGER always true n1 runs; done"
[[guests]]
nodes = ["n2"]
ready = { log = "ready" }
run = '''
work() { echo ready; while dd if=/dev/zero of=log count=16 oflag=append conv=fsync,notrunc 2> /dev/null; do sleep 0.1; done; }
%s'''
"""
    FAULTS = ['do = "io-error", on = ["sync"], for = "200ms"', 'do = "io-error", on = ["write"]',
              'do = "disk-full", for = "500ms"']
    SERVERS = {
        "exits": (0, "work; exit 1"),
        "aborts": (0, "work; kill -ABRT $$"),
        "exits after the faults": (0, "work; sleep 2.2; exit 1"),
        "never starts again": (1, "[ -e log ] || work; echo giving up; exit 1"),
        "aborts at each start": (1, "[ -e log ] || work; kill -ABRT $$"),
        "exits late and never starts again": (1, "[ -e log ] || { work; sleep 2.2; }; exit 1"),
        "copes, and aborts for another reason": (1, "[ -e log ] && work; work & sleep 1.5; kill -ABRT $$"),
        "corrupts its heap": (1, "work; echo 'free(): invalid pointer'; kill -ABRT $$"),
        "aborts in a new process": (1, "work; sleep 1.6; sh -c 'kill -ABRT $$'; work"),
        "stops again without an error": (1, "if [ -e log ]; then echo ready; sleep 0.5; else work; fi; exit 1"),
    }

    def check(self, code, fault, script):
        done = test_util.wringer("run", self.write("s.toml", self.SCENARIO % (fault, script)), "--no-keep",
                             "--reruns", "0", "--log", "node")
        output = done.stdout + done.stderr
        self.assertEqual(done.returncode, code, output)
        self.assertRegex(output, "FAIL +liveness/halt" if code else r"(?s)(n2 +node +node.log +ready.*){2}")

    def test_server_may_exit_on_a_disk_error_but_must_restart_successfully(self):
        for fault in self.FAULTS:
            for name, (code, script) in self.SERVERS.items():
                with self.subTest(name, fault=fault):
                    self.check(code, fault, script)

    def test_disk_fault_that_the_server_never_observed_does_not_excuse_its_exit(self):
        for fault in ('do = "io-error", on = ["sync"], path = "other", for = "1s"', 'do = "bit-rot"',
                      'do = "disk-full", spare = "500MiB", for = "1s"', 'do = "io-hang", on = ["read"], for = "1s"'):
            with self.subTest(fault):
                self.check(1, fault, "[ -e log ] && work; echo data > log; sync; echo ready; sleep 1; exit 1")

    def test_restart_policy_recovers_a_server_after_a_read_only_file_system(self):
        text = self.SCENARIO % ('do = "io-error", on = ["journal"], for = "200ms"', "work; exit 1") + 'restart = "always"'
        done = test_util.wringer("run", self.write("s.toml", text), "--no-keep", "--log", "node")
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertRegex(done.stdout, r"(?m)^0\.7\d+ n2 .* ready")
        self.assertNotIn("halted", done.stdout)


class Sweeps(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.scratch = directory.name

    def sweep(self, *words, command="sweep"):
        done = test_util.wringer(command, *map(str, words), cwd=self.scratch)
        return done.returncode, done.stdout + done.stderr

    def test_a_scenario_that_cannot_start_is_inconclusive(self):
        os.mkdir(f"{self.scratch}/scenarios")
        test_util.wringer("init", "-o", "scenarios/first.toml", cwd=self.scratch)
        pathlib.Path(self.scratch, "scenarios/mine.toml").write_text(MISSING_PROGRAM, encoding="utf-8")
        code, output = self.sweep("scenarios", "--seeds", "1..2")
        self.assertEqual(code, 4, output)

    def test_scripted_fault_from_the_command_line_does_not_disable_generated_faults(self):
        code, output = self.sweep(data("sweeps/set-switches-swarm-off.toml"), "--seeds", "1..4",
                                  "--set", 'faults.timeline.nap={ at = "100ms", do = "pause", node = "n1", for = "1ms" }',
                                  command="fuzz")
        self.assertEqual(code, 1, output)
        self.assertIn("✗ lost-ack-", output)

    def test_fuzzer_never_wipes_the_disk_of_the_only_replica(self):
        for seed in range(1, 31):
            drawn = test_util.wringer("fuzz", data("sweeps/beyond-wipes-the-only-disk.toml"),
                                      "--dump", "--beyond", "--seed", str(seed))
            self.assertEqual(drawn.returncode, 0, drawn.stderr)
            self.assertNotIn('"wipe"', drawn.stdout)


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv))
