#!/usr/bin/env python3
"""How fast `wringer crashcheck --run` answers.

Usage: crashcheck.py PATH_OF_WRINGER

CPU time, so that other work on the machine does not count. A machine at rest
answers a little sooner, because it checks several directories at a time.
"""
import json
import os
import resource
import subprocess
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(
    os.path.abspath(__file__))))
SAVE = f"/usr/bin/python3 {ROOT}/tests/testdata/programs/save.py"
LOAD = f"/usr/bin/python3 {ROOT}/tests/testdata/programs/load.py"
GIT = f"sh {ROOT}/scenarios/crashcheck/git-gc.sh"
PROGRAMS = (
    ("small Python program, a finding", SAVE + " setup", SAVE + " sync", LOAD),
    ("small Python program, no finding", SAVE + " setup", SAVE + " directory",
     LOAD),
    ("git gc", GIT + " setup", GIT + " run", GIT + " verify"),
    ("100 MB in writes of 4 KiB", "echo old > f",
     "dd if=/dev/urandom of=t bs=4096 count=25600; sync t; mv t f; sync .",
     "test $(cat f | wc -c) -gt 0"),
    ("10,000 files", "echo old > f",
     "mkdir d; for i in $(seq 10000); do echo $i > d/$i; done; sync -f .",
     "test -s f && { test ! -s $WRINGER_ACKS || test $(cat d/* | wc -l) = 10000; }"),
)


def cpu_seconds():
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


def main():
    print("| program | verdict | crash states | CPU s |")
    print("|---|---|---|---|")
    for name, setup, run, verify in PROGRAMS:
        before = cpu_seconds()
        done = subprocess.run(
            [sys.argv[1], "crashcheck", "--setup", setup, "--run", run,
             "--verify", verify, "--for", "10", "--json"],
            capture_output=True, text=True, check=False)
        doc = json.loads(done.stdout)
        print(f"| {name} | {doc['verdict']} | {doc['checked']} | "
              f"{cpu_seconds() - before:.1f} |", flush=True)


if __name__ == "__main__":
    main()
