"""What `wringer check` says about other people's databases: the verdict, the
simplest explanation, and the page. Also the anomalies of our own runs.

Usage: anomalies_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import base64
import json
import os
import random
import re
import sys
import unittest

import test_util

PASS, FAIL, REFUSED, UNDECIDED = 0, 1, 2, 4
FILES = "tests/testdata/histories/"


def edn(txns, lists=False):
    """Each transaction is (process, steps); it returns before the next call."""
    def step(f, key, value, answered):
        if f == "w":
            return f"[:{'append' if lists else 'w'} {key} {value}]"
        return f"[:r {key} {value if answered and value is not None else 'nil'}]"
    return "".join(
        f"{{:process {process}, :type :{kind}, :f :txn, :value "
        f"[{' '.join(step(*one, kind == 'ok') for one in steps)}]}}\n"
        for process, steps in txns for kind in ("invoke", "ok"))


def snapshots_by_client(clients, each, size, keys):
    """The committed transactions of a store with snapshot isolation, client by client."""
    rng = random.Random(1)
    versions, now, value = {}, 0, 0
    began, logs = [0] * clients, [[] for _ in range(clients)]
    while waiting := [c for c in range(clients) if len(logs[c]) < each]:
        client, steps = rng.choice(waiting), []
        for key in rng.sample(range(keys), size):
            if rng.random() < .5:
                value += 1
                steps.append(("w", key, value))
            else:
                old = [v for at, v in versions.get(key, []) if at <= began[client]]
                steps.append(("r", key, old[-1] if old else None))
        writes = [(key, v) for f, key, v in steps if f == "w"]
        if all(versions.get(key, [(0, 0)])[-1][0] <= began[client] for key, _ in writes):
            now += 1
            logs[client].append(steps)
            for key, v in writes:
                versions.setdefault(key, []).append((now, v))
        began[client] = now
    return [(client, steps) for client, log in enumerate(logs) for steps in log]


def serial(count, lists):
    """Transactions of a correct store, on ten keys at a time."""
    rng = random.Random(2)
    keys, written, txns = list(range(10)), {}, []
    for i in range(count):
        steps = []
        for place in rng.sample(range(10), rng.randint(1, 4)):
            key = keys[place]
            values = written.setdefault(key, [])
            if rng.random() < .5:
                steps.append(("r", key, list(values) if lists else len(values) or None))
                continue
            values.append(len(values) + 1)
            steps.append(("w", key, len(values)))
            if len(values) == 30:
                keys[place] = max(keys) + 1
        txns.append((i % 7, steps))
    return txns


class Checking(test_util.InScratch):
    def check(self, code, history, *flags):
        """`history` is the name of a kept file, or a text. Returns the output in one line."""
        path = self.write("history", history) if "{" in history else f"{FILES}{history}.edn"
        done = test_util.wringer("check", path, *flags)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return " ".join((done.stdout + done.stderr).split())

    def findings(self, history, *flags):
        return json.loads(self.check(FAIL, history, "--json", *flags))["checks"][0]["findings"]

    def page(self, *words):
        test_util.wringer(*words, "--html", self.path("page.html"))
        with open(self.path("page.html"), encoding="utf-8") as file:
            return file.read()


class Verdicts(Checking):
    def test_read_committed_requires_own_writes_but_allows_non_repeatable_reads(self):
        level = ("--isolation", "read-committed")
        self.assertIn("does not see its own write", self.check(FAIL, "own-append-unseen", *level))
        changes = edn([(0, [("w", 1, 1)]), (1, [("r", 1, None), ("r", 1, 1)])])
        self.assertIn("allowed at this level: non-repeatable-read", self.check(PASS, changes, *level))

    def test_concatenated_client_logs_are_ordered_by_timestamp(self):
        self.assertIn("orders the events by :time", self.check(PASS, "logs-by-client-valid"))
        self.check(FAIL, "logs-by-client-valid", "--sort-by", "lines")

        def logs(read_at, value):
            return "".join(
                f"{{:process {p} :time {at} :type :{kind} :f :{f} :value {v}}}\n"
                for p, at, kind, f, v in (
                    (1, read_at, "invoke", "read", "nil"), (1, 40, "ok", "read", value),
                    (0, 10, "invoke", "write", 1), (0, 20, "ok", "write", 1),
                    (2, 50, "invoke", "read", "nil"), (2, 60, "ok", "read", 1)))
        register = ("--model", "cas-register", "--initial", "0")
        self.check(PASS, logs(30, 1), *register)
        self.check(FAIL, logs(30, 0), *register)
        self.check(PASS, logs(20, 0), *register)  # equal times overlap
        self.assertIn("--sort-by lines", self.check(REFUSED, logs("nil", 1), *register))

    def test_real_time_order_is_inconclusive_for_client_logs_without_timestamps(self):
        history = edn(snapshots_by_client(3, 10, 1, 2))
        self.assertIn("--order session", self.check(UNDECIDED, history, "--isolation",
                                                    "strong-snapshot-isolation"))
        self.check(FAIL, history, "--sort-by", "lines")

    def test_snapshot_isolation_can_be_checked_without_timestamps(self):
        for size in (10, 20, 8, 100), (20, 100, 15, 2000):
            history = edn(snapshots_by_client(*size))
            said = self.check(PASS, history, "--isolation", "snapshot-isolation")
            self.assertIn("strong session snapshot isolation", said.split("not decided")[0])

    def test_nil_bank_balance_is_a_violation_not_an_input_error(self):
        self.assertIn("Account 1 has no balance", self.check(
            FAIL, "bank-nil-balance", "--model", "bank", "--initial", "100"))

    def test_history_that_needs_an_unspecified_initial_value_is_inconclusive(self):
        level = ("--isolation", "serializable")
        self.check(PASS, "table-starts-at-zero", *level, "--initial", "0")
        self.check(FAIL, "table-starts-at-zero", *level, "--initial", "7")
        self.assertIn("--initial 0", self.check(UNDECIDED, "table-starts-at-zero", *level))
        zeros = edn([(0, [("r", 1, 0), ("w", 1, 1)]), (0, [("r", 1, 1)])])
        self.assertIn("--initial 0", self.check(UNDECIDED, zeros, "--model", "multi-register"))
        self.check(PASS, zeros, "--model", "multi-register", "--initial", "0")

    def test_isolation_level_and_ordering_constraint_can_be_combined(self):
        for words in ("strong-session-snapshot-isolation", "snapshot-isolation --order session",
                      ":strong-session-serializable", "PL-SS"):
            found = self.findings("session-under-snapshots", "--isolation", *words.split())
            self.assertEqual(found[0]["kind"], "lost-write" if words == "PL-SS" else "G-single-process")
        for code, words in ((PASS, "snapshot-isolation"), (PASS, "strong-read-committed"),
                            (PASS, "read-atomic"), (FAIL, "read-atomic --order session"),
                            (FAIL, "causal"), (PASS, "causal-cerone"), (PASS, "causal --order none"),
                            (REFUSED, "cursor-stability"), (REFUSED, "causal --order some")):
            self.check(code, "session-under-snapshots", "--isolation", *words.split())

    def test_stale_set_read_is_reported_and_fails_only_linearizability(self):
        for model in "set", "set-full":
            self.assertIn("the read at line 6 is missing 1",
                          self.check(PASS, "set-element-vanishes", "--model", model))
        found = self.findings("set-element-vanishes", "--model", "set-full", "--level", "linearizable")
        self.assertEqual([(f["kind"], f["lines"]) for f in found], [("stale-read", [6])])

    def test_valueless_reads_retries_and_setup_operations_are_accepted(self):
        self.check(PASS, "read-without-value")
        self.check(PASS, "retry-after-abort")
        self.assertIn(":f :init were skipped", self.check(PASS, "setup-operation"))
        events = "".join(f"{{:process 0 :type :{kind} :f :{f} :value 1}}\n"
                         for f in ("setup", "write", "read") for kind in ("invoke", "ok"))
        self.assertIn(":f :setup were skipped", self.check(PASS, events, "--model", "cas-register"))
        self.assertIn("twice", self.check(REFUSED, edn([(0, [("w", 1, 1)])] * 2)))

    def test_examples_in_the_guide_produce_the_documented_output(self):
        with open(os.path.join(test_util.SOURCE, "docs/how-to/check-history.md"),
                  encoding="utf-8") as file:
            guide = file.read()
        history = re.search(r"```edn\n(.*?)```", guide, re.S)[1]
        shown = re.search(r"```text\n\$ wringer check history.edn(.*?)\n(.*?)```", guide, re.S)
        self.assertEqual(self.check(FAIL, history, *shown[1].split()), " ".join(shown[2].split()))
        self.check(PASS, re.search(r"```json\n(.*?)```", guide, re.S)[1])


class Explanations(Checking):
    def test_lost_write_is_reported_before_the_dependency_cycles_it_causes(self):
        first = self.findings("lost-append")[0]
        self.assertEqual((first["kind"], first["lines"]), ("lost-write", [2, 24]))
        self.assertIn("append of 7 to :x was acknowledged, but no later read contains it",
                      self.check(FAIL, "lost-append"))

    def test_read_of_a_failed_write_is_reported_with_the_line_of_that_write(self):
        said = self.check(FAIL, "read-of-failed-write", "--model", "cas-register")
        self.assertRegex(said, r"5 comes from .*line 2\), which was reported as failed.* must be :info")
        self.assertNotIn("--initial", said)

    def test_only_operations_in_the_dependency_cycle_are_shown(self):
        said = self.check(FAIL, "long-transactions", "--isolation", "snapshot-isolation")
        for step in "write :x = 1", "read :x = 1", "write :z = 1", "read :z = 1", "read :y = nil":
            self.assertIn(step, said)
        self.assertNotRegex(said, r"[123]0\d")

    def test_each_anomaly_type_is_reported_once_with_a_count(self):
        found = self.findings("one-kind-fills-the-report")
        counts = {f["kind"]: f["count"] for f in found}
        self.assertEqual(len(counts), len(found))
        self.assertEqual((counts["non-repeatable-read"], counts["lost-update"]), (16, 1))

    def test_stale_register_read_report_explains_the_version_order(self):
        first = self.findings("session-reads-old-register", "--isolation",
                              "strong-session-serializable")[0]
        self.assertEqual(first["kind"], "G-single-process")
        self.assertIn("T3's write of :x is older than T1's, because T3 comes before T1: the "
                      "same client began T1 after T3 had returned.", first["explanation"])

    def test_injected_stale_reads_are_counted_and_reported_with_line_numbers(self):
        for lists in False, True:
            txns, lines = serial(3000, lists), []
            for place in 1000, 2000:
                while (step := txns[place][1][0])[0] != "r" or len(
                        step[2] if lists else range(step[2] or 0)) < 20:
                    place += 1
                # The writer is another process, so both reads are of one kind.
                txns[place] = (99 + place, [("r", step[1], step[2][:3] if lists else 3)] + txns[place][1][1:])
                lines.append(2 * place + 2)
            first = self.findings(edn(txns, lists))[0]
            self.assertEqual((first["kind"], first["count"]), ("G-single-realtime", 2))
            self.assertIn(lines[0], first["lines"])
            self.assertLessEqual(len(first["lines"]), 3)


class Pages(Checking):
    def test_html_report_draws_the_dependency_cycle_and_escapes_keys(self):
        key = '"<script>alert(1)</script>"'
        path = self.write("skew.edn", edn([(0, [("r", key, None), ("w", 2, 1)]),
                                           (1, [("r", 2, None), ("w", key, 1)])]))
        page = self.page("check", path, "--isolation", "serializable")
        self.assertEqual((page.count('class="txn"'), page.count(">missed (rw)<")), (2, 2))
        self.assertNotIn("<script>alert", page)
        self.assertIn("--isolation serializable</code>", page)

    def test_html_report_draws_a_linearizability_violation(self):
        path = self.write("stale.edn", "".join(
            f"{{:process {p} :type :{kind} :f :{f} :value {v}}}\n"
            for p, f, v in ((0, "write", 1), (1, "write", 2), (2, "read", 1))
            for kind in ("invoke", "ok")))
        page = self.page("check", path, "--model", "cas-register")
        self.assertEqual(re.findall(r'<text class="state"[^>]*>(\w+)', page), ["1", "2"])
        self.assertRegex(page, r'<text class="wrong"[^>]*>read -&gt; 1<')
        page = self.page("check", FILES + "read-of-failed-write.edn", "--model", "cas-register")
        self.assertIn(">write 5, failed<", page)
        page = self.page("check", FILES + "lost-before-zero.jsonl", "--level", "all")
        self.assertIn('<rect class="bar', page)

    def test_html_report_of_a_run_has_the_cycle_and_a_replayable_scenario(self):
        words = ("run", "scenarios/gallery/write-skew.toml", "--no-keep", "--set", "run.length=1s")
        page = self.page(*words)
        self.assertIn(">missed (rw)<", page)
        scenario = base64.b64decode(re.search(r'download="scenario.toml" href="[^,]*,([^"]*)', page)[1])
        again = test_util.wringer("run", self.write("scenario.toml", scenario.decode()), "--no-keep", "--json")
        self.assertEqual(json.loads(again.stdout)["digest"],
                         json.loads(test_util.wringer(*words, "--json").stdout)["digest"])


class SimulatorHistories(Checking):
    def test_two_writes_that_overwrite_the_same_version_are_reported_as_a_lost_update(self):
        path = self.path("run.jsonl")
        done = test_util.wringer("run", FILES + "lock-lost-in-a-failover.toml", "--no-keep",
                             "--history", path)
        self.assertIn("safety/lost-update", done.stdout)
        self.assertNotIn("G0", done.stdout)
        with open(path, encoding="utf-8") as file:
            txns = {line["txn"]: line for line in map(json.loads, file) if "txn" in line}
        checks = json.loads(test_util.wringer("check", path, "--json", "--isolation",
                                          "read-committed").stdout)["checks"]
        said = next(c for c in checks if c["name"] == "transactions")["findings"][0]["explanation"]
        first, second = (txns[int(re.search(r"write \S+ = v(\d+)", row)[1])] for row in said[:2])
        key, version = re.match(r"T1 and T2 both replaced (\S+) = v(\d+)", said[2]).groups()
        for txn, row in (first, said[0]), (second, said[1]):
            self.assertIn((key, int(version)), [(k["key"], k.get("replaced")) for k in txn["keys"]])
            self.assertIn("acknowledged by " + txn["node"], row)
        self.assertEqual(said[3], "T2 began after T1 had returned.")
        self.assertLess(first["return"], second["call"])

    def test_history_exported_for_elle_gets_the_same_verdict(self):
        for path in self.path("run.elle.edn"), self.path("run.jsonl"):
            test_util.wringer("run", "scenarios/gallery/write-skew.toml", "--no-keep", "--set",
                          "run.length=1s", "--history", path)
            for code, level in ((FAIL, "serializable"), (PASS, "snapshot-isolation"), (PASS, "causal")):
                done = test_util.wringer("check", path, "--isolation", level)
                self.assertEqual(done.returncode, code, done.stdout + done.stderr)

    def test_read_skew_in_a_recorded_history_violates_read_atomic(self):
        path = self.path("run.jsonl")
        test_util.wringer("run", "scenarios/gallery/read-skew.toml", "--no-keep", "--history", path)
        done = test_util.wringer("check", path, "--isolation", "read-atomic")
        self.assertIn("fractured-read", done.stdout)
        self.assertEqual(done.returncode, FAIL)


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv))
