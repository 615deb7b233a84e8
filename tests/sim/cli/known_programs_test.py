"""A known failure of a program does not hide one with another log line.

Usage: known_programs_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import pathlib
import shutil
import subprocess
import sys
import unittest

import keep_test
import test_util


class KnownPrograms(keep_test.Project):
    def new_failure(self, name, variant):
        """Makes the failure of a scenario known, and returns the signature of another variant."""
        shutil.copy(f"{test_util.SOURCE}/tests/testdata/known/{name}", self.folder)
        self.summary(1, name, "--seeds", "1..1")
        self.keep("--known")
        self.summary(0, name, "--seeds", "1..1")
        [bucket] = self.summary(1, name, "--seeds", "1..1", "--set", f"variant={variant}")["buckets"]
        return bucket["signature"]

    def test_known_outage_does_not_mask_an_outage_with_a_different_log_error(self):
        self.assertIn("unexpected EOF in snapshot", self.new_failure("two-log-errors.toml", "2")["log"])

    def test_known_exit_does_not_mask_an_exit_with_a_different_last_log_line(self):
        line = "the snapshot has no term information"
        self.assertEqual(self.new_failure("two-exits.toml", line), {"rule": "liveness/halt", "exit": 1, "log": line})

    def test_exit_is_named_after_its_last_output_and_not_an_earlier_line(self):
        self.assertEqual(self.new_failure("earlier-line.toml", "the log has a gap")["log"], "ERROR the log has a gap")

    def test_known_crash_does_not_mask_a_crash_in_another_function(self):
        subprocess.run(["cc", "-O0", "-o", self.path("server"), f"{test_util.SOURCE}/tests/testdata/known/two-crashes.c"],
                       check=True)
        self.assertEqual(self.new_failure("two-crashes.toml", "terminate")["stack"], "terminate_session < handle < main")

    def test_second_violation_is_printed_and_accepted_only_beside_the_kept_one(self):
        shutil.copy(f"{test_util.SOURCE}/tests/testdata/known/two-assertions.toml", self.folder)
        self.summary(1, "two-assertions.toml", "--seeds", "1")
        self.assertIn('Also violated safety/always "no overdraft" (1 run)', self.output)
        for name in "junit.xml", "summary.md", "report.html":
            self.assertIn("no overdraft", pathlib.Path(self.latest(name)).read_text(encoding="utf-8"))
        self.assertRegex(self.call(0, "keep", "results/latest", "--known"), "also accepts .*no overdraft")
        self.summary(0, "two-assertions.toml", "--seeds", "1")
        [bucket] = self.summary(1, "two-assertions.toml", "--seeds", "1", "--set", "variant=true")["buckets"]
        self.assertEqual(bucket["signature"]["name"], "no overdraft")

    def test_log_line_does_not_become_a_command_of_github_actions(self):
        shutil.copy(f"{test_util.SOURCE}/tests/testdata/known/two-exits.toml", self.folder)
        for padding in range(20, 80, 10):
            self.summary(1, "two-exits.toml", "--seeds", "1", "--github",
                         "--set", f"variant={'x' * padding} ::stop-commands::disk-is-gone")
            self.assertEqual([line.split()[0] for line in self.output.splitlines() if line.lstrip().startswith("::")],
                             ["::error"])


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv), verbosity=1)
