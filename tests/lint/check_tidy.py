"""The sources in some directories pass clang-tidy, with the checks of .clang-tidy.

Most of the time goes into library headers, so this checks the unity sources of a
configured build, which include them once for each target. It skips generated
code. `scripts/checks/nightly tidy` calls it, not ctest.
"""
import concurrent.futures
import json
import pathlib
import re
import subprocess

import lint_util

INCLUDE = re.compile(r'^#include "(.*)"', re.M)
DIAGNOSTIC = re.compile(r"^.*\b(?:warning|error): .*", re.M)


def add_arguments(parser):
    parser.add_argument("--jobs", type=int, default=2)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("directories", nargs="+")


def sources_of(unit):
    if unit.parent.name != "Unity":
        return [unit]
    return [pathlib.Path(name) for name in INCLUDE.findall(lint_util.read(unit))]


def units_of(build, directories):
    """The translation units with a source in one of the directories."""
    entries = json.loads(lint_util.read(build / "compile_commands.json"))
    return [unit for unit in sorted({pathlib.Path(entry["file"]) for entry in entries})
            if any(source.is_relative_to(directory) and source.suffix == ".cc"
                   for source in sources_of(unit) for directory in directories)]


def diagnostics(build, unit):
    done = subprocess.run(["clang-tidy-22", "--quiet", "-p", build, unit],
                          capture_output=True, text=True, check=False)
    lines = DIAGNOSTIC.findall(done.stdout)
    if done.returncode != 0 and not lines:
        return [f"{unit}: clang-tidy failed:\n{done.stderr[-2000:]}"]
    return lines


def main():
    options = lint_util.parse_root(__doc__, add_arguments)
    units = units_of(options.build, [options.root / name for name in options.directories])
    if not units:
        print(f"FAIL: the build has no sources in {' '.join(options.directories)}")
        return 1
    seen = set()  # several units report the same line of a header
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        for lines in pool.map(lambda unit: diagnostics(options.build, unit), units):
            for line in lines:
                if line not in seen:
                    seen.add(line)
                    print(line.removeprefix(f"{options.root}/"), flush=True)
    what = f"clang-tidy, {len(units)} translation units"
    print(f"FAIL: {len(seen)} findings ({what})" if seen else f"ok: {what}")
    return 1 if seen else 0


if __name__ == "__main__":
    lint_util.run(main)
