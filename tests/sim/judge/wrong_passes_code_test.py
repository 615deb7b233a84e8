"""Looks for wrong passes and false alarms of `fuzz` on users' code: correct and broken variants of
one program (scenarios/programs/first.toml) and of one C++ server (logged_store.cc).

    wrong_passes_code_test.py WRINGER SOURCE_DIR (programs | LOGGED_STORE) [--all] [--seed N]

Without --all, each variant takes one route through the command line, in rotation.
`scripts/checks/nightly wrong-passes` takes every route with every variant.
"""
import argparse
import itertools
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import xml.etree.ElementTree as xml

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "cli"))
import test_util

SYNC = '                    if sys.argv[1] != "lazy":\n                        os.fsync(log.fileno())\n'
RESPOND = '            self.wfile.write(answer + b"\\n")\n'
# Each variant of the program is a list of edits.
PROGRAM = {
    "correct": [],
    "syncs-only-data": [("os.fsync(log.fileno())\n                    data", "os.fdatasync(log.fileno())\n                    data")],
    "never-syncs": [(SYNC, "")],
    "responds-first": [(SYNC, ""), (RESPOND, RESPOND + "            os.fsync(log.fileno())\n")],
    "drops-last-record": [("good[0].splitlines())", "good[0].splitlines()[:-1])")],
    "keeps-first-value": [("good[0].splitlines())", "good[0].splitlines()[::-1])")],
    "caches-reads": [("def handle(self):\n", "def handle(self):\n        cache = {}\n"),
                     ('answer = data.get(key, b"")', 'answer = cache.setdefault(key, data.get(key, b""))')],
}
LIBRARY = ["correct", "syncs-twice", "never-syncs", "responds-first", "drops-last-record", "keeps-first-value",
           "repeats-duplicates"]
CORRECT = {"correct", "syncs-only-data", "syncs-twice"}
STAGES = [2, 5, 10, 25, 50, 100, 300, 1000]


class Subject:
    """One variant, in a directory of its own."""

    def __init__(self, system, variant, directory):
        self.directory = pathlib.Path(directory)
        self.program = test_util.WRINGER if system == "programs" else system
        self.environment = test_util.environment({"WRINGER": self.program, "VARIANT": variant})
        self.text = 'name = "logged store"\n'
        if system == "programs":
            self.text = pathlib.Path(test_util.SOURCE, "scenarios/programs/first.toml").read_text(encoding="utf-8")
            # Without the written faults, the search must find the bug.
            self.text = self.text[:self.text.index("[faults]")] + self.text[self.text.index("[[files]]"):]
            for old, new in PROGRAM[variant]:
                if self.text.count(old) != 1:
                    sys.exit(f"{variant}: first.toml must have this text once: {old}")
                self.text = self.text.replace(old, new)

    def write(self, path, extra=""):
        (self.directory / path).parent.mkdir(exist_ok=True)
        (self.directory / path).write_text(self.text + extra, encoding="utf-8")
        return path

    def call(self, *command):
        return subprocess.run(list(map(str, command)), cwd=self.directory, env=self.environment, check=False,
                              capture_output=True, text=True)

    def fuzz(self, *arguments):
        done = self.call(self.program, "fuzz", *arguments, "--json")
        if not done.stdout:
            sys.exit(done.stderr)
        return done.returncode, json.loads(done.stdout)


GUARANTEE = "\n[expect]\nlost_acks = 0\n"


def in_file(subject, flags):
    return subject.fuzz(subject.write("s.toml", GUARANTEE), *flags)


def by_set(subject, flags):
    return subject.fuzz(subject.write("s.toml"), "--set", "expect.lost_acks=0", *flags)


def in_directory(subject, flags):
    subject.write("all/s.toml")
    return subject.fuzz("all", *flags)


def through_ci(subject, flags):
    subject.write("all/s.toml")
    done = subject.call(pathlib.Path(test_util.SOURCE, "scripts/ci/wringer-ci"), "all", *flags)
    failed = list(xml.parse(subject.directory / "junit.xml").iter("failure"))
    if (done.returncode == 1) != bool(failed):
        sys.exit(f"the exit code is {done.returncode}, but JUnit has {len(failed)} failures\n{done.stdout}")
    return done.returncode, json.loads((subject.directory / "wringer-findings/summary.json").read_text(encoding="utf-8"))


def beside_known_failure(subject, flags):
    """The file first misses a limit, which is accepted as known. That must not hide the bug."""
    if not (subject.directory / "kept").exists():
        subject.call(subject.program, "run", subject.write("s.toml", '\n[expect]\nlatency.max = "1us"\n'), "--seed", 1)
        kept = subject.call(subject.program, "keep", "results/latest", "--known")
        if kept.returncode != 0:
            sys.exit(kept.stdout + kept.stderr)
    code, summary = in_file(subject, flags)
    if summary["known_runs"] == 0:
        sys.exit("the kept failure did not run")
    return code, summary


ROUTES = [in_file, by_set, in_directory, through_ci, beside_known_failure]


def search(subject, route, stages, options):
    """Returns the number of seeds within which a safety property was violated, or None."""
    for tried, end in zip([0, *stages], stages, strict=False):
        seeds = f"{options.seed + tried}..{options.seed + end - 1}"
        code, summary = route(subject, ["--seeds", seeds, "--reruns", 0, "--jobs", options.jobs])
        if code == 1 and any(bucket["violation"].startswith("safety/") for bucket in summary["buckets"]):
            return end
        if code != 0:
            sys.exit(f"exit code {code} with --seeds {seeds}: {summary['headline']}")
    return None


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("system")
    parser.add_argument("--all", action="store_true")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    options = parser.parse_args(test_util.set_up(sys.argv)[1:])
    is_program = options.system == "programs"
    variants = list(PROGRAM) if is_program else LIBRARY
    cases = itertools.product(variants, ROUTES) if options.all else zip(variants, itertools.cycle(ROUTES[::-1]))
    errors = []
    for variant, route in cases:
        correct = variant in CORRECT
        with tempfile.TemporaryDirectory() as directory:
            stages = [4 if is_program and not options.all else 100] if correct else STAGES
            seeds = search(Subject(options.system, variant, directory), route, stages, options)
        line = f"{variant} ({route.__name__}): " + (f"fails within {seeds} seeds" if seeds else "passes")
        print(line, flush=True)
        if correct != (seeds is None):
            errors.append(line)
    sys.exit("\n".join(f"wrong: {line}" for line in errors) or None)


if __name__ == "__main__":
    main()
