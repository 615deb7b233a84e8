"""Confirms the figures of scenarios/questions by second methods.

Usage: confirm_questions.py PATH_OF_WRINGER [QUESTION ...]     (from the top directory)

For seed 1 of each design, it takes the figures that decide the answer (`best`), and
the throughput, the median latencies and the lost writes. Then it tries three methods:

  history  calculates the figure again from the history file, without the program's code
  longer   runs four times as long; a figure of the steady state must stay about the same
  hand     calculates bounds from the settings, for a figure that grows with the run

It prints each figure that a method contradicts or that no method confirms, and then
exits with 1. All questions take several CPU-minutes.
"""
import bisect
import collections
import glob
import json
import math
import os
import re
import shlex
import subprocess
import sys
import tempfile
import tomllib

ALWAYS = ["throughput", "write_p50", "read_p50", "lost_acks"]
# With faults, only these stay the same in a longer run, where faults weigh less.
PER_OPERATION = {"write_p50", "read_p50", "messages", "network", "syncs", "disk_written"}
STEADY = PER_OPERATION | {"throughput", "scan_p50", "write_amplification", "device_read",
                          "slowest_region", "disk_used"}
LOSSES = {"conflicts", "lost_acks"}
TOLERANCE = {"history": 0.05, "longer": 0.20, "hand": 0.10}
UNITS = {"ms": 10**6, "s": 10**9, "B": 1, "KiB": 2**10, "MiB": 2**20}


def call(*words):
    return subprocess.run(words, capture_output=True, text=True, check=False).stdout


def amount(text):
    number, unit = re.fullmatch(r"(\d+)(\w+)", text).groups()
    return int(number) * UNITS[unit]


def quantile(values, share):
    return sorted(values)[math.ceil(len(values) * share) - 1] if values else None


def client_quantile(ops, end, share):
    """A latency percentile in which all clients have the same weight."""
    calls = collections.Counter(op["client"] for op in ops)
    weight = 0
    for latency, client in sorted((ended(op, end) - op["call"][1], op["client"]) for op in ops):
        weight += 1 / calls[client]
        if weight >= share * len(calls):
            return latency
    return None


def patience(ops, end):
    """A longer wait is an outage, as reports/stats/availability.h defines it."""
    times = collections.defaultdict(list)
    for op in ops:
        if op["outcome"] == "ok":
            times[op["client"]].append(ended(op, end) - op["call"][1])
    slowest = max((quantile(own, 0.5) for own in times.values()), default=0)
    return min(max(3 * slowest, 50 * UNITS["ms"]), UNITS["s"])


def kind_of(op):
    if "scan" in op:
        return "scan"
    if "txn" in op:
        return "write" if any("replaced" in key for key in op["keys"]) else "read"
    return "read" if op["kind"] == "get" and "write_asked" not in op else "write"


def ended(op, end):
    return op["return"][1] if "return" in op else op.get("gave_up", end)


def outages(ops, end):
    """The gaps between answers, counted from the first call that waited in each."""
    answers = sorted(op["return"][1] for op in ops if op["outcome"] == "ok")
    answers = [at for at in answers if at < end] + [end]
    waiting = {}
    for op in ops:
        first = bisect.bisect_right(answers, op["call"][1])
        last = min(bisect.bisect_left(answers, ended(op, end)), len(answers) - 1)
        for gap in range(first, last + 1):
            since = max(op["call"][1], answers[gap - 1] if gap else 0)
            waiting[gap] = min(waiting.get(gap, since), since)
    return [answers[gap] - since for gap, since in waiting.items()]


def lost_writes(ops):
    """Acknowledged writes whose place in the log was taken in a later term."""
    places = [op["witness"][:2] for op in ops if op["outcome"] == "ok" and "witness" in op]
    first = {}
    for term, index in places:
        first[term] = min(first.get(term, index), index)
    return sum(any(later > term and begins <= index for later, begins in first.items())
               for term, index in places) if places else None


def overruled_writes(ops):
    """Acknowledged writes that nobody read, and after which an older one was read."""
    writes = {op["op"]: op for op in ops if op["kind"] == "put" and op["outcome"] == "ok"}
    reads = [op for op in ops if op["kind"] == "get" and op["outcome"] == "ok"]
    seen = {read["saw"]["tag"] for read in reads}
    before = lambda a, b: a["return"][0] < b["call"][0]
    return sum(any(read["key"] == write["key"] and before(write, read) and
                   read["saw"]["tag"] in writes and before(writes[read["saw"]["tag"]], write)
                   for read in reads)
               for tag, write in writes.items() if tag not in seen)


