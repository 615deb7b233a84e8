"""The usual mistakes of scenarios/course, as edits of our solutions.

course_test.py demands that one of the grader's seeds shows each, in the words of the course.
"""
import collections
import importlib.util
import pathlib
import random
import shutil

COURSE = pathlib.Path(__file__).resolve().parents[3] / "scenarios" / "course"
PROGRAMS = {1: "echo.py", 2: "broadcast.py", 3: "counter.py", 4: "backups.py", 5: "wal.py", 6: "raft.py"}

_spec = importlib.util.spec_from_file_location("grade", COURSE / "grade.py")
grade = importlib.util.module_from_spec(_spec)
_spec.loader.exec_module(grade)

# `trial` counts from 0. The report must match all regular expressions of `words`.
Mistake = collections.namedtuple("Mistake", "step old new trial words")
MISTAKES = {
    "a print": Mistake(
        1, "    node.reply(", '    print("got one", flush=True)\n    node.reply(', 0,
        ["safety/malformed-message", "stdout: got one", "not JSON"]),
    "another payload": Mistake(
        1, 'echo=request["echo"]', 'echo="hello"', 0,
        ["safety/wrong-echo", r"c1 sent `echo echo \"Please echo 1\"` to n1"]),
    "gossip is sent once": Mistake(
        2, "values=sorted(missing))\n", "values=sorted(missing))\n            missing.clear()\n", 1,
        ["safety/lost-ack", r"sent `broadcast message (\d+)`.*final read does not contain \1\."]),
    "a message for each value": Mistake(
        2, 'if missing:\n            node.send(neighbour, "gossip", values=sorted(missing))',
        'for value in sorted(missing):\n            node.send(neighbour, "gossip", values=[value])', 0,
        ["expectation/exercise-limits", "messages per operation; the limit is 6"]),
    "a merge that adds": Mistake(
        3, "max(counts.get(name, 0), count)", "min(counts.get(name, 0) + count, 10**6)", 0,
        ["safety/wrong-sum", "sent `add delta", "sent `read`"]),
    "the maximum of a number that shrinks": Mistake(
        3, '("-" if request["delta"] < 0 else "+")\n    counts[name] = counts.get(name, 0) + abs(request["delta"])',
        '"+"\n    counts[name] = counts.get(name, 0) + request["delta"]', 0,
        ["safety/wrong-sum"]),
    "a reply before the backups have the write": Mistake(
        4, "    waiting.append((stamp[1], request, execute(data, request)))",
        '    if request["type"] != "read":\n        return node.reply(request, **execute(data, request))\n'
        "    waiting.append((stamp[1], request, execute(data, request)))", 1,
        ["safety/non-linearizable", "is paused", "becomes leader", r"returned `(write|cas)_ok`"]),
    "a read that does not wait": Mistake(
        4, "    stamp[1] += 1\n",
        '    if request["type"] == "read":\n        return node.reply(request, **execute(data, request))\n'
        "    stamp[1] += 1\n", 1,
        ["safety/non-linearizable", "becomes leader", "returned `read_ok"]),
    "no takeover": Mistake(
        4, "        change([])", "        pass", 2, ["expectation/exercise-limits", "of the requests were served"]),
    "waiting requests are refused": Mistake(
        4, "        waiting.clear()\n",
        '        for _, request, _ in waiting:\n            node.refuse(request, UNAVAILABLE, "deposed")\n        waiting.clear()\n', 4,
        ["safety/(dirty-read|wrong-refusal)"]),
    "recovery reads only the beginning": Mistake(
        5, "for line in file:", "for line in file.readlines(65536):", 3, ["safety/non-linearizable"]),
    "a silent backup stays": Mistake(
        4, 'if wanted != config["backups"]:', "if False:", 3, ["expectation/exercise-limits", "availability too low"]),
    "the service keeps the data": Mistake(
        4, "    stamp[1] += 1\n", '    stamp[1] += 1\n    node.call("lin-kv", "write", lambda _: None, key="data", value=data)\n', 1,
        ["too many writes to services"]),
    "only the newline is checked": Mistake(
        5, ' or line[:8] != checksum(line[8:-1]):', ":", 1, ["liveness/halt", "DecodeError"]),
    "recovery writes the log anew": Mistake(
        5, "        os.ftruncate(self.file, end)\n",
        '        good = open(path, "rb").read()[:end]\n        os.ftruncate(self.file, 0)\n        os.write(self.file, good)\n', 2,
        ["safety/non-linearizable", "n1 loses power"]),
    "no sync": Mistake(
        5, "        os.fdatasync(self.file)", "", 0, ["safety/non-linearizable", "n1 loses power"]),
    "no sync of the directory": Mistake(
        5, "        os.fsync(folder)", "        pass", 0, ["safety/non-linearizable", "n1 loses power"]),
    "no checksum": Mistake(
        5, 'if not line.endswith(b"\\n") or line[:8] != checksum(line[8:-1]):', "if False:", 0,
        ["liveness/halt", "json"]),
    "a torn record stays": Mistake(
        5, "        os.ftruncate(self.file, end)\n", "", 0, ["safety/non-linearizable", "n1 loses power"]),
    "a vote that is not synced": Mistake(
        6, "        self.disk.sync()  # before anybody hears of the vote\n", "", 2,
        ["safety/disagreement", r"the vote of n\d in term \d+ has conflicting values", "loses? power",
         "first incorrect step .* synced before it was announced"]),
    "a vote that is not recovered": Mistake(
        6, 'self.term, self.voted_for = record["term"], record["voted_for"]', 'self.term = record["term"]', 6,
        ["safety/disagreement", "first incorrect step .* has already voted for .* is it recovered"]),
    "a truncation that is not recovered": Mistake(
        6, 'self.entries[record["index"]:] = record["entries"]', 'self.entries += record["entries"]', 7,
        ["safety/disagreement", "the committed entry at index"]),
    "a vote that counts twice": Mistake(
        6, "self.votes.add(voter)", "self.votes.add((voter, len(self.votes)))", 8,
        ["the leader of term \\d+ has conflicting values", "Rule: a leader needs granted votes"]),
    "a commit of an older term": Mistake(
        6, 'if self.entries[index]["term"] == self.term:', "if True:", 3,
        ["safety/disagreement", r"the committed entry at index \d+ has conflicting values",
         r"the leader of term (\d+) commits up to an entry of term (?!\1\b)", "Rule: a leader counts replicas only for entries of its own"]),
    "a stale leader that reads": Mistake(
        6, "        # A read goes through the log too: that proves that this node still leads.\n",
        '        if request["type"] == "read" and self.entries[self.applied]["term"] == self.term:\n'
        "            return node.reply(request, **execute(self.data, request))\n", 4,
        ["safety/non-linearizable", "becomes leader", "returned `read_ok", "Rule: a leader responds to a write or a read only"]),
    "entries that are not synced": Mistake(
        6, "        self.disk.sync()  # before the entries count for a majority\n", "", 2,
        ["safety/disagreement", "the committed entry at index", "loses? power", "first incorrect step .* the entry synced"]),
    "a late message cuts the log": Mistake(
        6, 'if index > self.last_index() or self.entries[index]["term"] != entry["term"]:', "if True:", 5,
        ["safety/|liveness/halt", "did it delete the later entries", r"Triggering message: .* `append_entries`"]),
    "a vote for a log that is behind": Mistake(
        6, " and up_to_date\n", "\n", 3, ["liveness/unserved|the committed entry at index",
                                         "Rule: a node votes only for a log", "received `request_vote`"]),
}

# The seed that showed a mistake last time, if it is not 1. It is tried first.
LIKELY_SEEDS = {
    "a reply before the backups have the write": 3,
    "waiting requests are refused": 4,
    "only the newline is checked": 7,
    "recovery writes the log anew": 4,
    "no sync": 3,
    "no checksum": 15,
    "a torn record stays": 7,
    "a stale leader that reads": 4,
}


def edited(folder, program, old, new):
    """Copies our solutions into `folder`, and returns the path of the edited program."""
    for source in (COURSE / "solutions").glob("*.py"):
        shutil.copy(source, folder)
    path = pathlib.Path(folder, program)
    text = path.read_text(encoding="utf-8")
    assert text.count(old) == 1, f"{program} must have this text once: {old}"
    path.write_text(text.replace(old, new), encoding="utf-8")
    return path


def planted(folder, mistake):
    return edited(folder, PROGRAMS[mistake.step], mistake.old, mistake.new)


def trial_of(step, trial):
    """The number of seeds, and a function from a seed to its options."""
    runs, _, options = list(grade.STEPS[step].values())[trial]
    return runs, lambda seed: options(random.Random(seed))
