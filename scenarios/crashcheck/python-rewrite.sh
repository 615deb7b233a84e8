#!/bin/sh
# open(..., "w") truncates the file before the new text is written.
# package: python3
# result: fails, ending the program at the wrong moment is enough
# portable: fails
HOW=rewrite exec sh "$(dirname "$0")/python-rename.sh" "$1"
