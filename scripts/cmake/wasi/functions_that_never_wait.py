#!/usr/bin/env python3
"""Writes the names of all functions that never wait, for Binaryen's asyncify.

    functions_that_never_wait.py LLVM_NM PROGRAM OUT ARCHIVE...

By default asyncify changes every function with an indirect call, because a
fiber may suspend below it. That doubles the time of a run. Fibers suspend only
below the layers named here; a function that is compiled into one of them is
never in the list, even if others have it, too.
"""
import pathlib
import re
import subprocess
import sys

WAITING = re.compile(r"lib(engine_.*|sim_(cluster|core|disk|kv_run|machine))\.a")
# The event loop and the phases of a run call fibers, and are not called by one.
# Recoveries of durable images (shadow_recovery.cc) run on fibers.
LOOP = {"libsim_core.a": re.compile(r"3sim(5World|10EventQueue)"),
        "libsim_kv_run.a": re.compile(r"^_ZN7wringer3sim(?!.*[sS]hadow)")}
KEPT = {"wr_stack_pointer", "wr_set_stack_pointer", "_start"}


def functions(llvm_nm, path):
    """The names of the functions that an archive or a program defines."""
    listed = subprocess.run([llvm_nm, "--defined-only", path],
                            capture_output=True, text=True, check=True).stdout
    lines = (line.split() for line in listed.splitlines())
    return {words[2] for words in lines
            if len(words) == 3 and words[1] in "TtWw"}


def main():
    llvm_nm, program, out, *archives = sys.argv[1:]
    never, may = set(), set()
    for archive in archives:
        names = functions(llvm_nm, archive)
        base = pathlib.Path(archive).name
        if WAITING.fullmatch(base):
            loop = LOOP.get(base)
            of_loop = {name for name in names if loop and loop.search(name)}
            never |= of_loop
            may |= names - of_loop
        else:
            never |= names
    linked = functions(llvm_nm, program)
    # asyncify only warns about a name that it does not find.
    if not any(name.startswith("_ZN7wringer") for name in linked):
        sys.exit(f"{program} has no mangled names, so the list would have no effect")
    # One line with commas is the format of Binaryen 108.
    pathlib.Path(out).write_text(",".join(sorted((never & linked) - may - KEPT)))


if __name__ == "__main__":
    main()
