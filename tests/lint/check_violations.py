"""A scenario may name a violation only if something can find it.

`expect.violation` of a name that nothing produces could never come true, and
would be refused too late. So the names in sim/scenario/names.cc and
sim/scenario/rules/rules.def are compared with the code that finds violations, in both
directions:

* every name is written somewhere as what is found, or its rule is judged;
* every kind of finding that the checkers and oracles write has a name.

Comments do not count, and neither do the lists themselves. docs/reference/rules.md
must name every waiver, and every rule of liveness.
"""
import re

import lint_util

NAMES = "sim/scenario/names.cc"
RULES = "sim/scenario/rules/rules.def"
WAIVERS = "sim/scenario/rules/waivers.def"
GUIDE = "docs/reference/rules.md"
ROW = re.compile(r'WR_RULE\((\w+), (\w+), "([^"]+)"')
WAIVER = re.compile(r'WR_WAIVER\(\w+, "([^"]+)"')
LISTED = re.compile(r'"((?:safety|engine|liveness|expectation|crash)/[a-z-]+)"')
# These directories write whole ids, such as "safety/lost-ack".
WHOLE_FOLDERS = ("sim/cli", "sim/campaign", "sim/triage", "sim/verdict")
# These name a rule by its enumerator.
JUDGE_FOLDERS = ("sim/systems/kv", "sim/systems/library", "sim/harness", "sim/verdict")
# The text before an id that the code reports, and does not only compare with.
MADE = re.compile(r"(?:\bAdd\(|[^=!<>]=|\?|:)\s*$")
# Kinds of findings are enumerators, which KINDS names. A violation is "safety/" and that name.
KINDS = "reports/check/finding_kinds.def"
KIND_ROW = re.compile(r'WR_FINDING_KIND\((\w+), "([^"]+)"')
KIND_FOLDERS = ("reports/check", "reports/exchanges", "reports/transactions", "sim/systems/kv/oracle",
                "sim/systems/kv/verdict", "sim/verdict")
KIND = re.compile(r"(?:[^=!]=|[?:({,])\s*(?:reports::)?FindingKind::(\w+)")
# Only `wringer check` reads these, so no scenario can expect what they find.
FOREIGN = ("reports/transactions/collections.cc", "reports/transactions/levels.cc")
RULE = re.compile(r'\bAdd(?:\(|At\(\s*[\w.]+,|About\(\s*\{[^{}]*\},)\s*[\w.]+,\s*"([a-z-]+)"')


def matches(root, name, pattern):
    """(match, (file, line)) for each match in the file, if that exists."""
    path = root / name
    text = lint_util.strip_comments(lint_util.read(path)) if path.exists() else ""
    return [(match, (path, lint_util.line_of(text, match.start())))
            for match in pattern.finditer(text)]


def listed(root):
    """name -> (file, line) of its list."""
    names = {match[1]: place for match, place in matches(root, NAMES, LISTED)}
    names.update((row[3], place) for row, place in matches(root, RULES, ROW)
                 if row[2] not in ("kChecker", "kValidity"))
    return names


def unexplained(root):
    """(name, place) of the waivers and liveness rules that the guide lacks."""
    guide = lint_util.read(root / GUIDE) if (root / GUIDE).exists() else ""
    names = [(row[1], place) for row, place in matches(root, WAIVERS, WAIVER)]
    names += [(row[3], place) for row, place in matches(root, RULES, ROW)
              if row[2] == "kLiveness"]
    return [(name, place) for name, place in names if f"`{name}`" not in guide]


def produced(root, names):
    """id -> (file, line), of everything that the code writes as found."""
    found = {}

    def note(name, path, text, match):
        found.setdefault(name, (path, lint_util.line_of(text, match.start())))

    for path in lint_util.code_files(root, WHOLE_FOLDERS):
        text = lint_util.strip_comments(lint_util.read(path))
        for match in LISTED.finditer(text):
            if MADE.search(text[max(0, match.start() - 40):match.start()]):
                note(match[1], path, text, match)
    judged = {row[1]: row[3] for row, _ in matches(root, RULES, ROW)
              if row[2] not in ("kOracle", "kValidity")}
    for path in lint_util.code_files(root, JUDGE_FOLDERS):
        text = lint_util.strip_comments(lint_util.read(path))
        for match in re.finditer(r"\bRule::(\w+)", text):
            if judged.get(match[1]) in names:
                note(judged[match[1]], path, text, match)
    kinds = {row[1]: row[2] for row, _ in matches(root, KINDS, KIND_ROW)}
    for path in lint_util.code_files(root, KIND_FOLDERS):
        text = lint_util.strip_comments(lint_util.read(path))
        for match in RULE.finditer(text) if "oracle" in path.relative_to(root).parts else ():
            note("safety/" + match[1], path, text, match)
        for match in KIND.finditer(text) if path.relative_to(root).as_posix() not in FOREIGN else ():
            note("safety/" + kinds[match[1]], path, text, match)
    return found


def main():
    arguments = lint_util.parse_root(__doc__)
    findings = lint_util.Findings(arguments.root)
    if not (arguments.root / NAMES).exists():
        return findings.finish("no list of violations here")
    names = listed(arguments.root)
    made = produced(arguments.root, names)
    if not names:
        findings.add(arguments.root / NAMES, 0, "no list of violations found")
    for name, place in unexplained(arguments.root):
        findings.add(*place, f"{GUIDE} does not explain {name}")
    for name, place in names.items():
        if name not in made:
            findings.add(*place,
                         f"nothing finds {name}; a scenario that expects it "
                         "could never pass")
    for name, (path, line) in made.items():
        if name not in names and name != "expectation/not-seen":
            findings.add(path, line, f"{name} is not in {NAMES} or {RULES}, "
                         "so no scenario can expect it")
    return findings.finish(f"{len(names)} violations, each one found somewhere")


if __name__ == "__main__":
    lint_util.run(main)
