"""Files that are new since 0.4.0 pass mypy and clang-tidy.

Older files are never reported, also not where a new one includes or imports them.
Unlike the other checks, this one asks git, so it needs the repository's history.
scripts/checks/new-code calls it.
"""
import argparse
import concurrent.futures
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

import check_tidy
import lint_util

RELEASE_0_4_0 = "e7434db25"
# Inputs of tests, which may be wrong on purpose.
TEST_DATA = "tests/testdata"


@dataclass
class Unit:
    """Some files, and the compiler's command for them without its input and output."""

    files: list[Path]
    command: list[str]
    directory: str


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--jobs", type=int, default=2)
    parser.add_argument("--since", default=RELEASE_0_4_0)
    parser.add_argument("build", type=Path)


def new_files(root: Path, since: str) -> set[Path]:
    """The files that were added after a commit, committed or not. A moved file is not new."""
    names: list[str] = []
    for words in (["diff", "-z", "--name-only", "--find-renames", "--diff-filter=A", since],
                  ["ls-files", "-z", "--others", "--exclude-standard"]):
        done = subprocess.run(["git", *words], cwd=root, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            sys.exit(f"{done.stderr}This check needs the history since {since}: git fetch --unshallow")
        names += done.stdout.split("\0")[:-1]
    return {root / name for name in names if not Path(name).is_relative_to(TEST_DATA)}


def type_errors(root: Path, new: set[Path]) -> list[str]:
    sources = [path for path in lint_util.scripts(root, ".py", "python3")
               if path in new and not path.name.endswith("_test.py")]
    lines: list[str] = []
    # A script imports its neighbours, and two directories may have modules of one name.
    for directory in sorted({path.parent for path in sources}):
        done = subprocess.run(
            ["mypy", "--strict", "--allow-untyped-calls", "--no-warn-return-any", "--follow-imports=silent",
             "--scripts-are-modules", "--python-version=3.11", "--no-error-summary",
             f"--cache-dir={root}/build/mypy-cache", *(path for path in sources if path.parent == directory)],
            cwd=root, env=os.environ | {"MYPYPATH": f"{directory}:{root}/scripts/lib"},
            capture_output=True, text=True, check=False)
        if done.returncode != 0:
            lines += (done.stdout + done.stderr).splitlines() or [f"{directory}: mypy failed"]
    return lines


def units_of(build: Path, new: set[Path]) -> list[Unit]:
    """The units of a configured build, reduced to their new sources.

    A new header is checked with the unit of its nearest source. A source for
    another processor or for WebAssembly is in no unit.
    """
    unit_of: dict[Path, Unit] = {}
    units = []
    for entry in json.loads(lint_util.read(build / "compile_commands.json")):
        words = shlex.split(entry["command"])
        units.append(Unit([], words[:words.index("-o")], entry["directory"]))
        for source in check_tidy.sources_of(Path(entry["file"])):
            unit_of.setdefault(source, units[-1])
    for path in sorted(new):
        if path.suffix == ".h":
            name = path.with_suffix(".cc")
            nearest = max(sorted(unit_of), key=lambda source: len(os.path.commonprefix([source, name])))
            unit_of[nearest].files.append(path)
        elif path.suffix == ".cc" and path in unit_of:
            unit_of[path].files.append(path)
    return [unit for unit in units if unit.files]


def tidy_errors(root: Path, unit: Unit) -> list[str]:
    with tempfile.NamedTemporaryFile("w", suffix=".cc") as source:
        source.write("".join(f'#include "{path}"\n' for path in unit.files))
        source.flush()
        only = "|".join(re.escape(str(path)) for path in unit.files)
        done = subprocess.run(
            ["clang-tidy-22", "--quiet", f"--config-file={root}/.clang-tidy", f"--header-filter=^({only})$",
             source.name, "--", *unit.command[1:], f"-I{root}"],
            cwd=unit.directory, capture_output=True, text=True, check=False)
    lines: list[str] = check_tidy.DIAGNOSTIC.findall(done.stdout)
    if done.returncode != 0 and not lines:
        return [f"{unit.files[0]}: clang-tidy failed:\n{done.stderr[-2000:]}"]
    return lines


def main() -> int:
    options = lint_util.parse_root(__doc__, add_arguments)
    root = options.root
    new = new_files(root, options.since)
    units = units_of(options.build, new)
    lines = type_errors(root, new)
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        for found in pool.map(lambda unit: tidy_errors(root, unit), units):
            lines += found
    for line in lines:
        print(line.removeprefix(f"{root}/"))
    what = f"mypy, and clang-tidy on {sum(len(unit.files) for unit in units)} new files"
    print(f"FAIL: {len(lines)} findings ({what})" if lines else f"ok: {what}")
    return 1 if lines else 0


if __name__ == "__main__":
    lint_util.run(main)
