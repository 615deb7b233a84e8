"""Tests the claims that `fuzz` and `replay` print about one failure.

It reads the text as a user does. It runs each printed command, repeats each experiment, and
recounts the figures from the exported history. Nothing here shares code with the reports.
"""
import collections
import dataclasses
import json
import pathlib
import re
import shlex
import subprocess
import tomllib
from collections.abc import Iterable, Iterator
from typing import Any

UNITS = {"ns": 1, "us": 10**3, "ms": 10**6, "s": 10**9, "min": 60 * 10**9}
DURATION = r"(\d+(?:\.\d+)?) (ns|us|ms|s|min)"
STORY_TIME = r"(-?\d+\.\d{3}) s"
# Automatic shrinking may change these, and nothing else that the user wrote.
LOAD_KEYS = ("seed", "name", "about", "tags", "run.", "faults.", "fuzz.", "workload.clients", "workload.keys",
             "workload.values", "workload.mix", "workload.pace", "workload.changes", "maelstrom.gap")


@dataclasses.dataclass
class Sweep:
    """A finished `fuzz` of s.toml that has failed."""
    program: str
    directory: pathlib.Path
    environment: dict[str, str]
    text: str = ""  # what it has printed

    def call(self, *words: object) -> subprocess.CompletedProcess[str]:
        return subprocess.run([self.program, *map(str, words)], cwd=self.directory, env=self.environment,
                              capture_output=True, text=True, check=False)

    def run(self, path: object, *words: object) -> tuple[int, Any]:
        """The exit code and the JSON document of a run that saves nothing."""
        done = self.call("run", path, "--json", "--no-keep", "--reruns", 0, *words)
        return done.returncode, json.loads(done.stdout or "{}")


def number(text: str) -> int:
    return int(text.replace(",", ""))


def bounds(digits: str, unit: str) -> tuple[float, float]:
    """The nanoseconds that may be printed like this."""
    step = UNITS[unit] / 10 ** len(digits.partition(".")[2])
    return float(digits) * UNITS[unit] - step, float(digits) * UNITS[unit] + step


def is_printed_as(nanoseconds: int, digits: str, unit: str = "s") -> bool:
    low, high = bounds(digits, unit)
    return low <= nanoseconds <= high


def inline_toml(value: object) -> str:
    if isinstance(value, dict):
        return "{ " + ", ".join(f"{json.dumps(key)} = {inline_toml(one)}" for key, one in value.items()) + " }"
    return "[" + ", ".join(map(inline_toml, value)) + "]" if isinstance(value, list) else json.dumps(value)


def flat(table: dict[str, Any], prefix: str = "") -> Iterator[tuple[str, Any]]:
    for key, value in table.items():
        yield from flat(value, f"{prefix}{key}.") if isinstance(value, dict) else [(prefix + key, value)]


def first_match(pattern: str, text: str) -> re.Match[str]:
    match = re.search(pattern, text, re.MULTILINE)
    assert match, f"{pattern} is missing from:\n{text}"
    return match


def lines_of(path: pathlib.Path) -> list[Any]:
    return [json.loads(line) for line in path.read_text(encoding="utf-8").splitlines()]


def unwrapped(text: str) -> str:
    """Joins each line with its continuation lines."""
    return re.sub(r"\n {16,}", " ", text)


