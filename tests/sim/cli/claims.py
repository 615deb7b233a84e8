"""Checks the sentences of a page against the history file of its run.

It shares no code with the program. Each function below is one kind of claim: a
pattern, and what the history must contain if a sentence matches it.
"""
import collections
import json
import re

WHO = r"(?P<who>[Cc]lient \d+|The preload|[Tt]he final check)"
TIME = r"-?\d+\.\d{3} s"
SEEN = r"(?:the tombstone |the stale value )?(?P<seen>v\d+|nothing|no value)"
ROLES = ("leader", "follower", "candidate", "learner", "peer")
NEVER = [float("inf")] * 2

CLAIMS = []


def claim(pattern):
    def register(function):
        CLAIMS.append((re.compile(pattern), function))
    return register


def tag(text):
    return 0 if text in ("nothing", "no value", "(not found)") else int(text[1:])


def moment(ns):
    return f"{'-' if ns < 0 else ''}{abs(ns) // 10**9}.{abs(ns) // 10**6 % 1000:03} s"


class History:
    def __init__(self, path):
        with open(path, encoding="utf-8") as file:
            self.lines = [json.loads(line) for line in file]
        self.ops = {line["op"]: line for line in self.of("op")}
        self.txns = {line["txn"]: line for line in self.of("txn")}
        self.on_key = collections.defaultdict(list)
        for op in self.ops.values():
            self.on_key[op.get("key")].append(op)

    def of(self, kind):
        return [line for line in self.lines if kind in line]

    def writer(self, version, key):
        """The operation or transaction that wrote this version of the key."""
        op = self.ops.get(version)
        if op:
            return op if op["key"] == key and op["kind"] != "get" else None
        txn = self.txns.get(version)
        return txn if txn and any(k["key"] == key for k in txn["keys"]) else None

    def reads(self, key, version):
        return [op for op in self.on_key[key]
                if op.get("saw", {}).get("tag") == version and not op.get("applied")]

    def roles(self, node):
        """(time, group, role, term); the role "down" is for all groups."""
        grouped = [(line["ns"], line["group"], line["role"], line.get("term", 0))
                   for line in self.of("role") if line["node"] == node]
        events = [(line["ns"], 0, line["node_event"], line.get("term", 0))
                  for line in self.of("node_event") if line["node"] == node and
                  (line["node_event"] == "down" or
                   (line["node_event"] in ROLES and not grouped))]
        return sorted(events + grouped, key=lambda event: event[0])

    def roles_at(self, node, ns):
        now = {}
        for at, group, role, term in self.roles(node):
            if at <= ns:
                now = {} if role == "down" else {**now, group: (role, term)}
        return now

    def groups_led(self, node, term):
        return {group for _, group, role, own in self.roles(node)
                if role == "leader" and own == int(term)}


def is_by(op, who):
    if who.lower().startswith("client"):
        return op["client"] == int(who.split()[1])
    return (op["call"][1] < 0) == (who == "The preload")


def returned(op):
    return op.get("return", NEVER) if op["outcome"] == "ok" else NEVER


def precedes(first, second):
    return returned(first)[0] < second["call"][0]


class Text:
    """Sentences that belong together. `at` is the time of a step, in us."""

    def __init__(self, history, words, at=None, names=None):
        self.history, self.words, self.at = history, words, at
        self.names = {} if names is None else names  # "T1": a transaction

    def is_now(self, ns):
        return self.at is None or abs(ns / 1000 - self.at) <= 1

    def is_step_of(self, op):
        ends = [op["call"][1], op.get("return", NEVER)[1], op.get("gave_up", NEVER[1])]
        return any(self.is_now(ns) for ns in ends) and self.answer_fits(op)

    def answer_fits(self, op):
        said = re.search(r"(\w\d+) (?:acknowledged it|served it)"
                         r"(?: as (\w+)(?: of term (\d+))?)?", self.words)
        if self.at is None or not said:
            return True
        if op["outcome"] != "ok" or op["node"] != said[1]:
            return False
        roles = self.history.roles_at(said[1], op["return"][1]).values()
        return not said[2] or set(roles) == {(said[2], int(said[3] or 0))} or (
            not said[3] and {role for role, _ in roles} == {said[2]})

    def false_claims(self, counts):
        for pattern, holds in CLAIMS:
            for match in pattern.finditer(self.words):
                counts[holds.__name__] += 1
                if not holds(self, self.history, match):
                    yield f"{holds.__name__}: {match[0]!r} in {self.words!r}"


# ---- versions ----

@claim(WHO + r" (?:writes|wrote) (?P<key>\S+) = v(?P<v>\d+)")
def a_client_wrote(text, history, m):
    op = history.writer(int(m["v"]), m["key"])
    return op and is_by(op, m["who"]) and text.is_step_of(op)


@claim(WHO + r" deletes (?P<key>[^\s.]+)")
def a_client_deleted(text, history, m):
    return any(op["kind"] == "delete" and is_by(op, m["who"]) and text.is_step_of(op)
               for op in history.on_key[m["key"]])


