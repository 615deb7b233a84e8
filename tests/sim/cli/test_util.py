"""Helpers for the tests of the command line."""
import glob
import html
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import tomllib
import unittest
import urllib.parse

sys.path.append(str(pathlib.Path(__file__).resolve().parents[3] / "scripts/lib"))
from required_tools import missing, needs  # noqa: F401 (the tests use them from here)

WRINGER = ""
SOURCE = ""
SHRINKS = False
# How many seeds of a mutant's scenario a test may try.
SEEDS = 32
# For commands on the host. The one on PATH may be a slow wrapper, such as pyenv's.
HOST_PYTHON = "/usr/bin/python3" if os.path.exists("/usr/bin/python3") else sys.executable

# `git rebase --exec` and hooks set GIT_DIR. The repositories of these tests would
# then be the developer's own.
for variable in [name for name in os.environ if name.startswith("GIT_")]:
    del os.environ[variable]

# A cluster so small that a test can make hundreds of runs.
TINY = """format = 1
name = "tiny"
[run]
length = "200ms"
settle = "2s"
[workload]
clients = 4
timeout = "100ms"
"""
MUTANT = ["--set", 'mutants=["wal_ack_before_sync"]']
# Only reads keys that were never written, so no check has anything to check.
READ_ONLY = TINY + "mix = { get = 1, put = 0 }\n"


def set_up(argv, shrinks=False):
    """Takes PATH_OF_WRINGER and SOURCE_DIR off the command line.

    Shrinking takes two thirds of a failing sweep. So the sweeps of InScratch do it only
    with `shrinks`, or with --reruns.
    """
    global WRINGER, SOURCE, SHRINKS
    WRINGER, SOURCE, SHRINKS = argv[1], argv[2], shrinks
    return argv[:1] + argv[3:]


def environment(extra=None):
    return dict(os.environ, NO_COLOR="1", LANG="C.UTF-8", **(extra or {}))


def wringer(*args, env=None, cwd=None):
    return subprocess.run([WRINGER, *args], capture_output=True, text=True,
                          cwd=cwd or SOURCE, env=environment(env), timeout=1200,
                          check=False)


def seeds_of(path):
    """The seeds to try with a mutant's scenario, beginning with its own."""
    with open(os.path.join(SOURCE, path), "rb") as file:
        first = int(str(tomllib.load(file).get("seed", 1)), 0)
    return [hex(seed) for seed in range(first, first + SEEDS)]


class InScratch(unittest.TestCase):
    """Each test has a directory of its own, and results go there."""

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = folder.name
        self.results = os.path.join(self.folder, "results")
        self.tiny = self.write("tiny.toml", TINY)

    def path(self, name):
        return os.path.join(self.folder, name)

    def write(self, name, text):
        with open(self.path(name), "w", encoding="utf-8") as file:
            file.write(text)
        return self.path(name)

    def sweep(self, *args, env=None):
        return self.campaign("sweep", args, env)

    def fuzz(self, *args, env=None):
        return self.campaign("fuzz", args, env)

    def campaign(self, command, args, env):
        reruns = () if SHRINKS or "--reruns" in args else ("--reruns", "0")
        return wringer(command, *args, *reruns, "--out", self.results, env=env)

    def sweep_json(self, *args, env=None):
        return self.code_and_json(self.sweep(*args, "--json", env=env))

    def fuzz_json(self, *args, env=None):
        return self.code_and_json(self.fuzz(*args, "--json", env=env))

    def code_and_json(self, done):
        self.assertEqual(done.stdout.count("\n"), 1, done.stderr)
        return done.returncode, json.loads(done.stdout)

    def latest(self, name=""):
        return os.path.join(self.results, "latest", name)


def links_of(page):
    """The paths of the files to which an HTML file links."""
    with open(page, encoding="utf-8") as file:
        body = re.search(r"(?s)<main.*?</main>", file.read())[0]
    return [os.path.join(os.path.dirname(page), urllib.parse.unquote(html.unescape(link)))
            for link in re.findall(r'<a [^>]*href="(?!#|\w+:)([^"]+)"', body)]


def records(results):
    """Returns a map (scenario, seed) -> digest of all valid records in a
    directory, and how often each run was recorded."""
    found = {}
    counts = {}
    for part in glob.glob(os.path.join(results, "parts", "*.jsonl")):
        with open(part, encoding="utf-8", errors="replace") as file:
            for line in file:
                try:
                    record = json.loads(line)
                except ValueError:
                    continue
                key = (record["scenario"], record["seed"])
                found[key] = record["digest"]
                counts[key] = counts.get(key, 0) + 1
    return found, counts
