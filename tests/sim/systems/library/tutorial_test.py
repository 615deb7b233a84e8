"""The examples of docs/how-to/cpp.md, used as the tutorial says.

    tutorial_test.py FOLDER_OF_THE_PROGRAMS SOURCE_DIR
"""
import glob
import os
import socket
import subprocess
import sys
import tempfile
import unittest

PROGRAMS = os.path.abspath(sys.argv[1])
SOURCE = os.path.abspath(sys.argv[2])


def free_address():
    with socket.socket() as one:
        one.bind(("127.0.0.1", 0))
        return f"127.0.0.1:{one.getsockname()[1]}"


class Tutorial(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = folder.name

    def call(self, code, program, *words):
        done = subprocess.run([os.path.join(PROGRAMS, program), *words], cwd=self.folder,
                              env=dict(os.environ, NO_COLOR="1", LANG="C.UTF-8"),
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def find_and_follow(self, program, violation, words):
        said = self.call(1, program, "fuzz", "--seeds", "1..40", "--junit", "junit.xml")
        self.assertIn("✗ " + violation.removeprefix("safety/"), said)
        capsule = glob.glob(self.folder + "/results/latest/findings/*/capsule.toml")[0]
        self.assertTrue(os.path.exists(os.path.join(os.path.dirname(capsule), "report.html")))
        with open(self.folder + "/junit.xml", encoding="utf-8") as file:
            self.assertIn("<failure", file.read())
        self.assertIn(violation, self.call(1, program, "replay", capsule))
        self.assertIn(words, self.call(1, program, "replay", capsule, "-v"))
        self.call(0, program, "replay", "--twice", capsule)
        self.call(0, program, "shrink", capsule, "--no-probe", "--for", "20min", "-o", "small.toml")
        self.assertIn(violation, self.call(1, program, "run", "small.toml"))
        self.call(0, program + "_fixed", "fuzz", "--seeds", "1..40")

    def test_missing_fsync_in_the_two_phase_commit_example_is_found(self):
        self.find_and_follow("two_phase_commit", "safety/always", "aborts")

    def test_missing_read_write_back_in_the_register_example_is_found(self):
        self.find_and_follow("register", "safety/", "Violated property")

    def test_excluding_one_fault_type_does_not_change_other_generated_faults(self):
        def dumps(*settings):
            return "".join(self.call(0, "register_fixed", "fuzz", "--dump", "--seed", str(seed), *settings)
                           for seed in range(1, 5))  # later seeds also depend on what these have reached
        said, changed = dumps(), dumps("--set", 'fuzz.exclude=["power-loss"]')
        self.assertIn("link-", said)
        self.assertEqual(said.count('id = "link-'), changed.count('id = "link-'))
        self.assertIn('do = "power-loss"', said)
        self.assertNotIn('do = "power-loss"', changed)

    def test_html_report_shows_a_rerun_command_for_the_users_binary(self):
        self.call(0, "register_fixed", "fuzz", "--seed", "1", "--html", "page.html")
        with open(self.folder + "/page.html", encoding="utf-8") as file:
            self.assertIn("<code>register_fixed run scenario.toml", file.read())

    def test_tutorial_scenario_fails_the_buggy_program_and_passes_the_fixed_one(self):
        with open(SOURCE + "/docs/how-to/cpp.md", encoding="utf-8") as file:
            scenario = file.read().split("```toml\n")[1].split("```")[0]
        with open(self.folder + "/outage.toml", "w", encoding="utf-8") as file:
            file.write(scenario)
        self.assertIn("all decide alike", self.call(1, "two_phase_commit", "sweep", "outage.toml", "--seeds", "1..20"))
        self.call(0, "two_phase_commit_fixed", "sweep", "outage.toml", "--seeds", "1..20")

    def test_example_also_runs_as_a_real_server_outside_the_simulator(self):
        addresses = [free_address() for _ in range(2)]
        servers = [subprocess.Popen([PROGRAMS + "/register_fixed", "serve", name, name, *addresses, "--client"],
                                    cwd=self.folder, stderr=subprocess.PIPE, text=True)
                   for name in ("n1", "n2")]
        try:
            self.assertTrue(any(line.startswith("n1 stores v") for line in servers[0].stderr))
        finally:
            for server in servers:
                server.kill()
                server.communicate()
        self.assertGreater(os.path.getsize(self.folder + "/n1/versions"), 0)

    def test_serving_on_a_public_address_requires_a_secret(self):
        self.assertIn("WRINGER_SECRET", self.call(2, "register", "serve", "n1", "n1", "192.0.2.1:7001"))


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
