"""Small histories for which `wringer check` once gave a wrong verdict.

Usage: histories_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import collections
import json
import pathlib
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
        self.expect(PASS, jepsen_json(("read", None, {"a": 1}), ("write", 1, 1)),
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


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv))