@claim(WHO + r" reads (?P<key>\S+) and gets " + SEEN)
def a_client_read(text, history, m):
    return any(is_by(op, m["who"]) and text.is_step_of(op)
               for op in history.reads(m["key"], tag(m["seen"])))


@claim(WHO + r"(?:'s| called) get (?P<key>\S+) -> (?:\(not found, deleted by )?(?P<seen>v\d+|\(not found\))")
def a_get_returned(_, history, m):
    return any(is_by(op, m["who"]) for op in history.reads(m["key"], tag(m["seen"])))


@claim(r"(?:put|cas) (?P<key>\S+) = v(?P<v>\d+)")
def a_put_has_this_version(_, history, m):
    return history.writer(int(m["v"]), m["key"])


@claim(r"appl(?:ies|ied) delete (?P<key>\S+) \(v(?P<v>\d+)\)")
def a_delete_has_this_version(_, history, m):
    return history.writer(int(m["v"]), m["key"])["kind"] == "delete"


@claim(r"last copy of (?P<key>\S+), with v(?P<v>\d+)")
def a_copy_had_this_version(text, history, m):
    return history.writer(int(m["v"]), m["key"])["call"][1] / 1000 <= text.at


@claim(r"returns the stale version v(?P<old>\d+) for (?P<key>[^\s,]+),.*It had stored (?:the tombstone )?v(?P<v>\d+)")
def an_engine_had_both_versions(_, history, m):
    old, new = (history.writer(int(m[name]), m["key"]) for name in ("old", "v"))
    return old["witness"][:2] < new["witness"][:2]


@claim(r"(?:stores|purges|keeps) (?P<gone>the tombstone )?v(?P<v>\d+) of (?P<key>[^\s.]+)")
def a_node_stored(text, history, m):
    op = history.ops.get(int(m["v"]))
    if op is None:  # changes of counters and sets are not in the history
        return "/" in m["key"]
    return (op["key"] == m["key"] and (op["kind"] == "delete") == bool(m["gone"]) and
            op["call"][1] / 1000 <= text.at + 1)


@claim(r"At the end, (?P<node>n\d+) holds (?P<seen>v\d+|no value) for (?P<key>[^\s,]+), "
       r"but (?P<other>n\d+) holds (?P<theirs>v\d+|no value)")
def replicas_differ(_, history, m):
    held = {line["holds"]: line["tag"] for line in history.of("holds")
            if line["key"] == m["key"] and line["found"]}
    return (held.get(m["node"], 0), held.get(m["other"], 0)) == (
        tag(m["seen"]), tag(m["theirs"]))


# ---- order ----

@claim(WHO + r" (?:wrote (?P<key>\S+) = v(?P<v>\d+)|deleted (?P<gone>\S+)), and (?P<node>\w+) \w+ it\. "
       r"Later, (?P<reader>client \d+|the final check) read (?:\S+ and found )?" + SEEN)
def a_later_read_was_older(_, history, m):
    key = m["key"] or m["gone"]
    older = history.writer(tag(m["seen"]), key)
    writes = [op for op in history.on_key[key]
              if is_by(op, m["who"]) and op.get("node") == m["node"] and
              (op["op"] == int(m["v"]) if m["v"] else op["kind"] == "delete")]
    return any(is_by(read, m["reader"]) and precedes(write, read) and
               (tag(m["seen"]) == 0 or precedes(older, write))
               for write in writes for read in history.reads(key, tag(m["seen"])))


@claim(r"reads (?P<key>\S+) and gets (?P<seen>v\d+), a stale value")
def a_value_was_old(text, history, m):
    older = history.writer(tag(m["seen"]), m["key"])
    return any(write["kind"] != "get" and precedes(older, write) and precedes(write, read)
               for read in history.reads(m["key"], tag(m["seen"]))
               if text.is_now(read["return"][1]) for write in history.on_key[m["key"]])


@claim(r"v(?P<newer>\d+) was written after v(?P<older>\d+)")
def a_write_came_later(_, history, m):
    return precedes(history.ops[int(m["older"])], history.ops[int(m["newer"])])


@claim(r"called at (?P<at>" + TIME + r") and served.*; v(?P<v>\d+) was never seen again")
def a_version_was_not_seen_again(_, history, m):
    write = history.ops[int(m["v"])]
    return all(read["call"][1] < float(m["at"][:-2]) * 1e9 + 1e6
               for read in history.reads(write["key"], write["op"]))


@claim(r"v(?P<v>\d+) was not lost: (?P<who>client \d+) saw it at (?P<at>" + TIME + ")")
def a_version_was_seen_again(_, history, m):
    version = int(m["v"])
    return any(is_by(op, m["who"]) and moment(returned(op)[1]) == m["at"]
               for op in history.on_key[history.ops[version]["key"]]
               if op["outcome"] == "ok" and
               version in (op.get("saw", {}).get("tag"), op.get("expected")))


