#!/usr/bin/env python3
"""Grades a step of the course: runs its trials with many seeds, and explains the first failure.

    scenarios/course/grade.py 2 ~/my/broadcast.py

The exit code is 0 if all trials pass, 1 if one fails, and higher if there is no verdict.
"""
import argparse
import json
import os
import pathlib
import subprocess
import sys

WRINGER = os.environ.get("WRINGER") or str(pathlib.Path(__file__).resolve().parents[2] / "scripts" / "wringer")
BAD_NETWORK = "partition,one-way,loss,duplicate,delay"
CUT = 'do = "partition", isolate = "leader"'
PAUSE = 'do = "pause", node = "leader"'


def timeline(faults):
    return ["--set", "faults.timeline=[" + ", ".join(faults) + "]"]


def at_election(number, after):
    return f'when = {{ role = "leader", count = {number}, after = "{after}ms" }}'


def blackouts(delays):
    """All nodes lose power, so many milliseconds after each election."""
    return timeline(f'{{ id = "dark-{i}", {at_election(i, after)}, do = "power-loss", node = "all", for = "20ms" }}'
                    for i, after in enumerate(delays, 1))


def leader_cuts(delays):
    """Each new leader is cut off after so many milliseconds, until the next one is."""
    faults = []
    for i, after in enumerate(delays, 1):
        faults.append(f'{{ id = "cut-{i}", {at_election(i, after)}, {CUT}, for = "1s" }}')
        if i > 1:
            faults.append(f'{{ id = "heal-{i - 1}", when = {{ fault = "cut-{i}" }}, do = "heal", '
                          f'faults = ["cut-{i - 1}"] }}')
    return timeline(faults)


def strikes(*faults):
    """Each fault is given as what it does, when, and for how long, in milliseconds."""
    return timeline(f'{{ id = "hit-{i}", at = "{at}ms", {fault}, for = "{length}ms" }}'
                    for i, (fault, at, length) in enumerate(faults, 1))


def options(text, *more):
    return [*text.split(), "--first-node", "1", *more]


def store(text, *more):
    """Clients give up soon, so that they go on asking a node that is cut off."""
    return options("-w lin-kv " + text, "--set", "workload.timeout=200ms", *more)


RAFT = "--node-count 3 --time-limit 4 --rate 40 --latency 3 --latency-dist uniform"
SLOW_DISK = ["--set", "disk.flush=2ms..8ms", "--set", "disk.file_system=posix-strict"]

# For each step: the name of each trial, its number of seeds, and its options.
STEPS = {
    1: {"one node": (3, options("-w echo --node-count 1 --time-limit 2 --rate 20 --availability total"))},
    2: {"few messages, in little time": (3, options(
            "-w broadcast --node-count 9 --time-limit 5 --rate 50 --latency 20 --recovery 2s "
            "--max-msgs-per-op 12 --max-latency 1s")),
        "a bad network": (20, options(
            f"-w broadcast --node-count 5 --time-limit 4 --rate 20 --nemesis {BAD_NETWORK} --recovery 3s "
            "--topology line --availability total"))},
    3: {"a bad network": (20, options(
        f"-w pn-counter --node-count 3 --time-limit 4 --rate 30 --nemesis {BAD_NETWORK} --recovery 3s "
        "--availability total"))},
    4: {"a bad network, and pauses": (20, store(
            f"--node-count 3 --time-limit 5 --rate 40 --latency 3 --nemesis {BAD_NETWORK},pause")),
        "the primary is paused and cut off": (20, store(
            "--node-count 3 --time-limit 3 --rate 150 --latency 3",
            *strikes((PAUSE, 300, 700), (CUT, 300, 800), (PAUSE, 1600, 700), (CUT, 1600, 800)))),
        "a backup takes over": (3, store(
            "--node-count 3 --time-limit 3 --rate 40 --latency 3 --availability 0.15", *strikes((PAUSE, 200, 2800))))},
    5: {"crashes and power losses": (50, store(
        "--node-count 1 --concurrency 3 --time-limit 1.5 --rate 300 --nemesis crash,power-loss --nemesis-interval 0.15",
        *SLOW_DISK))},
    6: {"a bad network, and pauses": (15, store(f"{RAFT} --nemesis {BAD_NETWORK},pause --nemesis-interval 0.6")),
        "power losses after elections": (10, store(RAFT, *SLOW_DISK, *blackouts([0, 300, 0, 10, 400, 0, 100, 0]))),
        "new leaders are cut off": (20, store(RAFT, *leader_cuts([300] + [25] * 6 + [120] * 4))),
        "the leader is cut off for long": (10, store(
            RAFT + " --key-count 1", *strikes((CUT, 600, 1200), (CUT, 2400, 1200))))},
}


def command(step, trial, program):
    return [WRINGER, "maelstrom", "--bin", str(program), *STEPS[step][trial][1]]


def grade(step, program, seeds, passed_on):
    for trial, (usual_seeds, _) in STEPS[step].items():
        count = seeds or usual_seeds
        print(f"step {step}, {trial}: {count} seeds ... ", end="", flush=True)
        words = [*command(step, trial, program), *passed_on]
        done = subprocess.run([*words, "--seeds", str(count), "--json"], stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, text=True, check=False)
        sweep = json.loads(done.stdout or "{}")
        if sweep.get("kinds"):
            print(f"FAIL in {sweep['failed']} of them. One example:\n", flush=True)
            subprocess.run([*words, "--seed", sweep["kinds"][0]["seed"]], check=False)
            return 1
        if sweep.get("runs") != count:
            print("no verdict\n" + done.stderr, end="")
            return done.returncode
        # Slow elections leave some planned faults unused. That is no reason to fail.
        if sweep["inconclusive"] or sweep["untested"] == count or sweep["not_deterministic"]:
            print("no verdict:\n", flush=True)
            return subprocess.run([*words, "--seeds", str(count)], check=False).returncode or 4
        print("pass")
    print(f"PASS: step {step}")
    return 0


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
                                     epilog="Other options, such as -j and --out, go to `wringer maelstrom`.")
    parser.add_argument("step", type=int, choices=STEPS)
    parser.add_argument("program", help="your solution, in any language")
    parser.add_argument("--seeds", type=int, help="seeds of each trial, instead of the usual number")
    arguments, passed_on = parser.parse_known_args()
    return grade(arguments.step, arguments.program, arguments.seeds, passed_on)


if __name__ == "__main__":
    sys.exit(main())
