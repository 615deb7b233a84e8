"""From a failed sweep of programs to a bug report: buckets, properties, observations and shrinking.

    triage_test.py PATH_OF_WRINGER SOURCE_DIR
"""

import glob
import json
import os
import pathlib
import re
import shlex
import shutil
import sys
import unittest

import test_util

DATA = "tests/testdata/triage/"
TORN = DATA + "torn-update.toml"
REPLICA = DATA + "replica-stops-following.toml"
PLANTED = DATA + "planted-bugs.toml"
SILENT = DATA + "silent-losses.toml"
MANY_KEYS = "workload.keys.count=5000"
ONE_SEED = ("--seeds", "1..1")
ONLY_PUTS = "workload.mix.get=0"
REDIS = "scenarios/programs/gallery/redis-power-loss.toml"
SHELL = """format = 1
system = "programs"
name = "shell"
run = { length = "2s", settle = "200ms" }
%s
[[guests]]
nodes = ["n1"]
run = '''echo WRINGER always true started
coin() { [ $(od -An -N1 -tu1 /dev/urandom) -lt 128 ]; }
%s'''
"""
PANIC = "echo \"panic: %s at $(od -An -N1 -tu1 /dev/urandom)\"; echo 'main.load()'; echo '  main.go:12'; exit 2"
# Both pairs of files must match after a restart.
PAIRS = """
for pair in a b; do [ "$(cat $pair.data)" = "$(cat $pair.sum)" ] || echo WRINGER always false files match; done
for i in $(seq 100); do
  sleep 0.3
  for pair in a b; do echo $i > t; mv t $pair.data; echo $i > $pair.tmp; mv $pair.tmp $pair.sum; done
done"""
STRIKE = 'faults.timeline = [{ when = { call = "renameat2", file = "%s" }, do = "crash", node = "same", for = "10ms" }]'


class Triage(test_util.InScratch):
    def shell(self, script, faults="", name="shell.toml"):
        return self.write(name, SHELL % (faults, script))

    def found(self, name):
        path, = glob.glob(self.latest("findings/*/" + name))
        return pathlib.Path(path)

    def verdict(self, *words):
        done = test_util.wringer("run", *words, "--no-keep", "--json")
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        return json.loads(done.stdout)["verdict"]

    def buckets(self, *words):
        return self.sweep_json(*words, "--reruns", "0")[1]["buckets"]

    def signature(self, scenario, *settings):
        bucket, = self.buckets(scenario, *ONE_SEED, *(word for setting in settings for word in ("--set", setting)))
        return bucket["signature"]

    def new_signatures(self, scenario, known, *words):
        """Sweeps the scenario with one row of known.match."""
        os.makedirs(self.path("kept"), exist_ok=True)
        self.write("kept/known.toml", test_util.TINY.replace("[run]", f"known.match = [{known}]\nregression = "
                   f'{{ violation = "safety/lost-ack", scenarios = ["{os.path.basename(scenario)}"] }}\nseed = 1\n[run]'))
        return [bucket["signature"] for bucket in self.buckets(scenario, *ONE_SEED, *words)]

    def copy(self, path):
        return shutil.copy(os.path.join(test_util.SOURCE, path), self.folder)

    def observations(self, *words):
        told = json.loads(test_util.wringer("replay", *words, "--json").stdout)["failure"]
        return {one["title"]: "\n".join(one["lines"]) for one in told["observations"]}

    def bug_report(self, *words):
        done = test_util.wringer("run", *words, "--reruns", "0", "--out", self.results)
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        return self.found("bug-report.md").read_text(encoding="utf-8")


