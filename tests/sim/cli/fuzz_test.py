"""Tests `wringer fuzz` and the keys that incidents need, with the built-in database.

The rules that hold for every kind of system are in ../judge/contract_test.py.

Usage: fuzz_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import json
import signal
import subprocess
import sys
import unittest

import test_util
from test_util import wringer

LOAD = 'name = "x"\nrun.length = "2s"\nworkload = { clients = 2, pace = "closed 20ms" }\n'
RAFT = LOAD + 'replication.model = "raft"\n'


class Fuzz(test_util.InScratch):
    def call(self, code, command, text, *flags):
        done = wringer(command, self.write("s.toml", text), *flags, "--out", self.results)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return " ".join((done.stdout + done.stderr).split())

    def test_fuzz_checks_the_scenarios_expectations_against_its_configured_design(self):
        text = LOAD + 'replication.primary_backup.ack = "async"\nexpect.lost_acks = 0\n'
        self.assertIn("lost-ack-", self.call(1, "fuzz", text, "--seeds", "40"))
        self.call(0, "fuzz", text, "--seeds", "40", "--set", "replication.primary_backup.ack=sync")

    def test_scripted_harmless_fault_does_not_prevent_finding_a_bug(self):
        text = RAFT + 'faults.timeline = [{ at = "1s", do = "pause", node = "n1", for = "10ms" }]\n'
        self.call(1, "fuzz", text, "--seeds", "40", "--mutant", "wal_ack_before_sync", "--reruns", "0")

    def test_raft_passes_fuzzing_combined_with_any_tolerable_scripted_fault(self):
        for step in ('do = "crash", node = "leader"', 'do = "wipe", node = "n1", for = "200ms"',
                     'do = "partition", isolate = "follower", for = "500ms"', 'do = "bit-rot", node = "n2", files = "wal"',
                     'do = "membership", action = "remove", node = "n3"'):
            self.call(0, "fuzz", RAFT + 'faults.timeline = [{ at = "1s", %s }]\n' % step, "--seeds", "12")

    def test_at_least_one_run_executes_even_if_the_time_budget_has_expired(self):
        self.assertIn("1 run 1 passed", self.call(0, "fuzz", RAFT, "--for", "1ns", "-j", "1"))

    def test_default_time_budget_is_one_minute(self):
        command = [test_util.WRINGER, "fuzz", self.write("s.toml", RAFT), "--jsonl", "-j", "1", "--out", self.results]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as process:
            process.stdout.readline()
            process.send_signal(signal.SIGINT)
            process.communicate()
        with open(self.latest("invocation.json"), encoding="utf-8") as file:
            self.assertEqual(json.load(file)["for_ns"], 60 * 10**9)

    def test_conflicting_options_are_rejected(self):
        self.assertIn("--feature chains needs another `replication.model`", self.call(2, "fuzz", RAFT, "--feature", "chains"))
        self.call(2, "fuzz", RAFT, "--seed", "1", "--seeds", "5")
        self.call(2, "fuzz", RAFT, "--dump")
        done = wringer("fuzz", "--set", "replication.model=single", "--set", "cluster.nodes=3", "--out", self.results)
        self.assertEqual(done.returncode, 2)
        self.assertIn("no generated run can keep `cluster.nodes`", done.stderr)

    def test_follower_selector_picks_a_running_non_leader_replica(self):
        text = RAFT + """cluster.nodes = 5
faults.timeline = [{ at = "1s", do = "crash", node = "follower" }, { at = "1100ms", do = "crash", node = "follower" }]
expect.write_outage = "100ms"
"""
        for seed in range(1, 9):
            self.assertIn("2 had an effect", self.call(0, "run", text, "--seed", str(seed), "-v"))

    def test_membership_change_waits_for_a_leader_unless_it_is_optional(self):
        text = RAFT + 'faults.timeline = [{ at = "0s", do = "membership", action = "remove", node = "n3"%s }]\n'
        self.call(0, "run", text % "", "--seed", "1")
        self.assertIn("there is no leader", self.call(4, "run", text % ", optional = true", "--seed", "1", "-v"))

    def test_compare_is_inconclusive_if_a_scripted_fault_never_fires(self):
        text = RAFT + """faults.timeline = [
  { at = "1s", do = "pause", node = "n1", for = "10ms" },
  { id = "late", when = { mark = "raft.transfer" }, do = "crash", node = "n2" }]
"""
        said = self.call(4, "compare", text, "--axis", "storage.engine=memory,lsm", "--seeds", "2")
        self.assertIn('step "late" did not happen in any run', said)

    def test_deprecated_key_names_load_with_a_warning(self):
        path = self.write("old.toml", 'name = "x"\nworkload.through = "resp"\ncpu.kib = "3us"\n')
        done = wringer("scenario", "dump", path)
        for text in 'protocol = "resp"', 'per_kib = "3us"':
            self.assertIn(text, done.stdout)
        for text in "write `protocol`", "write `per_kib`":
            self.assertIn(text, done.stderr)

    def test_workload_mix_in_a_file_replaces_the_defaults_but_set_merges_with_them(self):
        path = self.write("mix.toml", 'name = "x"\nworkload.mix = { put = 5 }\n')
        self.assertIn("mix = { get = 0, put = 5,", wringer("scenario", "dump", path).stdout)
        self.assertIn("mix = { get = 50, put = 5,", wringer("scenario", "dump", self.tiny, "--set", "workload.mix.put=5").stdout)


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv))
