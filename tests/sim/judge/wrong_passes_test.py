"""Looks for wrong passes and false alarms of `wringer fuzz`, with the database's table of
guarantees as the oracle. It draws designs and writes a guarantee into each file. If the
design has the guarantee, fuzzing must pass; otherwise it must refute it within a budget.

    wrong_passes_test.py WRINGER SOURCE_DIR [--all] [--seed N] [--only TEXT]

Without --all, a sample takes each route through the command line once with a safe and once
with an unsafe pair. `scripts/checks/nightly wrong-passes` tests every row of the table with
every guarantee. --only selects the pairs whose description contains the text.
"""
import argparse
import collections
import dataclasses
import json
import os
import pathlib
import random
import subprocess
import sys
import tempfile
import xml.etree.ElementTree as xml

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "cli"))
import controls_test
import test_util

# The key of [expect], its value, its entry in the table, and the rules that can refute it.
Guarantee = collections.namedtuple("Guarantee", "key value hazard rules")
GUARANTEES = [
    Guarantee("lost_acks", 0, controls_test.DUR, {"safety/lost-acks"}),
    Guarantee("consistency", "linearizable", controls_test.LIN, {"safety/linearizable", "safety/lost-acks"}),
]
LOAD = {"run.length": "2s", "workload.clients": 4}
READ, WRITE = "workload.levels.read", "workload.levels.write"
UNSYNCED = {"wal.sync": ["none", "interval"]}


def design_of(model, others=None, **options):
    return ({"replication.model": model} | (others or {})
            | {f"replication.{model}.{key}": value for key, value in options.items()})


# A design for each row of the table. One value of each list is drawn.
DESIGNS = [
    design_of("single"),
    design_of("single", UNSYNCED),
    design_of("single", {WRITE: "mem"}),
    *(design_of("raft", {READ: read, "cluster.nodes": [3, 5]}) for read in ("strong", "leader", "lease")),
    design_of("raft", UNSYNCED),
    *(design_of("primary_backup", ack="async", failover=rule) for rule in ("fenced", "unfenced")),
    *(design_of("primary_backup", {READ: read}, ack="semi-sync") for read in ("strong", "leader", "lease")),
    design_of("primary_backup", ack="semi-sync", visible="before-ack"),
    design_of("primary_backup", ack=["semi-sync", "sync"], degrade="async"),
    design_of("primary_backup", degrade=["block", "shrink"], topology=["star", "relay", "chain", "craq"]),
    *(design_of("primary_backup", {READ: read}, degrade=["block", "shrink"]) for read in ("leader", "lease")),
    design_of("primary_backup", {READ: ["strong", "leader"]}, failover="unfenced"),
    # Strong reads wait for the backups, which hides nearly every unacknowledged write.
    *(design_of("primary_backup", {READ: "leader"}, failover=rule, visible="before-ack")
      for rule in ("fenced", "unfenced")),
    design_of("primary_backup", UNSYNCED, acked_by="remote-write"),
    design_of("quorum", {"cluster.nodes": [3, 5]}),
    design_of("quorum", {READ: "quorum"}, versions="abd", repair=["async", "none"]),
    design_of("quorum", {READ: "quorum", "cluster.nodes": 5}, versions="abd", sloppy=True),
    design_of("quorum", {READ: "quorum"}, versions="abd", w=1, r=[1, 2]),
    design_of("quorum", {READ: "quorum"}, versions="lww"),
    design_of("quorum", {READ: "quorum", "clocks.offset": "0s..0s", "clocks.drift": "0ppm..0ppm"},
              versions="lww", repair="blocking"),
    design_of("quorum", {READ: "quorum"} | UNSYNCED, versions="lww"),
    design_of("quorum", UNSYNCED),
]
ANY_DESIGN = {"wal.sync": ["group", "every"], "storage.engine": ["lsm", "btree", "memory"]}