class History:
    def __init__(self, path: pathlib.Path) -> None:
        lines = lines_of(path)
        self.ops = [line for line in lines if "op" in line and "key" in line]
        self.transactions = [line for line in lines if "txn" in line and "keys" in line]
        self.faults = [line for line in lines if "fault" in line]
        self.leaders = [line for line in lines if line.get("node_event") == "leader"]
        self.acknowledged = [op for op in self.ops if op["outcome"] == "ok" and op["kind"] in ("put", "delete", "cas")
                             and op.get("applied", True)]

    def count_acknowledged(self) -> int:
        return len(self.acknowledged) + len([txn for txn in self.transactions if txn["outcome"] == "ok"
                                             and any("replaced" in key for key in txn["keys"])])

    def certainly_lost(self) -> int:
        """Counts the keys whose last read saw a value that a later acknowledged write had replaced."""
        by_id = {op["op"]: op for op in self.ops}
        last_reads = {op["key"]: op for op in sorted(self.ops, key=lambda op: op["call"])
                      if op["kind"] == "get" and op["outcome"] == "ok" and "tag" in op["saw"]}
        lost = set()
        for write in self.acknowledged:
            read = last_reads.get(write["key"])
            if read is None or read["call"] < write["return"]:
                continue
            seen = by_id.get(read["saw"]["tag"])
            if read["saw"]["tag"] == 0 or (seen and seen["outcome"] == "ok" and seen["return"] < write["call"]):
                lost.add(write["key"])
        return len(lost)


