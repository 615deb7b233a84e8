"""Causes by experiment: a report names the faults that a failure needs, and what
would have prevented it. These tests repeat the experiments by hand.

Usage: causes_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import glob
import json
import os
import re
import shlex
import sys
import unittest

import test_util
from page_test import data_of, page_of

CASES = "tests/testdata/cases/"

# Only the power loss can take an unsynced write. It waits for another fault.
FAULTS = {
    "slow": 'at = "100ms", do = "slow-cpu", node = "n1", factor = 2, for = "50ms"',
    "trigger": 'at = "300ms", do = "clock-step", node = "n1", by = "1ms"',
    "power": 'when = { fault = "trigger", after = "100ms" }, do = "power-loss", node = "n1", '
             'keep = "0%", for = "50ms"',
    "pause": 'at = "440ms", do = "link", between = ["n1", "c1"], delay = "1ms", for = "50ms"',
    "late": 'at = "900ms", do = "crash", node = "n1", for = "10ms"',
}
UNSYNCED = """format = 1
name = "unsynced"
seed = 1
run.length = "1s"
cluster.nodes = 1
replication.model = "single"
wal.sync = "none"
disk.device = "sata-ssd"
workload = { clients = 2, timeout = "50ms" }
expect.lost_acks = 0
faults.timeline = [
""" + "".join(f'{{ id = "{name}", {rest} }},\n' for name, rest in FAULTS.items()) + "]\n"


def explain(*words):
    return json.loads(test_util.wringer("replay", *words, "--json").stdout)["failure"]


def prevented_by(told):
    return [one["settings"] for one in told["preventions"]]


def violations(*words):
    done = test_util.wringer("run", *words, "--no-keep", "--json")
    return [one["id"] for one in json.loads(done.stdout)["verdict"]["violations"]]


class Causes(test_util.InScratch):
    def setUp(self):
        super().setUp()
        self.unsynced = self.write("unsynced.toml", UNSYNCED)

    def with_only(self, path, ids):
        with open(os.path.join(test_util.SOURCE, path), encoding="utf-8") as file:
            return self.write("fewer.toml", "".join(
                line for line in file
                if not (row := re.match(r'\s*\{ id = "([^"]+)"', line)) or row[1] in ids))

    def test_availability_failure_is_attributed_to_the_long_pause_only(self):
        pauses = ", ".join(f'{{ id = "{name}", at = "{at}", do = "pause", node = "n1", for = "{length}" }}'
                           for name, at, length in (("short", "300ms", "100ms"), ("long", "1s", "700ms")))
        scenario = self.write("s.toml", f"""name = "pauses"
seed = 1
run.length = "2s"
cluster.nodes = 1
replication.model = "single"
workload = {{ clients = 2, pace = "closed 10ms", timeout = "50ms" }}
faults.timeline = [{pauses}]
expect.availability.min = "99%"
""")
        self.assertEqual(explain(scenario)["needed_faults"], ["long"])

    def test_failure_explanation_includes_only_the_necessary_fault(self):
        page = page_of(self.unsynced)[1]
        data = data_of(page)
        self.assertEqual([data["faults"][step["fault"]]["id"]
                          for step in data["stories"][0]["steps"] if "fault" in step], ["power"])
        self.assertIn("1 of the 5 faults (n1 loses power at 0.400 s)", page)
        self.assertIn("1 of the 5 faults that fired is enough", page)
        self.assertRegex(page, "Other faults at that time:</b> [^<]*network")

    def test_reported_fault_set_is_sufficient_and_minimal(self):
        path = "scenarios/mutants/raft_wiped_node_votes.toml"
        told = explain(path)
        needed = set(told["needed_faults"])
        self.assertGreater(len(needed), 1)
        self.assertIn(told["violation"], violations(self.with_only(path, needed)))
        for one in needed:
            self.assertNotIn(told["violation"], violations(self.with_only(path, needed - {one})))

    def test_unrelated_faults_just_before_a_violation_are_not_reported_as_causes(self):
        done = test_util.wringer("replay", CASES + "the-needed-fault-is-not-among-the-last.toml", "--json")
        doc = json.loads(done.stdout)
        told = doc["failure"]
        fired = [row["id"] for row in sorted(doc["ledger"], key=lambda row: row["fired_ns"])
                 if row["verdict"] == "effective" and row["fired_ns"] <= told["to_ns"]]
        blamed = told["needed_faults"] + told["suspected_faults"]
        self.assertTrue(told["needed_faults"])
        self.assertFalse(set(fired[-3:]) & set(blamed))
        self.assertLess(len(blamed), len(fired) / 2)

    def test_root_cause_search_tries_the_most_recent_fault_first(self):
        early = "".join(f'{{ at = "{10 * i}ms", do = "slow-cpu", node = "n1", factor = 2, for = "5ms" }},\n' for i in range(1, 30))
        many = self.write("many.toml", UNSYNCED.replace("faults.timeline = [\n", "faults.timeline = [\n" + early))
        self.assertEqual(explain(many, "--reruns", "8")["needed_faults"], ["power"])

    def test_root_cause_search_keeps_the_faults_needed_for_the_full_outage(self):
        told = explain(CASES + "the-witness-elects-nobody.toml")
        self.assertLessEqual({"slow", "die"}, set(told["needed_faults"]))

    def test_bug_that_occurs_without_faults_is_attributed_to_no_fault(self):
        page = page_of(self.unsynced, "--set", "wal.sync=group", *test_util.MUTANT)[1]
        self.assertIn("Needs:</b> no fault", page)
        self.assertIn("The run passes without its planted bug.", page)

    def test_report_states_when_the_rerun_budget_was_exhausted(self):
        told = explain(self.unsynced, "--reruns", "1")
        self.assertEqual((told["reruns"], told["needed_faults"]), (1, []))
        self.assertIn("power", told["suspected_faults"])
        page = page_of(self.unsynced, "--reruns", "1")[1]
        self.assertIn("Suspected fault, named", page)
        self.assertIn("The budget ran out", page)

    def test_suggested_setting_changes_prevent_the_violation(self):
        for path, setting in ((self.unsynced, "wal.sync"),
                              (CASES + "deleted-rows-come-back.toml", "gc_grace")):
            told = explain(path)
            changes = " ".join(prevented_by(told))
            self.assertIn(setting, changes)
            self.assertNotIn("disk.device", changes)
            for change in prevented_by(told):
                self.assertNotIn(told["violation"], violations(path, *shlex.split(change)))

    def test_reducing_the_workload_is_not_suggested_as_a_fix(self):
        told = explain("tests/testdata/triage/less-work-is-no-fix.toml")
        self.assertEqual(prevented_by(told), ["--set replication.quorum.w=2"])

    def test_builtin_database_report_shows_lost_disk_writes_and_a_failed_request(self):
        lines = [line for one in explain(self.unsynced)["observations"] for line in one["lines"]]
        self.assertRegex(lines[0], r"n1 +\d+ of \d+ unsynced changes lost, \d+ B, in ")
        request, = explain(CASES + "the-third-node-receives-a-snapshot.toml", "--reruns", "0")["observations"]
        self.assertRegex("\n".join(request["lines"]), r"(?s)n1 leader, n2 down.*messages? to n1.*result: ")

    def test_saved_failure_replays_with_its_causes_by_path_name_or_hash(self):
        done = test_util.wringer("run", self.unsynced, "--out", self.results)
        self.assertRegex(done.stdout, "n1 loses power +needed fault")
        folder, = glob.glob(self.latest("findings/*"))
        name = os.path.basename(folder)
        for given in self.latest(), folder, name, name[-6:]:
            done = test_util.wringer("replay", given, "--out", self.results)
            self.assertEqual((done.returncode, done.stderr), (1, ""), given)
            self.assertRegex(done.stdout, "n1 loses power +needed fault")
        os.symlink(folder, self.latest("findings/another"))
        done = test_util.wringer("replay", self.latest())
        self.assertEqual(done.returncode, 2)
        self.assertIn(f"another, {name}", done.stderr)


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv))
