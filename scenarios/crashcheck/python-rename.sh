#!/bin/sh
# What most programs do: write a new file, sync it, and rename it. The folder is
# not synced, so the old version may return.
# package: python3
# result: fails, the old version returns
# portable: fails
HOW=${HOW:-rename} exec /usr/bin/python3 - "$1" <<'P'
import os
import sys

HOW = os.environ["HOW"]

def save(number):
    name = "state" if HOW == "rewrite" else "state.new"
    with open(name, "w", encoding="utf-8") as file:
        file.write(f"{number}\n")
        if HOW != "rewrite":
            file.flush()
            os.fsync(file.fileno())
    if HOW != "rewrite":
        os.rename("state.new", "state")
    if HOW == "folder":
        folder = os.open(".", os.O_RDONLY)
        os.fsync(folder)
        os.close(folder)

if sys.argv[1] == "setup":
    save(0)
elif sys.argv[1] == "run":
    for i in range(1, 5):
        save(i)
        with open(os.environ["WRINGER_ACKS"], "a", encoding="utf-8") as acks:
            acks.write(f"{i}\n")
else:
    with open(os.environ["WRINGER_ACKS"], encoding="utf-8") as acks:
        acknowledged = int((acks.read().split() or [0])[-1])
    with open("state", encoding="utf-8") as file:
        saved = file.read().strip()
    if not saved:
        sys.exit("the file is empty")
    if int(saved) < acknowledged:
        sys.exit("the old version returns")
P
