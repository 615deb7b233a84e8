"""The README and the guides, followed with nothing but the archive of a release.

Runs each line of an `sh` block that begins with `wringer`, and each `$` line of a
`console` block. The lines below a `$` line must be in its output, except for
numbers and `...`.

Usage: guides_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import glob
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

import house
import workflow_file

ACTION = ".github/actions/sweep/action.yml"
top = ""  # of the unpacked archive


def setUpModule():
    global top
    folder = tempfile.TemporaryDirectory()
    unittest.addModuleCleanup(folder.cleanup)
    build = pathlib.Path(house.WRINGER).parents[2]
    subprocess.run([f"{house.SOURCE}/scripts/dist/release", "--build", build, "--out", folder.name,
                    "archive"], check=True, env=house.environment({"WRINGER_NO_INSTALL": "1"}))
    subprocess.run("sha256sum --quiet -c SHA256SUMS && tar xf wringer-*.tar.gz", shell=True,
                   check=True, cwd=folder.name)
    [top] = glob.glob(f"{folder.name}/wringer-*/")


def commands_of(page):
    """(command, lines that it must print)"""
    for kind, block in re.findall(r"(?ms)^```(sh|console)\n(.*?)^```", page):
        if kind == "sh":
            yield from ((line, []) for line in re.findall(r"(?m)^wringer .*", block))
            continue
        for command, *shown in map(str.splitlines, re.split(r"(?m)^\$ ", block)[1:]):
            yield command, shown


def pattern_of(line):
    words = re.escape(" ".join(line.split())).replace(r"\.\.\.", ".*")
    return re.sub(r"\d+", r"[\\d,]+", words)


class WithArchive(house.InScratch):
    def sh(self, command, **variables):
        env = house.environment({"PATH": f"{top}/bin:/usr/bin:/bin", **variables})
        return subprocess.run(["bash", "-e", "-c", command], cwd=self.folder, env=env, text=True,
                              capture_output=True, timeout=1200, check=False)


class Archive(WithArchive):
    def test_only_glibc_comes_from_the_system(self):
        for program in "wringer", "wringerd":
            loaded = re.findall(r"=> (\S+)", self.sh(f"ldd {top}/bin/{program}").stdout)
            outside = {os.path.basename(path) for path in loaded if not path.startswith(top)}
            self.assertLessEqual(outside, {"libc.so.6", "libm.so.6"})
            self.assertEqual(self.sh(f"{program} --version").returncode, 0)

    def test_the_pages_name_this_version(self):
        version = self.sh("wringer --version").stdout.split()[1]
        for name in "README.md", "docs/start/install.md", "docs/how-to/ci.md", "scripts/ci/gitlab.yml":
            text = pathlib.Path(top, name).read_text(encoding="utf-8")
            self.assertEqual(set(re.findall(r"(?:wringer[-_:]|@v)(\d+\.\d+\.\d+)", text)), {version})


class Guides(WithArchive):
    def follow(self, *names):
        bucket, count = "", 0
        for name in names:
            page = pathlib.Path(top, name).read_text(encoding="utf-8")
            for command, shown in commands_of(page):
                done = self.sh(command.replace("BUCKET", bucket))
                said = " ".join(done.stdout.split())
                for line in shown:
                    self.assertRegex(said, pattern_of(line), command)
                fails = any(line.startswith("FAIL") for line in shown)
                self.assertEqual(done.returncode, int(fails), command + done.stdout + done.stderr)
                bucket = (re.findall(r"(\S+) seen \d+x", said) or [bucket])[0]
                count += 1
        self.assertGreater(count, 2)

    def test_readme(self):
        self.follow("README.md")

    def test_install(self):
        self.follow("docs/start/install.md")

    def test_a_first_scenario_and_its_failure(self):
        self.follow("docs/start/quickstart.md")
        self.assertGreater(os.path.getsize(self.path("page.html")), 10_000)

    def test_debugging(self):
        self.follow("docs/how-to/debug.md")


class OtherRepositories(WithArchive):
    """The commands of the action for GitHub and of the job for GitLab."""

    def setUp(self):
        super().setUp()
        os.mkdir(self.path("scenarios"))
        self.sh("git init -q .")

    def commit(self, text):
        self.write("scenarios/mine.toml", text)
        self.sh("git add scenarios; git -c user.name=a -c user.email=a@b commit -q --allow-empty -m a")

    def github(self, branch):
        action = workflow_file.parse(pathlib.Path(house.SOURCE, ACTION).read_text(encoding="utf-8"))
        [step] = [one for one in action["runs"]["steps"] if one["name"] == "Sweep"]
        given = {"PROGRAM": "wringer", "SCENARIOS": "scenarios/", "DURATION": "1h",
                 "ARGUMENTS": "--runs 2", "WRINGER_BRANCH": branch, "WRINGER_MAIN_BRANCH": "main"}
        self.assertEqual(set(given), set(step["env"]))
        return self.sh(step["run"], GITHUB_ACTION_PATH=os.path.dirname(f"{house.SOURCE}/{ACTION}"),
                       **given).returncode

    def test_only_what_the_main_branch_did_not_show_fails(self):
        self.commit(house.TINY)
        self.assertEqual(self.github("main"), 0)
        broken = 'seed = 7\nmutants = ["wal_ack_before_sync"]\n' + house.TINY
        self.commit(broken)
        for branch in "topic", "topic", "main", "main", "main":  # later attempts fail, too
            self.assertEqual(self.github(branch), 1)
        for name in "junit.xml", "wringer-findings/index.html", "wringer-findings/*/report.html":
            self.assertTrue(glob.glob(self.path(name)), name)
        self.assertIn("same verdict", self.sh("wringer replay wringer-findings/*/").stdout)
        self.commit(broken)
        self.assertEqual(self.github("topic"), 0)

    def test_the_action_enables_namespaces_only_on_hosted_runners(self):
        action = workflow_file.parse(pathlib.Path(house.SOURCE, ACTION).read_text(encoding="utf-8"))
        [step] = [one for one in action["runs"]["steps"] if one["name"] == "Enable user namespaces"]
        script = "unshare() { test -e enabled; }; sudo() { touch enabled; }\n" + step["run"]
        for runner, enabled in ("self-hosted", False), ("github-hosted", True):
            done = self.sh(script, RUNNER_ENVIRONMENT=runner)
            self.assertEqual((done.returncode, os.path.exists(self.path("enabled"))), (0, enabled))
            self.assertEqual("::notice::" in done.stdout, not enabled)

    def test_the_job_for_gitlab_leaves_what_it_keeps(self):
        job = pathlib.Path(top, "scripts/ci/gitlab.yml").read_text(encoding="utf-8")
        self.commit(house.TINY)
        done = self.sh(re.search(r"script: (.*)", job)[1] + " --runs 2",
                       WRINGER_BRANCH="main", WRINGER_MAIN_BRANCH="main")
        self.assertEqual(done.returncode, 0, done.stderr)
        kept = re.findall(r"(?:paths: \[|junit: )([^]}]+)", job)
        self.assertEqual([os.path.exists(self.path(name)) for name in kept], [True] * 3)


if __name__ == "__main__":
    unittest.main(argv=house.set_up(sys.argv), verbosity=1)
