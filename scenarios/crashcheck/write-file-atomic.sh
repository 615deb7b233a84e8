#!/bin/sh
# The npm package write-file-atomic syncs the file, but not the folder.
# package: node-write-file-atomic
# result: fails, the old version returns
# portable: fails
case $1 in
setup) echo 0 > state ;;
run)
  NODE_PATH=/usr/share/nodejs node -e '
    const write = require("write-file-atomic"), fs = require("fs");
    for (let i = 1; i < 5; i++) {
      write.sync("state", String(i));
      fs.appendFileSync(process.env.WRINGER_ACKS, i + "\n");
    }' ;;
verify)
  acknowledged=$(tail -n 1 "$WRINGER_ACKS")
  [ "$(cat state)" -ge "${acknowledged:-0}" ] || { echo "the old version returns"; exit 1; } ;;
esac