# TARGET_SHARE of the unsafe pairs must fail within TARGET seeds, and all within the last of STAGES.
TARGET = 100
TARGET_SHARE = 0.95
STAGES = [4, 10, 25, 50, TARGET, 300, 1000]
SAFE_SEEDS = {"sample": 8, "all": TARGET}


@dataclasses.dataclass
class Pair:
    design: dict
    rows: str  # of the table, as the report of a run names them
    guarantee: Guarantee
    safe: bool

    @property
    def expectation(self):
        return {f"expect.{self.guarantee.key}": self.guarantee.value}

    @property
    def name(self):
        return f"{self.rows}: {self.guarantee.key}"


def has_guarantee(table, rows, hazard):
    """No design survives every command of an operator, or damage to its only disk."""
    return not any(hazard in allowed for (row, faults), allowed in table.items()
                   if row in rows.split("; ") and faults != "reconfiguration"
                   and not (row.startswith("single") and faults == "disk damage"))


def write_scenario(path, keys):
    path.parent.mkdir(exist_ok=True)
    lines = (f"{key} = {json.dumps(value)}\n" for key, value in ({"name": path.stem} | LOAD | keys).items())
    path.write_text("".join(lines), encoding="utf-8")
    return path.name


def as_flags(keys):
    return [word for key, value in keys.items() for word in ("--set", f"{key}={json.dumps(value)}")]


def call(directory, *command):
    return subprocess.run(list(map(str, command)), cwd=directory, capture_output=True, text=True, check=False,
                          env=test_util.environment({"WRINGER": test_util.WRINGER}))


def fuzz(directory, *arguments):
    done = call(directory, test_util.WRINGER, "fuzz", *arguments, "--json")
    return done.returncode, json.loads(done.stdout)


# Each route runs one sweep of a pair with the given flags, and returns its exit code and summary.

def in_file(directory, pair, flags):
    return fuzz(directory, write_scenario(directory / "s.toml", pair.design | pair.expectation), *flags)


def guarantee_by_set(directory, pair, flags):
    return fuzz(directory, write_scenario(directory / "s.toml", pair.design), *as_flags(pair.expectation), *flags)


def design_by_set(directory, pair, flags):
    return fuzz(directory, write_scenario(directory / "s.toml", pair.expectation), *as_flags(pair.design), *flags)


def write_directory(directory, pair):
    """The pair, and a sound neighbor whose passes must not make up for it."""
    write_scenario(directory / "all/neighbor.toml",
                   {"replication.model": "single", "run.length": "300ms", "workload.pace": "closed 20ms"})
    write_scenario(directory / "all/pair.toml", pair.design | pair.expectation | {"seed": 1})


def in_directory(directory, pair, flags):
    write_directory(directory, pair)
    return fuzz(directory, "all", *flags)


def through_ci(directory, pair, flags):
    write_directory(directory, pair)
    done = call(directory, pathlib.Path(test_util.SOURCE, "scripts/ci/wringer-ci"), "all", *flags)
    failed = [case.get("name") for case in xml.parse(directory / "junit.xml").iter("testcase")
              if case.find("failure") is not None]
    if (done.returncode == 1) != any("pair" in name for name in failed) or any("neighbor" in name for name in failed):
        sys.exit(f"{pair.name}: the exit code is {done.returncode}, but JUnit fails {failed}\n{done.stdout}")
    return done.returncode, json.loads((directory / "wringer-findings/summary.json").read_text(encoding="utf-8"))


def beside_known_failure(directory, pair, flags):
    """The file first misses a limit, which is accepted as known. That must not hide the guarantee."""
    if not (directory / "kept").exists():
        file = write_scenario(directory / "s.toml", pair.design | {"expect.latency.max": "1us", "run.length": "1s"})
        _, summary = fuzz(directory, file, "--runs", 1, "--reruns", 0)
        kept = call(directory, test_util.WRINGER, "keep", summary["buckets"][0]["name"], "--known")
        if kept.returncode != 0:
            sys.exit(f"{pair.name}: {kept.stdout}{kept.stderr}")
    code, summary = in_file(directory, pair, flags)
    if summary["known_runs"] == 0:
        sys.exit(f"{pair.name}: the kept failure did not run")
    return code, summary


