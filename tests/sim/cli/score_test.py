"""wringer score: detects mutants with the swarm.

Usage: score_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import contextlib
import json
import os
import pathlib
import signal
import subprocess
import sys
import time
import unittest

import test_util
from test_util import wringer

# A mutant of any model that is detected within a few runs, and one that 2 runs
# do not detect.
EASY = "wal_ack_before_sync"
RARE = "raft_transfer_keeps_lease"


def score(*args):
    done = wringer("score", "--json", "-j", "2", *args)
    return done, json.loads(done.stdout) if done.stdout else None


class Score(unittest.TestCase):
    def test_easy_mutants_are_detected_and_the_detecting_runs_are_reproducible(self):
        rows = {EASY: ("nats-server#7564", "any"),
                "raft_truncates_always": ("akka-entity-replication#152", "raft"),
                "quorum_hints_count": ("aphyr.com/posts/285", "quorum")}
        words = [word for name in rows for word in ("--mutant", name)]
        done, doc = score(*words, "--runs", "20")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIs(doc["passed"], True)
        self.assertEqual(doc["false_alarms"], 0)
        self.assertEqual(len(doc["mutants"]), len(rows))
        for row in doc["mutants"]:
            with self.subTest(row["mutant"]):
                self.assertEqual((row["source"], row["model"]),
                                 rows[row["mutant"]])
                self.assertEqual(row["stage"], "detected")
                self.assertGreaterEqual(row["reached"], row["infected"])
                shown = self.again(row, f'mutants=["{row["mutant"]}"]')
                self.assertEqual(shown["verdict"]["violation"], row["check"])
                self.assertTrue(self.again(row, "mutants=[]")["passed"])
        runs = sorted(row["runs"] for row in doc["mutants"])
        self.assertEqual(doc["effort"]["runs_median"], runs[1])
        self.assertEqual(doc["effort"]["runs_p95"], runs[2])

    def again(self, row, setting):
        model = [] if row["model"] == "any" else ["--set", "replication.model=" + row["model"]]
        done = wringer("fuzz", *model, "--seed", row["seed"],
                       "--set", setting, "--json", "--no-keep")
        return json.loads(done.stdout)

    def test_score_is_inconclusive_if_no_run_tested_anything(self):
        reads = [word for kind in ("put", "delete", "cas", "scan", "merge",
                                  "transfer", "multi", "pair", "lock")
                 for word in ("--set", f"workload.mix.{kind}=0")]
        done, doc = score("--mutant", RARE, "--runs", "2",
                          "--set", "workload.mix.get=1", "--set",
                          "workload.preload=false", *reads)
        self.assertEqual(done.returncode, 4, done.stdout + done.stderr)
        self.assertEqual(doc["clean_inconclusive"], doc["clean_runs"])

    def test_output_does_not_depend_on_the_number_of_workers(self):
        args = ("--mutant", EASY, "--mutant", RARE, "--runs", "4")
        one = wringer("score", "--json", "-j", "1", *args).stdout
        two = wringer("score", "--json", "-j", "3", *args).stdout
        self.assertEqual(one, two)

    def test_undetected_mutant_fails_the_command(self):
        done, doc = score("--mutant", RARE, "--runs", "2")
        self.assertEqual(done.returncode, 6, done.stdout)
        self.assertIs(doc["passed"], False)
        self.assertEqual(doc["mutants"][0]["runs"], 2)

    def test_seeds_selects_the_first_seed_and_the_number_of_runs(self):
        done = wringer("score", "--mutant", RARE, "--seeds", "5..6")
        self.assertRegex(done.stdout, "up to 2 runs each, seeds from (0x)?5")

    def test_summary_lists_undetected_mutants(self):
        done = wringer("score", "--mutant", RARE, "--runs", "2")
        self.assertIn("0 of 1 detected", done.stdout)
        self.assertIn(f"missed: {RARE}", done.stdout)
        self.assertIn("FAIL   some mutants were not detected",
                      done.stdout)

    def test_failing_run_without_a_mutant_counts_as_a_false_alarm(self):
        # Without syncs, no design keeps its writes when all nodes lose power.
        strict = ("--set", "expect.lost_acks=0", "--set", "wal.sync=none", "--set", "run.length=1s", "--set",
                  'faults.timeline.dark={ at = "900ms", do = "power-loss", node = "all", keep = "0%", for = "1s" }')
        done, doc = score("--mutant", EASY, "--runs", "2", *strict)
        self.assertEqual(done.returncode, 6, done.stdout + done.stderr)
        self.assertEqual(doc["false_alarms"], 2)
        self.assertNotEqual(doc["mutants"][0]["stage"], "detected")
        done = wringer("score", "--mutant", EASY, "--runs", "2", *strict)
        self.assertIn("2 of 2 runs without a mutant failed", done.stdout)
        self.assertIn("false alarms without a mutant", done.stdout)

    def test_detected_mutants_are_printed_as_progress(self):
        done = wringer("score", "--mutant", EASY, "--runs", "20")
        self.assertRegex(done.stderr, f"{EASY}   safety/.* after [0-9]+ run")

    def test_interrupted_scoring_reports_partial_results(self):
        done, doc = score("--mutant", RARE, "--runs", "100000", "--for", "1s")
        self.assertEqual(done.returncode, 4, done.stdout)
        self.assertIs(doc["complete"], False)
        self.assertGreater(doc["mutants"][0]["runs"], 0)
        with subprocess.Popen(
                [test_util.WRINGER, "score", "--mutant", RARE, "--mutant", EASY,
                 "--runs", "100000"], stdout=subprocess.PIPE,
                stderr=subprocess.PIPE, text=True, cwd=test_util.SOURCE,
                env=test_util.environment()) as child:
            self.assertIn(EASY, child.stderr.readline())
            child.send_signal(signal.SIGINT)
            text = child.stdout.read()
        self.assertEqual(child.returncode, 130, text)
        self.assertIn("1 of 2 detected", text)
        self.assertIn("INTERRUPTED", text)

    def test_killed_worker_does_not_count_as_a_detected_mutant(self):
        with subprocess.Popen(
                [test_util.WRINGER, "score", "--json", "--mutant", RARE, "--runs",
                 "2", "-j", "1"], stdout=subprocess.PIPE,
                stderr=subprocess.PIPE, text=True, cwd=test_util.SOURCE,
                env=test_util.environment()) as child:
            workers = pathlib.Path(
                f"/proc/{child.pid}/task/{child.pid}/children")
            while child.poll() is None:
                for pid in workers.read_text(encoding="ascii").split():
                    with contextlib.suppress(ProcessLookupError):
                        os.kill(int(pid), signal.SIGKILL)
                time.sleep(0.002)
            out, err = child.communicate()
        doc = json.loads(out)
        self.assertEqual(doc["false_alarms"], 0)
        self.assertNotEqual(doc["mutants"][0]["stage"], "detected")
        self.assertIn("killed externally", err)
        self.assertEqual(child.returncode, 5)

    def test_unknown_mutant_and_zero_runs_are_rejected(self):
        done, _ = score("--mutant", "wal_ack_before_sink")
        self.assertEqual(done.returncode, 2)
        self.assertIn("unknown mutant", done.stderr)
        self.assertIn(f'did you mean "{EASY}"?', done.stderr)
        done, _ = score("--runs", "0")
        self.assertEqual(done.returncode, 2)


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv), verbosity=1)
