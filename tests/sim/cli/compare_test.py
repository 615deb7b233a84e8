"""wringer compare: what it measures, what it excludes, and what it prints.
questions_test.py tests the stored comparisons.

Usage: compare_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import json
import pathlib
import re
import shlex
import sys
import unittest

import test_util


def compare(*args):
    done = test_util.wringer("compare", *args, "--json")
    return done, json.loads(done.stdout) if done.stdout else None


def question(name, *args, code=0):
    """The designs of a stored question, by name."""
    done, data = compare(f"scenarios/questions/{name}.toml", *args)
    assert done.returncode == code, done.stdout + done.stderr
    return {cell["name"]: cell for cell in data["cells"]}


def median(cell, measure):
    values = sorted(v for v in cell["values"][measure] if v is not None)
    return values[(len(values) - 1) // 2]


def row(data, title):
    return next(one for one in data["rows"] if one["title"] == title)


class Seeds(test_util.InScratch):
    def test_a_range_of_seeds_is_part_of_the_printed_command(self):
        done, _ = compare(self.tiny, "--axis", "wal.sync=every,group", "--seeds", "5..6")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("--seeds 5..6", done.stdout)
        for seeds in "0", "6..5", "1..2000000":
            self.assertEqual(compare(self.tiny, "--axis", "wal.sync=every,group", "--seeds", seeds)[0].returncode, 2)


class Regressions(test_util.InScratch):
    """Comparisons that once gave a wrong or incomplete answer."""

    ACK = ["--axis", "replication.primary_backup.ack=async,semi-sync"]
    SYNC = ["--axis", "wal.sync=every,none"]

    def answer(self, lines, *args, seconds=1):
        path = self.write("q.toml", f'''format = 1
name = "q"
run.length = "{seconds}s"
workload.clients = 3
workload.pace = "closed 20ms"
''' + "\n".join(lines))
        done = test_util.wringer("compare", path, "--seeds", "6", *args)
        return " ".join((done.stdout + done.stderr).split())

    @staticmethod
    def crash(node, length):
        return ('faults.timeline = [{ id = "f", at = "500ms", do = "crash", '
                f'node = "{node}", for = "{length}" }}]')

    def test_read_availability_is_unknown_if_no_reads_were_issued(self):
        lines = ['workload.levels.read = "leader"', self.crash("n2", "400ms")]
        text = self.answer(lines, "--axis", "replication.primary_backup.ack=async,sync", "-v")
        self.assertIn("read availability (worst) 100 % - ", text)
        self.assertIn("Read availability is unknown for sync", text)

    def test_outage_from_a_fault_that_outlasts_the_workload_disqualifies_designs(self):
        self.assertIn("No design meets",
                      self.answer([self.crash("n3", "1h")], *self.ACK, "--set", "workload.levels.read=strong",
                                  "--set", "faults.timeline.0.optional=true", "--best", "throughput", seconds=10))

    def test_output_warns_if_one_node_failure_can_block_writes(self):
        self.assertIn("sync: may stop accepting writes while one node is down",
                      self.answer([], "--axis", "replication.primary_backup.ack=semi-sync,sync"))

    def test_design_that_misses_a_limit_in_only_some_runs_is_not_rejected(self):
        text = self.answer(['replication.model = "raft"', self.crash("n3", "2s..3s"),
                            'expect.availability = { min = "90%", window = "1s", outside_faults = true }'], *self.SYNC, "-v", seconds=4)
        self.assertRegex(text, r"\[expect\] undecided in \d of 6")
        self.assertNotIn("every: did not meet", text)

    def test_annual_downtime_estimate_requires_a_fault_that_causes_a_failover(self):
        for node in ("n3", "leader"):
            text = self.answer(
                ['workload.levels.read = "leader"', self.crash(node, "2s")], *self.ACK,
                "--a-year", "failures=4,repair=1h,disks=2%,rebuild=6h", seconds=4)
            self.assertEqual("caused no failover" in text, node == "n3", text)

    def test_fault_that_never_fired_is_reported_as_not_tested(self):
        never = self.crash("n3", "1s").replace(
            'at = "500ms"', 'when = { event = "leader-changed", count = 9 }')
        self.assertIn("the designs cannot be ranked", self.answer([never], *self.ACK))
        self.assertIn("Not tested: a crash", self.answer([never.replace("do =", "optional = true, do =")], *self.ACK, "-v"))

    def test_fault_that_is_impossible_in_one_design_is_an_error(self):
        done, _ = compare("scenarios/first.toml", "--axis", "replication.model=raft,quorum",
                          "--set", 'faults.timeline=[{ at = "1s", do = "crash", node = "leader" }]')
        self.assertEqual(done.returncode, 2, done.stdout)
        self.assertIn("cannot happen in quorum", done.stderr)

    def test_crash_of_an_already_down_node_is_reported_as_not_tested(self):
        faults = ('faults.timeline = [{ at = "400ms", do = "power-loss", node = "n3", for = "1s" }, '
                  '{ at = "500ms", do = "crash", node = "n3", for = "100ms" }]')
        self.assertIn("Not tested: a crash, a network partition", self.answer([faults], *self.ACK, "-v", seconds=2))

    def test_workload_unsupported_by_one_design_does_not_abort_the_comparison(self):
        text = self.answer([], "--axis", "replication.model=quorum,raft",
                           "--axis", "workload.mix.cas=0,1", "--best", "throughput")
        self.assertIn("Cannot run quorum, cas 1", text)
        self.assertIn("cas 1: raft. No other design", text)


class Command(test_util.InScratch):
    AXIS = ["--axis", "replication.model=raft,primary_backup", "--seeds", "3"]

    def test_output_is_identical_for_any_number_of_workers(self):
        runs = [test_util.wringer("compare", self.tiny, *self.AXIS, "-j", n).stdout
                for n in ("1", "3")]
        self.assertIn("raft", runs[0])
        self.assertEqual(runs[0], runs[1])

    def test_design_that_exceeds_a_latency_limit_is_disqualified(self):
        _, data = compare(self.tiny, "--axis", "wal.delay=100us,50ms", "--seeds", "1",
                          "--set", "expect.latency.p99=20ms")
        self.assertEqual([cell["eligible"] for cell in data["cells"]], [True, False])
        self.assertEqual(row(data, "[expect]")["failed"], [False, True])

    def test_design_whose_disks_fill_near_the_end_of_the_run_is_disqualified(self):
        _, data = compare("tests/testdata/cases/disks-fill-up.toml", "--seeds", "1",
                          "--axis", "storage.engine=lsm", "--set", "run.length=6s")
        self.assertIn("(no space)", "".join(data["cells"][0]["dead"].values()))

    def one_run(self, case, *args):
        _, data = compare(f"tests/testdata/cases/{case}.toml", "--seeds", "1",
                          "--axis", "storage.engine=memory", *args)
        return data, data["cells"][0]

    def test_transaction_that_fails_in_its_read_phase_counts_toward_write_outage(self):
        _, cell = self.one_run("failed-transactions", "--set", "workload.pace=open 500/s", "--set", "workload.clients=64")
        self.assertGreater(median(cell, "write_outage"), 2e9)
        self.assertGreater(median(cell, "read_outage"), 1e9)

    def test_unreachable_region_is_reported_as_the_slowest(self):
        _, cell = self.one_run("a-region-is-cut-off")
        self.assertEqual(median(cell, "slowest_region"), 3e9)

    def test_design_that_violates_its_guarantee_is_disqualified(self):
        data, _ = self.one_run("regular-keys-and-transactions")
        self.assertIn("defects in 1 of 1 run", data["refused"][0])

    def test_annual_estimate_requires_a_fixed_replica_count(self):
        _, data = compare(self.tiny, "--seeds", "1", "--axis",
                          "replication.primary_backup.degrade=shrink", "--a-year",
                          "failures=4,repair=1h,disks=2%,rebuild=6h")
        self.assertIn("can continue with fewer", data["years"][0])

    def test_printed_command_reproduces_the_digest_of_a_compared_configuration(self):
        _, data = compare(self.tiny, *self.AXIS)
        cell = data["cells"][1]
        words = cell["command"].split()[2:]
        done = test_util.wringer("run", *words, "--seed", "2", "--json", "--no-keep")
        self.assertEqual(json.loads(done.stdout)["digest"], cell["digests"][1])

    def test_invalid_arguments_are_rejected_before_any_run(self):
        for args, words in [([], "--axis"),
                            (["--axis", "storage.engine"], "invalid axis"),
                            ([*self.AXIS, *self.AXIS[:2]], "duplicate axis"),
                            ([*self.AXIS, "--set", "deployment.password=p"], "no effect"),
                            (["--axis", "replication.model=raft,quorum", "--set",
                              'faults.timeline.a={at="1ms",do="crash",node="leader"}'], '"a" cannot happen in quorum'),
                            ([*self.AXIS, "--best", "speed"], "write_p99"),
                            ([*self.AXIS, "--where", "speed<1"], "write_p99")]:
            done = test_util.wringer("compare", self.tiny, *args)
            self.assertEqual((done.returncode, done.stdout), (2, ""), args)
            self.assertIn(words, done.stderr)

    def test_command_line_requirements_override_those_in_the_scenario(self):
        path = "scenarios/questions/lease-clocks.toml"
        _, data = compare(path, "--seeds", "1")
        self.assertIn("linearizable", data["needs"])
        self.assertRegex(data["head"], "^Recommended: strong. No other design meets the requirements.")
        self.assertEqual(data["best"][0], "read_p50")
        _, data = compare(path, "--seeds", "1", "--where", "lost_acks==0")
        self.assertEqual(data["needs"], ["lost_acks==0"])

    def test_untested_guarantee_is_not_reported_as_satisfied(self):
        words = ["compare", self.write("reads.toml", test_util.READ_ONLY),
                 "--axis", "storage.engine=lsm,btree", "--seeds", "2", "-v"]
        done = test_util.wringer(*words)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertNotIn("✓", done.stdout)
        self.assertNotIn("lost writes", done.stdout)
        self.assertRegex(done.stdout, r"Not checked in any run:\s+durability")
        data = json.loads(test_util.wringer(*words, "--json").stdout)
        self.assertEqual(set(data["cells"][0]["guarantees"].values()), {".."})

    def test_varied_setting_that_has_no_effect_gets_a_warning(self):
        done, data = compare(self.tiny, *self.AXIS, "--axis", "storage.lsm.bloom_bits=0,10")
        self.assertEqual(done.stderr.count("these options have no effect"), 1, done.stderr)
        self.assertEqual([note.split()[0] for note in data["warnings"] if "had no effect in these runs" in note],
                         ["storage.lsm.bloom_bits"])

    def test_scans_count_in_the_throughput(self):
        _, data = compare(self.tiny, "--axis", "storage.engine=lsm,btree", "--seeds", "1",
                          "--set", "workload.mix.get=0", "--set", "workload.mix.put=0",
                          "--set", "workload.mix.scan=100")
        self.assertGreater(median(data["cells"][0], "throughput"), 0)

    def test_where_constraint_excludes_designs_that_violate_it(self):
        _, data = compare(self.tiny, *self.AXIS, "--where", "write_p50<1ns", "--best", "throughput")
        self.assertEqual(data["head"], "No design meets the requirements.")


class DefaultOutput(test_util.InScratch):
    def test_default_output_is_short_and_has_no_recommendation(self):
        engines = "--axis", "storage.engine=memory,btree,lsm"
        for args in (["scenarios/questions/async-or-sync.toml"], [self.tiny, *engines],
                     [self.tiny, *engines, "--axis", "workload.clients=1,2,4,8"]):
            text = test_util.wringer("compare", *args, "--seeds", "2").stdout
            self.assertLessEqual(text.count("\n"), 25, text)
            self.assertIn("bottleneck", text)
            self.assertNotIn("Recommended", text)

    def test_footer_names_the_settings_that_compare_has_chosen(self):
        def output(*words):
            return " ".join(test_util.wringer("compare", self.tiny, "--seeds", "1", "--axis", "wal.sync=group,every", *words).stdout.split())
        self.assertIn("Settings: cluster.server_tuning=true, workload.protocol=library.", output())
        self.assertIn("Settings: cluster.server_tuning=false,", output("--set", "cluster.server_tuning=false"))

    def test_recommendation_warns_if_the_design_may_lose_writes(self):
        _, data = compare(self.tiny, "--seeds", "6", "--axis", "wal.sync=group,none", "--best", "write_p50",
                          "--set", "replication.primary_backup.acked_by=remote-write")
        self.assertEqual(data["head"], "Recommended: none, by write_p50.")
        self.assertRegex(data["risks"][0], "^none.*: may lose acknowledged writes .*a power loss")

    def test_option_used_by_only_some_compared_designs_gets_no_warning(self):
        done, _ = compare(self.write("lsm.toml", test_util.TINY + "[storage.lsm]\nbloom_bits = 8\n"), "--seeds", "1",
                          "--axis", "storage.engine=btree,lsm", "--axis", "storage.lsm.cache=1MiB,2MiB")
        self.assertEqual(done.stderr, "")

    def test_bundled_comparison_scenarios_use_at_least_six_seeds(self):
        for path in sorted(pathlib.Path(test_util.SOURCE).glob("scenarios/questions/*.toml")):
            seeds = re.search(r"^seeds += (\d+)", path.read_text(), re.M)
            self.assertGreaterEqual(int(seeds[1]), 6, path.name)


RATES = "failures=4,repair=1h,disks=1.57%,rebuild=6h"

FAILOVER = """format = 1
name = "a leader crashes"
[run]
length = "3s"
[cluster]
config_service = "none"
[replication]
model = "raft"
[faults]
timeline = [ { id = "crash", at = "1s", do = "crash", node = "leader", for = "1s" } ]
[matrix]
axes = { "replication.raft.election" = ["150ms..300ms", "400ms..600ms"] }
seeds = 6
best = ["write_outage"]
"""


class Cases(test_util.InScratch):
    """Inputs on which the advice was once wrong."""

    def test_lost_writes_disqualify_a_design_even_with_a_custom_constraint(self):
        path = "scenarios/questions/async-or-sync.toml"
        _, data = compare(path, "--seeds", "6", "--where", "write_p50<1s", "--best", "write_p50")
        self.assertEqual(data["needs"], ["lost_acks==0", "write_p50<1s"])
        self.assertIn("async: acknowledged writes were lost in 6 of 6 runs", data["refused"])
        self.assertNotIn("async", data["head"].split(".")[0].replace("semi-sync", ""))

    def test_quorum_design_without_anti_entropy_is_not_reported_as_stuck(self):
        done = test_util.wringer(
            "compare", self.tiny, "--seeds", "2",
            "--set", "replication.model=quorum",
            "--set", "workload.keys.count=2000",
            "--set", "replication.quorum.hints=false",
            "--set", 'faults.timeline.f={at="100ms",do="crash",node="n2",for="200ms"}',
            "--axis", "replication.quorum.anti_entropy=0s,200ms")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertNotRegex(done.stdout, "stuck|dead|nothing repairs")

    def test_isolation_level_that_violates_the_total_balance_is_disqualified(self):
        _, data = compare("scenarios/questions/isolation.toml", "--seeds", "1")
        self.assertEqual(data["needs"], ["lost_acks==0", "sums"])
        self.assertIn("read-committed: total balance was violated in 1 of 1 run", data["refused"])
        self.assertNotIn("read-committed", data["head"])

    def test_balance_invariant_is_required_unless_a_constraint_allows_lost_writes(self):
        for need, needs in (("lost_acks==0", ["sums", "lost_acks==0"]),
                            ("lost_acks<10", ["lost_acks<10"]),
                            ("sums", ["lost_acks==0", "sums"])):
            _, data = compare("scenarios/questions/isolation.toml", "--seeds", "1",
                              "--set", "run.length=300ms", "--where", need)
            self.assertEqual(data["needs"], needs)

    def test_design_that_never_recovers_from_an_outage_is_disqualified(self):
        for_good = FAILOVER.replace(', for = "1s"', "").replace('"3s"', '"5s"')
        _, data = compare(self.write("for-good.toml", for_good), "--seeds", "1",
                          "--axis", "cluster.nodes=2,3", "--a-year", RATES)
        self.assertRegex(data["head"], "^Recommended: nodes 3. No other design")
        self.assertIn("writes succeeded from 1 s to", data["refused"][0])
        self.assertEqual(data["years"][0], "nodes 2: no estimate: the cluster did not recover.")

    def test_design_without_failover_is_disqualified_by_a_late_primary_failure(self):
        crash, cut = 'do="crash",node="n1"', 'do="partition",isolate="n1"'
        for length, at, fault in (("10s", "7s", crash), ("2s", "1500ms", crash),
                                  ("2s", "1700ms", cut)):
            _, data = compare(
                self.tiny, "--seeds", "1", "--set", f"run.length={length}",
                "--set", "replication.primary_backup.ack=semi-sync",
                "--set", "workload.levels.read=leader",
                "--set", f'faults.timeline.a={{at="{at}",{fault}}}',
                "--axis", "replication.primary_backup.failover=none,fenced")
            self.assertEqual([cell["eligible"] for cell in data["cells"]], [False, True])
            self.assertIn("none: did not recover", data["refused"][0])

    def test_stale_scans_count_as_stale_reads(self):
        for need in ("linearizable", "stale_reads==0"):
            _, data = compare(
                self.tiny, "--seeds", "1", "--set", "run.length=2s", "--set", "replication.model=raft",
                "--set", "workload.route=random", "--set", "workload.keys.count=4",
                "--set", "workload.mix.get=0", "--set", "workload.mix.scan=50", "--where", need,
                "--axis", "workload.levels.read=local,strong")
            self.assertEqual([cell["eligible"] for cell in data["cells"]], [False, True])

    def test_rejected_writes_reduce_availability_even_if_other_writes_succeed(self):
        _, data = compare(
            self.tiny, "--seeds", "1", "--set", "run.length=2s", "--set", "replication.model=quorum",
            "--set", "cluster.nodes=5", "--set", "workload.retries=0", "--set", "workload.clients=32",
            "--set", 'faults.timeline.f={at="50ms",do="crash",node="n2",for="1900ms"}',
            "--where", "write_availability>=70%", "--axis", "replication.quorum.w=2,3")
        self.assertEqual([cell["eligible"] for cell in data["cells"]], [True, False])

    def test_timed_out_writes_count_toward_latency_percentiles(self):
        _, data = compare(
            self.tiny, "--seeds", "1", "--set", "run.length=2s", "--set", "replication.model=raft",
            "--set", "workload.retries=0", "--set", "workload.timeout=100ms",
            "--set", 'faults.timeline.f={at="500ms",do="link",from="clients",to="all",loss="10%"}',
            "--where", "write_p99<50ms", "--axis", "storage.engine=memory")
        self.assertIn("write_p99<50ms was not met", "".join(data["refused"]))

    def test_outage_that_outlasts_the_load_meets_no_upper_limit(self):
        def late(more):
            return compare(
                self.tiny, "--seeds", "1", "--set", "run.length=1500ms", "--where", "write_outage<1500ms",
                "--set", "replication.primary_backup.ack=semi-sync", "--set", "workload.levels.read=leader",
                "--set", f'faults.timeline.a={{at="700ms",do="crash",node="n1"{more}}}',
                "--axis", "replication.primary_backup.failover_timeout=400ms,2s")[1]
        self.assertEqual([cell["eligible"] for cell in late("")["cells"]], [True, False])
        self.assertIn("The load ended during a write outage", json.dumps(late(',for="900ms",optional=true')))
        self.assertEqual([cell["eligible"] for cell in late(',for="5s",optional=true')["cells"]], [True, False])

    def test_fault_healed_after_the_workload_is_not_treated_as_permanent(self):
        _, data = compare(
            self.tiny, "--seeds", "1", "--set", "run.length=1s", "--set", "workload.levels.read=leader",
            "--set", 'faults.timeline.a={at="700ms",do="partition",isolate="n1"}',
            "--set", 'faults.timeline.h={when={fault="a",after="600ms"},do="heal"}',
            "--axis", "replication.primary_backup.failover=none")
        self.assertEqual(data["cells"][0]["dead"], {})

    def test_writes_lost_in_a_failover_after_the_workload_are_counted(self):
        args = (
            self.tiny, "--seeds", "1", "--set", "run.length=1s", "--set", "workload.levels.read=leader",
            "--set", 'faults.timeline.a={at="700ms",do="link",from="n1",to=["n2","n3"],hold=true,for="150ms"}',
            "--set", 'faults.timeline.b={at="800ms",do="power-loss",node="n1"}',
            "--axis", "replication.primary_backup.ack=async,semi-sync")
        _, data = compare(*args)
        self.assertEqual([max(cell["values"]["lost_acks"]) > 0 for cell in data["cells"]], [True, False])
        # The printed command shows these losses.
        command = re.search(r" (run .* --seed 1)\n", test_util.wringer("compare", *args, "-v").stdout)
        shown = test_util.wringer(*shlex.split(command[1]), "--no-keep").stdout
        self.assertRegex(shown, rf"writes lost +{data['cells'][0]['values']['lost_acks'][0]} of ")
        # So does a guarantee of [expect] that is broken only after the load.
        _, data = compare(*args, "--set", "expect.consistency=linearizable", "--where", "write_availability>0")
        self.assertEqual([bool(cell["unmet"]) for cell in data["cells"]], [True, False])

    def test_two_node_raft_is_flagged_as_an_availability_risk(self):
        _, data = compare(self.tiny, "--seeds", "1", "--set", "replication.model=raft",
                          "--set", "run.length=1s", "--axis", "cluster.nodes=2,3")
        self.assertRegex(data["risks"][0], "^nodes 2: .*may stop accepting writes")

    def test_design_unaffected_by_the_injected_faults_gets_a_warning(self):
        _, data = compare(self.tiny, "--seeds", "6", "--set", "run.length=600ms", "--best", "write_availability",
                          "--set", 'faults.timeline.a={at="400ms",do="crash",node="leader",for="100ms",optional=true}',
                          "--axis", "replication.model=raft,quorum")
        self.assertIn("The faults had no effect on quorum.", data["warnings"])

    def test_metric_without_samples_is_reported_as_not_measured(self):
        _, data = compare(self.tiny, "--seeds", "1", "--best", "scan_p99",
                          "--axis", "storage.engine=btree,lsm")
        self.assertRegex(data["head"], "^No run measured the metrics")

    def test_late_failover_with_clock_drift_does_not_disqualify_a_design(self):
        _, data = compare(
            self.tiny, "--seeds", "1", "--set", "run.length=3s", "--set", "replication.model=raft",
            "--set", "workload.timeout=1s", "--axis", "cluster.nodes=3,5",
            "--set", 'faults.timeline.d={at="100ms",do="clock-drift",node="all",rate="10ppm"}',
            "--set", 'faults.timeline.c={at="2600ms",do="crash",node="leader"}')
        self.assertEqual([cell["eligible"] for cell in data["cells"]], [True, True])

    def test_design_that_violates_lock_fencing_is_disqualified(self):
        done, data = compare("scenarios/gallery/lock-without-fencing.toml", "--seeds", "1",
                             "--axis", "workload.fencing=false,true", "--best", "throughput")
        self.assertRegex(data["head"], "^Recommended: fencing. No other design")
        self.assertIn("lock fencing was violated", data["refused"][0])
        self.assertEqual(done.returncode, 0, "it is no defect")

    def test_violation_of_a_check_not_shown_in_the_table_still_counts_as_a_defect(self):
        _, data = compare("scenarios/mutants/expiry_lost_at_boot.toml", "--seeds", "1",
                          "--axis", "storage.engine=lsm")
        self.assertIn("safety/no-expiry", "".join(data["cells"][0]["defects"].values()))

    def test_consistency_expectations_disqualify_designs_that_violate_them(self):
        for expect in ("consistency=linearizable", "consistency=regular", "staleness=1us",
                       'sessions=["read-your-writes"]'):
            done, data = compare(
                self.tiny, "--seeds", "1", "--set", f"expect.{expect}",
                "--set", "run.length=2s", "--set", "replication.model=raft",
                "--set", "workload.route=random", "--set", "workload.keys.count=4",
                "--axis", "workload.levels.read=local,strong")
            self.assertEqual([cell["eligible"] for cell in data["cells"]], [False, True], expect)
            self.assertEqual(done.returncode, 0)

    def test_slow_convergence_disqualifies_a_design_without_failing_the_command(self):
        done, data = compare(
            self.tiny, "--seeds", "1", "--set", "expect.converges=1s", "--set", "run.settle=30s",
            "--set", "replication.model=quorum", "--set", "replication.quorum.hints=false",
            "--set", "workload.keys.count=2000",
            "--set", 'faults.timeline.f={at="50ms",do="crash",node="n2",for="140ms"}',
            "--axis", "replication.quorum.anti_entropy=10s,200ms")
        self.assertEqual([cell["eligible"] for cell in data["cells"]], [False, True])
        self.assertEqual(done.returncode, 0)

    def test_successful_transactions_do_not_mask_an_unavailable_replica_group(self):
        _, data = compare("tests/testdata/cases/transactions-hide-a-dead-group.toml",
                          "--seeds", "1", "--axis", "cluster.copies=3,5")
        self.assertEqual([cell["eligible"] for cell in data["cells"]], [False, True])

    def test_annual_downtime_estimate_requires_a_completed_failover(self):
        def year(*settings):
            settings += ("replication.model=primary_backup", "cluster.config_service=scripted",
                         "faults.timeline.crash.node=leader", "workload.clients=4")
            _, data = compare("scenarios/questions/nines-a-year.toml", "--seeds", "1",
                              "--axis", "replication.primary_backup.ack=semi-sync",
                              "--a-year", RATES, *(f"--set={one}" for one in settings))
            return data["years"][0]
        self.assertIn("of write downtime per year", year())
        self.assertIn("had not ended", year("replication.primary_backup.failover_timeout=60s"))
        self.assertIn("may have returned", year("faults.timeline.crash.for=100ms"))
        self.assertIn("guarantees none", year("replication.primary_backup.failover=unfenced"))

    def test_late_transient_fault_neither_counts_as_nor_masks_a_permanent_outage(self):
        late = FAILOVER.replace('for = "1s"', 'for = "3900ms"').replace('"3s"', '"5s"')
        _, data = compare(self.write("late.toml", late), "--seeds", "1",
                          "--axis", "cluster.nodes=2,3")
        self.assertNotIn("did not recover", " ".join(data["refused"]))
        # It does not waive an outage that began long before it.
        for_good = FAILOVER.replace(', for = "1s"', "").replace('"3s"', '"9s"')
        _, data = compare(
            self.write("for-good.toml", for_good), "--seeds", "1", "--set",
            'faults.timeline.x={at="8s",do="pause",node="all",for="100ms"}',
            "--axis", "cluster.nodes=2,3")
        self.assertIn("did not recover", " ".join(data["refused"]))

    def test_requests_queued_during_startup_are_excluded_from_metrics(self):
        _, data = compare(
            self.tiny, "--seeds", "1", "--axis", "replication.raft.election=150ms..300ms,3s..4s",
            "--set", "replication.model=raft", "--set", "run.length=6s",
            "--set", "workload.pace=open 100/s", "--set", "workload.timeout=5s")
        fast, slow = data["cells"][0], data["cells"][-1]
        for measure in ("throughput", "syncs"):
            self.assertAlmostEqual(median(slow, measure) / median(fast, measure), 1, delta=0.2, msg=measure)

    def test_initial_elections_of_all_groups_are_excluded_from_availability(self):
        _, data = compare(
            self.tiny, "--seeds", "3", "--axis", "cluster.groups=6", "--set", "replication.model=raft",
            "--set", "replication.raft.election=1s..2s", "--set", "run.length=4s",
            "--set", "workload.keys.count=64", "--set", "workload.pace=closed 10ms",
            "--set", "workload.timeout=3s")
        self.assertGreater(min(data["cells"][0]["values"]["write_availability"]), 950_000)

    def test_low_request_rate_of_a_distant_client_is_not_counted_as_an_outage(self):
        path = self.write("far.toml", """name = "far"
