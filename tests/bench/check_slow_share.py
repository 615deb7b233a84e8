"""Fails if a sweep of the database's swarm has too many runs that passed as "slow, but not stuck".

    check_slow_share.py SUMMARY.json

Such a run is no failure, so only their share shows that recovery has become slower.
"""
import json
import sys

USUAL_SHARE = 0.04  # measured: see README.md in this directory
MARGIN = 5  # runs, so that a short sweep does not fail by chance

with open(sys.argv[1], encoding="utf-8") as file:
    summary = json.load(file)
slow, runs = summary["slow"], summary["runs"]
print(f"{slow} of {runs} runs were slow ({slow / runs:.2%}); usually {USUAL_SHARE:.2%} are")
sys.exit(slow > 2 * USUAL_SHARE * runs + MARGIN)
