"""Fails if save.py has lost something that it had acknowledged."""
import json
import os
import sys

with open(os.environ["WRINGER_ACKS"], encoding="utf-8") as acks:
    acknowledged = int((acks.read().split() or [0])[-1])
try:
    with open("state.json", encoding="utf-8") as file:
        saved = json.load(file)["n"]
except ValueError:
    sys.exit("state.json is damaged")
if saved < acknowledged:
    sys.exit(f"the last save is lost: {saved} instead of {acknowledged}")
