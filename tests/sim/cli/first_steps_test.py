"""What a new user types: it works, or the error says what to type instead.

Usage: first_steps_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import json
import re
import sys
import unittest

import test_util
from test_util import InScratch, wringer

CRASHES = """name = "no ids, no format"
[run]
length = "300ms"
[faults]
timeline = [
  { at = "50ms", do = "crash", node = "n2", for = "10ms" },
  { at = "100ms", do = "crash", node = "n2", for = "10ms" },
  { id = "crash-2", at = "200ms", do = "pause", node = "n3", for = "10ms" },
]
"""


class FirstSteps(InScratch):
    def call(self, code, *words):
        done = wringer(*words, cwd=self.folder)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def test_init_writes_valid_scenarios_and_does_not_overwrite_files(self):
        self.call(0, "init")
        self.assertIn("PASS", self.call(0, "first.toml"))
        self.assertIn("-o FILE", self.call(2, "init", "programs"))
        self.call(0, "init", "programs", "-o", "redis.toml")
        self.call(0, "scenario", "check", "redis.toml")

    def test_init_writes_a_valid_scenario_for_a_supported_system(self):
        self.assertIn("micromamba create -p ./env", self.call(0, "init", "mongodb", "-o", "mine.toml"))
        self.call(0, "scenario", "check", "mine.toml")
        self.assertIn("mongodb", self.call(2, "init", "mongo"))

    def test_init_lists_the_matching_examples_for_an_ambiguous_system_name(self):
        self.assertIn("choose one of: redis-power-loss, redis-sentinel", self.call(2, "init", "redis"))
        for name in "redis-sentinel", "etcd":
            self.call(0, "init", name, "-o", name + ".toml")
            self.call(0, "scenario", "check", name + ".toml")

    def test_init_gallery_extracts_the_embedded_example_scenarios(self):
        path = "scenarios/gallery/async-failover.toml"
        self.assertIn("init gallery", self.call(2, path))
        self.call(0, "init", "gallery")
        with open(f"{test_util.SOURCE}/{path}", encoding="utf-8") as original, \
                open(self.path(path), encoding="utf-8") as copy:
            self.assertEqual(copy.read(), original.read())
        self.assertIn("Wrote 0 files", self.call(0, "init", "gallery"))

    def test_scenario_list_names_each_file_and_marks_those_with_errors(self):
        self.write("broken.toml", "nmae = 1\n")
        self.assertRegex(self.call(2, "scenario", "list", "."), r"broken.toml +has errors\n\S*tiny.toml +tiny\n")

    def test_mutants_lists_the_planted_bugs_that_mention_a_word(self):
        listed = self.call(0, "mutants", "lease")
        self.assertIn("lease_on_wall_clock   as in tikv#964", listed)
        self.assertNotIn("wal_ack_before_sync", listed)
        self.assertIn("no planted bug", self.call(2, "mutants", "zebra"))

    def test_fault_without_an_id_gets_one_derived_from_its_type(self):
        path = self.write("crashes.toml", CRASHES)
        dump = self.call(0, "scenario", "dump", path, "--set", "faults.timeline.crash-3.at=120ms")
        self.assertEqual(re.findall(r'id = "(.*?)", at = "(.*?)"', dump),
                         [("crash", "50ms"), ("crash-3", "120ms"), ("crash-2", "200ms")])
        self.assertIn("format = 1", dump)

    def test_printed_mutant_and_failure_names_are_accepted_as_arguments(self):
        [listed] = json.loads(self.call(0, "mutants", "ack_before_sync", "--json"))["mutants"]
        said = self.call(1, "sweep", self.tiny, "--mutant", listed["name"], "--seeds", "2")
        bucket = re.search(r"replay (\S+)", said)[1]
        for name in bucket, f"results/latest/findings/{bucket}":
            self.assertIn("matches its capsule", self.call(1, "replay", name, "-v"))

    def test_replication_model_name_is_accepted_with_hyphen_or_underscore(self):
        self.call(0, "scenario", "check", self.tiny, "--set", "replication.model=primary-backup")
        self.call(0, "fuzz", "--dump", "--set", "replication.model=primary_backup", "--seed", "1")

    def test_common_wrong_commands_and_options_get_a_helpful_hint(self):
        for words, hint in ((["run", self.tiny, "--seeds", "1..9"], "`sweep` runs many"),
                            (["fuzz", "--model", "raft"], "--set replication.model"),
                            (["sweep", self.tiny, "--perfetto"], "an option of run, replay"),
                            (["minimize", self.tiny], '"shrink"')):
            self.assertIn(hint, self.call(2, *words))
        for word in "kill", "restart":
            path = self.write("usual.toml", CRASHES.replace('"pause"', f'"{word}"'))
            self.assertIn('write do = "crash"', self.call(2, path))

    def test_help_lists_init_first_and_maintainer_commands_last(self):
        commands = re.findall(r"(?m)^  ([a-z]+)  ", self.call(0, "--help"))
        self.assertEqual((commands[0], commands[-1]), ("init", "score"))

    def test_no_arguments_print_the_help(self):
        self.assertEqual(self.call(0), self.call(0, "--help"))

    def test_internal_statistics_are_printed_only_in_verbose_mode(self):
        for words in ["run", self.tiny], ["sweep", self.tiny, "--seeds", "1"]:
            self.assertNotIn("events", self.call(0, *words))
            self.assertIn("events", self.call(0, *words, "-v"))


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv), verbosity=1)
