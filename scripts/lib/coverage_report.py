"""Turns the profiles of a coverage build into a report. scripts/checks/coverage calls it.

Usage: coverage_report.py SOURCE_DIR BUILD_DIR
"""
import collections
import json
import pathlib
import shutil
import subprocess
import sys

MEASURED = ("engine", "reports", "sim")
SHOWN_FILES = 30
SHOWN_FUNCTIONS = 100

Function = collections.namedtuple("Function", "path first last name")


def output_of(*command):
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout


def programs_of(build):
    targets = (line.split(": ") for line in output_of("ninja", "-C", build, "-t", "targets", "all").splitlines())
    return [build / name for name, rule in targets if "EXECUTABLE_LINKER" in rule and (build / name).exists()]


def measured_path(root, name):
    """The path from the top of the tree, or None for tests, generated code and libraries."""
    path = name.removeprefix(f"{root}/")
    return path if path.split("/")[0] in MEASURED and (root / path).exists() else None


def line_counts(root, data):
    """{path: (lines reached, lines)}"""
    return {path: (file["summary"]["lines"]["covered"], file["summary"]["lines"]["count"])
            for file in data["files"] if (path := measured_path(root, file["filename"]))}


def unreached_functions(root, data):
    """Largest first. A template counts as reached if one of its instances is."""
    reached, unreached = set(), {}
    for record in data["functions"]:
        first, column, last, _, _, file, *_ = record["regions"][0]
        path = measured_path(root, record["filenames"][file])
        if path and record["count"]:
            reached.add((path, first, column))
        elif path:
            # The name of a local function starts with that of its translation unit.
            unreached[path, first, column] = Function(path, first, last, record["name"].rpartition(":")[2])
    outermost = []  # without the lambdas inside them
    for place in sorted(unreached.keys() - reached):
        function = unreached[place]
        if not outermost or function.path != outermost[-1].path or function.last > outermost[-1].last:
            outermost.append(function)
    return sorted(outermost, key=lambda function: function.first - function.last)


def directory_table(counts):
    reached, lines = collections.Counter(), collections.Counter()
    for path, (file_reached, file_lines) in counts.items():
        directories = path.split("/")[:-1]
        for name in {"total", directories[0], "/".join(directories[:2])}:
            reached[name] += file_reached
            lines[name] += file_lines
    yield "  lines  unreached  coverage  directory"
    for name in sorted(+lines):
        yield f"{lines[name]:7}  {lines[name] - reached[name]:9}  {100 * reached[name] / lines[name]:6.1f} %  {name}"


def file_table(counts):
    yield "  lines  unreached  files with the most unreached lines"
    for path, (reached, lines) in sorted(counts.items(), key=lambda item: item[1][0] - item[1][1])[:SHOWN_FILES]:
        if reached < lines:
            yield f"{lines:7}  {lines - reached:9}  {path}"


def function_table(functions):
    yield f"  lines  largest of the {len(functions)} unreached functions"
    for function in functions[:SHOWN_FUNCTIONS]:
        name = output_of("llvm-cxxfilt-22", "--no-params", function.name).strip()
        name = name.replace("(anonymous namespace)::", "").removeprefix("wringer::")
        yield f"{function.last - function.first + 1:7}  {function.path}:{function.first}  {name}"


def main(root, build):
    profiles = sorted(build.glob("profiles/*.profraw"))
    if not profiles:
        sys.exit(f"{build}/profiles is empty: no instrumented program has run")
    merged, report = build / "merged.profdata", build / "report"
    output_of("llvm-profdata-22", "merge", "--sparse", "-o", merged, *profiles)
    # The programs name their sources relative to the top of the tree.
    inputs = [f"--instr-profile={merged}", f"--compilation-dir={root}",
              *(f"--object={program}" for program in programs_of(build)),
              "--sources", *(root / name for name in MEASURED)]
    data = json.loads(output_of("llvm-cov-22", "export", "--skip-expansions", *inputs))["data"][0]
    counts = line_counts(root, data)
    if not counts:
        sys.exit(f"the programs in {build} have no coverage data for {root}")
    shutil.rmtree(report, ignore_errors=True)
    output_of("llvm-cov-22", "show", "--show-instantiations=false", f"--output-dir={report}/lines", *inputs)
    tables = directory_table(counts), file_table(counts), function_table(unreached_functions(root, data))
    text = "\n\n".join("\n".join(table) for table in tables)
    (report / "summary.txt").write_text(text + "\n", encoding="utf-8")
    print(text)


if __name__ == "__main__":
    main(*(pathlib.Path(word).resolve() for word in sys.argv[1:]))
