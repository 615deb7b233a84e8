#!/bin/sh
# gdbm writes through a mapping; a sync may save one of two pages that belong
# together.
# package: python3-gdbm
# result: fails, keys are missing
# portable: fails
exec /usr/bin/python3 -S - "$1" <<'P'
import dbm.gnu
import os
import sys

def check():
    with open(os.environ["WRINGER_ACKS"], encoding="utf-8") as acks:
        acknowledged = len(acks.readlines())
    with dbm.gnu.open("data", "r") as data:
        count = int(data.get(b"count", b"0"))
        if any(data.get(b"key%d" % i) != b"v" * 300 for i in range(1, count + 1)):
            sys.exit("keys are missing")
        if count < acknowledged:
            sys.exit("an acknowledged key is lost")

def change():
    with dbm.gnu.open("data", "w") as data:
        for i in range(1, 5):
            data[b"key%d" % i] = b"v" * 300
            data[b"count"] = b"%d" % i
            data.sync()
            with open(os.environ["WRINGER_ACKS"], "a", encoding="utf-8") as acks:
                acks.write(f"{i}\n")

if sys.argv[1] == "setup":
    with dbm.gnu.open("data", "c") as new:
        new[b"count"] = b"0"
elif sys.argv[1] == "run":
    change()
else:
    try:
        check()
    except dbm.gnu.error as error:
        sys.exit(f"gdbm: {error}")
P
