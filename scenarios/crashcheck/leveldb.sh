#!/bin/sh
# LevelDB keeps every write that was made with sync=True.
# package: python3-plyvel
# result: safe
# portable: fails
exec /usr/bin/python3 - "$1" <<'P'
import os
import sys

import plyvel

ACKS = os.environ["WRINGER_ACKS"]
data = plyvel.DB("data", create_if_missing=sys.argv[1] == "setup")
if sys.argv[1] == "run":
    for i in range(1, 5):
        data.put(b"key%d" % i, b"v" * 3000, sync=True)
        with open(ACKS, "a", encoding="utf-8") as acks:
            acks.write(f"key{i}\n")
elif sys.argv[1] == "verify":
    with open(ACKS, encoding="utf-8") as acks:
        if any(data.get(line.strip().encode()) is None for line in acks):
            sys.exit("an acknowledged key is lost")
data.close()
P
