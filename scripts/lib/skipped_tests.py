"""Prints why tests were skipped, because ctest shows only the output of failures.

Usage: skipped_tests.py PATH_OF_LastTest.log
"""
import re
import sys
import textwrap

TEST_HEADER = re.compile(r"\d+/\d+ Test: (.*)")
# Our own line, and that of `python3 -m unittest -v`.
REASON = re.compile(r"SKIPPED: (.*)|(?:.* \.\.\. )?skipped ['\"](.*)['\"]$")
# An error of Wringer has its remedy on the next line.
REMEDY = re.compile(r"(?:\n|\\n) *= help: ")


def skipped_tests(log):
    """Maps each reason to the tests that were skipped for it, wholly or in part."""
    reasons, test = {}, ""
    for line in REMEDY.sub(". ", log).splitlines():
        if header := TEST_HEADER.match(line):
            test = header[1]
        elif found := REASON.match(line):
            reasons.setdefault(found[1] or found[2], set()).add(test)
    return reasons


def main():
    with open(sys.argv[1], encoding="utf-8", errors="replace") as log:
        reasons = skipped_tests(log.read())
    if reasons:
        print("\nSkipped, wholly or in part:")
    for reason, tests in sorted(reasons.items()):
        for text, indent in (", ".join(sorted(tests)), "  "), (reason, "      "):
            print(textwrap.fill(text, 100, initial_indent=indent, subsequent_indent=indent,
                                break_long_words=False, break_on_hyphens=False))


if __name__ == "__main__":
    main()
