"""Positive controls: scenarios/controls/README.md lists cells of the expectation matrix
with a scenario for each. The scenario must show the violations of its cell.

Usage: controls_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import json
import os
import re
import sys
import unittest

import test_util
from test_util import wringer

CLASSES = ["no fault", "crash", "power loss", "partition", "pause, clocks",
           "disk damage", "reconfiguration"]
CLASS_OF = {"crash": "crash", "power-loss": "power loss",
            "partition": "partition", "link": "partition",
            "pause": "pause, clocks", "clock-step": "pause, clocks",
            "clock-drift": "pause, clocks", "clock-freeze": "pause, clocks",
            "slow-disk": "pause, clocks", "wipe": "disk damage",
            "bit-rot": "disk damage", "io-error": "disk damage",
            "disk-full": "disk damage", "lost-write": "disk damage",
            "bad-sector": "disk damage", "ignored-sync": "disk damage",
            "old-disk": "disk damage", "foreign-disk": "crash",
            "os-crash": "power loss", "unreadable-data": "crash",
            "config": "reconfiguration",
            "membership": "reconfiguration"}
LIN, DUR = "linearizability", "acknowledged writes"
SESSIONS, CONV = "sessions", "convergence"
BITS = {"kNothing": set(), "kLin": {LIN}, "kDur": {DUR},
        "kSessions": {SESSIONS}, "kConv": {CONV},
        "kLose": {LIN, DUR, SESSIONS}}
# The hazard that each kind of finding shows. A violated check "linearizable"
# also shows LIN.
HAZARD_OF = {"lost-ack": DUR, "read-your-writes": SESSIONS,
             "non-monotonic-read": SESSIONS, "reordered-writes": SESSIONS,
             "divergence": CONV}

# Allowed, but no small scenario shows it: a replica that has executed what its
# group lost gets the data again, so replicas stay apart in rare runs only.
RARE = {("raft, unsynced WAL", "power loss"): {CONV}}


def read(*path):
    with open(os.path.join(test_util.SOURCE, *path), encoding="utf-8") as file:
        return file.read()


def matrix():
    """(design, class of faults) -> what may be violated; only cells where
    something may."""
    cells = {}
    designs = "".join(read("sim", "systems", "kv", "design", model + ".cc")
                      for model in ("single", "primary_backup", "raft", "quorum"))
    rows = re.findall(r'\{"([^"]+)",\s*\{\{([^}]+)\}\}(?:,\s*\w+)?\}',
                      designs)
    for design, cell_text in rows:
        for name, text in zip(CLASSES, cell_text.split(","), strict=True):
            may = set()
            for bit in text.split("|"):
                may |= BITS[bit.strip()]
            if may:
                cells[design, name] = may
    return cells


def controls():
    """The rows of the table, (design, class, hazards, scenario)."""
    section = read("scenarios", "controls", "README.md")
    found = re.findall(r"^\| ([^|]+) \| ([^|]+) \| ([^|]+) \| `([^`|]+)` \|$",
                       section, re.MULTILINE)
    return [(design, name, set(shown.split(" + ")), path)
            for design, name, shown, path in found]


class Controls(unittest.TestCase):
    def test_expectation_matrix_and_control_table_are_parsed(self):
        self.assertGreater(len(matrix()), 50)
        self.assertGreater(len(controls()), 10)

    def test_each_control_lists_only_violations_that_the_expectation_matrix_allows(self):
        cells = matrix()
        for design, name, shown, path in controls():
            with self.subTest(design=design, faults=name, scenario=path):
                self.assertIn((design, name), cells)
                self.assertLessEqual(shown, cells[design, name])

    def test_every_allowed_violation_has_a_control_scenario_unless_listed_as_rare(self):
        left = matrix()
        for design, name, shown, _ in controls():
            left[design, name] = left[design, name] - shown
        self.assertEqual({cell: may for cell, may in left.items() if may}, RARE)

    def test_every_control_scenario_is_listed_in_the_readme(self):
        used = {os.path.basename(row[3]) for row in controls()}
        stored = os.listdir(os.path.join(test_util.SOURCE, "scenarios", "controls"))
        self.assertEqual(set(stored) - used - {"README.md"}, set())

    def test_every_control_scenario_produces_its_documented_violations(self):
        rows = controls()
        for path in sorted({row[3] for row in rows}):
            done = wringer("run", f"scenarios/{path}", "--no-keep", "--json")
            self.assertEqual(done.returncode, 0, f"{path}: {done.stderr}")
            self.judge(path, json.loads(done.stdout),
                       [row for row in rows if row[3] == path])

    def judge(self, path, run, rows):
        shown = {HAZARD_OF[finding["kind"]] for check in run["checks"]
                 for finding in check["findings"]
                 if finding["kind"] in HAZARD_OF}
        if any(check["name"] == "linearizable" and
               check["status"] == "violated" for check in run["checks"]):
            shown.add(LIN)
        faults = ({CLASS_OF[entry["kind"]] for entry in run["ledger"]}
                  or {"no fault"})
        for design, name, hazards, _ in rows:
            with self.subTest(scenario=path, design=design, faults=name):
                self.assertIn(design, run["scenario"]["design"].split("; "))
                self.assertLessEqual(hazards, shown)
                self.assertIn(name, faults)


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv), verbosity=2)
