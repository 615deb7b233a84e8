"""scenarios/course, with few seeds: solutions pass, skeletons say what is missing, and each usual mistake shows.

    course_test.py PATH_OF_WRINGER SOURCE_DIR

scripts/course-test does the whole grading.
"""
import re
import subprocess
import sys
import unittest

import house
from course_mistakes import COURSE, MISTAKES, PROGRAMS, edited, grade, planted, trial_of


class Course(house.InScratch):
    def grade(self, step, program):
        return subprocess.run(
            [sys.executable, COURSE / "grade.py", str(step), program, "--seeds", "1", "-j", "1", "--out", self.results],
            env=house.environment({"WRINGER": house.WRINGER}), capture_output=True, text=True, check=False)

    def test_our_solutions_pass(self):
        for step, program in PROGRAMS.items():
            with self.subTest(program):
                done = self.grade(step, COURSE / "solutions" / program)
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
                self.assertEqual(done.stdout.count("pass\n"), len(grade.STEPS[step]))

    def test_skeletons_say_what_is_missing(self):
        for step, program in PROGRAMS.items():
            with self.subTest(program):
                done = self.grade(step, COURSE / program)
                self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
                self.assertIn("NotImplementedError", done.stdout)
                self.assertIn(f"grade.py {step} ~/my/{program}",
                              next(COURSE.glob(f"{step}-*.md")).read_text(encoding="utf-8"))

    def test_raft_needs_a_takeover(self):
        program = edited(self.folder, "raft.py", "        elif time.monotonic() >= self.deadline:",
                         '        elif time.monotonic() >= self.deadline and node.id == "n1":')
        done = self.grade(6, program)
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertIn("another node takes over: 1 seeds ... FAIL", done.stdout)

    def test_faults_that_never_fire_are_not_survived(self):
        done = self.grade(6, edited(self.folder, "raft.py", "            node.state(role)", "            pass"))
        self.assertEqual(done.returncode, 4, done.stdout + done.stderr)
        self.assertIn("no verdict", done.stdout)

    def reports(self, mistake):
        """The failures of the grader's seeds. Which seeds fail depends on the version of Python."""
        program = planted(self.folder, mistake)
        seeds, options = trial_of(mistake.step, mistake.trial)
        for seed in range(1, seeds + 1):
            done = house.wringer("maelstrom", "--bin", program, *options(seed), "--seed", str(seed), "--no-keep",
                                 "--out", self.results)
            self.assertIn(done.returncode, (0, 1), done.stdout + done.stderr)
            if done.returncode == 1:
                yield " ".join(done.stdout.split())

    def test_the_report_leads_to_each_mistake(self):
        for name, mistake in MISTAKES.items():
            with self.subTest(name):
                others = []
                for report in self.reports(mistake):
                    if all(re.search(words, report) for words in mistake.words):
                        break
                    others.append(report)
                else:
                    self.fail(f"no report has {mistake.words}: {others[:2]}")


if __name__ == "__main__":
    unittest.main(argv=house.set_up(sys.argv))
