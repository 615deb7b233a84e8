"""Generates failures of one kind of system, and has claims.py audit what is printed about them.

    claims_test.py WRINGER SOURCE_DIR (kv | programs | maelstrom | LOGGED_STORE) [--failures N] [--seed N]

`scripts/checks/nightly claims` audits 300 failures of all four kinds.
"""
import argparse
import collections
import pathlib
import random
import re
import shutil
import sys
import tempfile

import claims
import matrix_test
import wrong_passes_code_test
import wrong_passes_test
from wrong_passes_test import design_of, test_util

UNSAFE_DESIGNS = [
    design_of("primary_backup", ack="async", failover=["fenced", "unfenced"]),
    design_of("primary_backup", {"workload.levels.read": "leader"}, failover="unfenced"),
    design_of("primary_backup", ack="semi-sync", degrade="async"),
    design_of("raft", wrong_passes_test.UNSYNCED),
    design_of("single", wrong_passes_test.UNSYNCED),
    design_of("quorum", {"workload.levels.read": "quorum"}, w=1, r=1),
]
EXPECTATIONS = [{"expect.lost_acks": 0}, {"expect.consistency": "linearizable"}]
# Each makes a true statement false, and names the kind of claim that must then fail.
FORGERIES = [
    ("seen", r"(Seen +in )(\d+)", lambda match: match[1] + str(int(match[2]) + 1)),
    ("runs", r"(\d+) failed", lambda match: f"{int(match[1]) + 1} failed"),
    ("losses", r"lost (\d+) of (\d+) ack", lambda match: f"lost {match[1]} of {int(match[2]) + 1} ack"),
    ("operation", r"acknowledged by n\d", "acknowledged by n9"),
    ("leader", r"becomes leader, term \d", "becomes leader, term 9"),
    ("fault", r"until \d", "until 9"),
    ("needs", r"Needs +the fault", "Needs both faults"),
    ("prevented", r"ack=sync", "heartbeat=51ms"),
]


def write_subject(system, draw, directory):
    """Writes s.toml, and returns a Sweep that has not run."""
    path = directory / "s.toml"
    program, environment = test_util.WRINGER, test_util.environment()
    if system == "kv":
        choices = wrong_passes_test.ANY_DESIGN | draw.choice(UNSAFE_DESIGNS) | draw.choice(EXPECTATIONS)
        wrong_passes_test.write_scenario(path, {key: draw.choice(value) if isinstance(value, list) else value
                                                for key, value in choices.items()})
    elif system == "maelstrom":
        bug = draw.choice(["forgets", "loses-tail", "rolls-back", "old-keys-ignored"])
        path.write_text(matrix_test.maelstrom(bug, "few keys", "early"), encoding="utf-8")
    else:
        variants = wrong_passes_code_test.PROGRAM if system == "programs" else wrong_passes_code_test.LIBRARY
        subject = wrong_passes_code_test.Subject(
            system, draw.choice(sorted(set(variants) - wrong_passes_code_test.CORRECT)), directory)
        subject.write("s.toml")
        program, environment = subject.program, subject.environment
    return claims.Sweep(program, directory, environment)


def fuzz(sweep, first_seed, runs, *flags):
    """Returns true if the sweep has failed."""
    done = sweep.call("fuzz", "s.toml", "--seeds", f"{first_seed}..{first_seed + runs - 1}", "--jobs", 1, *flags)
    if done.returncode not in (0, 1, 4):
        sys.exit(done.stdout + done.stderr)
    sweep.text = done.stdout
    return done.returncode == 1


def missed_forgeries():
    """A check must be able to fail."""
    with tempfile.TemporaryDirectory() as name:
        sweep = claims.Sweep(test_util.WRINGER, pathlib.Path(name), test_util.environment())
        wrong_passes_test.write_scenario(sweep.directory / "s.toml", design_of("primary_backup", ack="async") | {
            "expect.lost_acks": 0, "workload.pace": "closed 10ms", "run.length": "1s"})
        with open(sweep.directory / "s.toml", "a", encoding="utf-8") as file:
            file.write('faults.timeline = [{ at = "200ms", do = "partition", isolate = "leader", for = "700ms" }]\n')
        fuzz(sweep, 1, 1)
        truth = sweep.text
        for kind, pattern, replacement in FORGERIES:
            shutil.rmtree(sweep.directory / "kept", ignore_errors=True)
            sweep.text = re.sub(pattern, replacement, truth)
            if not any(claim.startswith(kind) for claim in claims.Audit(sweep).run().false_claims):
                yield f"the audit accepts a forged claim of the kind {kind}:\n{sweep.text}"


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("system")
    parser.add_argument("--failures", type=int, default=1)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args(test_util.set_up(sys.argv)[1:])
    draw = random.Random(options.seed)
    has_guests = options.system in ("programs", "maelstrom")
    errors = list(missed_forgeries()) if options.system == "kv" else []
    tested = collections.Counter()
    failures = 0
    for _ in range(10 * options.failures):
        with tempfile.TemporaryDirectory() as name:
            sweep = write_subject(options.system, draw, pathlib.Path(name))
            seed = draw.randrange(1, 10**6)
            if not fuzz(sweep, seed, 3 if has_guests else 8, *(["--reruns", 12] if has_guests else [])):
                continue
            audit = claims.Audit(sweep).run()
            scenario = (sweep.directory / "s.toml").read_text(encoding="utf-8")
        tested += audit.tested
        failures += 1
        print(f"{audit.name}, seeds from {seed}: {len(audit.false_claims)} of {audit.tested.total()} claims are false",
              flush=True)
        if audit.false_claims:
            errors.append("\n".join([scenario[:1000], sweep.text, *audit.false_claims]))
        if failures == options.failures:
            break
    print(", ".join(f"{kind} {count}" for kind, count in sorted(tested.items())))
    if failures < options.failures:
        errors.append(f"only {failures} failures were generated")
    sys.exit("\n\n".join(errors) or None)


if __name__ == "__main__":
    main()
