#!/bin/sh
# The same with a sync of the folder, which is all that was missing.
# package: python3
# result: safe
# portable: safe
HOW=folder exec sh "$(dirname "$0")/python-rename.sh" "$1"
