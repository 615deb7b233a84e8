"""From a failing seed to a small regression: run, replay, shrink.

Usage: shrink_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import glob
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time
import tomllib
import unittest
from unittest import mock

import test_util

WRINGER = ""
SOURCE = ""

ASYNC = "scenarios/gallery/async-failover.toml"
SWARM = "scenarios/swarm/primary_backup.toml"
PLANTED = ["--set", 'mutants=["pb_visible_before_ack"]']
FAILING = ["--seed", "5", *PLANTED]
DEAD = """format = 1
name = "Two of three voters lose their disks"
seed = 1
replication.model = "raft"
workload.clients = 2
faults.timeline = [
  { id = "fire", at = "1s", do = "wipe", node = ["n1", "n2"], for = "100ms" },
]
expect.survives = true
"""


class Cli(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.TemporaryDirectory()
        self.addCleanup(self.folder.cleanup)

    def environment(self):
        return dict(os.environ, NO_COLOR="1", LANG="C.UTF-8",
                    WRINGER_OUT=self.folder.name)

    def wringer(self, *args):
        return subprocess.run([WRINGER, *args], capture_output=True, text=True,
                              cwd=SOURCE, env=self.environment(), timeout=1200,
                              check=False)

    def path(self, name):
        return os.path.join(self.folder.name, name)

    def capsule(self, reruns="0"):
        """A capsule of a run in which the planted bug shows."""
        done = self.wringer("run", SWARM, *FAILING, "--reruns", reruns)
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertNotIn("NOT DETERMINISTIC", done.stdout)
        found = glob.glob(self.path("*-run-*/findings/*/capsule.toml"))
        self.assertEqual(len(found), 1, done.stdout)
        self.assertRegex(done.stdout, rf"replay \S*{os.path.basename(os.path.dirname(found[0]))}\n")
        return found[0]


class Replay(Cli):
    def test_failing_run_saves_replay_file_history_trace_and_reports(self):
        capsule = self.capsule(reruns="8")
        folder = os.path.dirname(capsule)
        self.assertEqual(sorted(os.listdir(folder)),
                         ["bug-report.md", "capsule.toml", "history.jsonl", "original.toml",
                          "report.html", "report.json", "trace.txt"])
        self.assertLess(os.path.getsize(folder + "/original.toml"), 64 << 10)
        with open(os.path.join(folder, "trace.txt"), encoding="utf-8") as file:
            self.assertIn("msg.recv", file.read())
        self.assertTrue(os.path.islink(self.path("latest")))

    def test_passing_run_saves_no_files(self):
        self.wringer("run", "scenarios/smoke/three_nodes.toml", "--seed", "5")
        self.assertEqual(os.listdir(self.folder.name), [])

    def test_shrunk_and_original_runs_both_replay_exactly(self):
        capsule = self.capsule(reruns="8")
        for path in capsule, capsule.replace("capsule.toml", "original.toml"):
            done = self.wringer("replay", path, "-v", "--reruns", "0")
            self.assertEqual((done.returncode, done.stderr), (1, ""), done.stdout)
            self.assertIn("the run matches its capsule", done.stdout)

    def test_partially_shrunk_long_run_can_be_replayed(self):
        self.wringer("run", SWARM, *FAILING, "--set", "run.length=2min", "--reruns", "3")
        done = self.wringer("replay", self.path("latest"), "--until", "1ms")
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_automatic_shrinking_does_not_depend_on_the_number_of_workers(self):
        for budget, complete in ([], True), (["--reruns", "5"], False):
            texts = set()
            for workers in "1", "4":
                done = self.wringer("sweep", SWARM, "--seeds", "5..5", *PLANTED, *budget, "-j", workers, "--json")
                bucket, = json.loads(done.stdout)["buckets"]
                texts.add(pathlib.Path(bucket["directory"], "capsule.toml").read_text(encoding="utf-8"))
            text, = texts
            self.assertEqual(tomllib.loads(text)["capsule"]["shrunk_from"]["complete"], complete)

    def test_digest_mismatch_exits_3_and_reports_first_divergence(self):
        capsule = self.capsule()
        with open(capsule, encoding="utf-8") as file:
            text = file.read()
        marks = re.findall(r'"(\d+)\.(\d+)\.([0-9a-f]{16})"', text)
        self.assertGreater(len(marks), 4)
        for _, _, digest in marks[2:]:
            text = text.replace(digest, digest[::-1])
        with open(capsule, "w", encoding="utf-8") as file:
            file.write(text)
        done = self.wringer("replay", capsule)
        self.assertEqual(done.returncode, 3, done.stdout + done.stderr)
        after, last = int(marks[1][0]), int(marks[2][0])
        self.assertIn(f"equal up to event {after:,}, different by event "
                      f"{last:,}", done.stdout)
        self.assertIn(f"last match   #{after}  ", done.stdout)
        self.assertIn("the capsule is from a different build", done.stdout)
        forced = self.wringer("replay", capsule, "--force", "--reruns", "0")
        self.assertEqual(forced.returncode, 1, forced.stdout)

    def test_replay_with_until_stops_early_and_verifies_the_partial_run(self):
        done = self.wringer("replay", self.capsule(), "--until", "1s", "-v")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertRegex(done.stdout, "the run matches its capsule")
        self.assertIn("STOPPED", done.stdout)

    def test_trace_window_prints_only_events_in_its_time_range(self):
        done = self.wringer("replay", self.capsule(), "--trace-window",
                            "100ms..110ms", "--log", "network")
        times = [float(t) for t in re.findall(r"(?m)^(\d+\.\d{9}) n",
                                              done.stdout)]
        self.assertTrue(times)
        self.assertGreaterEqual(min(times), 0.1)
        self.assertLessEqual(max(times), 0.11)

    def test_trace_window_excludes_the_preload_phase(self):
        done = self.wringer("replay", ASYNC, "--until", "1s", "--log", "network",
                            "--seed", "7", "--set", "workload.preload=true",
                            "--trace-window", "0s..900ms")
        times = re.findall(r"(?m)^(\d+\.\d{9}) n", done.stdout)
        self.assertTrue(times)
        self.assertTrue(times == sorted(times), "the clock started again")

    def test_invalid_stop_at_value_is_a_usage_error(self):
        done = self.wringer("replay", ASYNC, "--stop-at", "soon")
        self.assertEqual(done.returncode, 2)
        self.assertIn("--stop-at", done.stderr)


class Explain(Cli):
    def explain(self, *words):
        return self.wringer("replay", "-v", "--reruns", "0", *words)

    def test_lost_write_explanation_shows_messages_and_disk_operations(self):
        done = self.explain(ASYNC)
        self.assertEqual(done.returncode, 0, done.stderr)
        for words in ("What happened to k", "Explanation",
                      "n1 loses power", "Related messages and disk operations",
                      "as durable   <- a disk operation completed",
                      "n2, n3 had never received entry",
                      "sent by c"):
            self.assertIn(words, done.stdout)

    def test_invariant_violation_explanation_traces_the_affected_log_entry(self):
        done = self.explain("scenarios/smoke/three_nodes.toml",
                            "--seed", "3", "--set",
                            'mutants=["wal_ack_before_sync"]')
        self.assertIn("safety/promise", done.stdout)
        for words in ("The first findings of the oracles", 'rule "promise"',
                      "Node events", "node.role",
                      "Related messages and disk operations"):
            self.assertIn(words, done.stdout)
        self.assertRegex(done.stdout, r"n\d +stores entry \d+   <- sent by")

    def test_seed_in_the_replay_file_overrides_the_environment_variable(self):
        capsule = self.capsule()
        with mock.patch.dict(os.environ, WRINGER_SEED="77"):
            done = self.explain(capsule)
        self.assertIn("the run matches its capsule", done.stdout)

    def test_fuzz_with_a_single_seed_explains_the_failure(self):
        done = self.wringer("fuzz", "scenarios/first.toml", "--seed", "1", *test_util.MUTANT, "--json")
        run = json.loads(done.stdout)
        self.assertTrue(run["verdict"]["violation"], "choose another seed")
        self.assertEqual(run["failure"]["violation"], run["verdict"]["violation"])
        self.assertTrue(run["failure"]["steps"])

    def test_unavailable_cluster_explanation_shows_its_failed_elections(self):
        with open(self.path("dead.toml"), "w", encoding="utf-8") as file:
            file.write(DEAD)
        done = self.explain(self.path("dead.toml"))
        self.assertIn("liveness/", done.stdout)
        self.assertRegex(done.stdout, r"n3 was a candidate \d+ times?, ")
        self.assertIn("State of the nodes at the end", done.stdout)
        # Every heading must have a line below it.
        self.assertNotRegex(done.stdout, r"(?m)^[A-Z][a-z][^\n]*\n(\n|$)")

    def test_halted_node_is_reported_with_the_reason(self):
        for name, words in (
                ("lsm_removes_too_early", ["n1: 3 of 3 tables are missing"]),
                ("btree_head_before_pages", ["page 8 of the B-tree file"])):
            done = self.explain(f"scenarios/mutants/{name}.toml")
            self.assertEqual(done.returncode, 0, done.stderr)
            for text in words:
                self.assertIn(text, " ".join(done.stdout.split()))

    def test_messages_lost_on_one_link_are_summarized_in_one_line(self):
        # n1 is cut off and waits with the first write, while it sends a second one.
        # Clients 2 and 5 use n1, and client 1 uses n3.
        done = self.explain(
            "scenarios/gallery/sloppy-quorum-anomaly.toml", "--set", "workload.clients=5", "--set",
            'workload.script=[{ id = 1, client = 2, at = "2100ms", do = "put", key = 0 },'
            '{ id = 2, client = 5, at = "2200ms", do = "put", key = 1 },'
            '{ id = 3, client = 1, at = "3s", do = "get", key = 0 }]')
        steps = done.stdout.split("Related messages and disk operations\n")[1]
        self.assertLess(steps.count("\n"), 25, steps)
        self.assertRegex(steps, r"n2 +never receives m#\d+ from n1 and \d+ more, "
                                r"until [\d.]+ s   <- cut")

    def test_replay_and_shrink_are_inconclusive_if_the_run_tested_nothing(self):
        with open(self.path("reads.toml"), "w", encoding="utf-8") as file:
            file.write(test_util.READ_ONLY)
        for command in "replay", "shrink":
            done = self.wringer(command, self.path("reads.toml"), "--seed", "1")
            self.assertEqual(done.returncode, 4, done.stdout)
            self.assertIn("no check had any data to verify",
                          done.stdout + done.stderr)

    def test_explanation_uses_the_log_of_the_group_that_owns_the_key(self):
        done = self.explain("tests/testdata/cases/"
                            "a-write-of-the-third-group-is-lost.toml")
        steps = done.stdout.partition("Related messages")[2]
        self.assertRegex(steps, r"(?s)receives m#\d+ from c.*applies entry")
        self.assertEqual(len(set(re.findall(r"entry (\d+)", steps))), 1)
        self.assertNotIn("never received", steps)

    def test_explanation_matches_the_reported_violation(self):
        done = self.explain("scenarios/mutants/raft_counts_itself_early.toml")
        self.assertIn("disk of n1", done.stdout)
        self.assertIn("stores entry 18", done.stdout)

    def test_explanation_uses_the_log_of_the_group_that_violated_the_invariant(self):
        with open(self.path("g.toml"), "w", encoding="utf-8") as file:
            file.write("""format = 1
