"""Every file belongs to the build: a test that no target names never runs.

* every .cc of the tree stands in a CMakeLists.txt of its directory or above; *
every CMakeLists.txt is reached by add_subdirectory from the top; * every
directory of test data is named by a test; * every mark and mutant of the .def
files is used by the code; * every scenario opens with a comment that says what
it shows; * a .cc includes the header of its own name first, which shows that
this header compiles alone.

Reads the CMakeLists.txt as text, so that targets behind an option count too.
"""
import re

import lint_util

STRING_OR_COMMENT = re.compile(r'("(?:\\.|[^"\\])*")|#[^\n]*')
INCLUDE = re.compile(r'^#include ["<]([^">]+)', re.M)
WORD = re.compile(r'"([^"]*)"|([^\s()"]+)')
SUBDIRECTORY = re.compile(r"add_subdirectory\(\s*([\w./-]+)")
DEFINED = re.compile(r"^WR_(?:MARK|MUTANT)_DEF\(\s*(\w+)", re.M)
USED = re.compile(r"WR_(?:MARK|MUTANT|PLANTED)\(\s*(\w+)|\b(?:Mark|Mutant)::(\w+)")
DATA_FOLDERS = ("tests/testdata", "tests/golden")


FOREACH = re.compile(r"foreach\(\s*(\w+)\s+(?:IN\s+ITEMS\s+)?([^)]*)\)"
                     r"(.*?)endforeach\(", re.DOTALL)


def cmake_text(path):
    """The text without comments, and with loops over plain lists unrolled."""
    def roll_out(match):
        variable, values, body = match.groups()
        return "".join(body.replace("${%s}" % variable, value)
                       for value in values.split())

    return FOREACH.sub(roll_out, STRING_OR_COMMENT.sub(r"\1", lint_util.read(path)))


def reached_folders(root):
    """The directories whose CMakeLists.txt the top one leads to."""
    reached, waiting = set(), [root]
    while waiting:
        folder = waiting.pop()
        lists = folder / "CMakeLists.txt"
        if folder in reached or not lists.exists():
            continue
        reached.add(folder)
        waiting += [(folder / name).resolve()
                    for name in SUBDIRECTORY.findall(cmake_text(lists))]
    return reached


def named_files(folders):
    """Every path that a word of these CMakeLists.txt could mean."""
    named = set()
    for folder in folders:
        text = cmake_text(folder / "CMakeLists.txt")
        for quoted, bare in WORD.findall(text):
            word = (quoted or bare).replace("${CMAKE_CURRENT_SOURCE_DIR}/", "")
            if word.endswith((".cc", ".h")):
                file = (folder / word).resolve()
                # A source stands for the header of its name, too.
                named |= {file, file.with_suffix(".h")}
    return named


def check_sources(findings, reached):
    named = named_files(reached)
    for file in lint_util.walk(findings.root, lint_util.TOP_FOLDERS, (".cc", ".h")):
        if file.suffix == ".h" and file.is_relative_to(findings.root / "tests"):
            continue  # headers of tests need no target
        if file not in named:
            findings.add(file, 0, "no target names it: add it to a "
                         "CMakeLists.txt, or delete it")


def check_lists(findings, reached):
    for lists in lint_util.walk(findings.root, lint_util.TOP_FOLDERS,
                            ("CMakeLists.txt",)):
        if lists.parent not in reached:
            findings.add(lists, 0, "no add_subdirectory leads here, so none "
                         "of its targets is built")


def check_data(findings):
    """Every directory of test data is named in a test, by its last two names."""
    root = findings.root
    sources = "".join(lint_util.read(f) for f in lint_util.walk(
        root, ["tests"], (".cc", ".h", "CMakeLists.txt")))
    folders = {f.parent for f in lint_util.walk(
        root, DATA_FOLDERS, (".txt", ".trace", ".toml", ".json", ".edn"))}
    for folder in sorted(folders):
        names = folder.relative_to(root / "tests").as_posix()
        if names not in sources:
            findings.add(folder, 0, f'no test mentions "{names}", so nothing '
                         "reads it")


def check_definitions(findings):
    """Finds marks and mutants that no code uses."""
    base = findings.root / "engine" / "base"
    code = "".join(lint_util.read(f)
                   for f in lint_util.code_files(findings.root, ["engine", "sim"]))
    used = {a or b for a, b in USED.findall(code)}
    for name in ("marks.def", "mutants.def", "planted.def"):
        path = base / name
        text = lint_util.read(path) if path.exists() else ""
        for match in DEFINED.finditer(text):
            if match.group(1) not in used:
                findings.add(path, lint_util.line_of(text, match.start()),
                             f"{match.group(1)} is never used in engine or sim")


def check_scenarios(findings):
    for file in lint_util.walk(findings.root, ["scenarios"], (".toml",)):
        first = lint_util.read(file).lstrip("\n").split("\n", 1)[0]
        # `#:schema` is for editors, not for people.
        if not re.match(r"#\s+\w", first):
            findings.add(file, 1, "a scenario opens with a comment that says "
                         "what it shows")


def check_own_header_first(findings):
    for file in lint_util.code_files(findings.root, lint_util.TOP_FOLDERS):
        header = file.with_suffix(".h")
        if file.suffix != ".cc" or not header.exists():
            continue
        own = header.relative_to(findings.root).as_posix()
        first = INCLUDE.search(lint_util.read(file))
        if first is None or first.group(1) != own:
            findings.add(file, lint_util.line_of(lint_util.read(file), first.start())
                         if first else 1, f"its first include is not {own}, so "
                         "nothing shows that the header compiles alone")


def main():
    root = lint_util.parse_root(__doc__).root
    findings = lint_util.Findings(root)
    reached = reached_folders(root)
    check_lists(findings, reached)
    check_sources(findings, reached)
    check_data(findings)
    check_definitions(findings)
    check_scenarios(findings)
    check_own_header_first(findings)
    return findings.finish(f"build lists, {len(reached)} directories")


if __name__ == "__main__":
    lint_util.run(main)