class Buckets(Triage):
    def test_exit_signature_contains_the_last_log_line(self):
        for last in "the info file is empty", "Shutting down...":
            scenario = self.shell(f"echo '[ERROR] no plugin'; sleep 1; echo '{last}'; exit 1")
            self.assertEqual(self.signature(scenario), {"rule": "liveness/halt", "exit": 1, "log": last})
            self.assertRegex(self.found("trace.txt").read_text(encoding="utf-8"), r"node\.log +" + last)
            self.assertIn("exited with code 1 after printing: " + last, self.verdict(scenario)["violations"][0]["summary"])

    def test_unterminated_log_line_is_used_for_an_exit_only_if_it_is_the_newest(self):
        for script in "printf starting >&2; echo no manifest", "printf starting; echo no manifest >&2", "echo starting; printf 'no manifest' >&2":
            scenario = self.shell(f"sleep 1; {script}; exit 1")
            self.assertIn("after printing: no manifest", self.verdict(scenario)["violations"][0]["summary"])

    def test_numbers_in_a_long_log_message_do_not_change_the_signature(self):
        scenario = self.shell(f"sleep 1; echo bad offset $(coin && echo 7 || echo 70000) {'see the manual ' * 30}; exit 1")
        self.assertEqual(len(self.buckets(scenario, "--seeds", "1..8")), 1)

    def test_exit_is_not_attributed_to_output_of_an_earlier_process(self):
        text = SHELL % ('faults.timeline = [{ at = "500ms", do = "crash", node = "n1", for = "1ms" }]', "exec sleep 99")
        scenario = self.write("silent.toml", text.replace("echo W", "[ -e f ] && kill -SEGV $$; touch f; echo W"))
        self.assertNotIn("after printing:", self.verdict(scenario)["violations"][0]["summary"])

    def test_known_phantom_read_does_not_mask_one_with_a_different_cause(self):
        self.assertEqual(self.signature(PLANTED, "options.bug.value=swaps")["fate"], "other-key")
        new, = self.new_signatures(self.copy(PLANTED), '{ rule = "safety/phantom", fate = "other-key" }',
                                   "--set", "options.bug.value=swaps,empties")
        self.assertEqual(new["fate"], "no-write")

    def test_each_distinct_panic_is_reported_once_with_several_example_seeds(self):
        scenario = self.shell(f"sleep 1.9; if coin; then {PANIC % 'gap'}; else {PANIC % 'nil map'}; fi")
        code, summary = self.sweep_json(scenario, "--seeds", "1..8", "--reruns", "0")
        self.assertEqual(code, 1)
        self.assertEqual(sorted(bucket["signature"]["log"] for bucket in summary["buckets"]),
                         ["panic: gap at # (in main.load)", "panic: nil map at # (in main.load)"])
        for bucket in summary["buckets"]:
            self.assertIn("after printing: panic: ", bucket["summary"])
            self.assertEqual(len(bucket["examples"]), min(3, bucket["count"]))
            self.assertEqual(bucket["examples"][0]["seed"], bucket["seed"])

    def test_identical_exceptions_in_different_functions_are_distinct_failures(self):
        buckets = self.buckets(DATA + "two-exceptions.toml", "--seeds", "1..8")
        self.assertEqual(sorted(bucket["signature"]["log"] for bucket in buckets),
                         ["ValueError: entry # is missing (in compact)", "ValueError: entry # is missing (in replay)"])

    def test_signature_depends_on_source_location_and_cause_but_not_on_data(self):
        def buckets(first, second):
            scenarios = [self.shell(f"sleep 1; printf '%b\\n' \"{text}\"; exit 1", name=f"{i}.toml")
                         for i, text in enumerate((first, second))]
            return len({bucket["fingerprint"] for bucket in self.buckets(*scenarios, *ONE_SEED)})
        for template, first, second, expected in (
                ("thread main panicked at src/raft.rs:{}:5:\\ncalled unwrap() on None", 10, 733, 2),
                ("Assertion failed at db.c:{}", 120, 877, 2),
                ("Assertion failed at db.c:{}: the log has a gap", 120, 121, 1),
                ("Exception in thread main: no start\\nCaused by: java.{}", "io.EOFException", "lang.Error", 2),
                ("Traceback (most recent call last):\\n  File a, in get\\nKeyError: '{}'", "alice", "bob", 1)):
            self.assertEqual(buckets(template.format(first), template.format(second)), expected, template)

    def test_different_exit_codes_with_the_same_last_line_are_distinct_failures(self):
        scenario = self.shell("sleep 1; echo bye; if coin; then exit 3; else exit 4; fi")
        self.assertEqual(len(self.buckets(scenario, "--seeds", "1..6")), 2)

    def test_different_assertions_with_the_same_stack_are_distinct_failures(self):
        scenario = self.shell("sleep 1; echo \"db: Assertion \\`$(coin && echo term || echo vote)' failed.\"; kill -ABRT $$")
        self.assertEqual(len(self.buckets(scenario, "--seeds", "1..6")), 2)

    def test_last_log_line_before_a_segfault_does_not_change_the_signature(self):
        scenario = self.shell("if coin; then echo heads; else echo tails; fi; sleep 1; kill -SEGV $$")
        buckets = self.buckets(scenario, "--seeds", "1..6")
        self.assertEqual([bucket["count"] for bucket in buckets], [6])
        self.assertEqual(buckets[0]["signature"]["signal"], "SIGSEGV")

    def test_exit_is_not_attributed_to_a_panic_of_an_earlier_process(self):
        crash = 'faults.timeline = [{ at = "500ms", do = "crash", node = "n1", for = "1ms" }]'
        script = ("[ -e second ] && { echo cannot open the lock; exit 3; }\n"
                  "touch second; echo 'panic: recovered'; exec sleep 99")
        summary = self.verdict(self.shell(script, crash), "--seed", "1")["violations"][0]["summary"]
        self.assertIn("exited with code 3 after printing: cannot open the lock", summary)

    def test_failure_has_the_same_name_in_every_sweep_and_in_a_single_run(self):
        first, second = (self.buckets(TORN, "--seeds", seed)[0] for seed in ("1..1", "2..2"))
        self.assertEqual(first["name"], second["name"])
        self.assertEqual(self.verdict(TORN, "--seed", "3")["fingerprint"], first["fingerprint"])

    def test_simulator_log_lines_are_excluded_from_signatures(self):
        script = "[ -e second ] && { sh -c 'kill -SEGV $$' 2>/dev/null; exec sleep 999; } 2>/dev/null; touch second; echo ready; exec sleep 999"
        faults = 'expect.crashes = ["sh"]\nfaults.timeline = [{ at = "1s", do = "crash", node = "n1", for = "1ms" }]'
        scenario = self.write("silent.toml", SHELL % (faults, script) + 'ready = { log = "ready" }\n')
        self.assertEqual(self.signature(scenario), {"rule": "liveness/not-ready"})
        self.assertIn("[wringer] sh died of SIGSEGV", self.found("report.html").read_text(encoding="utf-8"))

    def test_hang_without_log_output_is_reported_with_its_stack(self):
        found = self.observations(SILENT, "--set", "options.bug.value=pauses", "--reruns", "0")
        self.assertRegex(found["Where programs were blocked at the end"], r"n1  \w*pause < ")

    def test_data_loss_from_power_failure_and_from_a_crash_are_distinct_failures(self):
        crash = 'faults.timeline=[{ at = "700ms", do = "crash", node = "all", for = "10ms" }]'
        by_crash = self.verdict(REPLICA, "--set", "variant=forgets", "--set", crash)
        by_power = self.verdict(REDIS, "--no-expect")
        self.assertEqual((by_crash["violation"], by_power["violation"]), ("safety/lost-ack", "safety/lost-ack"))
        self.assertNotEqual(by_crash["fingerprint"], by_power["fingerprint"])

    def test_lost_write_signature_records_how_the_write_was_lost(self):
        for bug, fate in (("log-unsynced", "unsynced"), ("snapshot-unsynced", "unsynced"), ("rename-unsynced", "unsynced-name"),
                          ("buffers", "not-written"), ("snapshot-omits", "omitted"), ("replay-stops", "kept")):
            self.assertEqual(self.signature(SILENT, "options.bug.value=" + bug), {"rule": "safety/lost-ack", "fate": fate})

    def test_report_says_when_the_server_deleted_the_file_of_a_lost_value(self):
        text = pathlib.Path(test_util.SOURCE, SILENT).read_text(encoding="utf-8")
        recreates = text.replace("def snapshot():", "def snapshot():\n    global log").replace(
            "log.truncate(0)", "os.unlink('log'); log = open('log', 'ab'); sync('.')")
        for scenario, deletes in (SILENT, False), (self.write("recreates.toml", recreates), True):
            self.assertEqual(self.signature(scenario, "options.bug.value=snapshot-omits")["fate"], "omitted")
            self.assertEqual("The server deleted /log at " in self.found("report.json").read_text(encoding="utf-8"), deletes)

    def test_file_offset_of_a_lost_value_does_not_change_the_signature(self):
        for end in "first", "last":
            self.assertEqual(self.signature(SILENT, f"options.bug.value=replay-skips-{end}", MANY_KEYS, ONLY_PUTS)["fate"], "kept")
            self.assertIn("of /log, and was still there afterwards", self.found("report.json").read_text(encoding="utf-8"))

    def test_lost_delete_signature_contains_only_the_violated_rule(self):
        self.assertEqual(self.signature(SILENT, "options.bug.value=deletes-unlogged", "workload.keys.count=30",
                                        "workload.mix.delete=80"), {"rule": "safety/lost-ack"})

    def test_lost_write_is_diagnosed_when_the_program_exits_without_a_fault(self):
        text = pathlib.Path(test_util.SOURCE, SILENT).read_text(encoding="utf-8")
        scenario = self.write("exits.toml", text.replace("ready =", 'restart = "always"\nready ='))
        self.assertEqual(self.signature(scenario, "options.bug.value=buffers,exits", "faults.timeline=[]")["fate"], "not-written")

    def test_known_lost_write_does_not_mask_one_with_a_different_cause(self):
        known = self.copy(SILENT), '{ rule = "safety/lost-ack", fate = "unsynced" }, { rule = "safety/non-linearizable" }', "--set"
        self.assertEqual(self.new_signatures(*known, "options.bug.value=snapshot-unsynced"), [])
        self.assertEqual(self.new_signatures(*known, "options.bug.value=rename-unsynced")[0]["fate"], "unsynced-name")

    def test_most_severe_run_is_saved_as_the_example_of_a_failure(self):
        # In about half of the runs, the node never returns to service. These have more events.
        text = SHELL % ('faults.timeline = [{ at = "1s", do = "crash", node = "n1", for = "1ms" }]',
                        "[ -e second ] && [ $(od -An -N1 -tu1 /dev/urandom) -lt 128 ] && exec sleep 999; touch second; "
                        "echo ready; sleep 0.5; echo WRINGER always false it holds; exec sleep 99")
        bucket, = self.buckets(self.write("s.toml", text + 'ready = { log = "ready" }\n'), "--seeds", "1..12")
        outage = bucket["also"][0]
        self.assertLess(outage["count"], bucket["count"])
        self.assertIn(outage["signature"]["rule"], [one["id"] for one in self.verdict(self.found("capsule.toml"))["violations"]])

    def test_known_panic_does_not_mask_a_new_panic_in_the_same_run(self):
        script = "[ -e second ] && { sleep 0.1; %s; }; touch second; sleep 1; echo 'panic: known'; exit 2"
        known = '{ rule = "liveness/halt", log = "panic: known" }'
        self.assertEqual(self.new_signatures(self.shell(script % "exec sleep 99"), known), [])
        new, = self.new_signatures(self.shell(script % "echo 'panic: fresh'; exit 2"), known)
        self.assertEqual(new["log"], "panic: fresh")

    def test_file_targeted_by_the_fault_does_not_change_the_signature(self):
        buckets = self.buckets(*(self.shell(PAIRS, STRIKE % f"{pair}.tmp", f"{pair}.toml") for pair in "ab"), *ONE_SEED)
        self.assertEqual([bucket["signature"] for bucket in buckets], 2 * [{"rule": "safety/always", "name": "files match"}])

    def test_outage_signature_contains_the_first_previously_unseen_log_line(self):
        bucket, = self.buckets(TORN, "--seeds", "1..3")
        self.assertEqual((bucket["signature"]["log"], bucket["count"]), ("recovered # keys", 3))

    def test_known_assertion_failure_does_not_mask_a_new_one(self):
        known = "sleep 1; echo WRINGER always false known; sleep 0.1; %s exec sleep 99"
        row = '{ rule = "safety/always", name = "known" }'
        self.assertEqual(self.new_signatures(self.shell(known % ""), row), [])
        self.assertEqual(self.new_signatures(self.shell(known % "echo WRINGER always false fresh;"), row),
                         [{"rule": "safety/always", "name": "fresh"}])


