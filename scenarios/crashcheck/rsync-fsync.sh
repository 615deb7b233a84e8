#!/bin/sh
# With --fsync rsync saves the contents, but not the folder that has the name.
# package: rsync
# result: fails, the file is missing
# portable: fails
OPTION=--fsync exec sh "$(dirname "$0")/rsync.sh" "$1"
