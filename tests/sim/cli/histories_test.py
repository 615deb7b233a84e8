"""Small histories for which `wringer check` once gave a wrong verdict.

Usage: histories_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import json
import sys
import unittest

import house

PASS, FAIL, REFUSED = 0, 1, 2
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


class Histories(house.InScratch):
    def expect(self, code, text, *flags, says=""):
        done = house.wringer("check", self.write("history", text), *flags)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        self.assertIn(says, done.stdout + done.stderr)

    def test_found_false_means_no_value_whatever_the_value_is(self):
        absent = ("read", "nil", "0 :found false")
        self.expect(FAIL, edn(("write", 0, 0), absent), *REGISTER)
        self.expect(PASS, edn(absent, ("write", 1, 1), ("read", "nil", 1)), *REGISTER)

    def test_nil_is_no_key(self):
        first, second = "[nil [1 2]]", "[[1 2] [3 4]]"
        self.expect(PASS, edn(("cas", first, first), ("cas", second, second)), *REGISTER)

    def test_json_has_its_own_spelling(self):
        self.expect(PASS, jepsen_json(("write", 1, "ok"), ("write", None, "ok"),
                                      ("cas", [None, 2], "ok")), *REGISTER)
        self.expect(PASS, jepsen_json(("read", None, {"a": 1}), ("write", 1, 1)),
                    *REGISTER, "--initial", '{"a":1}')

    def test_the_answer_of_a_transaction_must_match_its_call(self):
        append = "[[:append :x 1]]"
        self.expect(REFUSED, edn(("txn", append, "[[:r :x []]]")), says="lacks a write")
        self.expect(REFUSED, edn(("txn", append, f"{append} :key 1")), says=":key of this")
        self.expect(REFUSED, edn(("txn", "[[:write :x 1]]", "[[:write :x nil]]")),
                    "--model", "multi-register", says="that was called")

    def test_a_key_of_both_transactions_and_plain_operations_is_refused(self):
        read = ("txn", {"groups": 1, "attempts": 1, "keys": [{"key": "x", "saw": 0}]})
        self.expect(REFUSED, own(PUT, read), says="inside and outside")

    def test_a_cas_may_refuse_another_version_with_equal_bytes(self):
        cas = {**PUT[1], "kind": "cas", "expected": 1, "applied": False,
               "saw": {"found": True, "value": BYTES, "tag": 2}}
        self.expect(PASS, own(PUT, PUT, ("op", cas), GET))

    def test_a_read_inside_multi_needs_no_tag(self):
        self.expect(PASS, own(
            ("op", {**PUT[1], "witness": [1, 1, 1]}),
            ("op", {**GET[1], "witness": [1, 1, 2], "client": 1, "call": [11, 10]})))


if __name__ == "__main__":
    unittest.main(argv=house.set_up(sys.argv))
