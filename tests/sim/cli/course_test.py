"""scenarios/course, with few seeds: solutions pass, skeletons say what is missing, and each usual mistake shows.

    course_test.py PATH_OF_WRINGER SOURCE_DIR

scripts/checks/course-test does the whole grading.
"""
import re
import subprocess
import sys
import unittest

import test_util
from course_mistakes import COURSE, LIKELY_SEEDS, MISTAKES, PROGRAMS, edited, grade, planted, trial_of

PAGES = COURSE.parents[1] / "docs/learn/course"

# Our Raft as others write it: other names, callbacks, no index in a response, and no log lines about commits.
OTHER_STYLE = [
    ('node.send(peer, "append_entries", term=self.term,',
     '''last, term = self.last_index(), self.term

        def done(reply):
            self.see_term(reply["term"])
            if term == self.term:
                reply["index"] = last if reply["success"] else max(0, before - 8)
                self.on_appended(reply)
        node.call(peer, "append_entries", done, term=self.term,'''),
    ('node.send(message.src, "appended", term=self.term, success=False, index=self.applied)',
     'node.reply(message, "AE_res", term=self.term, success=False)'),
    ('node.send(message.src, "appended", term=self.term, success=True, index=last)',
     'node.reply(message, "AE_res", term=self.term, success=True)'),
    ("prev_index", "prevLogIndex"),
    ("prev_term", "prevLogTerm"),
    ("last_term", "lastLogTerm"),
    ("the committed entry at index", "slot"),
]
# Uses the diagram's filter, and writes the visible rows after each step into the title.
USE_FILTER = """<script>
const [search, hide] = document.querySelectorAll('.sequence input');
const visible = () => [...document.querySelectorAll('g[data-row]:not([data-row=kept])')]
  .filter(row => row.style.display != 'none').map(row => row.querySelector('text').textContent);
const counts = [visible().length];
hide.click();
counts.push(visible().length);
search.value = 'N2 request_vote -n3';
search.dispatchEvent(new Event('input'));
counts.push(visible().length);
counts.push(visible().filter(text => !/n2.*request_vote/.test(text) || /n3/.test(text)).length);
document.title = 'rows ' + counts.join(' ');
</script></body>"""


class Course(test_util.InScratch):
    def grade(self, step, program):
        return subprocess.run(
            [sys.executable, COURSE / "grade.py", str(step), program, "--seeds", "1", "-j", "1", "--out", self.results],
            env=test_util.environment({"WRINGER": test_util.WRINGER}), capture_output=True, text=True, check=False)

    def test_reference_solutions_pass_the_grader(self):
        for step, program in PROGRAMS.items():
            with self.subTest(program):
                done = self.grade(step, COURSE / "solutions" / program)
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
                self.assertEqual(done.stdout.count("pass\n"), len(grade.STEPS[step]))

    def test_starter_code_fails_the_grader_with_not_implemented_error(self):
        for step, program in PROGRAMS.items():
            with self.subTest(program):
                done = self.grade(step, COURSE / program)
                self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
                self.assertIn("NotImplementedError", done.stdout)
                self.assertIn(f"grade.py {step} ~/my/{program}",
                              next(PAGES.glob(f"{step}-*.md")).read_text(encoding="utf-8"))

    def test_raft_solution_without_leader_failover_fails_the_grader(self):
        program = edited(self.folder, "raft.py", "        elif time.monotonic() >= self.deadline:",
                         '        elif time.monotonic() >= self.deadline and node.id == "n1":')
        done = self.grade(6, program)
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertIn("another node takes over: 1 seeds ... FAIL", done.stdout)

    def test_grade_is_inconclusive_if_the_faults_never_fire(self):
        done = self.grade(6, edited(self.folder, "raft.py", "            node.state(role)", "            pass"))
        self.assertEqual(done.returncode, 4, done.stdout + done.stderr)
        self.assertIn("no verdict", done.stdout)

    def html_of(self, program):
        """The HTML report of a run with late messages, which must pass."""
        _, options = trial_of(6, 5)
        done = test_util.wringer("maelstrom", "--bin", program, *options(1), "--seed", "1",
                             "--html", self.path("raft.html"), "--out", self.results)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        with open(self.path("raft.html"), encoding="utf-8") as file:
            return file.read()

    def in_other_style(self, program):
        text = program.read_text(encoding="utf-8")
        for old, new in OTHER_STYLE:
            self.assertIn(old, text)
            text = text.replace(old, new)
        program.write_text(text, encoding="utf-8")
        return program

    def test_correct_raft_solution_has_no_reported_protocol_violation(self):
        other = self.in_other_style(edited(self.folder, "raft.py", "import random", "import random"))
        for program, field in ((COURSE / "solutions" / "raft.py", "prev_index"), (other, "prevLogIndex")):
            html = self.html_of(program)
            for words in ("Raft: no incorrect step found", f"previous index = `{field}`"):
                self.assertTrue(words in html, words)
            self.assertFalse("its rules are not checked" in html)

    def test_raft_protocol_violation_is_found_with_different_message_field_names(self):
        mistake = MISTAKES["a commit of an older term"]
        program = self.in_other_style(planted(self.folder, mistake))
        report = next(self.reports(mistake, program))
        self.assertRegex(report, "received `AE_res`.*Rule: a leader counts replicas only for entries of its own term")

    @test_util.needs("chromium", "chromium")
    def test_message_diagram_in_the_html_report_can_be_filtered(self):
        html = self.html_of(COURSE / "solutions" / "raft.py")
        page = self.write("filtered.html", USE_FILTER.join(html.rsplit("</body>", 1)))
        done = subprocess.run(["chromium", "--headless", "--no-sandbox", f"--user-data-dir={self.path('profile')}",
                               "--dump-dom", f"file://{page}"], capture_output=True, text=True, check=True)
        usual, everything, found, wrong = map(int, re.search(r"<title>rows ([\d ]+)<", done.stdout)[1].split())
        self.assertTrue(0 < found < usual < everything, (found, usual, everything))
        self.assertEqual(wrong, 0)

    def reports(self, mistake, program, likely_seed=1):
        """The failures of the grader's seeds. Which seeds fail depends on the version of Python."""
        seeds, options = trial_of(mistake.step, mistake.trial)
        for seed in sorted(range(1, seeds + 1), key=lambda seed: seed != likely_seed):
            done = test_util.wringer("maelstrom", "--bin", program, *options(seed), "--seed", str(seed), "--no-keep",
                                 "--out", self.results)
            self.assertIn(done.returncode, (0, 1), done.stdout + done.stderr)
            if done.returncode == 1:
                yield " ".join(done.stdout.split())

    def test_report_diagnoses_each_common_student_mistake(self):
        for name, mistake in MISTAKES.items():
            with self.subTest(name):
                others = []
                for report in self.reports(mistake, planted(self.folder, mistake), LIKELY_SEEDS.get(name, 1)):
                    if all(re.search(words, report) for words in mistake.words):
                        break
                    others.append(report)
                else:
                    self.fail(f"no report has {mistake.words}: {others[:2]}")


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv))