# ---- leaders ----

@claim(r"^(?P<node>\w\d+) becomes leader, term (?P<term>\d+)")
def a_node_became_leader(text, history, m):
    return any(role == "leader" and term == int(m["term"]) and text.is_now(at)
               for at, _, role, term in history.roles(m["node"]))


@claim(r"^(?P<node>\w\d+) leads group (?P<groups>\d+(?:, \d+)*)")
def a_node_led_groups(text, history, m):
    roles = history.roles_at(m["node"], text.at * 1000 + 1000)
    return all(roles[int(group)][0] == "leader" for group in m["groups"].split(", "))


@claim(r"(?P<node>n\d+) became leader")
def a_node_was_elected(_, history, m):
    return any(role == "leader" for _, _, role, _ in history.roles(m["node"]))


@claim(r"(?P<node>n\d+) \(leader, term (?P<term>\d+)\)")
def a_node_led_a_term(_, history, m):
    return history.groups_led(m["node"], m["term"])


@claim(r"(?P<node>n\d+) creates entry \d+ of term (?P<term>\d+)")
def a_leader_created_an_entry(_, history, m):
    return history.groups_led(m["node"], m["term"])


@claim(r"were leader at the same time: (\w+) \(term (\d+)\) and (\w+) \(term (\d+)\)")
def two_nodes_led_one_group(_, history, m):
    return history.groups_led(m[1], m[2]) & history.groups_led(m[3], m[4])


# ---- transactions ----

def access(txn, key):
    return next((one for one in txn["keys"] if one["key"] == key), {})


@claim(r"(?P<name>T\d): (?P<who>client \d+), (?P<call>" + TIME + ") to (?P<end>" + TIME +
       r")[^:]*: (?P<steps>(?:(?:read|write) \S+ = \w+(?:, )?)+)")
def a_transaction_ran(text, history, m):
    steps = re.findall(r"(read|write) (\S+) = (\w+)", m["steps"])
    for txn in history.txns.values():
        if (is_by(txn, m["who"]) and moment(txn["call"][1]) == m["call"] and
                moment(txn.get("return", [0, txn.get("gave_up", 0)])[1]) == m["end"] and
                all(tag(value) == (access(txn, key).get("saw") if kind == "read" else txn["txn"])
                    for kind, key, value in steps)):
            text.names[m["name"]] = txn
            return True
    return False


@claim(r"(?P<a>T\d) (?P<did>read|wrote) (?P<key>\S+) = (?P<seen>\w+), which (?P<b>T\d) replaced with v(?P<v>\d+)")
def a_transaction_replaced(text, _, m):
    first, second = text.names[m["a"]], text.names[m["b"]]
    own = access(first, m["key"]).get("saw") if m["did"] == "read" else first["txn"]
    return (own == tag(m["seen"]) == access(second, m["key"]).get("replaced") and
            second["txn"] == int(m["v"]))


@claim(r"(?P<a>T\d) read (?P<key>\S+) = v(?P<v>\d+), which (?P<b>T\d) wrote")
def a_transaction_read_a_write(text, _, m):
    return access(text.names[m["a"]], m["key"])["saw"] == int(m["v"]) == text.names[m["b"]]["txn"]


@claim(r"T1 and T2 both replaced (?P<key>\S+) = (?P<seen>\w+), and both were acknowledged")
def two_transactions_replaced(text, _, m):
    return all(access(text.names[name], m["key"])["replaced"] == tag(m["seen"]) and
               text.names[name]["outcome"] == "ok" for name in ("T1", "T2"))


@claim(r"(?P<b>T\d) began after (?P<a>T\d) had returned|began (?P<d>T\d) after (?P<c>T\d) had returned")
def a_transaction_began_later(text, _, m):
    return precedes(text.names[m["a"] or m["c"]], text.names[m["b"] or m["d"]])


@claim(r"transaction v(?P<v>\d+) of (?P<who>client \d+)")
def a_transaction_has_this_client(text, history, m):
    txn = history.txns[int(m["v"])]
    return is_by(txn, m["who"]) and (text.at is None or txn["call"][1] / 1000 <= text.at + 1)


def false_claims(page, history, counts):
    """`page` is the data of a page. Counts the checked claims by their kind."""
    groups = [[(page["what"], None), (page["why"], None)]]
    groups += [[(sentence, None) for sentence in check["proof"]] for check in page["checks"]]
    groups += [[(f"{step['text']} {step['detail']}", step["t"]) for step in story["steps"]]
               for story in page["stories"]]
    for group in groups:
        names = {}
        for words, at in group:
            yield from Text(history, words, at, names).false_claims(counts)
    starts = {line["fault"]: line["start"] for line in history.of("fault")}
    for story in page["stories"]:
        for step in story["steps"]:
            if "fault" in step and not Text(history, "", step["t"]).is_now(
                    starts[page["faults"][step["fault"]]["id"]]):
                yield f"the time of a fault: {step}"