class LogErrors(Triage):
    """A node that never becomes ready again is filed under the first new line of its last start."""

    def first_line(self, *starts):
        """The node runs one of `starts` after each start, and is ready only after the first."""
        crashes = ", ".join(f'{{ at = "{300 * i}ms", do = "crash", node = "n1", for = "1ms" }}'
                            for i in range(1, len(starts)))
        cases = " ".join(f"{i + 1}) {script};;" for i, script in enumerate(starts))
        script = (f"echo >> starts; case $(wc -l < starts) in {cases} esac\n"
                  "[ $(wc -l < starts) = 1 ] && echo ready; exec sleep 999")
        text = SHELL % (f"faults.timeline = [{crashes}]", script) + 'ready = { log = "ready" }\n'
        signature = self.signature(self.write("starts.toml", text))
        self.assertEqual(signature["rule"], "liveness/not-ready")
        return signature["log"]

    def test_error_logged_at_every_start_is_excluded_from_the_signature(self):
        usual = "echo ERROR no license file"
        self.assertEqual(self.first_line(usual, usual + "; echo ERROR bad header"), "ERROR bad header")

    def test_first_new_log_line_is_used_regardless_of_its_severity(self):
        for line in "WARN torn tail", "ERROR connection refused":
            self.assertEqual(self.first_line("true", f"echo {line}; echo ERROR bad header"), line)

    def test_short_report_shows_the_line_of_the_signature_among_rarer_ones(self):
        noise = "; ".join("echo " + word for word in ("one", "two", "three", "four", "five"))
        self.first_line("true", "echo ERROR bad header; echo ERROR bad header; " + noise)
        report = test_util.wringer("run", self.path("starts.toml"), "--reruns", "0", "--no-keep").stdout
        self.assertIn("ERROR bad header", report[report.index("  Log  "):])

    def test_error_from_an_earlier_start_is_excluded_from_the_signature(self):
        self.assertEqual(self.first_line("true", "echo ERROR stale lock", "echo ERROR bad header"),
                         "ERROR bad header")


