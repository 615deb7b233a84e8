"""Small histories for which `wringer check` once gave a wrong verdict.

Usage: histories_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import collections
import datetime
import json
import pathlib
import random
import re
import sys
import unittest

import test_util

PASS, FAIL, REFUSED, INCONCLUSIVE = 0, 1, 2, 4
REGISTER = ("--model", "cas-register")
BYTES = "0000000000000001"
PUT = ("op", {"kind": "put", "key": "x", "value": BYTES})
GET = ("op", {"kind": "get", "key": "x", "saw": {"found": True, "value": BYTES}})


def edn(*operations):
    """Each operation is (function, value of the call, value of the answer)."""
    return "".join(f"{{:process 0 :type :invoke :f :{f} :value {call}}}\n"
                   f"{{:process 0 :type :ok :f :{f} :value {answer}}}\n"
                   for f, call, answer in operations)


def jepsen_json(*operations):
    return "".join(json.dumps({"process": 0, "type": kind, "f": f, "value": value}) + "\n"
                   for f, call, answer in operations
                   for kind, value in (("invoke", call), ("ok", answer)))


def own(*records):
    """A history of Wringer in which each record returns before the next call."""
    lines = [{"format": "wringer-history-5"}]
    for i, (kind, fields) in enumerate(records, 1):
        lines.append({kind: i, "client": i, "call": [i * 10] * 2, "outcome": "ok",
                      "return": [i * 10 + 5] * 2, **fields})
    return "".join(json.dumps(line, separators=(",", ":")) + "\n" for line in lines)


class Histories(test_util.InScratch):
    def expect(self, code, text, *flags, says=""):
        done = test_util.wringer("check", self.write("history", text), *flags)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        self.assertIn(says, " ".join((done.stdout + done.stderr).split()))

    def test_read_with_found_false_is_treated_as_absent_regardless_of_its_value(self):
        absent = ("read", "nil", "0 :found false")
        self.expect(FAIL, edn(("write", 0, 0), absent), *REGISTER)
        self.expect(PASS, edn(absent, ("write", 1, 1), ("read", "nil", 1)), *REGISTER)

    def test_cas_from_nil_is_not_parsed_as_a_key_value_pair(self):
        first, second = "[nil [1 2]]", "[[1 2] [3 4]]"
        self.expect(PASS, edn(("cas", first, first), ("cas", second, second)), *REGISTER)

    def test_json_history_accepts_null_and_object_values(self):
        self.expect(PASS, jepsen_json(("write", 1, "ok"), ("write", None, "ok"),
                                      ("cas", [None, 2], "ok")), *REGISTER)
        self.expect(PASS, jepsen_json(("read", None, {"a": 1}), ("write", 1, 1), ("read", None, 1)),
                    *REGISTER, "--initial", '{"a":1}')

    def test_transaction_response_that_differs_from_its_invocation_is_rejected(self):
        append = "[[:append :x 1]]"
        self.expect(REFUSED, edn(("txn", append, "[[:r :x []]]")), says="is missing a write")
        self.expect(REFUSED, edn(("txn", append, f"{append} :key 1")), says="different :key")
        self.expect(REFUSED, edn(("txn", "[[:write :x 1]]", "[[:write :x nil]]")),
                    "--model", "multi-register", says="that was called")

    def test_bank_check_fails_if_an_account_appears_or_a_funded_one_disappears(self):
        bank = ("--model", "bank", "--initial", "100")
        first = ("read", "nil", "{0 50, 1 50}")
        foreign = edn(first, ("read", "nil", "{0 50, 9 50}"))
        self.expect(FAIL, foreign, *bank, says="Account 1 is missing")
        self.expect(FAIL, foreign, *bank, "-v", says="Account 9 is not in the first read")
        self.expect(FAIL, edn(first, ("read", "nil", "{0 50, 1 50, 9 0}")), *bank)
        # Some tests delete the row of an empty account.
        for amount, code in (50, PASS), (5, FAIL):
            transfer = f"{{:from 1 :to 0 :amount {amount}}}"
            self.expect(code, edn(first, ("transfer", transfer, transfer),
                                  ("read", "nil", "{0 100}")), *bank)
        transfer = {"from": 0, "to": 1, "amount": 5}
        self.expect(PASS, jepsen_json(("read", None, {0: 100}), ("transfer", transfer, transfer),
                                      ("read", None, {0: 95, 1: 5})), *bank, says="assumed to be empty")

    def test_transactions_can_be_scoped_to_independent_keys(self):
        for model, write, seen, other in (("list-append", "append", "[1]", "[]"),
                                          ("rw-register", "w", "1", "nil"),
                                          ("multi-register", "w", "1", "nil")):
            def history(key, value, write=write, seen=seen):
                steps = f"[7 [[:{write} 1 1]]]"
                return edn(("txn", steps, steps),
                           ("txn", f"[{key} [[:r 1 nil]]]", f"[{key} [[:r 1 {value}]]]"),
                           ("txn", "[7 [[:r 1 nil]]]", f"[7 [[:r 1 {seen}]]]"))
            with self.subTest(model):
                flags = ("--model", model)
                if model == "multi-register":
                    flags += ("--nil-reads", "absent")
                self.expect(PASS, history(7, seen), *flags)
                self.expect(FAIL, history(7, other), *flags)
                self.expect(PASS, history(8, other), *flags)  # keys share no data
        self.expect(REFUSED, edn(("txn", "[7 [[:append 1 1]]]", "[8 [[:append 1 1]]]")))

    def test_violation_that_depends_on_an_assumed_initial_value_is_inconclusive(self):
        zero = [("read", "nil", 0), ("write", 4, 4), ("read", "nil", 4)]
        self.expect(INCONCLUSIVE, edn(*zero), *REGISTER, says="started as 0: --initial 0")
        self.expect(PASS, edn(*zero), *REGISTER, "--initial", "0")
        self.expect(FAIL, edn(*zero), *REGISTER, "--initial", "nil")
        self.expect(INCONCLUSIVE, edn(*zero, ("write", 0, 0), ("write", 4, 4)), *REGISTER)
        self.expect(INCONCLUSIVE, edn(("cas", "[0 1]", "[0 1]")), *REGISTER)
        self.expect(INCONCLUSIVE, edn(("get", 'nil :key "k"', '"a" :key "k"')), "--model", "kv")
        self.expect(INCONCLUSIVE, edn(("txn", "[[:r :x nil]]", "[[:r :x 100]]")),
                    "--model", "multi-register", says="--initial 100")
        counter = [("read", "nil", 5), ("add", 1, 1)]
        self.expect(INCONCLUSIVE, edn(*counter, ("read", "nil", 6)), "--model", "counter",
                    says="--initial 5")
        self.expect(FAIL, edn(*counter, ("read", "nil", 5)), "--model", "counter")

    def test_verdict_line_states_the_type_of_anomaly(self):
        adds = [("add", 1, 1), ("add", 2, 2)]
        self.expect(FAIL, edn(*adds, ("read", "nil", 7)), "--model", "counter", says="FAIL impossible counter value")
        self.expect(FAIL, edn(*adds, ("read", "nil", 1)), "--model", "counter", says="FAIL stale read")

    def test_mutex_violation_is_explained_in_terms_of_lock_ownership(self):
        self.expect(FAIL, edn(("acquire", "nil", "nil"), ("acquire", "nil", "nil")), "--model", "mutex",
                    says="should not have succeeded: the lock was held.")

    def test_violation_that_holds_for_every_initial_value_is_reported(self):
        stale = edn(("read", "nil", 0), ("write", 4, 4), ("read", "nil", 0))
        self.expect(FAIL, stale, *REGISTER, says="should have seen 4")
        self.expect(FAIL, edn(("write", 4, 4), ("read", "nil", 0)), *REGISTER)
        self.expect(FAIL, edn(("read", "nil", 0), ("read", "nil", 1)), *REGISTER)
        # More keys than a result keeps findings, each with its own initial value.
        keys = [("read", f"[{key} nil]", f"[{key} {key}]") for key in range(40)]
        self.expect(INCONCLUSIVE, edn(*keys), *REGISTER, says="a different value for each key")
        self.expect(FAIL, edn(*keys, ("write", "[39 4]", "[39 4]"), keys[39]), *REGISTER,
                    says="should have seen 4")

    def test_key_used_both_inside_and_outside_transactions_is_rejected(self):
        read = ("txn", {"groups": 1, "attempts": 1, "keys": [{"key": "x", "saw": 0}]})
        self.expect(REFUSED, own(PUT, read), says="inside and outside")

    def test_cas_may_fail_on_a_different_version_with_the_same_value(self):
        cas = {**PUT[1], "kind": "cas", "expected": 1, "applied": False,
               "saw": {"found": True, "value": BYTES, "tag": 2}}
        self.expect(PASS, own(PUT, PUT, ("op", cas), GET))

    def test_the_headline_of_the_report_states_the_failure(self):
        history = jepsen_json(("add", 1, 1), ("add", 2, 2), ("read", None, [1, 7]))
        page = self.path("report.html")
        self.expect(FAIL, history, "--model", "set", "--html", page, says="1 more example")
        with open(page, encoding="utf-8") as file:
            self.assertIn("<h1>Check failed: element lost</h1>", file.read())

    def test_html_report_plots_the_latency_of_each_call(self):
        # Calls of 1 ms and of 100 ms, and one without a response.
        events = [(i * 10**9 + delay, kind) for i in range(30) for delay, kind in (
            (0, "invoke"), (10**8 if i % 2 else 10**6, "ok" if i < 29 else "info"))]
        history = "".join(f"{{:process 0 :type :{kind} :f :write :value 1 :time {at}}}\n" for at, kind in events)
        history += "{:process 1 :type :invoke :f :read :time 40000000000}\n{:process 1 :type :ok :f :read :value 1 :time 40001000000}\n"
        self.expect(PASS, history, *REGISTER, "--html", self.path("report.html"))
        page = pathlib.Path(self.path("report.html")).read_text(encoding="utf-8")

        def heights(kind):
            return collections.Counter(re.findall(r"M\d+ (\d+)h0", re.search(f'class="{kind}" d="([^"]*)"', page)[1]))
        self.assertEqual(sorted(heights("dots").values()), [14, 16])
        self.assertEqual(list(heights("dots bad").values()), [1])

    def test_read_inside_redis_multi_is_accepted_without_a_writer_id(self):
        self.expect(PASS, own(
            ("op", {**PUT[1], "witness": [1, 1, 1]}),
            ("op", {**GET[1], "witness": [1, 1, 2], "client": 1, "call": [11, 10]})))

    def test_history_that_passes_with_only_one_meaning_of_nil_is_inconclusive(self):
        written = [("write", 1, 1), ("read", "nil", 1)]
        nil = ("read", "nil", "nil")
        self.expect(INCONCLUSIVE, edn(*written, nil), *REGISTER, says="with --nil-reads absent the history FAILS")
        self.expect(INCONCLUSIVE, edn(*written, nil), *REGISTER, "--json", says='"passed":false')
        self.expect(FAIL, edn(*written, nil), *REGISTER, "--nil-reads", "absent")
        self.expect(PASS, edn(*written, nil), *REGISTER, "--nil-reads", "any")
        self.expect(PASS, edn(nil, *written), *REGISTER)
        txns = [("txn", "[[:w :x 1]]", "[[:w :x 1]]"), *(("txn", "[[:r :x nil]]", f"[[:r :x {v}]]") for v in (1, "nil"))]
        self.expect(INCONCLUSIVE, edn(*txns), "--model", "multi-register", says="--nil-reads")

    def test_queue_must_be_emptied_by_a_drain_or_by_dequeues(self):
        queue = ("--model", "queue")
        one_left = [("enqueue", 1, 1), ("enqueue", 2, 2), ("dequeue", "nil", 1)]
        empty, second = ("dequeue", "nil", "nil"), ("dequeue", "nil", 2)
        self.expect(FAIL, edn(*one_left, empty), *queue, says="2 was enqueued but never dequeued")
        self.expect(INCONCLUSIVE, edn(*one_left), *queue, says="drain the queue")
        self.expect(PASS, edn(*one_left, second), *queue)
        self.expect(PASS, edn(*one_left, empty, second), *queue)
        self.expect(INCONCLUSIVE, edn(*one_left, ("drain", "nil", "[2]"), ("enqueue", 3, 3)), *queue)

    def test_writes_whose_loss_could_not_show_are_inconclusive(self):
        self.expect(INCONCLUSIVE, edn(("read", "nil", "nil :found false"), ("write", 1, 1)), *REGISTER)
        self.expect(INCONCLUSIVE, edn(("add", 1, 1), ("read", "nil", "[1]"), ("add", 2, 2)), "--model", "set")
        self.expect(INCONCLUSIVE, edn(("read", "nil", 0), ("add", 1, 1)), "--model", "counter")
        keys = edn(("add", "[7 1]", "[7 1]"), ("read", "[7 nil]", "[7 1]"), ("add", "[8 1]", "[8 1]"))
        self.expect(INCONCLUSIVE, keys, "--model", "counter", says="key 8")
        appends = [("txn", f"[[:append :x {i}]]", f"[[:append :x {i}]]") for i in range(10)]
        self.expect(INCONCLUSIVE, edn(("txn", "[[:r :x nil]]", "[[:r :x []]]"), *appends), says="no transaction read")
        self.expect(INCONCLUSIVE, edn(("txn", "[[:r :x nil]]", "[[:r :x 1]]")), says="has no writes")
        self.expect(INCONCLUSIVE, own(GET, PUT).replace('"found":true,"value":"' + BYTES + '"', '"found":false'),
                    "--level", "all", says="undecided: nothing was read after")

    def test_session_order_cannot_be_checked_without_processes(self):
        text = edn(("txn", "[[:append :x 1]]", "[[:append :x 1]]"), ("txn", "[[:r :x nil]]", "[[:r :x []]]"))
        self.expect(FAIL, text, "--order", "session")
        self.expect(INCONCLUSIVE, text.replace(":process 0", ""), "--order", "session", says=":process")

    def test_bank_needs_its_initial_sum_and_may_allow_overdrafts(self):
        bank, transfer = ("--model", "bank"), "{:from 0 :to 1 :amount 7}"
        calls = [("read", "nil", "{0 5, 1 5}"), ("transfer", transfer, transfer), ("read", "nil", "{0 -2, 1 12}")]
        self.expect(FAIL, edn(*calls), *bank, says="pass --negative-balances")
        bank += ("--negative-balances",)
        self.expect(PASS, edn(*calls), *bank)
        self.expect(FAIL, edn(*calls, ("read", "nil", "{0 -3, 1 12}")), *bank)
        self.expect(INCONCLUSIVE, edn(*calls[1:], calls[2]), *bank, says="--initial 10")
        self.expect(PASS, edn(*calls[1:]), *bank, "--initial", "10")
        self.expect(INCONCLUSIVE, edn(*calls[:2]), *bank, "--initial", "10")
        self.expect(REFUSED, edn(*calls), "--model", "set", "--negative-balances", says="does not use")

    def test_full_set_forbids_duplicates(self):
        text = edn(("add", 1, 1), ("read", "nil", "[1 1]"))
        self.expect(FAIL, text, "--model", "set-full", says="FAIL duplicate element")
        self.expect(PASS, text, "--model", "set")

    def test_counter_read_of_nil_is_its_initial_value(self):
        nil, add = ("read", "[3 nil]", "[3 nil]"), ("add", "[3 5]", "[3 5]")
        self.expect(PASS, edn(nil, add, ("read", "[3 nil]", "[3 5]")), "--model", "counter")
        self.expect(FAIL, edn(add, nil), "--model", "counter", says="stale read")

    def test_every_layout_of_a_jepsen_log_gets_the_verdict_of_its_edn(self):
        layouts = ["{}",
                   "INFO  jepsen.util - {}",
                   "INFO [2026-01-01 10:00:01,001] jepsen worker 0 - jepsen.print {}",
                   "INFO\t[jepsen worker 0] jepsen.util: {}",
                   "2026-01-01 10:00:01,001{{GMT}}\tINFO\t[jepsen worker 0] jepsen.print: {}"]
        noise = ("WARN\t[main] jepsen.core: Process 3 crashed\njava.io.IOException: 0 :ok\n"
                 "\tat jepsen.util$timeout.invoke(util.clj:1)\nINFO\t[main] jepsen.util: Retrying\n")
        models = {
            "cas-register": lambda v: [("write", "[7 1]", "[7 1]"), ("write", "[7 2]", "[7 2]"), ("read", "[7 nil]", f"[7 {v}]")],
            "list-append": lambda v: [("txn", "[[:append 1 2]]", "[[:append 1 2]]"),
                                      ("txn", "[[:r 1 nil]]", f"[[:r 1 [{2 if v == 2 else ''}]]]")],
            "set": lambda v: [("add", '"a 2"', '"a 2"'), ("read", "nil", f'#{{"a {v}"}}')]}
        for model, calls_of in models.items():
            flags = () if model == "list-append" else ("--model", model)
            for code, calls in (PASS, calls_of(2)), (FAIL, calls_of(1)):
                self.expect(code, edn(*calls), *flags)
                lines = [":nemesis\t:info\t:start\t#object[a.B 0x1g"]
                for f, call, answer in calls:
                    lines += [f"0\t:invoke\t:{f}\t{call}", f"0\t:ok\t:{f}\t{answer}"]
                lines += [f"1\t:invoke\t:{f}\t{call}", f"1\t:info\t:{f}\t{call}\tERROR: no\n  Detail: jepsen.x ]"]
                for layout in layouts:
                    text = ("" if layout == "{}" else noise) + "".join(layout.format(line) + "\n" for line in lines)
                    with self.subTest(model=model, layout=layout):
                        self.expect(code, text, *flags)
                        self.expect(code, text.expandtabs().replace("\n", "\r\n"), *flags)

    def test_malformed_operation_in_a_log_is_not_skipped(self):
        start = "INFO\t[w] jepsen.print: 0\t:invoke\t:read\tnil\nINFO\t[w] jepsen.print: "
        for line in "0\t:okay\t:read\t1", "0\t:ok\t:read", "0\t:ok\t:read\t[1", "0\t:ok\t:read\t1 2", "0":
            self.expect(REFUSED, start + line + "\n", *REGISTER, says="line 2: ")

    def test_times_order_the_events_in_every_notation(self):
        def date(at, minutes):
            return datetime.datetime.fromtimestamp(at // 10**6, datetime.timezone(datetime.timedelta(minutes=minutes))
                                                   ).replace(microsecond=at % 10**6).isoformat()
        rng = random.Random(1)
        notations = [lambda at: 1_800_000_000 * 10**9 + at % 10**9,  # a double cannot tell these apart
                     lambda at: f"{at / 10**6:.6f}",
                     lambda at: f'#inst "{date(at, rng.randrange(-720, 720))}"',
                     lambda at: '"' + date(at, 0).replace("+00:00", "Z") + '"',
                     lambda at: '"' + date(at, 0)[:-6].replace("T", " ").replace(".", ",") + '"']
        for notation in notations * 2:
            start = rng.randrange(10**6, 2 * 10**6) * 10**9
            # The lines show a stale read. By :time, it is stale only if it is late.
            for code, offsets in (PASS, (2, 3, 0, 1)), (FAIL, (0, 1, 2, 3)):
                lines = edn(("txn", "[[:append :x 1]]", "[[:append :x 1]]"), ("txn", "[[:r :x nil]]", "[[:r :x []]]"))
                self.expect(code, "".join(f"{{:time {notation(start + offset)} :process {i // 2}{line[11:]}\n"
                                          for i, (offset, line) in enumerate(zip(offsets, lines.splitlines(), strict=False))))

    def test_field_that_cannot_be_read_is_rejected(self):
        for time in '"noon"', '"2026-02-30T10:00:00Z"', '"2026-05-01T10:00:00 CET"', ":now", "[1]", "true", "##NaN", "1/2":
            for model in "cas-register", "counter", "rw-register":
                self.expect(REFUSED, edn(("read", f"[] :time {time}", "[]")), "--model", model, says="line 1: invalid :time")
        self.expect(REFUSED, edn(("write", "1 :time 5", '1 :time "2026-05-01T10:00:00Z"')), *REGISTER, says="cannot be compared")
        self.expect(REFUSED, edn(("read", "nil", '1 :found "no"')), *REGISTER, says=":found must be")
        self.expect(REFUSED, edn(("read", "nil", "1 :value 2")), *REGISTER, says="duplicate field :value")
        self.expect(REFUSED, edn(("write", "1 :key 1", "1 :key 2")), *REGISTER, says="different :key")
        self.expect(REFUSED, edn(("transfer", '{:from 0 :to 1 :amount "7"}', "nil")), "--model", "bank", says=":amount integer")
        self.expect(REFUSED, edn(("final-read", "nil", "{:x [1]}")), "--model", "list-append", says="line 2: a transaction requires")
        self.expect(REFUSED, "{:type :ok :f [:txn]}", "--model", "list-append", says="not an operation name")
        self.expect(REFUSED, own(("op", {"kind": "put", "key_hex": None, "value": BYTES})), says='"key_hex" must be')


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv))