ROUTES = [in_file, guarantee_by_set, design_by_set, in_directory, through_ci, beside_known_failure]


def draw_pairs(draw, table):
    """Returns each design with each guarantee, in a random order."""
    pairs = []
    missing = {row for row, _ in table}
    with tempfile.TemporaryDirectory() as name:
        for choices in DESIGNS:
            design = {key: draw.choice(value) if isinstance(value, list) else value
                      for key, value in (ANY_DESIGN | choices).items()}
            file = write_scenario(pathlib.Path(name, "s.toml"), design | {"run.length": "10ms"})
            done = call(name, test_util.WRINGER, "run", file, "--seed", 1, "--json", "--no-keep", "--reruns", 0)
            if done.returncode == 2:
                sys.exit(f"{design}: {done.stdout}{done.stderr}")
            rows = json.loads(done.stdout)["scenario"]["design"]
            missing -= set(rows.split("; "))
            pairs += [Pair(design, rows, one, has_guarantee(table, rows, one.hazard)) for one in GUARANTEES]
    if missing:
        sys.exit(f"DESIGNS has no design for these rows of the table: {sorted(missing)}")
    draw.shuffle(pairs)
    return pairs


def sample_of(pairs):
    """A safe and an unsafe pair for each route."""
    left = {True: list(ROUTES), False: list(ROUTES)}
    for pair in pairs:
        if left[pair.safe]:
            yield pair, left[pair.safe].pop()


def search(pair, route, stages, options):
    """Returns the number of seeds within which the guarantee was refuted, or None; and an error, or ""."""
    with tempfile.TemporaryDirectory() as name:
        for tried, end in zip([0, *stages], stages, strict=False):
            seeds = f"{options.seed + tried}..{options.seed + end - 1}"
            code, summary = route(pathlib.Path(name), pair, ["--seeds", seeds, "--reruns", 0, "--jobs", options.jobs])
            refuted = any(rule["status"] == "failing" and rule["name"] in pair.guarantee.rules
                          for rule in summary["properties"])
            # An unsafe design may break other rules first.
            right_codes = [0] if pair.safe else [1] if refuted else [0, 1]
            if code not in right_codes:
                return None, f"exit code {code} with --seeds {seeds}: {summary['headline']}"
            if refuted:
                return end, "refuted, although the sweep passes" if pair.safe else ""
    return None, "" if pair.safe else f"a wrong pass: not refuted in {stages[-1]} seeds"


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--all", action="store_true")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--only", default="")
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    options = parser.parse_args(test_util.set_up(sys.argv)[1:])
    draw = random.Random(options.seed)
    pairs = draw_pairs(draw, controls_test.matrix())
    cases = [(pair, draw.choice(ROUTES)) for pair in pairs] if options.all else sample_of(pairs)
    cases = [(pair, route) for pair, route in cases if options.only in pair.name]
    errors = [] if cases else [f"no pair matches {options.only}"]
    needed = []
    for pair, route in cases:
        stages = [SAFE_SEEDS["all" if options.all else "sample"]] if pair.safe else STAGES
        seeds, error = search(pair, route, stages, options)
        result = error or ("passes" if pair.safe else f"fails within {seeds} seeds")
        print(f"{'safe  ' if pair.safe else 'unsafe'}  {pair.name} ({route.__name__}): {result}", flush=True)
        if error:
            errors.append(f"{pair.name}: {error}\n  {' '.join(as_flags(pair.design | pair.expectation))}")
        if not pair.safe:
            needed.append(seeds)
    in_time = sum(seeds is not None and seeds <= TARGET for seeds in needed)
    print(f"{in_time} of {len(needed)} unsafe pairs fail within {TARGET} seeds")
    if options.all and in_time < TARGET_SHARE * len(needed):
        errors.append(f"that is less than {TARGET_SHARE:.0%}")
    sys.exit("\n".join(errors) or None)


if __name__ == "__main__":
    main()