class FailureAttribution(Triage):
    def test_stale_read_is_not_reported_as_a_lost_write_after_a_harmless_fault(self):
        slow = 'faults.timeline=[{ at = "200ms", do = "link", between = ["n1", "n2"], delay = "2ms", for = "200ms" }]'
        violations = self.verdict(REPLICA, "--set", slow)["violations"]
        self.assertNotIn("safety/lost-ack", [one["id"] for one in violations])

    def test_stale_reads_from_different_seeds_are_grouped_as_one_failure(self):
        buckets = self.buckets(REPLICA, "--seeds", "4..7")
        self.assertEqual([(bucket["violation"], bucket["count"]) for bucket in buckets], [("safety/stale-read", 4)])

    def test_stale_read_is_not_reported_as_a_lost_write(self):
        for seed in "1", "2", "3":
            violations = self.verdict(REPLICA, "--seed", seed)["violations"]
            self.assertEqual(violations[0]["id"], "safety/stale-read")
            self.assertRegex(violations[0]["summary"], '^stale read: key "')
            self.assertNotIn("safety/lost-ack", [one["id"] for one in violations])

    def test_external_program_failure_is_not_explained_by_builtin_database_settings(self):
        done = test_util.wringer("replay", "-v", DATA + "refuses-writes-for-a-while.toml", "--reruns", "0")
        self.assertIn("result: failed: read-only mode", done.stdout)
        self.assertNotIn("disk.capacity", done.stdout)

    def test_failure_that_any_crash_causes_is_reported_as_timing_independent(self):
        crash = 'faults.timeline = [{ at = "500ms", do = "crash", node = "n1", for = "1ms" }]'
        scenario = self.shell("[ -e second ] && echo WRINGER always false one start; touch second; exec sleep 99", crash)
        said = " ".join(test_util.wringer("replay", "-v", scenario, "--seed", "1").stdout.split())
        self.assertIn("It also occurs if the last crash happens 30 ms earlier or later.", said)


