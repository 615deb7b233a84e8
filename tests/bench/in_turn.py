#!/usr/bin/env python3
"""Compares the CPU time of several builds of wringer for one short command.

  in_turn.py OLD NEW -- run tests/bench/raft_1000.toml

Runs the builds one after the other, in nine rounds, and prints the medians. Use
an idle machine. Unlike with side_by_side.py, each build has the caches for
itself.
"""
import os
import statistics
import subprocess
import sys
import tempfile

ROUNDS = 9


def cpu_seconds(build, arguments):
    with tempfile.TemporaryDirectory() as folder:
        run = subprocess.Popen([build, *arguments, "-q", "--out", folder],
                               stdout=subprocess.DEVNULL)
        _, status, used = os.wait4(run.pid, 0)
    if status:
        sys.exit(f"{build} failed")
    return used.ru_utime + used.ru_stime


def main(words):
    if "--" not in words[2:]:
        print(__doc__, file=sys.stderr)
        return 2
    split = words.index("--")
    rounds = [[cpu_seconds(build, words[split + 1:]) for build in words[:split]]
              for _ in range(ROUNDS)]
    for i, build in enumerate(words[:split]):
        time = statistics.median(times[i] for times in rounds)
        ratio = statistics.median(times[0] / times[i] for times in rounds)
        print(f"{time:7.2f} CPU-s  {ratio:.2f} times as fast  {build}")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