def disk_bounds(scenario, command, writes):
    """Each node has the data, the kept log, and at most one more segment of the log."""
    kept = re.search(r"keep_log=(\w+)", command)
    if not kept:
        return None
    size, nodes = amount(scenario["workload"]["values"]), scenario["cluster"].get("nodes", 3)
    data, keep = scenario["workload"]["keys"]["count"] * size, amount(kept[1])
    return [nodes * (data + min(writes * size, log)) for log in (keep, keep + amount("4MiB"))]


def from_history(path, length):
    with open(path, encoding="utf-8") as file:
        lines = [json.loads(line) for line in file]
    ops = [line for line in lines if "call" in line and 0 <= line["call"][1] < length]
    answers = [op["return"][1] for op in ops if op["outcome"] == "ok" and op["return"][1] < length]
    start = min(answers)
    figures = {"throughput": len(answers) * 1e9 / (length - start)}
    by_kind = collections.defaultdict(list)
    for op in ops:
        by_kind[kind_of(op)].append(op)
    for kind, own in by_kind.items():
        steady = [op for op in own if op["call"][1] >= start]
        figures[f"{kind}_p50"] = client_quantile(steady, length, 0.5)
        figures[f"{kind}_p99"] = client_quantile(steady, length, 0.99)
        gaps, outage = outages(own, length), patience(own, length)
        figures[f"{kind}_outage"] = max(gaps)
        waits = [min(ended(op, length), length) - op["call"][1] for op in own]
        lost = sum(wait for op, wait in zip(own, waits) if wait > 10 * outage or op["outcome"] != "ok")
        figures[f"{kind}_availability"] = 1e6 * min(
            1 - sum(gap for gap in gaps if gap > outage) / (length - start),
            1 - lost / (len({op["client"] for op in ops}) * (length - start)),
            sum(op["outcome"] == "ok" for op in own) / len(own))
    for line in lines:
        if "converged" in line:
            figures["convergence_time"] = max(0, line["converged"] - line["healed"])
    if not any("group" in line for line in lines):
        figures["lost_acks"] = lost_writes(by_kind["write"])
    if any(line.get("kind") == "clock-step" for line in lines) and figures.get("lost_acks") is None:
        figures["lost_acks"] = overruled_writes([line for line in lines if "op" in line])
    figures["writes"] = sum(line.get("kind") == "put" for line in lines)
    return figures


def confirm(wringer, path, folder):
    """Yields (design, figure, value, {method: its value})."""
    with open(path, "rb") as file:
        scenario = tomllib.load(file)
    length = amount(scenario["run"]["length"])
    command = [wringer, "compare", path, "--seeds", "1", "-j", "1", "--json"]
    short = json.loads(call(*command))
    long = json.loads(call(*command, "--set", f"run.length={4 * length}ns"))
    steady = PER_OPERATION if "faults" in scenario else STEADY
    if "changes" in scenario.get("workload", {}):
        steady = set()  # a longer run has another mix of loads
    for cell, longer in zip(short["cells"], long["cells"]):
        history = os.path.join(folder, "history.jsonl")
        call(*shlex.split(cell["command"]), "--seed", "1", "--no-keep", "--history", history)
        again = from_history(history, length)
        for name in dict.fromkeys(short["best"] + ALWAYS):
            value = cell["values"].get(name, [None])[0]
            others = {"history": again.get(name),
                      "longer": longer["values"].get(name, [None])[0] if name in steady else None}
            count = longer["values"].get(name, [None])[0]
            # Without faults, a count of losses grows with the run. With them, 0 stays 0.
            if name in LOSSES and count is not None and (value == 0 or "faults" not in scenario):
                others["longer"] = count / 4
            bounds = name == "disk_used" and disk_bounds(scenario, cell["command"], again["writes"])
            if bounds:
                others["hand"] = min(max(value, bounds[0]), bounds[1])
            if value is not None:
                yield cell["name"], name, value, {k: v for k, v in others.items() if v is not None}


def differs(name, value, method, other):
    larger = max(other, value)
    # Rare events are a Poisson process: allow three standard deviations.
    chance = 3 * math.sqrt(larger) if name in LOSSES and method == "longer" else 0
    return abs(other - value) > max(TOLERANCE[method] * larger, chance)


def main(wringer, *names):
    paths = [f"scenarios/questions/{name}.toml" for name in names]
    counts = collections.Counter()
    with tempfile.TemporaryDirectory() as folder:
        for path in paths or sorted(glob.glob("scenarios/questions/*.toml")):
            for design, name, value, others in confirm(wringer, path, folder):
                wrong = {method: round(other) for method, other in others.items()
                         if differs(name, value, method, other)}
                verdict = "contradicted" if wrong else "confirmed" if others else "not confirmed"
                counts[verdict] += 1
                if verdict != "confirmed":
                    print(os.path.basename(path), design, name, value, verdict, wrong or "", flush=True)
    print(", ".join(f"{count} {verdict}" for verdict, count in sorted(counts.items())))
    return int(set(counts) != {"confirmed"})


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