class Properties(Triage):
    def test_builtin_database_checks_have_result_counts_and_coverage_data(self):
        summary = self.sweep_json(self.tiny, *test_util.MUTANT, "--seeds", "1..6")[1]
        rows = summary["properties"]
        self.assertEqual((rows[0]["name"], rows[0]["failed"]), ("safety/promise", summary["failed"]))
        for row in rows:
            self.assertEqual(row["passed"] + row["failed"] + row["allowed"] + row["untested"], 6, row)
            self.assertEqual("passing_example" in row, row["passed"] > 0, row)
        order = ["failing", "allowed", "untested", "passing"]
        statuses = [row["status"] for row in rows]
        self.assertEqual(statuses, sorted(statuses, key=order.index))
        probes = summary["coverage_over_time"]["coverage probes reached"]
        self.assertEqual(len(probes), len(summary["marks"]))
        self.assertEqual(probes, sorted(probes))

    def test_expected_violations_are_not_counted_as_passed(self):
        wal, update = (f"scenarios/gallery/{name}.toml" for name in ("unsynced-wal", "lost-update"))
        done = self.sweep(wal, update, *ONE_SEED)
        self.assertIn("0 passed, 0 failed, 2 expected violations", done.stdout)
        self.assertRegex(done.stdout, r"(?m)^EXPECTED VIOLATION ")
        self.assertNotIn("PASS", done.stdout)
        self.sweep(wal, *ONE_SEED, "--junit", self.path("junit.xml"))
        self.assertIn('name="expected_violations" value="1"', pathlib.Path(self.path("junit.xml")).read_text(encoding="utf-8"))
        self.assertRegex(self.sweep(wal, self.tiny, *ONE_SEED).stdout, r"(?s)1 passed, 0 failed, 1 expected violation\n.*\nPASS ")
        self.assertEqual(json.loads(self.sweep(wal, *ONE_SEED, "--jsonl").stdout)["expected"], "safety/lost-ack")

    def test_permitted_violation_is_counted_separately_from_passed_and_untested(self):
        for name, rule in ("lost-update", "safety/sums"), ("async-failover", "safety/lost-acks"), \
                ("lww-clock-skew", "safety/lost-acks"):
            scenario = f"scenarios/gallery/{name}.toml"
            row, = (row for row in self.sweep_json(scenario, *ONE_SEED)[1]["properties"] if row["name"] == rule)
            self.assertEqual([row[key] for key in ("status", "passed", "allowed", "untested")], ["allowed", 0, 1, 0])
            text = self.sweep(scenario, *ONE_SEED).stdout
            self.assertRegex(text, "(?s)  permitted .*" + ("lost acknowledged writes" if "lost" in rule else rule))
            self.assertNotRegex(text, "(?m)^  not checked .*" + rule)

    def test_permitted_violation_is_reported_with_a_name_valid_for_expect(self):
        done = test_util.wringer("run", "scenarios/gallery/unsynced-wal.toml", "--no-expect", "--no-keep")
        self.assertRegex(done.stdout, r"(?m)^DATA LOST ")
        done = test_util.wringer("run", "scenarios/gallery/unsynced-wal.toml", "--no-expect", "--no-keep", "--json")
        name = json.loads(done.stdout)["failure"]["violation"]  # it can be copied into the scenario
        done = test_util.wringer("run", "scenarios/gallery/unsynced-wal.toml", "--no-keep", "--set", f"expect.violation={name}")
        self.assertIn("EXPECTED VIOLATION   safety/lost-ack", done.stdout)

    def test_passing_run_lists_the_major_checks_that_were_skipped(self):
        scenario = self.write("calm.toml", 'name = "calm"\nseed = 1\nrun.length = "1s"\nreplication.model = "raft"\n')
        self.assertNotIn("linearizability", test_util.wringer("run", scenario, "--no-keep").stdout)
        done = test_util.wringer("run", scenario, "--no-keep", "--set", "expect.consistency=none")
        self.assertRegex(done.stdout, "· not checked +linearizability, durability")

    def test_missing_expected_violation_is_reported(self):
        text = self.sweep("scenarios/gallery/async-failover.toml", *ONE_SEED, "--set", "replication.primary_backup.ack=sync").stdout
        self.assertIn("safety/lost-ack was expected and did not appear", text)

    def test_sweep_verdict_reports_the_violation_that_failed_the_runs(self):
        text = self.sweep("scenarios/gallery/async-failover.toml", *ONE_SEED, "--set", "expect.lost_acks=0",
                          "--set", "expect.violation=safety/stale-read").stdout
        self.assertRegex(text, "(?m)^FAIL .*lost")

    def test_outage_marks_every_violated_liveness_check_as_failing(self):
        summary = self.sweep_json(PLANTED, "--seeds", "1..1", "--set", "options.bug.value=hangs")[1]
        failing = {row["name"] for row in summary["properties"] if row["status"] == "failing"}
        self.assertEqual(failing, {"liveness/unserved", "liveness/unavailable"})

    def test_program_output_is_escaped_in_the_markdown_summary(self):
        self.sweep(self.shell("echo '<b>'; kill -SEGV $$"), "--seeds", "1..1")
        self.assertRegex(pathlib.Path(self.latest("summary.md")).read_text(encoding="utf-8"),
                         r"(?m)^#### .*SIGSEGV.* after printing: \\<b>")

    def test_property_counts_do_not_depend_on_the_number_of_workers(self):
        one, two = (self.sweep_json(self.tiny, *test_util.MUTANT, "--seeds", "1..8", "-j", jobs)[1] for jobs in "12")
        self.assertEqual(one["properties"], two["properties"])
        self.assertEqual(one["coverage_over_time"], two["coverage_over_time"])
        self.assertEqual(one["buckets"][0]["examples"], two["buckets"][0]["examples"])

    def test_repro_command_of_every_example_reproduces_the_failure(self):
        bucket, = self.buckets(self.tiny, *test_util.MUTANT, "--seeds", "1..4")
        self.assertGreater(len(bucket["examples"]), 1)
        for example in bucket["examples"]:
            self.assertEqual(self.verdict(*shlex.split(example["repro"])[2:])["fingerprint"], bucket["fingerprint"])

    def test_summary_has_result_counts_and_example_seeds_for_each_assertion(self):
        scenario = self.shell("if coin; then echo WRINGER always true heads; else echo WRINGER always false tails; fi\n"
                              "echo WRINGER sometimes false never; exec sleep 99")
        summary = self.sweep_json(scenario, "--seeds", "1..8")[1]
        rows = {row["name"]: row for row in summary["properties"]}
        failed = summary["failed"]
        self.assertIn(failed, range(1, 8))
        for name, expected in (("always: started", ("passing", 8, 0, 0)),
                               ("always: heads", ("passing", 8 - failed, 0, failed)),
                               ("always: tails", ("failing", 0, failed, 8 - failed)),
                               ("sometimes: never", ("failing", 0, 0, 8))):
            self.assertEqual(tuple(rows[name][key] for key in ("status", "passed", "failed", "untested")), expected)
        seed = rows["always: tails"]["failing_example"]["seed"]
        self.assertEqual(test_util.wringer("run", scenario, "--seed", seed, "--no-keep").returncode, 1)
        self.assertEqual(summary["coverage_over_time"]["failures"], [int(seed)])
        page = pathlib.Path(self.latest("report.html")).read_text(encoding="utf-8")
        for words in "always: tails", "requires that a node halts only after a disk fault", "Coverage over time", 'class="curve"':
            self.assertIn(words, page)
        self.assertIn("| failing | always: tails |", pathlib.Path(self.latest("summary.md")).read_text(encoding="utf-8"))


