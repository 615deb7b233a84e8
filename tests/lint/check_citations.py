"""Comments and documents cite only what a reader can find.

Looks at the comments of all sources and at all .md files, except CHANGELOG.md,
which tells of earlier versions:

* a cited file exists: `engine/wal/log_format.h` at the top of the tree, a .md
  file without a directory beside the text or at the top, other names anywhere;
* a section number behind the name of a document is in one of its headings;
* a code (three letters and a number) is explained: it is in a .md or .def file, too;
* a link of a document leads to a file of the tree, and to a heading of that file.
"""
import ast
import collections
import io
import re
import tokenize

import check_violations
import lint_util

FOLDERS = (*lint_util.TOP_FOLDERS, "docs", "scripts", ".ci", ".github")
SLASH_SUFFIXES = (".h", ".cc", ".def", ".ts", ".tsx", ".js")
HASH_SUFFIXES = (".toml", ".cmake", ".sh", ".yml")

# Written by a run into its directory of results.
GENERATED = {"summary.md", "bug-report.md"}

PATH = re.compile(r"(?<![\w/.{}$-])(?:docs|engine|sim|reports|scenarios|scripts|tests)"
                  r"/[\w./*-]*")
# `name = "x.py"` in a scenario creates the file, and cites nothing.
NAME = re.compile(r"(?<![\w/.{}$*<-])(?<!name = \")[\w-]+(?:/[\w-]+)*"
                  r"\.(?:md|h|cc|def|py|cmake)\b(?![\w/]|\.\w)")
SECTION = re.compile(r"`?,?[\s/#]+(?:section )?([A-Z]?\d+(?:\.\d+)*)\b")
CODE = re.compile(r"(?<![\w-])(?:I-[A-Z]{3,}|[A-Z]{3}-\d\d)(?![\w-])")
# Names of standards look like codes.
STANDARD = re.compile(r"(?:UTF|ISO|RFC|CRC|SHA)-")
LINK = re.compile(r"\]\((?!\w+:)([^)#\s]*)(?:#([^)\s]+))?\)")
FENCED = re.compile(r"(?ms)^```.*?^```")
WAY_OUT = "cite what exists, or say here what it said"


def hash_comments(text):
    """(offset, text) of the comments that begin with '#'."""
    for match in re.finditer(r"(?m)(?:^|[ \t])#[^\n]*", text):
        before = text[text.rfind("\n", 0, match.start()) + 1:match.start()]
        if before.count('"') % 2 == 0:
            yield match.start(), match.group()


def python_comments(text):
    """(offset, text) of the comments and docstrings of a Python program."""
    starts = [0]
    for line in text.splitlines(keepends=True):
        starts.append(starts[-1] + len(line))
    for token in tokenize.generate_tokens(io.StringIO(text).readline):
        if token.type == tokenize.COMMENT:
            yield starts[token.start[0] - 1] + token.start[1], token.string
    for node in ast.walk(ast.parse(text)):
        if (isinstance(node, (ast.Module, ast.ClassDef, ast.FunctionDef))
                and ast.get_docstring(node) is not None):
            start = starts[node.body[0].lineno - 1]
            yield start, text[start:starts[node.body[0].end_lineno]]


def prose(file, text):
    """(offset, text) of everything in a file that is written for people."""
    if file.suffix == ".md":
        return [(0, text)]
    if file.suffix in SLASH_SUFFIXES:
        return lint_util.comments(text)
    if file.suffix == ".py" or text.startswith("#!/usr/bin/env python3"):
        return python_comments(text)
    if (file.suffix in HASH_SUFFIXES or file.name == "CMakeLists.txt"
            or text.startswith("#!")):
        return hash_comments(text)
    return []


