"""Follows a page of the manual, and compares its sample output with the program's.

Each `$` line of a `console` block is run. The lines below it must appear in its
stdout, in that order. White space is ignored, `...` within a line matches any text,
and a line that has only `...` marks omitted lines. A sample with a line that starts
with FAIL or ✗ expects exit code 1, and any other sample expects 0.

The paragraph "Create `FILE`:", "Replace `FILE`:" or "Append to `FILE`:" writes the
block that follows it. FAILURE stands for the name of a failure that was printed last:
the one that the sample shows, or else the first.

With WR_REWRITE=1, each stale line is replaced by the most similar line of the
output, and keeps its `...` where possible. Review the diff afterwards.
"""
import dataclasses
import difflib
import os
import pathlib
import re
import subprocess
import tempfile
import unittest

import test_util

# These pages start programs as nodes, so program_guides_test.py follows them.
PAGES_WITH_GUESTS = ("docs/start/tutorial.md", "docs/how-to/programs.md")
# Commands that use one of these variables run only if it is set.
OUTSIDE_DATA = {"NATS": "the installation prefix of NATS 2.15.1"}

BLOCK = re.compile(r"(?ms)^(?:(Create|Replace|Append to) `([^`\n]+)`:\n\n)?```(\w*)\n(.*?)^```")
COMMAND = re.compile(r"(?m)^\$ (.*)\n((?:(?!\$ ).*\n)*)")
GIT_USER = {f"GIT_{role}_{field}": "a@b" for role in ("AUTHOR", "COMMITTER") for field in ("NAME", "EMAIL")}


@dataclasses.dataclass
class Write:
    path: str
    text: str
    append: bool


@dataclasses.dataclass
class Command:
    line: str
    sample: list
    span: tuple  # of the sample in the page


def steps_of(page):
    """Yields the Write and Command steps of a page's text."""
    for block in BLOCK.finditer(page):
        action, path, language, text = block.groups()
        if action:
            yield Write(path, text, action == "Append to")
        elif language == "console":
            for found in COMMAND.finditer(page, *block.span(4)):
                yield Command(found[1], found[2].splitlines(), found.span(2))


def matches(shown, printed):
    """True if a line of a sample describes a line of the output."""
    parts = (re.escape(" ".join(part.split())) for part in shown.split("..."))
    return re.fullmatch(".*".join(parts), " ".join(printed.split())) is not None


def updated(shown, printed):
    """Returns `printed`, with `...` in the places where `shown` has it."""
    old, new = (re.findall(r"\.\.\.|\s+|\w+|.", line) for line in (shown, printed))
    line = ""
    for _, i, j, k, end in difflib.SequenceMatcher(None, old, new, autojunk=False).get_opcodes():
        line += "..." if "..." in old[i:j] else "".join(new[k:end])
    return line if matches(line, printed) else printed


def renewed(sample, output):
    """Returns the sample with its stale lines replaced; it is unchanged iff it is correct."""
    lines, rest = [], output.splitlines()
    for shown in sample:
        if shown.strip() != "...":
            at = next((i for i, printed in enumerate(rest) if matches(shown, printed)), None)
            if at is None and not rest:
                continue
            if at is None:
                at = max(range(len(rest)), key=lambda i, shown=shown: similarity(shown, rest[i]))
                shown = updated(shown, rest[at])
            rest = rest[at + 1:]
        lines.append(shown)
    return lines


def similarity(shown, printed):
    """The number of characters that two lines have in common, apart from white space."""
    first, second = ("".join(line.split()) for line in (shown.replace("...", ""), printed))
    return sum(run.size for run in difflib.SequenceMatcher(None, first, second, autojunk=False).get_matching_blocks()
               if run.size > 2)


def unpack_archive():
    """Builds the archive of a release for this test module, and returns its top directory."""
    directory = tempfile.TemporaryDirectory()
    unittest.addModuleCleanup(directory.cleanup)
    build = pathlib.Path(test_util.WRINGER).parents[2]
    subprocess.run([f"{test_util.SOURCE}/scripts/dist/release", "--build", build, "--out", directory.name, "archive"],
                   check=True, env=test_util.environment({"WRINGER_NO_INSTALL": "1"}))
    subprocess.run("sha256sum --quiet -c SHA256SUMS && tar xf wringer-*.tar.gz", shell=True, check=True,
                   cwd=directory.name)
    [top] = pathlib.Path(directory.name).glob("wringer-*/")
    return top


class Reader(test_util.InScratch):
    """A user in an empty directory, who has the programs of `bin` on the PATH."""

    bin = None

    def sh(self, command, **variables):
        env = test_util.environment({"PATH": f"{self.bin}:/usr/bin:/bin", **GIT_USER, **variables})
        return subprocess.run(["bash", "-e", "-c", command], cwd=self.folder, env=env, text=True,
                              capture_output=True, timeout=1200, check=False)

    def follow(self, name):
        """Carries out the steps of the page `name`, and checks or renews its samples."""
        path = pathlib.Path(test_util.SOURCE, name)
        page = path.read_text(encoding="utf-8")
        self.failure, edits = "", []
        for step in steps_of(page):
            if isinstance(step, Write):
                with open(self.path(step.path), "a" if step.append else "w", encoding="utf-8") as file:
                    file.write(step.text)
            elif step.line.startswith("cd "):
                self.folder = self.path(step.line[3:])
            else:
                with self.subTest(page=name, command=step.line):
                    edits.append((step.span, self.run_command(step)))
        self.assertTrue(edits, f"{name} has no commands")
        if os.environ.get("WR_REWRITE"):
            for (start, end), sample in reversed(edits):
                page = page[:start] + "".join(line + "\n" for line in sample) + page[end:]
            path.write_text(page, encoding="utf-8")

    def run_command(self, step):
        """Runs a Command, and returns its current sample."""
        for variable, meaning in OUTSIDE_DATA.items():
            if f"${variable}" in step.line and variable not in os.environ:
                self.skipTest(f"a sample needs outside data: set {variable} to {meaning}")
        done = self.sh(step.line.replace("scripts/wringer", "wringer").replace("FAILURE", self.failure))
        titles = re.findall(r"(?m)^✗ \S+-[0-9a-f]{6} .*", done.stdout)
        if titles:
            shown = [line for line in titles if any(matches(one, line) for one in step.sample if one != "...")]
            self.failure = (shown or titles)[0].split()[1]
        fails = any(line.startswith(("FAIL", "✗")) for line in step.sample)
        self.assertEqual(done.returncode, int(fails), done.stdout + done.stderr)
        sample = renewed(step.sample, done.stdout)
        if not os.environ.get("WR_REWRITE"):
            self.assertEqual(step.sample, sample, f"run this test with WR_REWRITE=1. The output is:\n{done.stdout}")
        return sample