class Reports(Triage):
    def test_all_report_formats_include_the_diagnostic_evidence(self):
        done = test_util.wringer("run", TORN, "-v", "--out", self.results)
        self.assertEqual(done.returncode, 1, done.stderr)
        outputs = [done.stdout, test_util.wringer("replay", "-v", TORN).stdout,
                   *(self.found(name).read_text(encoding="utf-8") for name in ("report.html", "bug-report.md"))]
        for output in outputs:
            for words in ("the next syscall was rename sum.tmp", "rename to data", "ERROR: checksum mismatch",
                          "A request during the outage", "failed: store is offline", "the last crash matters"):
                self.assertIn(words, " ".join(output.split()))

    def test_hang_report_shows_an_unanswered_request_and_the_stack_traces(self):
        report = self.bug_report(PLANTED, "--set", "options.bug.value=hangs")
        self.assertIn("# The server stopped serving requests without any fault", report)
        self.assertRegex(report, r"A request during the outage: .* at 0\.\d+ s")
        self.assertIn("blocked in clock_nanosleep", self.found("nodes/n1.stacks").read_text(encoding="utf-8"))

    def test_crash_report_shows_the_function_and_the_in_flight_request(self):
        report = self.bug_report(PLANTED, "--set", "options.bug.value=crashes")
        self.assertRegex(report.splitlines()[0], r"died of SIGSEGV \(in .*kill\)")
        self.assertRegex(report, r"(?s)The last request in flight: client 1 calls get.*GET")

    def test_corrupt_response_is_shown_with_its_bytes_and_the_option_that_causes_it(self):
        output = test_util.wringer("run", PLANTED, "--set", "options.bug.value=garbles", "-v", "--out", self.results).stdout
        for words in "bug=garbles", "-> garbage", r"\xfe", "Prevented by  --set options.bug.value=none":
            self.assertIn(words, output)

    def test_log_excerpt_includes_the_rare_error_line(self):
        told = json.loads(test_util.wringer("replay", TORN, "--json").stdout)["failure"]
        self.assertIn("checksum mismatch", json.dumps(told["log"]))

    def test_lost_write_report_lists_the_discarded_data_and_can_be_replayed(self):
        done = test_util.wringer("run", REDIS, "--no-expect",
                             "--reruns", "2", "--out", self.results)
        self.assertIn("FAIL   safety/lost-ack: ", done.stdout)
        report = self.found("bug-report.md").read_text(encoding="utf-8")
        self.assertEqual(re.findall(r"(?m)^## (.*)", report), [
            "Result", "Steps to reproduce", "Logs and observations", "Environment", "Replay"])
        self.assertLessEqual(report.count("\n"), 80)
        self.assertRegex(report, r"Logged: .*Redis version=\d")
        self.assertRegex(report, r"unsynced changes lost, \d+ B, in \S*appendonly")
        self.assertRegex(report, r"c\d+  to n1: .*SET")
        scenario = str(self.found("capsule.toml"))
        digest = re.search(r"digest (\w+ \w+)", report)[1]
        self.assertIn(digest, test_util.wringer("run", scenario, "--no-keep").stdout)

    def test_report_gives_the_file_and_offset_of_a_lost_value(self):
        done = test_util.wringer("replay", SILENT, "--set", "options.bug.value=rename-unsynced", "--reruns", "0")
        self.assertRegex(" ".join(done.stdout.split()), r"v\d+ was at byte \d+ of /snapshot\. The crash undid the creation or rename")

    def test_traced_write_is_the_one_described_in_the_explanation(self):
        # The story is about the first key that the final reads miss, which is not the oldest one.
        told = json.loads(test_util.wringer("replay", SILENT, "--set", "options.bug.value=log-unsynced", "--set", MANY_KEYS,
                                            "--reruns", "0", "--json").stdout)["failure"]
        write, = (one["title"] for one in told["observations"] if one["title"].startswith("The write"))
        self.assertIn(re.search(r"\bv\d+", write)[0] + " was at byte", told["why"])

    def test_crash_that_lost_the_write_is_always_listed_in_the_reproduction_steps(self):
        def report(bug, first, second):
            faults = (f'faults.timeline=[{{ at = "400ms", node = "n1", for = "10ms", {first} }},'
                      f' {{ at = "1500ms", node = "n1", for = "10ms", {second} }}]')
            test_util.wringer("run", SILENT, "--set", "options.bug.value=" + bug, "--set", faults, "--set", MANY_KEYS,
                          "--out", self.results)
            return self.found("bug-report.md").read_text(encoding="utf-8")
        power = 'do = "power-loss", keep = "0%"'
        text = report("log-unsynced", power, power)
        written = float(re.search(r"At (\S+) s: Client \d+ writes", text)[1])
        self.assertIn(f"At {'0.400' if written < 0.4 else '1.500'} s: n1 loses power. Needed fault", text)
        self.assertIn("Other faults may also be enough.", text)
        text = report("log-unsynced,third-start-forgets", power, 'do = "crash"')
        self.assertRegex(text, r"(?s)The crash discarded unsynced data.*At 0\.400 s: n1 loses power\. Needed fault")

    def test_report_shows_the_o_trunc_flag_of_an_open_syscall(self):
        crash = 'faults.timeline = [{ at = "1s", do = "crash", node = "n1", for = "10ms" }]'
        scenario = self.shell("[ -e f ] && echo WRINGER always false it starts once; sleep 0.5; echo > f; exec sleep 99", crash)
        self.assertIn("openat f with O_TRUNC", self.bug_report(scenario, "--seed", "1"))

    def test_errors_from_an_irrelevant_disk_fault_are_not_shown(self):
        faults = ('faults.timeline=[{ at = "0s", do = "io-error", node = "n1", on = ["write"], path = "other", for = "1s" },'
                  ' { at = "1200ms", do = "crash", node = "n1", for = "10ms" }]')
        scenario = self.shell("[ -e f ] && echo WRINGER always false it starts once; touch f; sleep 0.5; echo x > other; exec sleep 99")
        title = "The first file operations that failed"
        self.assertIn(title, self.observations(scenario, "--seed", "1", "--set", faults, "--reruns", "0"))
        self.assertNotIn(title, self.observations(scenario, "--seed", "1", "--set", faults))

    def test_report_notes_when_a_required_fault_was_masked_by_another_fault(self):
        faults = ('faults.timeline = [{ at = "450ms", do = "crash", node = "n1", for = "500ms" }, { when = { call = "renameat2", '
                  'file = "a.tmp", after = "400ms" }, do = "crash", node = "n1", for = "10ms" }]')
        title, *_ = self.observations(self.shell(PAIRS, faults), "--seed", "1")
        self.assertRegex(title, r"n1 crashes .* in the experiments; in this run, n1 was already down\. A thread was held")

    def test_crash_report_includes_the_stack_trace(self):
        lines = self.observations(DATA + "two-exceptions.toml", "--seed", "1")["The last output of n1"]
        self.assertRegex(lines, r"(?s)Traceback.*line \d+, in (replay|compact).*ValueError")

    def test_stale_read_report_shows_the_network_messages_of_the_write_and_read(self):
        found = self.observations(REPLICA, "--reruns", "0")
        write, = [lines for title, lines in found.items() if title.startswith("The write")]
        read, = [lines for title, lines in found.items() if title.startswith("The wrong response")]
        self.assertRegex(write, r'(?s)nodes: n1 up, n2 up.*to n1: {"op":"put".*result: acknowledged by n1')
        self.assertRegex(read, r'(?s)to n2: {"op":"get".*n2  to c\d: {"type": "ok".*result: served by n2')

    def test_fault_during_first_start_is_reported_with_its_own_time_and_syscalls(self):
        crash = ('faults.timeline = [{ when = { call = "renameat2", file = "b.tmp", after = "50ms" }, '
                 'do = "crash", node = "same", for = "10ms" }]')
        script = ("[ -e a ] && { echo > second; exec sleep 999; }\n"
                  "echo > a; echo > b.tmp; mv b.tmp b; echo ready; exec sleep 999")
        report = self.bug_report(self.write("boot.toml", SHELL % (crash, script) + 'ready = { log = "ready" }\n'))
        self.assertRegex(report, r"n1 crashes 0\.05\d s after the first start")
        self.assertIn("held for 50 ms", report)
        self.assertRegex(report, r"b\.tmp  \(the fault occurred before this call took effect\)")
        self.assertNotIn("second", report.partition("## Logs")[2].partition("## Replay")[0])

    def test_power_loss_report_shows_the_lost_bytes_and_the_unfinished_fsync(self):
        loss = ('disk.device = "hdd-7200"\nfaults.timeline = [{ when = { log = "saved", after = "1ms" }, '
                'do = "power-loss", node = "n1", keep = "0%", for = "10ms" }]')
        script = ("[ -e log ] && { [ -s log ] || echo WRINGER always false kept; exec sleep 99; }\n"
                  "touch log; sync; sleep 0.5; echo saved; printf 12345 | dd of=log conv=fsync,notrunc status=none; exec sleep 99")
        report = self.bug_report(self.shell(script, loss))
        self.assertIn("fsync log  (this had not made the data durable yet)", report)
        self.assertIn("/log lost writes in bytes 0..5", report)

    def test_the_commands_before_a_failure_are_listed(self):
        command = '[[commands]]\nname = "compact"\nat = "500ms"\nnode = "n1"\nrun = "touch done"\n'
        script = "until [ -e done ]; do sleep 0.1; done; echo WRINGER always false it holds; exec sleep 99"
        scenario = self.write("command.toml", SHELL % ("", script) + command)
        self.assertRegex(self.observations(scenario, "--reruns", "0")["The last commands"], r'0\.50\d s  n1  "compact" begins')

    def test_report_shows_the_raft_messages_that_preceded_a_protocol_violation(self):
        for bug, shown in (("raft_counts_vote_replies", r"vote granted\n.*vote granted \(a duplicate\)"),
                           ("raft_forgets_vote", r"(?s)to n1 +term 1: vote granted.*from n2 +term 1: RequestVote"),
                           ("raft_follower_reads_early", r"(?s)ReadIndex request.*read index is \d+")):
            found = self.observations(f"scenarios/mutants/{bug}.toml", "--reruns", "0")
            self.assertRegex("".join(lines for title, lines in found.items() if "last Raft messages" in title), shown)

    def test_disk_and_network_tracing_do_not_change_the_digest(self):
        plain, traced = (test_util.wringer("run", TORN, "--no-keep", "-v", *words).stdout
                         for words in ([], ["--log", "disk,network"]))
        self.assertRegex(traced, r"disk\.call +rename to data")
        self.assertRegex(traced, r'msg\.data +to n1: {"op"')
        self.assertIn(re.search(r"digest \w+ \w+", plain)[0], traced)

    def test_output_of_a_program_cannot_break_out_of_the_markdown(self):
        script = "sleep 1; echo '```'; echo 'panic: @all <b>*x*</b>'; exit 2"
        report = self.bug_report(self.shell(script), "--seed", "1")
        self.assertIn(r"panic: \@all \<b>\*x\*\</b>", report.splitlines()[0])
        self.assertRegex(report, r"(?s)\n````text\n.*n1  ```\n.*\n````\n")

    def test_builtin_database_bug_report_shows_the_event_that_violated_the_invariant(self):
        report = self.bug_report(self.tiny, *test_util.MUTANT, "--seed", "1")
        self.assertIn("- Expected: a node acknowledges only durable data", report)
        self.assertRegex(report, r"\d\. At [\d.]+ s: n\d acknowledged")
        self.assertIn("wringer replay capsule.toml", report)
        self.assertNotIn(self.results, report)

    def test_crash_report_title_contains_the_error_message(self):
        report = self.bug_report(DATA + "two-exceptions.toml", "--seed", "1")
        self.assertRegex(report.splitlines()[0], r"^# On n1, the program exited with code 1 after printing: ValueError")
        self.assertIn("FAIL, `liveness/halt`", report)
        self.assertRegex(report, r"- Program: \S*/python3")

    def test_sweep_saves_one_bug_report_per_distinct_failure(self):
        self.buckets(DATA + "two-exceptions.toml", "--seeds", "1..8")
        self.assertEqual(len(glob.glob(self.latest("findings/*/bug-report.md"))), 2)

    def test_shrinking_does_not_switch_to_another_error(self):
        crashes = ", ".join(f'{{ at = "{at}", do = "crash", node = "n1", for = "1ms" }}' for at in ("300ms", "600ms"))
        script = ("echo >> starts; case $(wc -l < starts) in 1) echo ready;; 2) echo stale lock;; 3) echo bad index;; esac\n"
                  "exec sleep 999")
        scenario = self.write("two.toml", SHELL % (f"faults.timeline = [{crashes}]", script) + 'ready = { log = "ready" }\n')
        told = json.loads(test_util.wringer("replay", scenario, "--seed", "1", "--json").stdout)["failure"]
        self.assertEqual((told["signature"]["log"], len(told["needed_faults"])), ("bad index", 2))
        done = test_util.wringer("shrink", scenario, "--seed", "1", "--no-probe", "-o", self.path("small.toml"), "--json")
        self.assertEqual(json.loads(done.stdout)["after"]["faults"], 2)

    def test_crashcheck_rejects_a_program_scenario_and_suggests_fuzz(self):
        done = test_util.wringer("crashcheck", SILENT)
        self.assertEqual(done.returncode, 2)
        self.assertIn("fuzz " + SILENT, done.stderr)

    def test_shrinking_keeps_only_the_syscall_triggered_fault_that_matters(self):
        noise = '{ id = "noise", at = "10ms", do = "slow-cpu", node = "n1", factor = 2, for = "20ms" }, {'
        faults = (STRIKE % "b.tmp").replace("[{", "[" + noise).replace('"b.tmp"', '"b.tmp", after = "20ms"')
        done = test_util.wringer("shrink", self.shell(PAIRS, faults), "--seed", "1", "-o", self.path("small.toml"))
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("triggered by a syscall: renameat2 b.tmp", done.stdout)
        self.assertNotRegex(pathlib.Path(self.path("small.toml")).read_text(encoding="utf-8"), '"noise"|after =')


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv, shrinks=True))