run.length = "3s"
network.regions = "three-continents"
workload = { clients = 3, pace = "closed 1ms" }
""")
        _, data = compare(path, "--seeds", "6", "--axis", "replication.primary_backup.ack=async")
        self.assertGreater(min(data["cells"][0]["values"]["write_availability"]), 950_000)

    def test_tail_latency_includes_a_slow_client_among_fast_ones(self):
        _, data = compare(
            self.tiny, "--seeds", "1", "--axis", "storage.engine=memory", "--set", "run.length=3s",
            "--set", "workload.clients=4", "--set", "workload.pace=closed 1ms", "--set",
            'faults.timeline.s={at="0s",do="link",from="c1",to="all",delay="150ms",for="3s"}')
        self.assertGreater(median(data["cells"][0], "write_p99"), 150e6)
        self.assertLess(median(data["cells"][0], "write_p50"), 20e6)

    def test_annual_availability_is_computed_from_failure_and_repair_rates(self):
        path = "scenarios/questions/nines-a-year.toml"
        _, data = compare(path, "--seeds", "6", "--a-year", RATES)
        shares = [float(re.search(r": ([\d.]+) %", year)[1]) for year in data["years"]]
        self.assertEqual(shares, sorted(shares), "each node more gives more nines")
        _, data = compare(self.tiny, "--axis", "cluster.nodes=3,5", "--seeds", "1",
                          "--set", "faults.timeline=[]", "--a-year", RATES)
        self.assertIn("no estimate: each run must have exactly one fault", data["years"][0])
        done = test_util.wringer("compare", path, "--a-year", "failures=4")
        self.assertEqual((done.returncode, done.stdout), (2, ""))
        self.assertIn("\"repair\" is missing", done.stderr)


class Estimates(unittest.TestCase):
    def test_write_skew_is_listed_as_a_risk_even_if_no_run_showed_it(self):
        _, data = compare("scenarios/questions/isolation.toml", "--seeds", "1",
                          "--set", "workload.mix.multi=1", "--set", "run.length=300ms")
        self.assertRegex(" ".join(data["risks"]), "snapshot: .*write skew")

    def test_annual_data_loss_estimate_accounts_for_a_raft_witness(self):
        _, data = compare("scenarios/questions/nines-a-year.toml", "--seeds", "1", "--a-year", RATES,
                          "--set", "cluster.nodes=3", "--set", "faults.timeline.crash.node=leader",
                          "--axis", "replication.raft.witness=true")
        self.assertIn("once in 68,000 years", data["years"][0])

    def test_throughput_excludes_the_time_before_the_first_election(self):
        cells = question("latency-and-load", "--seeds", "1", "--axis", "workload.pace=open 32000/s")
        self.assertAlmostEqual(median(*cells.values(), "throughput"), 32000, delta=2000)


ONE_NODE = """name = "one node"
defaults = "wringerd"
run.length = "500ms"
cluster.nodes = 1
storage = { scrub = "0B", btree.cache = "64KiB", lsm.cache = "64KiB" }
disk.page_cache = "64KiB"
[workload]
clients = 1
keys.count = 64
values = "500B"
mix = { put = 1 }
pace = "closed 0ms"
final_reads = false
"""
UNCACHED = "workload.keys.count=2000", "workload.preload=true"


class Measurements(test_util.InScratch):
    """Each answer is known by construction."""

    def cells(self, axis, *settings, text=ONE_NODE):
        done, data = compare(self.write("m.toml", text), "--seeds", "1", "--axis", axis,
                             *(f"--set={one}" for one in settings))
        self.assertEqual(done.returncode, 0, done.stderr)
        return [dict(cell["figures"], bottleneck=cell["bottleneck"], command=cell["command"])
                for cell in data["cells"]]

    def test_tuned_lsm_does_no_disk_reads_for_blind_writes(self):
        text = ONE_NODE.replace('defaults = "wringerd"\n', "")
        small = *UNCACHED, "storage.lsm.memtable=512KiB", "run.length=50ms"
        tuned, = self.cells("storage.engine=lsm", *small, text=text)
        checked, = self.cells("storage.engine=lsm", *small, "cluster.server_tuning=false", text=text)
        self.assertIn("cluster.server_tuning=true", tuned["command"])
        self.assertEqual(tuned["device_read"], 0)
        self.assertGreater(checked["device_read"], 0)

    def test_throughput_excludes_idle_time_after_the_last_operation(self):
        for cell in self.cells("disk.device=nvme-datacenter,sata-ssd", "run.length=5s", "workload.operations=300"):
            # Little's law, with one client.
            self.assertAlmostEqual(cell["throughput"] * cell["write_mean"] / 1e9, 1, delta=0.02)
        self.assertEqual(cell["bottleneck"], "syncs_busy")

    def test_utilization_is_the_rate_times_the_service_time(self):
        light, heavy = self.cells("workload.pace=open 300/s,open 950/s", "cpu.apply=1ms",
                                  "workload.clients=16", "run.length=1s")
        for cell in light, heavy:
            self.assertAlmostEqual(cell["cpu_busy"] / (cell["throughput"] * 1000), 1, delta=0.05)
        self.assertEqual((light["bottleneck"], heavy["bottleneck"]), ("", "cpu_busy"))

    def test_a_saturated_resource_is_the_bottleneck(self):
        reads = *UNCACHED, "workload.mix.put=0", "workload.mix.get=1", "workload.clients=64"
        for expected, settings in (("network_busy", ["network.bandwidth=1Mbit/s"]),
                                   ("disk_busy", ["disk.device=hdd-7200"]),
                                   ("engine_writes_busy", [*UNCACHED, "workload.clients=32", "disk.device=cloud-volume", "run.length=1s"]),
                                   ("engine_reads_busy", [*reads, "cluster.server_tuning=false"])):
            cell, = self.cells("storage.engine=btree", *settings)
            self.assertEqual(cell["bottleneck"], expected, cell)

    def test_uncached_btree_read_costs_one_disk_request(self):
        cell, = self.cells("storage.engine=btree", *UNCACHED, "workload.mix.put=0", "workload.mix.get=1",
                           "disk.device=cloud-volume")
        self.assertAlmostEqual(cell["disk_requests"], 1000, delta=200)
        self.assertAlmostEqual(cell["disk_read_speed"] / (cell["device_read"] * cell["throughput"]), 1.4, delta=0.3)
        self.assertLess(cell["cache_hits"], 800_000)

    def test_write_amplification_is_reported_separately_for_log_and_engine(self):
        cell, = self.cells("storage.engine=lsm", "storage.lsm.memtable=64KiB", "wal.prefill=0B", "workload.keys.count=5000")
        self.assertAlmostEqual(cell["log_amplification"], 1200, delta=200)
        self.assertGreater(cell["engine_amplification"], 800)

    def test_measured_election_time_is_close_to_the_election_timeout(self):
        fast, slow = self.cells("replication.raft.election=150ms..300ms,400ms..600ms", text=FAILOVER)
        self.assertAlmostEqual(fast["election_time"], 200e6, delta=110e6)
        self.assertAlmostEqual(slow["election_time"], 480e6, delta=130e6)

    def test_replica_catch_up_time_matches_missed_bytes_divided_by_bandwidth(self):
        # 1 s of writes is 1 MB, which takes 0.2 s and 0.8 s.
        fast, slow = self.cells(
            "network.bandwidth=40Mbit/s,10Mbit/s", "cluster.nodes=3", "run.length=3s", "workload.values=5000B",
            "workload.pace=open 200/s", "workload.clients=8",
            'faults.timeline.a={at="500ms",do="crash",node="follower",for="1s"}')
        self.assertAlmostEqual(slow["catch_up_time"] - fast["catch_up_time"], 600e6, delta=250e6)

    def test_throughput_timeline_shows_zero_writes_during_an_outage(self):
        _, data = compare(self.write("f.toml", FAILOVER), "--seeds", "1")
        timeline, = data["cells"][1]["timelines"]
        fault, = timeline["faults"]
        first = fault["from_ns"] // timeline["period_ns"]
        self.assertGreater(timeline["writes"][first - 1], 0)
        self.assertEqual(timeline["writes"][first + 2:first + 8], [0] * 6)
        self.assertEqual((data["curve_axis"], data["cells"][1]["position"]), (0, 400e6))


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv), verbosity=1)
