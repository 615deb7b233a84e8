"""scripts/lib/digest_matrix.py notices every way a digest can differ.

The builds are shell scripts that print a run document.
"""
import os
import pathlib
import pty
import subprocess
import sys
import tempfile
import unittest

SOURCE = pathlib.Path(__file__).resolve().parent.parent.parent
MATRIX = SOURCE / "scripts/lib/digest_matrix.py"

GOOD = """case $2 in *a.toml) d=aaaa ;; *) d=bbbb ;; esac
echo "{\\"digest\\": \\"$d\\", \\"passed\\": true}" """


def printing(digest_shell):
    return (f'd={digest_shell}\n'
            'echo "{\\"digest\\": \\"$d\\", \\"passed\\": true}"')


class Matrix(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.scenarios = []
        for name in ("a.toml", "b.toml"):
            (self.folder / name).write_text("# A story.\n")
            self.scenarios.append(name)

    def build(self, name, body):
        path = self.folder / name
        path.write_text(f"#!/bin/sh\n{body}\n")
        path.chmod(0o755)
        return ["--build", f"{name}={path}"]

    def run_matrix(self, *arguments):
        done = subprocess.run(
            [sys.executable, MATRIX, *arguments], cwd=self.folder,
            capture_output=True, text=True, check=False)
        self.out = done.stdout
        self.assertEqual(done.stderr, "")
        return done.returncode

    def expect_difference(self, reference, other, *words):
        code = self.run_matrix(*self.build("gcc", reference),
                               *self.build("clang", other), *self.scenarios)
        self.assertEqual(code, 1, self.out)
        self.assertIn("FAIL", self.out)
        for word in words:
            self.assertIn(word, self.out)

    def test_equal_digests_pass(self):
        code = self.run_matrix(*self.build("gcc", GOOD),
                               *self.build("clang", GOOD), *self.scenarios)
        self.assertEqual(code, 0, self.out)
        self.assertIn("PASS: 2 scenarios", self.out)

    def test_digest_mismatch_is_reported_with_its_scenario(self):
        other = GOOD.replace("bbbb", "cccc")
        self.expect_difference(GOOD, other, "first of 2: b.toml",
                               "under clang: digest cccc, the reference has "
                               "bbbb", "clang run b.toml --json")

    def test_mismatch_in_a_generated_scenario_is_reported_with_its_seed(self):
        self.scenarios[:0] = ["--swarm-seeds", "3"]
        self.expect_difference(GOOD, f'[ "$4" != 2 ] || echo other\n{GOOD}',
                               "clang fuzz --dump --seed 2")

    def test_nonzero_exit_code_of_a_run_fails_the_check(self):
        self.expect_difference(GOOD, "echo boom >&2; exit 3",
                               "exit code 3", "boom")

    def test_run_with_a_failing_verdict_fails_the_check(self):
        self.expect_difference(GOOD, GOOD.replace("true", "false"),
                               '"passed" is not true')

    def test_extra_text_on_stdout_fails_the_check(self):
        self.expect_difference(GOOD, "echo hello\n" + GOOD, "not one run")

    def test_empty_digest_fails_the_check(self):
        self.expect_difference(GOOD, printing("''"), '"digest" is not')

    def test_failing_reference_build_fails_the_check(self):
        self.expect_difference("exit 1", GOOD, "under gcc: exit code 1")

    def expect_environment(self, body, row, *words):
        """Builds agree in the plain environment; one of the others does not."""
        code = self.run_matrix(*self.build("gcc", body),
                               *self.build("clang", body), *self.scenarios)
        self.assertEqual(code, 1, self.out)
        for word in (f"a.toml\n  under {row}: digest", *words):
            self.assertIn(word, self.out)

    def test_digest_that_depends_on_uninitialized_memory_is_detected(self):
        self.expect_environment(
            printing("${MALLOC_PERTURB_:-0}"),
            "clang, memory poisoned and scattered",
            "env MALLOC_PERTURB_=165 MALLOC_MMAP_THRESHOLD_=4096")

    def test_digest_that_depends_on_libm_cpu_features_is_detected(self):
        self.expect_environment(printing("${GLIBC_TUNABLES:-x}"),
                                "gcc, libm without FMA and AVX2")

    def test_digest_that_depends_on_address_randomization_is_detected(self):
        flags = printing("$(cat /proc/$$/personality)")
        if subprocess.run(["setarch", "-R", "true"], check=False).returncode:
            self.skipTest("this machine forbids setarch -R: in Docker, add "
                          "--security-opt seccomp=unconfined")
        self.expect_environment(flags, "gcc, addresses not randomised",
                                "setarch -R")

    def test_digest_that_changes_between_repeated_runs_is_detected(self):
        body = printing("$(cat seen 2>/dev/null | wc -l)") + "\necho >> seen"
        code = self.run_matrix(*self.build("gcc", body), *self.scenarios)
        self.assertEqual(code, 1, self.out)

    def test_missing_binary_fails_the_check(self):
        code = self.run_matrix(*self.build("gcc", GOOD), "--build",
                               "clang=nowhere/wringer", *self.scenarios)
        self.assertEqual(code, 1)
        self.assertIn("No such file", self.out)

    def test_progress_is_shown_on_a_terminal(self):
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        subprocess.run(
            [sys.executable, MATRIX, *self.build("gcc", "sleep 0.3\n" + GOOD),
             *self.scenarios], cwd=self.folder, stdout=subprocess.DEVNULL,
            stderr=theirs, check=True)
        os.close(theirs)
        said = os.read(ours, 1 << 16).decode()
        self.assertRegex(said, r"\d+ of \d+ runs, \d+ s   [ab]\.toml")
        self.assertTrue(said.endswith("\r\x1b[K"), repr(said))

    def test_empty_scenario_list_fails_the_check(self):
        self.assertEqual(self.run_matrix(*self.build("gcc", GOOD)), 1)
        self.assertEqual(
            self.run_matrix(*self.build("gcc", GOOD), "gallery/*.toml"), 1)
        self.assertIn("no such scenario", self.out)


if __name__ == "__main__":
    unittest.main()
