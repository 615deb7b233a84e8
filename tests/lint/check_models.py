"""Only sim/systems/kv/design tells replication models apart, and it forgets none.

A `default:` or an `if` on a model somewhere in sim/ would judge a new model by
the rules of another one, without a word from the compiler. So:

* outside sim/systems/kv/design no code of sim/ compares a ReplicationModel or switches on
  it; it asks a question of sim/systems/kv/design/design.h. Choosing a model is free;
* no switch on a ReplicationModel has a `default:`: the compiler then names the
  switches that lack a new model;
* no code of sim/ compares the name of a storage engine with a literal, or
  switches on an engine: what differs between engines is up to the engine.
"""
import re

import lint_util

HOME = "sim/systems/kv/design/"
MODEL = r"(?:\w+::)*ReplicationModel::k\w+"
TOLD_APART = re.compile(
    rf"\bcase\s+{MODEL}|[!=]=\s*{MODEL}|{MODEL}\s*[!=]=")
ALIAS = re.compile(r"\busing\s+\w+\s*=\s*(?:\w+::)*ReplicationModel\s*;")
SWITCH = re.compile(r"\bswitch\s*\(([^;{}]*)\)\s*\{")
ENGINE = re.compile(r'\bengine\s*[!=]=\s*"')


def block(code, open_at):
    """The text from the '{' at `open_at` to its '}'."""
    depth = 0
    for i in range(open_at, len(code)):
        depth += (code[i] == "{") - (code[i] == "}")
        if depth == 0:
            return code[open_at:i + 1]
    return code[open_at:]


def own_cases(code, open_at):
    """The block of a switch without the switches inside it."""
    body = block(code, open_at)[1:]
    while inner := SWITCH.search(body):
        start = inner.end() - 1
        body = body[:inner.start()] + body[start + len(block(body, start)):]
    return body


def find(name, text):
    """(offset, what, instead) of every finding in one file."""
    code = lint_util.strip(text)
    if not name.startswith(HOME):
        for pattern in (TOLD_APART, ALIAS):
            for match in pattern.finditer(code):
                yield (match.start(), "replication models are told apart here",
                       "ask a question of sim/systems/kv/design/design.h")
    for match in SWITCH.finditer(code):
        body = own_cases(code, match.end() - 1)
        if re.search(rf"\bcase\s+{MODEL}", body) and "default:" in body:
            yield (match.start(), "a switch on a replication model has a "
                   "`default:`", "write a case for each model")
    for match in ENGINE.finditer(lint_util.strip_comments(text)):
        yield (match.start(), "a storage engine is told apart by its name",
               "let the engine or its options say what differs")


def main():
    root = lint_util.parse_root(__doc__).root
    findings = lint_util.Findings(root)
    files = lint_util.code_files(root, ["sim"])
    for file in files:
        text = lint_util.read(file)
        name = file.relative_to(root).as_posix()
        for offset, what, instead in find(name, text):
            findings.add(file, lint_util.line_of(text, offset), f"{what}; {instead}")
    return findings.finish(f"replication models, {len(files)} files")


if __name__ == "__main__":
    lint_util.run(main)
