"""The sizes and endings of generated runs, with the store of matrix_test.py on the C++ library.

    endings_test.py BROKEN_STORE
"""
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import tomllib
import unittest

PROGRAM = sys.argv[1]
SCENARIO = 'name = "store"\nrun = { length = "4s", settle = "2s" }\nworkload = { pace = "closed 50ms", keys.count = 8 }\n'
CRASH = 'faults.timeline = [{ at = "3900ms", do = "crash", node = "%s", for = "50ms" }]\n'
SHORT = "run.ending=short"


class WithStore(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.directory = directory.name

    def call(self, command, text, *flags, bug="sound", settings=()):
        pathlib.Path(self.directory, "s.toml").write_text(SCENARIO + text, encoding="utf-8")
        flags = [*map(str, flags), *(word for setting in settings for word in ("--set", setting))]
        if command != "shrink":
            flags += ["--reruns", "0"]
        return subprocess.run([PROGRAM, command, "s.toml", *flags], cwd=self.directory,
                              env=os.environ | {"BUG": bug, "NO_COLOR": "1"}, capture_output=True, text=True, check=False)

    def run_json(self, code, bug, *settings, text=CRASH % "all"):
        done = self.call("run", text, "--seed", 1, "--json", "--no-keep", bug=bug, settings=settings)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return json.loads(done.stdout)

    def status(self, run, rule):
        return {one["status"] for one in run["verdict"]["rules"] if one["id"] == rule}


class ShortEnding(WithStore):
    def test_short_ending_takes_less_time_and_reports_the_skipped_checks(self):
        full, short = self.run_json(0, "sound"), self.run_json(0, "sound", SHORT)
        self.assertLess(short["simulated_ns"], full["simulated_ns"] - 2e9)
        self.assertEqual([self.status(run, "liveness/metastable") for run in (full, short)], [{"held"}, {"untested"}])
        done = self.call("run", CRASH % "all", "--seed", 1, settings=[SHORT])
        self.assertRegex(" ".join(done.stdout.split()), "not checked .*errors and latency of each node")

    def test_short_ending_still_detects_safety_violations(self):
        for bug in "forgets", "rolls-back", "old-keys-ignored", "follower-is-empty", "follower-drops-writes":
            with self.subTest(bug):
                self.assertRegex(self.run_json(1, bug, SHORT)["verdict"]["violations"][0]["id"], "^safety/")

    def test_short_ending_still_detects_a_store_that_never_recovers(self):
        for bug in "reads-fail", "long-outage", "old-keys-frozen", "followers-hang", "follower-refuses":
            with self.subTest(bug):
                self.run_json(1, bug, SHORT)

    def test_correct_stores_pass(self):
        for bug in "leader-only", "noisy", "collects-garbage":
            with self.subTest(bug):
                self.run_json(0, bug, SHORT)

    def test_short_ending_still_allows_a_node_its_full_recovery_time(self):
        self.run_json(0, "follower-joins-late", SHORT, "run.settle=6s", text=CRASH % "n3")

    def test_short_ending_gives_lagging_replicas_the_full_time_to_catch_up(self):
        weak = "run.settle=4s", "expect.consistency=eventual", "expect.lost_acks=0", "workload.levels.read=local"
        self.run_json(0, "follower-catches-up-late", SHORT, *weak, text=CRASH % "n3")


class Sizes(WithStore):
    def runs(self, text="", *settings):
        dumps = (self.call("fuzz", text, "--seed", seed, "--dump", settings=settings).stdout for seed in range(1, 41))
        return [tomllib.loads(dump)["run"] for dump in dumps]

    def test_every_fifth_seed_runs_the_full_final_checks_unless_overridden(self):
        self.assertEqual([run["ending"] for run in self.runs()], (["full"] + 4 * ["short"]) * 8)
        for setting in "run.ending=full", 'expect.tolerates_loss_of=["n2"]':
            self.assertEqual({run["ending"] for run in self.runs("", setting)}, {"full"})

    def test_run_length_is_varied_only_if_fuzz_vary_allows_it(self):
        def lengths(*arguments):
            return {(run["length"], run["settle"]) for run in self.runs(*arguments)}
        vary = 'fuzz.vary = ["run"]\n'
        self.assertEqual(lengths(vary), {("4s", "2s"), ("1s", "2s")})
        self.assertEqual(lengths(), {("4s", "2s")})
        self.assertEqual(lengths(vary, "run.length=3s"), {("3s", "2s")})
        self.assertEqual(lengths(vary + CRASH % "n1"), {("4s", "2s")})

    def test_first_requested_seed_runs_the_full_final_checks(self):
        def digest(seed, *settings):
            done = self.call("fuzz", "", "--seed", seed, "--json", "--no-keep", settings=settings)
            return int(json.loads(done.stdout)["digest"], 16)
        lines = self.call("fuzz", "", "--seeds", "2..3", "-j", 1, "--jsonl").stdout.splitlines()
        digests = [int(json.loads(line)["digest"], 16) for line in lines if '"wringer-record-2"' in line]
        self.assertEqual(digests, [digest(1), digest(2, "run.ending=full"), digest(3)])  # seed 1 is a probe
        self.assertNotEqual(digests[1], digest(2))


class BrokenProcess(WithStore):
    def test_crash_of_the_process_is_shrunk_to_the_fault_that_it_needs(self):
        faults = ('faults.timeline = [{ at = "500ms", do = "pause", node = "n2", for = "50ms" },\n'
                  '  { at = "1s", do = "crash", node = "n1", for = "50ms" }]\n')
        done = self.call("shrink", faults, "--seed", 1, "-o", "small.toml", bug="aborts")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        small = tomllib.loads(pathlib.Path(self.directory, "small.toml").read_text(encoding="utf-8"))
        self.assertEqual([fault["do"] for fault in small["faults"]["timeline"]], ["crash"])

    def test_two_runs_that_differ_are_reported_with_their_first_difference(self):
        done = self.call("run", "", "--seed", 1, "--twice", bug="uses-global")
        self.assertEqual(done.returncode, 3, done.stdout + done.stderr)
        self.assertRegex(done.stdout, "(?s)not deterministic.*first diff")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