class Tree:
    """What can be cited: files by the ends of their paths, codes, violations."""

    def __init__(self, root):
        self.root = root
        self.files = lint_util.walk(root, FOLDERS, "") + sorted(
            file for file in root.iterdir() if file.is_file())
        self.ends = collections.defaultdict(list)
        self.codes = set()
        for file in self.files:
            words = file.relative_to(root).parts
            for i in range(len(words)):
                self.ends["/".join(words[i:])].append(file)
            if file.suffix in (".md", ".def"):
                self.codes.update(CODE.findall(lint_util.read(file)))
        # "engine/crash" looks like a path.
        self.violations = (check_violations.listed(root) if
                           (root / check_violations.NAMES).exists() else {})
        layers = (lint_util.load_table(root, "layers.toml") if
                  (root / "tests/lint/layers.toml").exists() else {})
        self.outside = {header for row in layers.get("outside", ())
                        for header in row["headers"]}

    def has_path(self, path):
        """True for a path from the top, perhaps with '*' or without suffix."""
        # CMake makes some files from a template.
        return path in self.violations or any(
            any(self.root.glob(path + end)) for end in ("", ".h", ".in"))

    def find(self, citing, name):
        """The file that `name` means in the file `citing`, or None."""
        if name.endswith(".md") and "/" not in name:
            beside = (citing.parent / name, self.root / name)
            return next((file for file in beside if file.exists()), None)
        return next(iter(self.ends[name]), None)


def find_paths(tree, text):
    """(match, finding) of paths from the top of the tree."""
    for match in PATH.finditer(text):
        path = match.group().rstrip("./-")
        if not tree.has_path(path):
            yield match, f"there is no {path}: {WAY_OUT}"


def find_names(tree, file, text):
    """(match, finding) of files by name, and of sections of documents."""
    for match in NAME.finditer(text):
        name = match.group()
        if name in GENERATED | tree.outside or PATH.match(name):
            continue
        cited = tree.find(file, name)
        if cited is None:
            yield match, f"there is no {name} here: {WAY_OUT}"
        elif name.endswith(".md"):
            section = SECTION.match(text, match.end())
            if section and not re.search(
                    rf"(?m)^#.*\b{re.escape(section[1])}\b", lint_util.read(cited)):
                yield match, (f"{name} has no heading {section[1]}: name a "
                              "section by its heading")


def find_codes(tree, text):
    """(match, finding) of codes that are explained nowhere."""
    for match in CODE.finditer(text):
        if match.group() not in tree.codes and not STANDARD.match(match.group()):
            yield match, (f"{match.group()} is explained in no document: say "
                          "here what it means")


def anchors_of(page):
    """The names that GitHub gives to the headings of a document."""
    headings = re.findall(r"(?m)^#+ (.*)", FENCED.sub("", lint_util.read(page)))
    return {re.sub(r"[^\w -]", "", text.lower()).replace(" ", "-") for text in headings}


def find_links(file, text):
    """(match, finding) of links that lead nowhere."""
    if file.suffix != ".md":
        return
    for match in LINK.finditer(FENCED.sub(lambda code: " " * len(code[0]), text)):
        path, anchor = match.groups()
        target = file.parent / path if path else file
        if not target.exists():
            yield match, f"the link to {path} leads nowhere: {WAY_OUT}"
        elif anchor and target.suffix == ".md" and anchor not in anchors_of(target):
            yield match, f"{target.name} has no heading #{anchor}: {WAY_OUT}"


def main():
    root = lint_util.parse_root(__doc__).root
    findings = lint_util.Findings(root)
    tree = Tree(root)
    for file in tree.files:
        if file.name == "CHANGELOG.md" or "node_modules" in file.parts:
            continue
        try:
            text = lint_util.read(file)
        except UnicodeDecodeError:
            continue  # test data
        for offset, part in prose(file, text):
            for match, finding in (*find_paths(tree, part),
                                   *find_names(tree, file, part),
                                   *find_codes(tree, part),
                                   *find_links(file, part)):
                findings.add(file, lint_util.line_of(text, offset + match.start()),
                             finding)
    return findings.finish(f"citations, {len(tree.files)} files")


if __name__ == "__main__":
    lint_util.run(main)
