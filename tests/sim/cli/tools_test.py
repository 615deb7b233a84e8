"""wringer doctor, corpus and bisect, and passwords in scenarios.

Usage: tools_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import glob
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import time
import unittest

import test_util
from test_util import TINY, InScratch, wringer

BROKEN = TINY.replace("[run]", """seed = 7
mutants = ["wal_ack_before_sync"]
[run]""")
ONCE = '[regression]\nviolation = "safety/lost-ack"\n'


class Doctor(InScratch):
    def test_this_build_is_fit(self):
        done = wringer("doctor", "--json")
        doc = json.loads(done.stdout)
        sick = [c for c in doc["checks"] if c["health"] == "bad"]
        self.assertEqual(sick, [])
        self.assertEqual(done.returncode, 0, done.stderr)
        good = {c["name"] for c in doc["checks"] if c["health"] == "good"}
        for name in ("repeat", "digests", "canary", "workers", "programs as nodes", "fault crash",
                     "fault partition", "fault bit-rot", "fault membership"):
            self.assertIn(name, good)
        self.assertEqual(
            sum(c["name"].startswith("fault ") for c in doc["checks"]), 27)

    def test_outside_of_a_checkout_it_finds_its_own(self):
        done = wringer("doctor", cwd=self.folder)
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertIn("3 match the stored digests", done.stdout)


class DeepDoctor(InScratch):
    """doctor --deep in a checkout whose matrix is a script."""

    def setUp(self):
        super().setUp()
        self.tree = self.path("tree")
        for folder in ("scripts/checks", "tests/golden"):
            os.makedirs(os.path.join(self.tree, folder))
        self.tree_file("scripts/wringer", "")
        self.tree_file("tiny.toml", TINY)
        run = json.loads(wringer("run", self.tiny, "--seed", "3",
                                 "--json").stdout)
        self.tree_file("tests/golden/digests.txt",
                       f"tiny.toml 0x3 {run['digest']}\n")

    def tree_file(self, name, text):
        path = os.path.join(self.tree, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        os.chmod(path, 0o755)

    def deep(self, matrix, *args):
        self.tree_file("scripts/checks/determinism-matrix", f"#!/bin/sh\n{matrix}\n")
        return wringer("doctor", "--deep", *args, cwd=self.tree)

    def test_the_matrix_is_progress_and_its_end_a_diagnosis(self):
        done = self.deep("echo the table; echo words >&2; pwd", "--json")
        doc = json.loads(done.stdout)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIs(doc["passed"], True)
        self.assertIn({"name": "matrix", "health": "good",
                       "text": "same digests with every compiler and "
                               "environment"}, doc["checks"])
        self.assertIn("as long as four full builds", done.stderr)
        self.assertIn("the table\nwords\n" + os.path.realpath(self.tree),
                      done.stderr)

    def test_a_difference_is_another_answer_than_a_matrix_that_failed(self):
        for code, expected in ((1, 3), (5, 5)):
            with self.subTest(code):
                done = self.deep(f"exit {code}")
                self.assertEqual(done.returncode, expected, done.stdout)
                self.assertIn(f"determinism-matrix exited with code {code}",
                              done.stdout)
                self.assertIn("FAIL", done.stdout)


class Corpus(InScratch):
    def corpus(self, *args):
        return wringer("corpus", *args, "--dir", self.path("kept"),
                       "--seeds-file", self.path("seeds"))

    def test_a_fixed_bug_becomes_a_regression_that_is_verified(self):
        # The fix of a mutant is to switch it off, which `add` does.
        done = self.corpus("add", self.write(
            "bug.toml", BROKEN + '[expect]\nviolation = "safety/lost-ack"\n'))
        self.assertEqual(done.returncode, 0, done.stderr)
        with open(self.path("kept/bug.toml"), encoding="utf-8") as file:
            text = file.read()
        self.assertIn('violation = "safety/lost-ack"', text)
        self.assertIn("mutants = []", text)
        done = self.corpus("verify")
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertIn("1 regression test, 0 failed", done.stdout)
        self.assertIn("bug.toml", self.corpus("list").stdout)
        again = self.corpus("add", self.path("bug.toml"))
        self.assertEqual(again.returncode, 2)
        self.assertIn("already exists", again.stderr)

    def test_a_bug_that_comes_back_is_red(self):
        os.mkdir(self.path("kept"))
        self.write("kept/back.toml", BROKEN + ONCE)
        done = self.corpus("verify")
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn("1 failed", done.stdout)

    def test_a_file_that_expects_its_bug_is_no_regression(self):
        os.mkdir(self.path("kept"))
        self.write("kept/bug.toml", BROKEN + '[expect]\nviolation = "safety/promise"\n')
        done = self.corpus("verify")
        self.assertEqual(done.returncode, 2, done.stdout)
        self.assertIn("corpus add FILE", done.stderr)

    def test_no_stored_regression_expects_its_bug(self):
        done = wringer("corpus", "list")
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_an_waived_violation_is_a_warning(self):
        os.mkdir(self.path("kept"))
        with open(test_util.SOURCE + "/scenarios/regressions/entries-sent-back.toml",
                  encoding="utf-8") as file:
            self.write("kept/waived.toml", file.read() + ONCE)
        self.assertIn("lost-ack appears, but only where it is allowed",
                      self.corpus("verify").stdout)

    def test_a_bug_that_is_not_fixed_is_not_kept(self):
        broken = self.write("open.toml", BROKEN + ONCE)
        done = self.corpus("add", broken)
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertIn("still fails", done.stderr)
        self.assertFalse(os.path.exists(self.path("kept/open.toml")))

    def test_seeds_are_kept_for_what_they_show_and_pruned(self):
        broken = self.write("bug.toml", BROKEN)
        self.assertEqual(self.corpus("add", broken, "--seed", "9").returncode,
                         0)
        self.assertIn("1 of 1 seed still failing", self.corpus("verify").stdout)
        self.assertIn("0 of 1 seed dropped", self.corpus("prune").stdout)
        self.write("bug.toml", BROKEN.replace("mutants =", "tags ="))
        done = self.corpus("prune")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("1 of 1 seed dropped", done.stdout)
        self.assertIn("no longer shows", done.stdout)

    def test_prune_keeps_comments_and_the_seeds_of_a_scenario_with_a_typo(self):
        broken = self.write("bug.toml", BROKEN)
        self.write("seeds", "# mine\ngone.toml 0x1 safety/lost-ack\n")
        self.corpus("add", broken, "--seed", "9")
        self.write("bug.toml", BROKEN.replace("clients", "clinets"))
        done = self.corpus("prune")
        self.assertEqual(done.returncode, 2, done.stdout)
        self.assertEqual(self.corpus("verify").returncode, 2)
        self.write("bug.toml", BROKEN)
        # gone.toml may exist in another working directory.
        self.assertIn("cannot find gone.toml", self.corpus("prune").stderr)
        self.assertIn("1 of 2 seeds dropped", self.corpus("prune", "--force").stdout)
        with open(self.path("seeds"), encoding="utf-8") as file:
            self.assertRegex(file.read(), r"^# mine\n\S+bug.toml 0x9 \S+\n$")

    def test_prune_keeps_a_seed_that_fails_in_another_way(self):
        self.write("seeds", self.write("bug.toml", BROKEN) + " 0x9 safety/stale-read\n")
        self.assertIn("0 of 1 seed dropped", self.corpus("prune").stdout)

    def test_no_argument_is_ignored(self):
        fixed = self.write("fixed.toml", "# the story\n" + TINY + ONCE)
        self.corpus("add", fixed, "--fixed-in", "abc123")
        with open(self.path("kept/fixed.toml"), encoding="utf-8") as file:
            self.assertRegex(file.read(), '(?s)^# the story.*fixed_in = "abc123"')
        self.corpus("add", self.path("kept/fixed.toml"), "--name", "again",
                    "--fixed-in", "def456")
        with open(self.path("kept/again.toml"), encoding="utf-8") as file:
            self.assertRegex(file.read(), '(?s)^# the story.*fixed_in = "def456"')
        done = self.corpus("verify", self.write("back.toml", BROKEN + ONCE))
        self.assertEqual(done.returncode, 2, done.stdout)

    def test_a_passing_seed_is_not_kept(self):
        fine = self.write("fine.toml", BROKEN.replace("mutants =", "tags ="))
        done = self.corpus("add", fine, "--seed", "9")
        self.assertEqual(done.returncode, 2)
        self.assertIn("passes", done.stderr)

    def test_a_regression_that_tests_nothing_did_not_come_back(self):
        os.mkdir(self.path("kept"))
        self.write("kept/reads.toml", "seed = 1\n" + test_util.READ_ONLY +
                   '[regression]\nviolation = "safety/lost-ack"\n')
        done = self.corpus("verify")
        self.assertEqual(done.returncode, 4, done.stdout)
        self.assertIn("inconclusive: checks: no check had any data to verify", done.stdout)
        self.assertIn("1 regression test, 0 failed, 1 inconclusive", done.stdout)

    def test_an_empty_corpus_verifies_nothing(self):
        self.assertEqual(self.corpus("verify").returncode, 4)
        # A mistyped directory does not succeed either, even if there are seeds.
        broken = self.write("bug.toml", BROKEN)
        self.corpus("add", broken, "--seed", "9")
        self.assertEqual(self.corpus("verify").returncode, 4)


class Passwords(InScratch):
    REAL = ('[cluster]\nconfig_service = "none"\n[replication]\nmodel = "raft"\n'
            '[deployment]\nfolder = "/nosuch"\n')
    SECRETS = 'password = "SESAME"\nusers = "ann:read:SESAME"\n'

    def test_copies_of_a_scenario_have_none(self):
        real = self.write("real.toml", TINY + self.REAL + self.SECRETS + ONCE)
        for swarm in ([], ["--swarm", "--seed", "1"]):
            done = wringer("scenario", "dump", real, *swarm)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertNotIn("SESAME", done.stdout)
        done = self.sweep(real, "--seeds", "1..2", *test_util.MUTANT)
        self.assertEqual(done.returncode, 1, done.stderr)
        done = self.sweep(real, "--seeds", "1..2", "--set", "deployment.password=SESAME")
        self.assertEqual(done.returncode, 2, done.stderr)
        done = wringer("corpus", "add", real, "--dir", self.results)
        self.assertEqual(done.returncode, 0, done.stderr)
        found = subprocess.run(["grep", "-rl", "SESAME", self.results],
                               capture_output=True, text=True, check=False)
        self.assertEqual(found.stdout, "")

    def test_messages_have_none(self):
        for line in ('users = "ann:read:SESAME', "password = SESAME"):
            real = self.write("real.toml", TINY + self.REAL + line + "\n")
            for verb in ("check", "fmt"):
                done = wringer("scenario", verb, real)
                self.assertEqual(done.returncode, 2)
                self.assertNotIn("SESAME", done.stderr)
        done = wringer("deploy", "backup", self.write("real.toml", TINY + self.REAL),
                       "--binary", "/bin/true", "--set", "deployment.password=SESAME")
        self.assertIn("--set deployment.password=<HIDDEN> ", done.stderr)

    def test_fmt_keeps_them_private(self):
        real = self.write("real.toml", TINY + self.REAL + self.SECRETS)
        os.chmod(real, 0o600)
        self.assertIn("formatted", wringer("scenario", "fmt", real).stdout)
        self.assertEqual(os.stat(real).st_mode & 0o777, 0o600)
        with open(real, encoding="utf-8") as file:
            self.assertEqual(file.read().count("SESAME"), 2)


@unittest.skipUnless(shutil.which("gdb") and os.uname().machine == "x86_64",
                     "needs x86-64 and gdb: apt-get install gdb")
class Debugger(InScratch):
    def test_fibers_of_one_node_and_kept_places(self):
        done = subprocess.run(
            [test_util.WRINGER, "replay", self.tiny, "--seed", "1", "--gdb", "--stop-at", "100"],
            input="wr fibers n2\nwr next 10\nwr places\n", capture_output=True,
            text=True, timeout=600, check=False)
        if "stopped: event" not in done.stdout:
            self.skipTest("gdb cannot run the program here")
        self.assertEqual(set(re.findall(r"#\d+  (n\d)  ", done.stdout)), {"n2"})
        self.assertIn("#110  checkpoint", done.stdout)

    def test_continue_goes_on_to_the_verdict(self):
        done = subprocess.run(
            [test_util.WRINGER, "replay", self.tiny, "--seed", "1", "--gdb", "--stop-at", "100"],
            input="help wr\ncontinue\n", capture_output=True, text=True, timeout=600,
            cwd=self.folder, check=False)
        if "stopped: event" not in done.stdout:
            self.skipTest("gdb cannot run the program here")
        self.assertIn("wr goto EVENT", done.stdout)
        self.assertIn("PASS", done.stdout)

    def test_a_time_counts_from_the_end_of_the_preload(self):
        done = subprocess.run(
            [test_util.WRINGER, "replay", self.tiny, "--seed", "1", "--gdb", "--stop-at", "1ns",
             "--set", "workload.preload=true"],
            input="", capture_output=True, text=True, timeout=600, check=False)
        stopped = re.search(r"stopped: event #(\d+)", done.stdout)
        if not stopped:
            self.skipTest("gdb cannot run the program here")
        self.assertGreater(int(stopped.group(1)), 100)


class History(InScratch):
    """A repository of nine commits whose tool is a script."""

    # The violations that the tool of each commit finds. The third commit does
    # not build.
    found = {n: ["safety/lost-ack"] for n in (6, 7, 8, 9)}

    def setUp(self):
        super().setUp()
        self.repo = self.path("repo")
        os.mkdir(self.repo)
        self.git("init", "-q", ".")
        self.write("s.toml", 'format = 1\nname = "x"\nseed = 1\n')
        self.commits = []
        for number in range(1, 10):
            self.repo_file("tool", self.tool(self.found.get(number, [])) +
                           f"# {number}\n")
            self.repo_file("build", f"echo made; exit {int(number == 3)}\n")
            self.git("add", ".")
            self.git("commit", "-q", "-m", f"change {number}")
            self.commits.append(self.git("rev-parse", "HEAD"))

    def tool(self, ids):
        found = json.dumps({"verdict":
                            {"violations": [{"id": i} for i in ids]}})
        return f"#!/bin/sh\necho '{found}'\nexit {1 if ids else 0}\n"

    def repo_file(self, name, text):
        path = os.path.join(self.repo, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        os.chmod(path, 0o755)

    def git(self, *args):
        env = dict(os.environ, GIT_CONFIG_GLOBAL="/dev/null",
                   GIT_AUTHOR_NAME="a", GIT_AUTHOR_EMAIL="a@b",
                   GIT_COMMITTER_NAME="a", GIT_COMMITTER_EMAIL="a@b")
        return subprocess.run(["git", *args], cwd=self.repo, env=env,
                              check=True, capture_output=True,
                              text=True).stdout.strip()

    def words(self, *args, scenario=""):
        return ["bisect", scenario or self.path("s.toml"), "--build",
                "sh build", "--tool", "tool", *args]

    def bisect(self, *args, scenario=""):
        return wringer(*self.words(*args, scenario=scenario), cwd=self.repo)

    def assert_names(self, number, done):
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertEqual(done.stdout.strip(), "first bad commit: "
                         f"{self.commits[number - 1]} change {number}")


class Bisect(History):
    def test_the_breaking_commit_is_named(self):
        done = self.bisect("--good", self.commits[0])
        self.assert_names(6, done)
        # The output names the revision, the remaining steps and the violation.
        for words in ("revisions left to test", " change 6\n",
                      "fails: safety/lost-ack", "passes"):
            self.assertIn(words, done.stderr)

    def test_as_json(self):
        done = self.bisect("--good", self.commits[0], "--json")
        self.assertEqual(json.loads(done.stdout), {
            "format": "wringer-bisect-1", "first_bad": self.commits[5],
            "subject": "change 6", "violation": "safety/lost-ack", "left": []})

    def test_the_checkout_is_left_as_it_was(self):
        before = self.git("status", "--porcelain", "--branch")
        self.bisect("--good", self.commits[0])
        self.assertEqual(self.git("status", "--porcelain", "--branch"), before)
        self.assertEqual(len(self.git("worktree", "list").splitlines()), 1)

    def test_ends_that_are_not_good_and_bad_are_refused(self):
        done = self.bisect("--good", self.commits[6])
        self.assertEqual(done.returncode, 2, done.stdout)
        self.assertIn("already fails", done.stderr)
        done = self.bisect("--good", self.commits[0], "--bad", self.commits[1])
        self.assertEqual(done.returncode, 2)
        self.assertIn("does not fail", done.stderr)
        done = self.bisect("--good", "nonsense")
        self.assertEqual(done.returncode, 2)
        self.assertIn("unknown git revision", done.stderr)

    def test_a_fix_on_a_side_branch_is_no_good_end(self):
        self.git("checkout", "-q", "-b", "side", self.commits[6])
        self.repo_file("tool", self.tool([]))
        self.git("commit", "-qam", "fix")
        done = self.bisect("--good", "side", "--bad", self.commits[8])
        self.assertEqual(done.returncode, 2, done.stdout)
        self.assertIn("ancestor of the bad revision", done.stderr)

    def test_a_revision_that_does_not_build_cannot_judge(self):
        done = self.bisect("--good", self.commits[2])
        self.assertEqual(done.returncode, 125, done.stdout)

    def test_without_a_seed_every_revision_would_run_another_run(self):
        free = self.write("free.toml", 'format = 1\nname = "x"\n')
        done = self.bisect("--good", self.commits[0], scenario=free)
        self.assertEqual(done.returncode, 2, done.stdout)
        self.assertIn("does not set a seed", done.stderr)
        self.assert_names(6, self.bisect("--good", self.commits[0], "--seed",
                                         "7", scenario=free))

    def test_ctrl_c_takes_the_worktree_away(self):
        words = self.words("--good", self.commits[0])
        words[words.index("sh build")] = "touch ../started; sleep 60"
        process = subprocess.Popen(
            [test_util.WRINGER, *words], cwd=self.repo, start_new_session=True,
            env=test_util.environment({"TMPDIR": self.folder}),
            stderr=subprocess.PIPE, text=True)
        for _ in range(300):
            if glob.glob(self.path("wringer-bisect-*/started")):
                break
            time.sleep(0.1)
        os.killpg(process.pid, signal.SIGINT)
        _, said = process.communicate(timeout=600)
        self.assertEqual(process.returncode, 130, said)
        self.assertIn("interrupted", said)
        self.assertEqual(glob.glob(self.path("wringer-bisect-*")), [])
        self.assertEqual(len(self.git("worktree", "list").splitlines()), 1)


class BisectAmongOthers(History):
    """Another bug existed for a while and was fixed."""

    found = {4: ["safety/fence"], 5: ["safety/fence"], **History.found}

    def test_what_another_bug_shows_is_not_this_one(self):
        done = self.bisect("--good", self.commits[0], "--json")
        self.assertEqual(done.returncode, 4, done.stdout + done.stderr)
        document = json.loads(done.stdout)
        self.assertEqual(document["first_bad"], "")
        # The third does not build, so it may be the first bad commit, too.
        self.assertEqual(set(document["left"]), set(self.commits[2:6]))
        self.assertIn("fails with a violation other than safety/lost-ack: safety/fence",
                      done.stderr)

    def test_what_counts_can_be_said(self):
        done = self.bisect("--good", self.commits[3], "--violation",
                           "safety/lost-ack")
        self.assertEqual(done.returncode, 125, done.stdout + done.stderr)
        done = self.bisect("--good", self.commits[1], "--bad",
                           self.commits[4], "--violation", "safety/fence")
        self.assertEqual(done.returncode, 4, done.stdout + done.stderr)
        self.assertIn("could be any of", done.stdout)
        self.assertIn(self.commits[3], done.stdout)


class BisectAStory(History):
    """The scenario expects a violation, and every commit shows it."""

    def tool(self, ids):
        found = json.dumps({"verdict": {"violations": [
            {"id": i} for i in [*ids, "safety/stale-read"]]}})
        return f"#!/bin/sh\necho '{found}'\nexit {1 if ids else 0}\n"

    def setUp(self):
        super().setUp()
        self.write("s.toml", 'format = 1\nname = "x"\nseed = 1\n'
                             'expect.violation = "safety/stale-read"\n')

    def test_another_violation_can_be_looked_for(self):
        self.assert_names(6, self.bisect("--good", self.commits[0],
                                         "--violation", "safety/lost-ack"))

    def test_the_commit_that_hides_the_violation_can_be_looked_for(self):
        self.repo_file("tool", "#!/bin/sh\nexit 1\n")
        self.git("commit", "-qam", "hides it")
        done = self.bisect("--good", self.commits[0])
        self.assertEqual(done.returncode, 2, done.stdout)
        self.assertIn("add --violation expectation/not-seen", done.stderr)

    def test_another_failure_is_never_good(self):
        self.repo_file("tool", History.tool(self, ["liveness/stuck"]))
        self.assertEqual(self.bisect("--step").returncode, 125)

    def test_a_run_that_is_killed_is_no_crash(self):
        self.repo_file("tool", "#!/bin/sh\nkill -KILL $$\n")
        done = self.bisect("--step", "--violation", "engine/crash")
        self.assertEqual(done.returncode, 125, done.stderr)

    def test_a_crash_is_never_good(self):
        self.repo_file("tool", "#!/bin/sh\nkill -ABRT $$\n")
        self.assertEqual(self.bisect("--step").returncode, 125)
        done = self.bisect("--step", "--violation", "engine/crash")
        self.assertEqual(done.returncode, 1, done.stderr)


class BisectForReal(History):
    """The tool is this build; from the sixth commit on a bug is planted."""

    found = {n: ["planted"] for n in (6, 7, 8, 9)}

    def tool(self, ids):
        bug = "--set 'mutants=[\"wal_ack_before_sync\"]'" if ids else ""
        return f"#!/bin/sh\nexec {shlex.quote(test_util.WRINGER)} \"$@\" {bug}\n"

    def test_a_scenario(self):
        scenario = self.write("real.toml",
                              BROKEN.replace("mutants =", "tags ="))
        done = self.bisect("--good", self.commits[0], scenario=scenario)
        self.assert_names(6, done)

    def test_a_capsule_with_its_own_violation(self):
        run = wringer("run", self.write("bug.toml", BROKEN), "--out",
                      self.results)
        self.assertEqual(run.returncode, 1, run.stdout)
        [capsule] = glob.glob(self.latest("findings/*/capsule.toml"))
        with open(capsule, encoding="utf-8") as file:
            text = re.sub(r"^mutants = .*$", "mutants = []", file.read(),
                          flags=re.MULTILINE)
        found = re.search(r'violation *= *"([a-z/-]+)"', text)[1]
        done = self.bisect("--good", self.commits[0], "--json",
                           scenario=self.write("capsule.toml", text))
        document = json.loads(done.stdout)
        self.assertEqual(document["first_bad"], self.commits[5], done.stderr)
        self.assertEqual(document["violation"], found)

    def test_a_story_that_shows_its_bug(self):
        story = self.write("story.toml",
                           BROKEN.replace("mutants =", "tags =") +
                           '[expect]\nviolation = "safety/promise"\n')
        self.assert_names(6, self.bisect("--good", self.commits[0],
                                         scenario=story))


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv), verbosity=1)
