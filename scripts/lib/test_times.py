"""Prints the tests that took the most CPU time, from the log of ctest.

A test's time includes the processes that it waited for (tests/tiers/timed).
"""
import argparse
import json
import re
import statistics
import sys
from pathlib import Path

TIERS = Path(__file__).resolve().parents[2] / "tests/tiers"
RECORDED = TIERS / "times.json"
LINE = re.compile(r"^\d+/\d+ Test: (.*)|^CPU time: (\d+[.,]\d+) s user, (\d+[.,]\d+) s system$", re.M)
SHOWN = 20
ALLOWED_GROWTH = 1.25
# Shorter tests are too noisy to tell the speed of a machine. They are recorded as one sum.
LEAST_SECONDS = 2.0

Times = dict[str, float]


def times_of(log: str) -> Times:
    """CPU seconds by the name of the test."""
    times: Times = {}
    test = ""
    for name, user, system in LINE.findall(log):
        if name:
            test = name
        else:
            times[test] = float(user.replace(",", ".")) + float(system.replace(",", "."))
    return times


def by_tier(times: Times, long_tests: set[str]) -> dict[str, Times]:
    tiers: dict[str, Times] = {}
    for name, seconds in times.items():
        tier = "ci" if name.startswith(("ci.", "gate_")) else "long" if name in long_tests else "quick"
        tiers.setdefault(tier, {})[name] = seconds
    return tiers


def condensed(times: Times) -> Times:
    large = {name: round(seconds, 1) for name, seconds in sorted(times.items()) if seconds >= LEAST_SECONDS}
    return large | {"others": round(sum(seconds for name, seconds in times.items() if name not in large), 1)}


def growth(tiers: dict[str, Times], recorded: dict[str, Times]) -> dict[str, float]:
    """The total of each tier, as a multiple of the recorded one on an equally fast machine.

    The median test tells the speed of the machine. If the simulator as a whole
    becomes slower, the gates of tests/bench fail instead.
    """
    slowness = statistics.median(seconds / recorded[tier][name] for tier in recorded
                                 for name, seconds in tiers[tier].items() if name in recorded[tier])
    return {tier: sum(tiers[tier].values()) / slowness / sum(recorded[tier].values()) for tier in recorded}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("log", type=Path, help="Testing/Temporary/LastTest.log")
    parser.add_argument("--record", action="store_true", help=f"replace {RECORDED.name}")
    parser.add_argument("--compare", action="store_true", help="fail if a tier has grown by a quarter since")
    options = parser.parse_args()
    times = times_of(options.log.read_text(encoding="utf-8", errors="replace"))
    if not times:
        return 1 if options.record or options.compare else 0
    tiers = by_tier(times, set((TIERS / "long.txt").read_text(encoding="utf-8").splitlines()))
    if options.record:
        RECORDED.write_text(json.dumps({tier: condensed(tiers[tier]) for tier in ("quick", "long")}, indent=1) + "\n")
        return 0
    if options.compare:
        factors = growth(tiers, json.loads(RECORDED.read_text(encoding="utf-8")))
        for tier, factor in factors.items():
            print(f"The {tier} tier takes {factor:.2f} times its recorded CPU time; the limit is {ALLOWED_GROWTH}.")
        return int(max(factors.values()) > ALLOWED_GROWTH)
    print("\nCPU time: " + ", ".join(f"{tier} tier {sum(of.values()):.0f} s" for tier, of in tiers.items()))
    for name in sorted(times, key=times.__getitem__, reverse=True)[:SHOWN]:
        print(f"  {times[name]:7.1f} s  {name}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
