"""wringer keep: kept failures run first, and only committed files make a failure known.

known_programs_test.py has the cases that need programs as nodes.

Usage: keep_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import glob
import json
import os
import pathlib
import re
import sys
import unittest
import xml.etree.ElementTree

import test_util

BROKEN = 'mutants = ["wal_ack_before_sync"]\n' + test_util.TINY


class Project(test_util.InScratch):
    """Commands run in the test's directory, as in a user's checkout."""

    def call(self, code, *words):
        done = test_util.wringer(*words, cwd=self.folder)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def summary(self, code, *words, command="sweep"):
        """Makes a sweep; self.output is what it has printed."""
        self.output = self.call(code, command, *words, "--reruns", "0")
        return json.loads(pathlib.Path(self.latest("summary.json")).read_text(encoding="utf-8"))

    def keep(self, *flags):
        """Keeps the failure of the latest sweep, and returns the file."""
        [file] = json.loads(self.call(0, "keep", "results/latest", *flags, "--json"))["files"]
        return file

    def edit(self, name, pattern, new):
        text, count = re.subn(pattern, new, pathlib.Path(self.path(name)).read_text(encoding="utf-8"), flags=re.M)
        self.assertGreater(count, 0, pattern)
        self.write(name, text)


class Regressions(Project):
    def test_saved_regression_runs_first_and_fails_until_the_bug_is_fixed(self):
        self.write("s.toml", BROKEN)
        [found] = self.summary(1, "s.toml", "--seeds", "1..2")["buckets"]
        kept = self.keep()
        self.assertEqual(kept, f"kept/{found['name']}.toml")
        self.assertIn("exists", self.call(2, "keep", found["name"]))
        self.write("s.toml", test_util.TINY)
        for command in "sweep", "fuzz":
            [again] = self.summary(1, "s.toml", "--runs", "1", command=command)["buckets"]
            self.assertEqual((again["name"], again["scenario"]), (found["name"], kept))
        self.edit(kept, r"^mutants.*", "")
        self.assertEqual(self.summary(0, "s.toml", "--seeds", "1..2")["runs"], 2 + 5)  # with variations of the kept file

    def test_same_named_failures_of_two_scenarios_are_saved_to_different_files(self):
        for name in "a", "b":
            self.write(name + ".toml", BROKEN)
            self.summary(1, name + ".toml", "--seeds", "1")
            kept = self.keep("--known")
        self.assertTrue(kept.endswith("-b.toml"), kept)
        # The saved failures under results/ are no scenarios of this directory.
        self.summary(0, ".", "--seeds", "1")

    def test_same_symptom_in_two_scenarios_is_two_failures(self):
        os.mkdir(self.path("other"))
        names = "a.toml", "b c.toml", "other/a.toml"
        for name in names:
            self.write(name, BROKEN)
        buckets = self.summary(1, *names, "--seeds", "1..2")["buckets"]
        plain = buckets[0]["name"].partition(buckets[0]["fingerprint"])[0] + buckets[0]["fingerprint"]
        self.assertEqual({bucket["name"]: bucket["scenario"] for bucket in buckets},
                         dict(zip((plain + "-a", plain + "-b-c", plain + "-a-2"), names, strict=True)))
        junit = xml.etree.ElementTree.parse(self.latest("junit.xml"))
        for bucket in buckets:
            self.assertIn(f"replay {bucket['name']}\n", junit.find(f".//testcase[@name='{bucket['scenario']}']/failure").text)
        self.assertIn("is ambiguous", self.call(2, "replay", plain))
        self.assertIn("It applies to b c.toml;", self.call(0, "keep", plain + "-b-c", "--known"))
        self.assertEqual(len(self.summary(1, *names, "--seeds", "1..2")["buckets"]), 2)

    def test_resumed_sweep_changes_no_file_of_a_saved_failure(self):
        [found] = self.summary(1, self.write("s.toml", BROKEN), "--seeds", "1..3", "--runs", "1")["buckets"]
        self.call(0, "shrink", found["name"], "--no-probe")
        folder = pathlib.Path(self.folder, found["directory"])
        (folder / "notes.txt").write_text("mine", encoding="utf-8")
        before = {path.name: path.read_bytes() for path in folder.iterdir()}
        self.assertIn("min.toml", before)
        self.assertEqual(self.summary(1, "--resume", "results/latest")["runs"], 3)
        self.assertIn("shrunk from", self.output)
        self.assertEqual({path.name: path.read_bytes() for path in folder.iterdir()}, before)
        (folder / "capsule.toml").write_text("my edit", encoding="utf-8")
        self.summary(1, "--resume", "results/latest")
        self.assertIn("no longer shows its failure", self.output)
        self.assertEqual((folder / "capsule.toml").read_text(encoding="utf-8"), "my edit")

    def test_only_finished_sweeps_are_pruned(self):
        folders = []
        for words in (["--seeds", "1..2", "--runs", "0"], ["--seeds", "1..2", "--runs", "1"], *[["--seeds", "1"]] * 21):
            self.call(0, "sweep", "tiny.toml", *words)
            folders.append(os.path.realpath(self.latest()))
        self.assertEqual([os.path.exists(folder) for folder in folders], [True, True, False] + [True] * 20)
        self.call(0, "sweep", "--resume", folders[0], "--part", "1/2")

    def test_keep_names_the_scenario_to_which_the_file_applies(self):
        for name in "a.toml", "b.toml":
            [found] = self.summary(1, self.write(name, BROKEN), "--seeds", "1")["buckets"]
        self.assertRegex(self.call(0, "keep", found["name"], "--known"), r"It applies to \S*b.toml;")

    def shrink_to(self, file):
        """Shrinks a failure of nightly/s.toml, and returns its name."""
        os.makedirs(self.path("nightly/kept"))
        self.write("nightly/s.toml", pathlib.Path(test_util.SOURCE, "scenarios/gallery/async-failover.toml").read_text(encoding="utf-8"))
        self.edit("nightly/s.toml", "^violation = .*", "lost_acks = 0")
        [found] = self.summary(1, "nightly/s.toml", "--seeds", "1")["buckets"]
        self.assertIn("would overwrite", self.call(2, "shrink", found["name"], "-o", "nightly/s.toml"))
        self.call(0, "shrink", found["name"], "-o", file)
        return found["name"]

    def test_failure_of_a_shrunk_file_belongs_to_the_scenario_that_found_it(self):
        name = self.shrink_to("small.toml")
        self.assertIn(name, self.call(1, "run", "small.toml"))
        self.assertIn("It applies to nightly/s.toml;", self.call(0, "keep", name, "--known"))
        self.summary(0, "nightly/s.toml", "--seeds", "1")

    def test_shrunk_file_in_the_kept_directory_runs_first(self):
        self.shrink_to("nightly/kept/small.toml")
        self.write("nightly/s.toml", test_util.TINY)
        [bucket] = self.summary(1, "nightly/s.toml", "--seeds", "1")["buckets"]
        self.assertEqual(bucket["scenario"], "nightly/kept/small.toml")

    def test_results_of_a_passing_sweep_are_rejected_as_a_failure(self):
        self.summary(0, "tiny.toml", "--seeds", "1")
        for command in "keep", "replay", "shrink":
            self.assertIn("results/latest has no saved failure", self.call(2, command, "results/latest"))

    def test_keep_rejects_a_passing_run(self):
        self.assertRegex(self.call(2, "keep", "tiny.toml", "--seed", "1"), "nothing to keep.*`fuzz` has found, give its name")

    def test_sweep_reports_saved_regressions_orphaned_by_a_scenario_rename(self):
        self.call(0, "keep", self.write("s.toml", BROKEN), "--seed", "7")
        os.rename(self.path("s.toml"), self.path("new.toml"))
        self.assertIn('there is no "s.toml"', self.call(2, "sweep", "new.toml"))

    def test_saved_regression_fails_the_sweep_even_if_its_seeds_miss_the_bug(self):
        self.call(0, "init")
        self.edit("first.toml", '{ ack = "sync" }', '{ ack = "async" }')
        self.edit("first.toml", "100ms..900ms", "10ms..500ms")
        self.summary(1, "first.toml", "--seeds", "11..20")
        self.summary(0, "first.toml", "--seeds", "1..10")  # these seeds miss the bug
        self.summary(1, "first.toml", "--seeds", "21..30")
        self.keep()
        self.summary(1, "first.toml", "--seeds", "1..10")

    def test_replay_of_a_shrunk_fuzz_failure_matches_its_saved_report(self):
        self.call(1, "fuzz", "--set", "replication.model=raft", "--mutant", "raft_vote_not_persisted", "--seeds", "3..3")
        [report] = glob.glob(self.latest("findings/*/report.json"))
        saved = json.loads(pathlib.Path(report).read_text(encoding="utf-8"))
        replayed = json.loads(self.call(1, "replay", "results/latest", "--json", "-q"))
        self.assertIsNotNone(saved["failure"]["shrunk_from"])
        self.assertEqual((replayed["digest"], replayed["failure"]["steps"]), (saved["digest"], saved["failure"]["steps"]))


class KnownFailures(Project):
    def setUp(self):
        super().setUp()
        self.write("s.toml", BROKEN)
        self.summary(1, "s.toml", "--seeds", "1..4")
        self.kept = self.keep("--known")

    def test_runs_matching_a_known_failure_are_counted_and_marked_skipped(self):
        self.edit(self.kept, '^known.reason = ""', 'known.reason = "issue 123"')
        doc = self.summary(0, "s.toml", "--seeds", "1..4")
        [known] = doc["known"]
        self.assertEqual((doc["failed"], doc["known_runs"], known["stale"], doc["warnings"]), (0, known["runs"] + 1, False, []))
        self.assertIn(f"{doc['known_runs']} runs match {self.kept}: issue 123", self.output)
        junit = xml.etree.ElementTree.parse(self.latest("junit.xml"))
        self.assertIn("issue 123", junit.find(".//testcase[@name='s.toml']/skipped").get("message"))
        self.assertIsNone(junit.find(".//failure"))

    def test_known_failure_of_one_scenario_does_not_apply_to_another(self):
        self.write("other.toml", BROKEN)
        [bucket] = self.summary(1, "s.toml", "other.toml", "--seeds", "1..4")["buckets"]
        self.assertEqual({example["scenario"] for example in bucket["examples"]}, {"other.toml"})

    def test_run_with_an_additional_violation_does_not_match_a_known_failure(self):
        doc = self.summary(1, "s.toml", "--seeds", "1..4", "--set", "expect.latency.p99=1us")
        self.assertEqual([bucket["violation"] for bucket in doc["buckets"]], ["expectation/latency"])

    def test_known_failure_above_its_max_rate_fails_the_sweep(self):
        self.edit(self.kept, r'^known.max_rate = ".*?"', 'known.max_rate = "5%"')
        doc = self.summary(1, "s.toml", "--seeds", "1..8")
        self.assertEqual((doc["buckets"], doc["known"][0]["excess"]["runs"]), ([], 8))
        self.assertIn("more than its max_rate of 5 %", self.output)
        self.assertIn("max_rate", xml.etree.ElementTree.parse(self.latest("junit.xml")).find(".//failure").get("message"))

    def test_overly_broad_known_failure_without_max_rate_gets_a_warning(self):
        self.edit(self.kept, r"^known.max_rate.*", "")
        self.summary(0, "s.toml", "--seeds", "1..2")
        self.assertIn("may hide every safety/promise", self.output)

    def test_known_failure_that_no_longer_reproduces_gets_a_warning(self):
        self.edit(self.kept, r"^mutants.*", "")
        self.assertTrue(self.summary(0, "s.toml", "--seeds", "1..2")["known"][0]["stale"])
        self.assertIn("fixed or stale", self.output)

    def test_latency_limit_is_reported_as_unchecked_if_its_run_is_a_known_failure(self):
        self.write("s.toml", "seed = 7\n" + BROKEN + '[expect]\nlatency.p99 = "10s"\n')
        test_util.wringer("fuzz", "s.toml", "--seeds", "1..1", "--reruns", "0", cwd=self.folder)
        notes = json.loads(pathlib.Path(self.latest("summary.json")).read_text(encoding="utf-8"))["notes"]
        self.assertIn("expect.latency judged in 0 runs as written; not judged under generated faults", notes)


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv), verbosity=1)
