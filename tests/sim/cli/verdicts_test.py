"""Runs of programs that once passed, although they tested nothing or showed a bug.

Usage: verdicts_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import os
import pathlib
import sys
import tempfile
import unittest

import cases_test
import house

MISSING_PROGRAM = """format = 1
system = "programs"
name = "The server is not installed"
[[guests]]
nodes = ["n1"]
run = "exec my-server"
ready = { port = 80 }
"""


def data(name):
    return pathlib.Path(house.SOURCE, "tests/testdata", name)


class Cases(unittest.TestCase):
    def test_every_case_gets_the_right_verdict(self):
        paths = sorted(data("cases/guests").glob("*.toml"))
        self.assertGreater(len(paths), 5)
        for path in paths:
            with self.subTest(path.name):
                cases_test.Cases.judge(self, path)


class Sweeps(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.scratch = directory.name

    def sweep(self, *words):
        done = house.wringer("sweep", *map(str, words), cwd=self.scratch)
        return done.returncode, done.stdout + done.stderr

    def test_a_scenario_that_cannot_start_never_enters_a_baseline(self):
        os.mkdir(f"{self.scratch}/scenarios")
        house.wringer("init", "-o", "scenarios/first.toml", cwd=self.scratch)
        pathlib.Path(self.scratch, "scenarios/mine.toml").write_text(MISSING_PROGRAM, encoding="utf-8")
        for flags in ("--out", "old"), ("--baseline", "old/latest"):
            code, output = self.sweep("scenarios", "--seeds", "1..2", *flags)
            self.assertEqual(code, 4, output)

    def test_a_setting_does_not_turn_the_swarm_off(self):
        code, output = self.sweep(data("sweeps/set-switches-swarm-off.toml"), "--swarm", "--seeds", "1..4",
                                  "--set", "faults.random.at_most.down=1")
        self.assertEqual(code, 1, output)
        self.assertIn("safety/lost-ack", output)

    def test_the_only_copy_is_not_wiped(self):
        for seed in range(1, 31):
            drawn = house.wringer("scenario", "dump", data("sweeps/beyond-wipes-the-only-disk.toml"),
                                  "--swarm", "--beyond", "--seed", str(seed))
            self.assertEqual(drawn.returncode, 0, drawn.stderr)
            self.assertNotIn('"wipe"', drawn.stdout)


if __name__ == "__main__":
    unittest.main(argv=house.set_up(sys.argv))