class Audit:
    """Each method `check_*` tests one kind of claim, wherever the text makes it."""

    def __init__(self, sweep: Sweep) -> None:
        self.sweep = sweep
        self.results = (sweep.directory / "results/latest").resolve()
        self.summary = json.loads((self.results / "summary.json").read_text(encoding="utf-8"))
        self.name = first_match(r"^✗ (\S+)", sweep.text)[1]
        [self.bucket] = [one for one in self.summary["buckets"] if one["name"] == self.name]
        self.folder = sweep.directory / self.bucket["directory"]
        self.capsule = self.folder / "capsule.toml"
        self.saved = tomllib.loads(self.capsule.read_text(encoding="utf-8"))
        self.report = json.loads((self.folder / "report.json").read_text(encoding="utf-8"))
        self.history = History(self.folder / "history.jsonl")
        self.records = [record for part in sorted(self.results.glob("parts/*.jsonl")) for record in lines_of(part)]
        self.failed = [one for one in self.records if one.get("fingerprint") == self.bucket["fingerprint"]]
        # The story of the first failure ends at the first empty line.
        self.story = unwrapped(sweep.text[sweep.text.index("✗ " + self.name + " "):].split("\n\n")[0])
        self.tested: collections.Counter[str] = collections.Counter()
        self.false_claims: list[str] = []

    def run(self) -> "Audit":
        for name in vars(Audit):
            if name.startswith("check_"):
                getattr(self, name)()
        return self

    def expect(self, kind: str, holds: object, claim: str, fact: object = "") -> None:
        self.tested[kind] += 1
        if not holds:
            self.false_claims.append(f"{kind}: {claim.strip()}" + (f"\n    but: {fact}" if fact != "" else ""))

    def shows_failure(self, document: dict[str, Any]) -> bool:
        verdict = document.get("verdict", {})
        return any(one["id"] == self.bucket["violation"] and not one["waived"] for one in verdict.get("violations", []))

    def scenario_of(self, record: dict[str, Any]) -> list[str]:
        """The arguments of `run` that repeat a run of the sweep."""
        if record["scenario"].endswith("(as written)"):
            return ["s.toml", "--seed", record["seed"]]
        name = f"seed-{record['seed']}.toml"
        dump = self.sweep.call("fuzz", "s.toml", "--seed", record["seed"], "--dump")
        (self.sweep.directory / name).write_text(dump.stdout, encoding="utf-8")
        return [name, "--seed", record["seed"]]

    def check_counts_of_runs(self) -> None:
        if claim := re.search(r"^ +([\d,]+) runs? +(?:([\d,]+) passed, )?([\d,]+) failed", self.sweep.text, re.MULTILINE):
            failed = sum(record["verdict"] == "failed" for record in self.records)
            self.expect("runs", (number(claim[1]), number(claim[3])) == (len(self.records), failed), claim[0],
                        f"{len(self.records)} runs, {failed} failed")
        claim = re.search(r"Seen +in ([\d,]+) of ([\d,]+) runs?(?:, such as|:) seeds? (\w+).*", self.story)
        self.expect("seen", claim and (number(claim[1]), number(claim[2])) == (len(self.failed), len(self.records))
                    and int(claim[3], 0) in [int(record["seed"], 0) for record in self.failed],
                    claim[0] if claim else self.story, f"{len(self.failed)} of {len(self.records)}")

    def check_verdict_quotes_a_run_as_found(self) -> None:
        verdict = self.sweep.text.splitlines()[-1]
        done = self.sweep.call(*shlex.split(self.bucket["examples"][0]["repro"])[1:], "--json", "--no-keep",
                               "--reruns", 0, "--history", "found.jsonl")
        found = json.loads(done.stdout)
        self.expect("seed", done.returncode == 1 and self.shows_failure(found), self.bucket["examples"][0]["repro"])
        self.expect("verdict", found["headline"] in verdict, verdict, found["headline"])
        self.recount_losses(verdict, History(self.sweep.directory / "found.jsonl"))

    def recount_losses(self, text: str, history: History) -> None:
        for claim in re.finditer(r"lost ([\d,]+) of ([\d,]+) acknowledged write", text):
            if not history.ops:
                continue
            lost, acknowledged = number(claim[1]), number(claim[2])
            self.expect("losses", history.certainly_lost() <= lost <= acknowledged == history.count_acknowledged(),
                        claim[0], f"at least {history.certainly_lost()} of {history.count_acknowledged()}")

    def check_repeat(self) -> None:
        command = first_match(r"Repeat +(.*)", self.story)[1]
        done = self.sweep.call(*shlex.split(command)[1:], "--reruns", 0)
        verdict = done.stdout.splitlines()[-1] if done.stdout else done.stderr
        self.expect("repeat", done.returncode == 1 and self.bucket["violation"] in verdict, command, verdict)
        self.recount_losses(verdict, self.history)
        text = unwrapped(done.stdout)
        for claim in re.finditer(rf"longest outage +{DURATION} without writes, from {DURATION}", text):
            (length, _), (earliest, latest) = bounds(claim[1], claim[2]), bounds(claim[3], claim[4])
            inside = [op["op"] for op in self.history.acknowledged if latest < op["return"][1] < earliest + length]
            self.expect("outage", not inside, claim[0], f"the operations {inside} succeeded")
        if (count := re.search(r"of load, ([\d,]+) operations?", text)) and self.history.ops:
            load = [op for op in self.history.ops + self.history.transactions
                    if op["client"] <= self.saved["workload"]["clients"]]
            self.expect("operations", number(count[1]) <= len(load), count[0], len(load))

    def check_design_is_kept(self) -> None:
        written = dict(flat(tomllib.loads((self.sweep.directory / "s.toml").read_text(encoding="utf-8"))))
        saved = dict(flat(self.saved))
        for key, value in written.items():
            if not key.startswith(LOAD_KEYS) and not isinstance(value, list):
                self.expect("design", saved.get(key) == value, f"the saved run has {key} = {saved.get(key)}", value)

    def check_steps(self) -> None:
        steps = re.findall(rf"^ +{STORY_TIME} +(.*)", self.story, re.MULTILINE)
        times = [float(time) for time, _ in steps]
        self.expect("order", times == sorted(times), self.story)
        self.expect("order", not steps or "needed fault" not in steps[-1][1], "no effect follows the last fault", self.story)
        for time, text in steps:
            if claim := re.match(r"(client (\d+)|final check): (put|get|delete|cas) (\w+)", text):
                ops = [op for op in self.history.ops if (op["kind"], op["key"]) == (claim[3], claim[4])
                       and claim[2] in (None, str(op["client"]))
                       and any(is_printed_as(at, time) for at in (op["call"][1], op.get("return", [0, op.get("gave_up", -1)])[1]))]
                node = re.search(r"(?:acknowledged|served) by (n\d+)", text)
                self.expect("operation", any(not node or (op["outcome"], op.get("node")) == ("ok", node[1]) for op in ops)
                            or not self.history.ops, f"{time} s {text}")
            elif claim := re.match(r"(n\d+) becomes leader, term (\d+)", text):
                self.expect("leader", any((one["node"], one.get("term")) == (claim[1], int(claim[2]))
                                          and is_printed_as(one["ns"], time) for one in self.history.leaders), text)
            elif re.search(r"  (needed |suspected )?fault\b", text) and float(time) >= 0:
                self.test_fault_step(time, text)

    def test_fault_step(self, time: str, text: str) -> None:
        end = re.search(rf"fault, (?:.*, )?until {STORY_TIME}", text)
        named = set(re.findall(r"\bn\d+", text))
        faults = [fault for fault in self.history.faults if is_printed_as(fault["start"], time)
                  and (not end or is_printed_as(fault.get("stop", -1), end[1]))]
        names_all = [fault for fault in faults if fault["kind"] not in ("crash", "power-loss", "pause")
                     or "all nodes" in text or set(re.findall(r"\bn\d+", fault["target"])) <= named]
        self.expect("fault", names_all, f"{time} s {text}", faults)

    def without_faults(self, ids: Iterable[str]) -> list[str]:
        """The flags that remove these faults, and those that wait for them."""
        timeline = self.saved["faults"]["timeline"]
        ids = set(ids)
        for _ in timeline:
            ids |= {fault["id"] for fault in timeline
                    if any(isinstance(one, str) and one in ids for one in fault.get("when", {}).values())}
        return ["--set", "faults.timeline=" + inline_toml([fault for fault in timeline if fault["id"] not in ids])]

    def check_needed_faults(self) -> None:
        needed = self.report["failure"]["needed_faults"]
        ledger = {entry["id"]: entry for entry in self.report["ledger"]}
        shown = re.findall(rf"^ +{STORY_TIME} .*needed fault", self.story, re.MULTILINE)
        self.expect("complete", len(shown) >= len(needed) or "Not shown" in self.story, self.story, needed)
        if claim := re.search(r"Needs +(the fault|both faults|all (\d+) faults)", self.story):
            count = {"the fault": 1, "both faults": 2}.get(claim[1]) or int(claim[2])
            self.expect("needs", count == len(needed), claim[0], needed)
        for fault in needed:
            if fault in [one["id"] for one in self.saved["faults"]["timeline"]]:
                code, document = self.sweep.run(self.capsule, *self.without_faults([fault]))
                same = code == 1 and document["verdict"]["fingerprint"] == self.bucket["fingerprint"]
                self.expect("needs", code != 2 and not same, f"the fault {fault} is needed", ledger[fault])

    def check_preventions(self) -> None:
        for claim in re.finditer(r"Prevented by +(--set .*?) +in (\d+) of (\d+) failed runs?( tried)?", self.story):
            flags = shlex.split(claim[1])
            self.expect("prevented", not self.shows_failure(self.sweep.run(self.capsule, *flags)[1]), claim[0])
            repaired = sum(not self.shows_failure(self.sweep.run(*self.scenario_of(one), *flags)[1])
                           for one in self.failed)
            self.expect("prevented", int(claim[2]) <= min(repaired, int(claim[3])) and int(claim[3]) <= len(self.failed),
                        claim[0], f"{repaired} of {len(self.failed)}")

    def check_accept(self) -> None:
        """Comes last, because it changes the directory."""
        claim = re.search(r"Accept +(.*)", self.story)
        if not claim:
            return
        kept = self.sweep.call(*shlex.split(claim[1])[1:])
        seed = self.bucket["seed"]
        again = json.loads(self.sweep.call("fuzz", "s.toml", "--seeds", f"{seed}..{seed}", "--reruns", 0, "--jobs", 1,
                                           "--json", "--out", "audit").stdout)
        self.expect("accept", kept.returncode == 0 and again["known_runs"] > 0, claim[0], kept.stderr + again["headline"])