name = "x"
seed = 2
mutants = ["wal_ack_before_sync"]
run.length = "1s"
cluster = { nodes = 3, groups = 3 }
replication.model = "raft"
workload.keys.count = 3
workload.clients = 3
workload.script = [
  { id = 1, client = 1, at = "500ms", do = "put", key = 2 },
  { id = 2, client = 2, at = "500500us", do = "put", key = 2 },
]
""")
        done = self.explain(self.path("g.toml"))
        self.assertRegex(done.stdout, r"n2 .*acknowledges (entry 5|it)")

    def test_explanation_stops_at_the_wall_clock_limit(self):
        done = self.explain(ASYNC, "--set", "run.length=1h",
                            "--set", "run.limits.wall=1s")
        self.assertEqual(done.returncode, 4, done.stdout)
        self.assertIn("run.limits.wall", done.stdout)

    def test_explanation_of_a_passing_run_shows_the_longest_outage(self):
        done = self.explain("tests/testdata/cases/leads-until-replaced.toml")
        self.assertRegex(done.stdout, r"longest outage +1 s without writes, from (3.9|4) s")


class Shrink(Cli):
    def test_injected_bug_shrinks_to_a_small_scenario_that_reproduces_it(self):
        small = self.path("small.toml")
        done = self.wringer("shrink", SWARM, *FAILING, "-o", small, "--json")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        doc = json.loads(done.stdout)
        self.assertTrue(doc["verified"])
        self.assertLessEqual(doc["after"]["faults"], 5)
        self.assertLessEqual(doc["after"]["operations"], 10)
        self.assertLess(doc["after"]["length_ns"], doc["before"]["length_ns"])
        again = self.wringer("run", small)
        self.assertEqual(again.returncode, 0, again.stdout + again.stderr)
        self.assertIn(f"EXPECTED VIOLATION   {doc['violation']}", again.stdout)
        # Without the mutant the violation must not appear, because the file is
        # about the mutant.
        fixed = self.wringer("run", small, "--set", "mutants=[]")
        self.assertEqual(fixed.returncode, 1, fixed.stdout)
        with open(small, encoding="utf-8") as file:
            text = file.read()
        for words in ("# This smaller scenario omits:", "other seeds", "script = [",
                      "[expect]\nviolation"):
            self.assertIn(words, text)
        self.assertLess(len(text), 4000)

    def test_shrunk_scenario_passes_when_the_bug_is_fixed(self):
        small = self.path("small.toml")
        self.wringer("shrink", "scenarios/mutants/wal_ack_before_sync.toml",
                     "-o", small)
        fixed = self.wringer("run", small, "--set", "mutants=[]", "--no-expect")
        self.assertEqual(fixed.returncode, 0, fixed.stdout)

    def test_invariant_violation_shrinks_to_a_usable_regression_scenario(self):
        small = self.path("small.toml")
        self.wringer("shrink", "scenarios/mutants/lease_from_receipt.toml",
                     "--set", "expect.throughput.min=1", "--no-probe", "-o", small)
        done = self.wringer("run", small, "--set", "mutants=[]", "--no-expect")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_shrunk_scenario_drops_coverage_expectations_it_no_longer_reaches(self):
        small = self.path("small.toml")
        self.wringer("shrink", "tests/testdata/cases/a-mark-beside-a-bug.toml",
                     "--no-probe", "-o", small)
        with open(small, encoding="utf-8") as file:
            self.assertNotIn("marks", file.read())

    def test_shrinking_keeps_the_fault_that_causes_a_limit_to_be_exceeded(self):
        for case in ("zone-outage-after-a-crash", "the-last-operations-hang"):
            with self.subTest(case):
                small = self.path(case + ".toml")
                done = self.wringer("shrink", f"tests/testdata/cases/{case}.toml",
                                    "--no-probe", "--json", "-o", small)
                sizes = json.loads(done.stdout)
                self.assertEqual(sizes["after"], sizes["before"] | {"faults": 1})
                calm = self.wringer("run", small, "--set", "faults.timeline=[]")
                self.assertEqual(calm.returncode, 0, calm.stdout + calm.stderr)

    def test_shrunk_scenario_drops_expectations_it_cannot_test(self):
        small = self.path("small.toml")
        done = self.wringer("shrink", "scenarios/gallery/visibility-before-ack"
                            ".toml", "--no-probe", "-o", small)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        again = self.wringer("run", small)
        self.assertEqual(again.returncode, 0, again.stdout + again.stderr)

    def test_shrunk_scenario_drops_a_lag_limit_it_is_too_short_to_test(self):
        done = self.wringer("shrink", ASYNC, "--set", "run.length=5s",
                            "--set", "expect.lag.max=100000",
                            "--set", "expect.lag.catch_up=2s",
                            "--no-probe", "-o", self.path("small.toml"))
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_shrunk_scenario_that_would_not_load_replaces_no_file(self):
        # The file repeats the name of a fault in its comment, so it gets larger
        # than a scenario may be.
        with open(self.path("big.toml"), "w", encoding="utf-8") as file:
            file.write(DEAD.replace('"fire"', '"' + "f" * (3 << 20) + '"'))
        earlier = pathlib.Path(self.path("small.toml"))
        earlier.write_text("an earlier result", encoding="utf-8")
        done = self.wringer("shrink", self.path("big.toml"), "--for", "3s",
                            "--no-probe", "-o", earlier)
        self.assertEqual(done.returncode, 4, done.stderr[:500])
        self.assertIn("larger than 4 MiB", done.stderr)
        self.assertEqual(earlier.read_text(encoding="utf-8"), "an earlier result")

    def test_shrunk_scenario_is_written_next_to_the_replay_file(self):
        capsule = self.capsule()
        done = self.wringer("shrink", capsule, "--no-probe", "-j", "1")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        small = os.path.join(os.path.dirname(capsule), "min.toml")
        self.assertIn(small, done.stdout)
        self.assertEqual(self.wringer("run", small).returncode, 0)
        replayed = json.loads(self.wringer("replay", capsule, "--json", "--reruns", "0").stdout)
        self.assertTrue(replayed["failure"]["shrunk_from"]["complete"])

    def test_the_result_does_not_depend_on_the_number_of_workers(self):
        files = []
        for workers in ("1", "3"):
            files.append(self.path(f"{workers}.toml"))
            self.wringer("shrink", SWARM, *FAILING, "--no-probe", "-j", workers,
                         "-o", files[-1])
        texts = []
        for name in files:
            with open(name, encoding="utf-8") as file:
                texts.append(re.sub(r"# .*\n", "", file.read()))
        self.assertEqual(texts[0], texts[1])

    def test_shrink_rejects_a_passing_seed(self):
        done = self.wringer("shrink", SWARM, "--seed", "4")
        self.assertEqual(done.returncode, 2)
        self.assertIn("nothing to shrink", done.stderr)

    def test_invalid_output_path_is_rejected_before_shrinking(self):
        with open(self.path("dead.toml"), "w", encoding="utf-8") as file:
            file.write(DEAD)
        for output in (self.path("dead.toml"), self.folder.name):
            done = self.wringer("shrink", self.path("dead.toml"), "-o", output)
            self.assertEqual(done.returncode, 2, done.stdout)
            self.assertNotIn("fault", done.stdout)

    def test_shrink_warns_if_the_replay_file_recorded_a_different_failure(self):
        capsule = self.capsule()
        with open(capsule, encoding="utf-8") as file:
            text = re.sub(r'(violation|rule) *= "safety/[^"]*"', r'\1 = "safety/promise"', file.read())
        with open(capsule, "w", encoding="utf-8") as file:
            file.write(text)
        done = self.wringer("shrink", capsule, "--for", "0s")
        self.assertIn('the capsule recorded { rule = "safety/promise"', done.stderr)

    def test_interrupted_shrink_saves_the_smallest_scenario_so_far(self):
        small = self.path("small.toml")
        with subprocess.Popen(
                [WRINGER, "shrink", ASYNC, "-v", "-j", "1", "-o", small], cwd=SOURCE,
                env=self.environment(), stdout=subprocess.PIPE, text=True,
                stderr=subprocess.DEVNULL) as process:
            for line in process.stdout:
                if line.startswith("  operations"):
                    break
            time.sleep(0.05)
            process.send_signal(signal.SIGTERM)
            rest = process.stdout.read()
            self.assertEqual(process.wait(timeout=1200), 130, rest)
        self.assertIn("INTERRUPTED   after ", rest)
        self.assertEqual(self.wringer("run", small).returncode, 0)


if __name__ == "__main__":
    WRINGER, SOURCE = sys.argv[1], sys.argv[2]
    unittest.main(argv=sys.argv[:1] + sys.argv[3:], verbosity=1)
