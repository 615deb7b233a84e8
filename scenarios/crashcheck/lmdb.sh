#!/bin/sh
# LMDB keeps every transaction, also the first ones of a new database. But it
# creates the database with one write of two pages. If only the first page
# survives, LMDB refuses to open the file.
# package: python3-lmdb
# result: fails, only while it creates the database
# portable: fails
[ "$1" = setup ] && exit
exec /usr/bin/python3 - "$1" <<'P'
import os
import sys

import lmdb

with lmdb.open("data", map_size=1 << 24) as data:
    if sys.argv[1] == "run":
        for i in range(1, 5):
            with data.begin(write=True) as change:
                change.put(b"key%d" % i, b"v" * 3000)
            with open(os.environ["WRINGER_ACKS"], "a", encoding="utf-8") as acks:
                acks.write(f"key{i}\n")
    elif sys.argv[1] == "verify":
        with open(os.environ["WRINGER_ACKS"], encoding="utf-8") as acks:
            with data.begin() as look:
                if any(look.get(line.strip().encode()) is None for line in acks):
                    sys.exit("an acknowledged key is lost")
P
