"""Tests what users and CI jobs see of the command line: exit codes, text, JSON.

Usage: cli_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import glob
import json
import os
import re
import subprocess
import sys
import tempfile
import unittest

WRINGER = ""
SOURCE = ""
OUT = tempfile.TemporaryDirectory()  # findings of runs that fail on purpose


def wringer(*args, env=None):
    full = dict(os.environ, NO_COLOR="1", LANG="C.UTF-8",
                WRINGER_OUT=OUT.name, **(env or {}))
    return subprocess.run([WRINGER, *args], capture_output=True, text=True,
                          cwd=SOURCE, env=full, timeout=1200, check=False)


def json_of(*args, env=None):
    done = wringer(*args, "--json", env=env)
    return done.returncode, json.loads(done.stdout)


SMOKE = "scenarios/smoke/three_nodes.toml"
ASYNC = "scenarios/gallery/async-failover.toml"


class Swarm(unittest.TestCase):
    """A seed draws the scenario; explicit settings have priority."""

    def design(self, *words):
        done = wringer("fuzz", "--seed", "5", *words)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout.splitlines()[0]

    def test_dumped_generated_scenario_reproduces_the_same_digest(self):
        dumped = wringer("fuzz", "--dump", "--seed", "5")
        with tempfile.TemporaryDirectory() as folder:
            path = os.path.join(folder, "dumped.toml")
            with open(path, "w", encoding="utf-8") as file:
                file.write(dumped.stdout)
            _, drawn = json_of("fuzz", "--seed", "5")
            _, again = json_of("run", path)
        self.assertEqual(drawn["digest"], again["digest"])

    def test_explicit_setting_overrides_the_generated_value_even_if_it_is_the_default(self):
        self.assertNotIn("3 nodes", self.design())
        self.assertIn("3 nodes", self.design("--set", "cluster.nodes=3"))
        self.assertIn(
            "raft", self.design("--set", "replication.model=raft"))

    def test_overriding_one_key_does_not_change_the_other_generated_settings(self):
        # A setting of a model that was not drawn changes nothing.
        self.assertEqual(
            self.design(),
            self.design("--set", "replication.raft.pre_vote=false"))

    def test_unknown_setting_is_a_usage_error_with_a_suggestion(self):
        done = wringer("fuzz", "--seed", "5", "--set",
                       "cluster.nods=3")
        self.assertEqual(done.returncode, 2)
        self.assertIn("did you mean `cluster.nodes`", done.stderr)


class Expectations(unittest.TestCase):
    """What a scenario expects of the service is judged, and can fail."""

    def verdict(self, *settings, scenario=SMOKE):
        words = [word for s in settings for word in ("--set", "expect." + s)]
        done = wringer("run", scenario, *words)
        return done.returncode, done.stdout + done.stderr

    def test_availability_limit_is_enforced(self):
        code, out = self.verdict('availability.min="100%"')
        self.assertEqual(code, 0, out)
        self.assertIn("100.00 % of writes in the worst 1 s", out)
        done = wringer("run", SMOKE, "--set", "workload.retries=0", "--set",
                       'workload.timeout="900us"')
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertIn("worst at", done.stdout)
        self.assertIn("✗ availability too low", done.stdout)

    def test_latency_limit_is_enforced(self):
        code, out = self.verdict('latency.p50="20ms"', 'latency.max="10s"')
        self.assertEqual(code, 0, out)
        code, out = self.verdict('latency.p99="1us"')
        self.assertEqual(code, 1, out)
        self.assertIn("expectation/latency", out)

    def test_run_within_the_staleness_limit_passes(self):
        code, out = self.verdict('staleness="10s"')
        self.assertEqual(code, 0, out)
        self.assertIn("staleness", out)


class ExitCodes(unittest.TestCase):
    def test_run_passes_if_the_expected_violation_occurs(self):
        done = wringer("run", ASYNC)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("EXPECTED VIOLATION   safety/lost-ack", done.stdout)
        self.assertIn("What happened to", done.stdout)
        self.assertIn(f"run {ASYNC} --seed 7", done.stdout)

    def test_run_fails_if_the_expected_violation_does_not_occur(self):
        done = wringer("run", ASYNC, "--set",
                       "replication.primary_backup.ack=sync")
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertIn("was expected and did not appear", done.stdout)

    def test_expected_violation_does_not_mask_other_violations(self):
        for setting, shown in (
                ('mutants=["wal_ack_before_sync"]', "safety/promise"),
                ("expect.converges=1us", "late-convergence"),
                ('expect.marks=["wal.torn_tail"]', "expectation/marks")):
            done = wringer("run", ASYNC, "--no-keep", "--set", setting)
            self.assertEqual(done.returncode, 1, (setting, done.stdout))
            verdict = done.stdout[done.stdout.rindex("\nFAIL "):]
            self.assertIn(shown, verdict)
            self.assertIn("the scenario does not expect this", done.stdout)
        done = wringer("run", ASYNC, "--no-keep", "--set",
                       'mutants=["wal_ack_before_sync"]', "--set",
                       'expect.also=["safety/promise", "safety/recovery"]')
        self.assertEqual(done.returncode, 0, done.stdout)
        code, doc = json_of("sweep", ASYNC, "--runs", "2", "--set",
                            'mutants=["wal_ack_before_sync"]')
        self.assertEqual((code, doc["failed"]), (1, 2))

    def test_passing_isolation_check_lists_the_anomalies_it_allowed(self):
        done = wringer("run", "scenarios/gallery/write-skew.toml", "--no-expect", "--no-keep", "-v")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertRegex(" ".join(done.stdout.split()), r"✓ snapshot isolation \d+ transactions; allowed anomalies: G2-item")

    def test_each_violation_is_printed_with_its_time_and_node(self):
        done = wringer("run", "scenarios/mutants/raft_forgets_vote.toml", "-v")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertRegex(done.stdout, r"safety/election +at [\d.]+ m?s, n3 voted for n2")
        self.assertRegex(done.stdout, r"safety/one-leader +at [\d.]+ m?s, n\d is leader in term")

    def test_failure_explanation_is_specific_to_the_design_and_the_bug(self):
        for name, words in (
                ("gallery/lww-clock-skew", "was lost: no replica kept it"),
                ("mutants/single_counts_unsynced_self", "was lost: the leader did not keep it"),
                ("gallery/async-failover", "was lost: the next leader did not have it"),
                ("mutants/raft_transfer_never_ends", "in a rerun with fast machines"),
                ("mutants/dots_forget_context", "1 value reappeared"),
                ("mutants/client_not_leader_is_failure", "whose write had failed"),
                ("mutants/lease_on_wall_clock", "holds one for more than a year")):
            with self.subTest(name):
                done = wringer("run", f"scenarios/{name}.toml", "--no-keep", "-v")
                self.assertIn(words, " ".join(done.stdout.split()))

    def test_inconclusive_run_prints_the_reason(self):
        done = wringer("run", "scenarios/first.toml", "--no-keep", "--mutant", "raft_forgets_vote", "--seed", "1")
        self.assertIn("INCONCLUSIVE   planted: raft_forgets_vote was never reached", done.stdout)

    def test_unexpected_violation_is_saved_rather_than_the_expected_one(self):
        done = wringer("run", ASYNC, "--set", 'mutants=["wal_ack_before_sync"]')
        capsule = re.search(r"Report +(\S+/)report\.html", done.stdout)[1] + "capsule.toml"
        self.assertIn("/promise-", capsule)
        with tempfile.TemporaryDirectory() as folder:
            wringer("keep", capsule, "-o", folder + "/kept.toml")
            with open(folder + "/kept.toml", encoding="utf-8") as file:
                self.assertRegex(file.read(), 'violation *= "safety/promise"')

    def test_keep_rejects_a_run_whose_only_violation_is_expected(self):
        done = wringer("keep", ASYNC)
        self.assertEqual(done.returncode, 2, done.stdout + done.stderr)
        self.assertIn("there is nothing to keep", done.stderr)

    def run_with(self, *settings):
        """Runs a Raft group that expects nothing but `settings`."""
        with tempfile.NamedTemporaryFile("w", suffix=".toml") as file:
            file.write('format = 1\nname = "raft"\nseed = 1\n'
                       'run.length = "1s"\nreplication.model = "raft"\n'
                       'cluster.config_service = "none"\n')
            file.flush()
            words = [word for one in settings for word in ("--set", one)]
            return wringer("run", file.name, "--no-keep", *words)

    def test_expected_isolation_level_is_checked_even_with_consistency_none(self):
        done = self.run_with(
            "workload.mix.pair=900", "expect.consistency=none",
            "workload.levels.isolation=snapshot",
            "expect.isolation=serializable")
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)

    def test_lost_transactions_are_counted_as_lost_writes(self):
        done = wringer("run", ASYNC, "--no-keep", "--set", "run.length=4s",
                       "--set", "workload.mix.put=0",
                       "--set", "workload.mix.multi=500",
                       # A transaction must be between its read and its commit
                       # when replication begins to lag.
                       "--seed", "1",
                       # So that no later transaction replaces the lost values.
                       "--set", "workload.keys.count=2000",
                       "--set", "workload.accounts=500")
        self.assertRegex(done.stdout, r"writes lost +[1-9]\d* of \d+ ack")

    def test_replication_lag_limit_applies_per_episode_not_cumulatively(self):
        slow = ["run.length=120s", "workload.clients=1",
                "workload.mix.get=0", 'workload.pace="closed 300ms"',
                "expect.lag.max=0"]
        for catch_up, code in (("500ms", 0), ("5ms", 1)):
            done = self.run_with(*slow, f"expect.lag.catch_up={catch_up}")
            self.assertEqual(done.returncode, code, done.stdout + done.stderr)

    def test_expectation_without_a_min_or_max_value_is_rejected(self):
        for setting in ("expect.lag.catch_up=1s",
                        "expect.throughput.window=500ms"):
            self.assertRegex(self.run_with(setting).stderr, "requires `(min|max)`")

    def test_run_that_hits_the_event_limit_is_inconclusive(self):
        done = wringer("run", ASYNC, "--no-keep", "--set",
                       "run.limits.events=70000")
        self.assertEqual(done.returncode, 4, done.stdout)
        limited = ["replay", "--twice", ASYNC, "--set", "run.limits.events=1"]
        done = wringer(*limited)
        self.assertEqual(done.returncode, 4, done.stdout)
        self.assertIn("INCONCLUSIVE   the runs are identical", done.stdout)
        code, doc = json_of(*limited)
        self.assertEqual((code, doc["passed"], doc["inconclusive"]),
                         (4, False, True))

    def test_run_stopped_with_until_does_not_require_a_later_expected_violation(self):
        done = wringer("run", ASYNC, "--until", "2s")
        self.assertEqual(done.returncode, 0, done.stdout)
        *_, again, ending = done.stdout.splitlines()
        self.assertIn("STOPPED   does not show safety/lost-ack so far", ending)
        self.assertTrue(again.endswith(" --seed 7 --until 2s"), again)

    def test_unreplicated_model_defaults_to_one_node_and_rejects_more(self):
        with tempfile.TemporaryDirectory() as folder:
            path = os.path.join(folder, "single.toml")
            with open(path, "w", encoding="utf-8") as file:
                file.write('format = 1\nname = "alone"\n'
                           '[replication]\nmodel = "single"\n')
            self.assertEqual(wringer("run", path).returncode, 0)
            done = wringer("run", path, "--set", "cluster.nodes=3")
        self.assertEqual(done.returncode, 2, done.stdout)
        self.assertIn("requires one node, but cluster.nodes is 3", done.stderr)

    def test_run_with_an_injected_bug_exits_with_code_1(self):
        done = wringer("run", "scenarios/gallery/group-commit.toml", "--set",
                       'mutants=["wal_ack_before_sync"]')
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)

    def test_usage_errors_exit_with_code_2_without_running(self):
        for args in (["run", "no/such/file.toml"], ["rnu", SMOKE],
                     ["run", SMOKE, "--sede", "3"], ["run", SMOKE, "--seed",
                                                     "-1"],
                     ["run", SMOKE, "--set", "replication.modle=raft"],
                     ["run", SMOKE, "--log", "n2,replicaton"], ["--json"]):
            done = wringer(*args)
            self.assertEqual(done.returncode, 2, (args, done.stderr))
            self.assertIn("error", done.stderr)
            self.assertEqual(done.stdout.count("digest"), 0)

    def test_a_mistyped_command_gets_a_suggestion(self):
        self.assertIn('did you mean "run"', wringer("rnu", SMOKE).stderr)
        self.assertIn('did you mean "--seed"',
                      wringer("run", SMOKE, "--sede", "3").stderr)


class Runs(unittest.TestCase):
    def test_first_output_line_shows_the_seed_and_scenario(self):
        first = wringer("run", SMOKE, "--seed", "5").stdout.splitlines()[0]
        self.assertIn("seed 5", first)
        self.assertIn(SMOKE, first)

    def test_json_is_one_document_with_digest_and_verdict(self):
        code, doc = json_of("run", SMOKE, "--seed", "5")
        self.assertEqual(code, 0)
        self.assertTrue(doc["passed"])
        self.assertRegex(doc["digest"], "^[0-9a-f]{16}$")

    def test_reported_times_exclude_the_preload_phase(self):
        with tempfile.NamedTemporaryFile("w", suffix=".toml") as file:
            file.write('format = 1\nname = "x"\nrun.length = "2s"\n'
                       'cluster.groups = 2\nreplication.model = "raft"\n'
                       'workload.preload = true\n')
            file.flush()
            doc = json_of("run", file.name, "--seed", "5")[1]
        self.assertLess(doc["shards"][0]["to_ns"], doc["simulated_ns"])

    def test_logging_and_history_export_do_not_change_the_digest(self):
        plain = json_of("run", SMOKE, "--seed", "5")[1]["digest"]
        with tempfile.TemporaryDirectory() as folder:
            history = os.path.join(folder, "h.jsonl")
            traced = wringer("run", SMOKE, "--seed", "5", "--log", "all",
                             "--history", history)
            self.assertIn(f"digest {plain[:8]} {plain[8:]}", traced.stdout)
            self.assertIn("replication", traced.stdout)
            again = wringer("check", history)
            self.assertEqual(again.returncode, 0, again.stdout + again.stderr)

    def test_dumped_scenario_with_resolved_faults_gives_the_same_digest(self):
        for scenario in (ASYNC, "scenarios/swarm/raft.toml"):
            digest = json_of("run", scenario, "--seed", "7")[1]["digest"]
            dumped = wringer("scenario", "dump", scenario, "--seed", "7").stdout
            self.assertNotIn("[faults.random]", dumped)
            with tempfile.TemporaryDirectory() as folder:
                path = os.path.join(folder, "dump.toml")
                with open(path, "w", encoding="utf-8") as file:
                    file.write(dumped)
                self.assertEqual(json_of("run", path)[1]["digest"], digest)

    def test_waived_recovery_check_is_reported_with_its_reason(self):
        wipe = '{ id = "%s", at = "500ms", do = "wipe", node = "%s", for = "100ms" }'
        text = f"""
format = 1
name = "two of three lose their disks"
seed = 3
[run]
length = "1s"
settle = "3s"
[replication]
model = "raft"
[faults]
timeline = [{wipe % ("a", "n1")}, {wipe % ("b", "n2")}]
[expect]
survives = false
"""
        with tempfile.TemporaryDirectory() as folder:
            path = os.path.join(folder, "wiped.toml")
            with open(path, "w", encoding="utf-8") as file:
                file.write(text)
            run = wringer("run", path, "--no-keep", "-v")
            plain = wringer("run", path, "--no-keep", "-v", env={"LC_ALL": "C"})
            code, document = json_of("run", path, "--no-keep")
            dead = wringer("run", path, "--no-keep", "--set",
                           "expect.survives=true")
        self.assertEqual(dead.returncode, 1, dead.stdout)
        self.assertIn("liveness/dead", dead.stdout)
        self.assertIn("n1 loses its disk", dead.stdout)
        self.assertEqual(run.returncode, 0, run.stdout)
        self.assertRegex(run.stdout, "did not become idle +not required")
        self.assertRegex(document["waived"], r"n\d.* lost stored data")
        for done in run, plain:
            self.assertIn("not required: " + document["waived"],
                          " ".join(done.stdout.split()))
        self.assertTrue(plain.stdout.isascii(), plain.stdout)
        self.assertEqual(code, 0)

    def test_healthy_run_reports_no_waived_checks_or_halted_nodes(self):
        document = json_of("run", "scenarios/smoke/three_nodes.toml",
                           "--no-keep")[1]
        self.assertEqual(document["waived"], "")
        self.assertEqual(document["halts"], [])

    def test_digests_match_the_golden_file(self):
        with open(os.path.join(SOURCE, "tests/golden/digests.txt"),
                  encoding="utf-8") as file:
            rows = [line.split() for line in file
                    if line.strip() and not line.startswith("#")]
        self.assertEqual(len(rows), 3)
        for path, seed, digest in rows:
            self.assertEqual(json_of("run", path, "--seed", seed)[1]["digest"],
                             digest, path)

    def test_host_page_size_does_not_change_the_digest(self):
        words = "run", SMOKE, "--seed", "5", "--set", "storage.engine=sqlite"
        usual = json_of(*words)[1]["digest"]
        for size in 16384, 65536:
            library = os.path.join(OUT.name, f"pages-{size}.so")
            subprocess.run(["gcc", "-shared", "-fPIC", "-xc", "-", "-o", library], check=True, text=True, input=(
                "#include <unistd.h>\nlong __sysconf(int name);\n"
                f"long sysconf(int name) {{ return name == _SC_PAGESIZE ? {size} : __sysconf(name); }}"))
            self.assertEqual(json_of(*words, env={"LD_PRELOAD": library})[1]["digest"], usual)

    def test_replay_warns_about_a_different_library_version(self):
        with tempfile.TemporaryDirectory() as out:
            wringer("run", ASYNC, "--set", 'mutants=["wal_ack_before_sync"]', "--reruns", "0", "--out", out)
            path, = glob.glob(out + "/**/promise-*/capsule.toml", recursive=True)[:1]
            with open(path, encoding="utf-8") as file:
                text = file.read()
            self.assertRegex(text, r"build *= .*, SQLite 3[.\d]+, zstd 1[.\d]+\)")
            with open(path, "w", encoding="utf-8") as file:
                file.write(text.replace("SQLite 3", "SQLite 2"))
            self.assertRegex(wringer("replay", path, "--reruns", "0").stderr,
                             r"the capsule is from .*SQLite 2.*, this is .*SQLite 3")


class Files(unittest.TestCase):
    """Empty files, cut files and directories are never accepted as histories."""

    def test_empty_history_is_inconclusive(self):
        with tempfile.NamedTemporaryFile("w", suffix=".txt") as file:
            for form in ("jepsen-log", "jepsen-edn", "porcupine-kv"):
                done = wringer("check", file.name, "--format", form, "--model",
                               "kv" if "kv" in form else "cas-register")
                self.assertEqual(done.returncode, 4, (form, done.stdout))
            file.write('{"format":"wringer-history-1"}\n')
            file.flush()
            self.assertEqual(wringer("check", file.name).returncode, 4)
            done = wringer("check", file.name, "--isolation", "serializable")
            self.assertEqual(done.returncode, 2)
            self.assertIn("without transactions does not use", done.stderr)

    def check(self, calls, *words):
        """Checks a history of (function, value) pairs, one after another."""
        with tempfile.NamedTemporaryFile("w", suffix=".edn") as file:
            for f, value in calls:
                for kind in ("invoke", "ok"):
                    file.write(f"{{:process 0 :type :{kind} :f :{f} "
                               f":value {value}}}\n")
            file.flush()
            return wringer("check", file.name, *words)

    def test_option_that_does_not_apply_to_the_history_model_is_rejected(self):
        for model, option, value in (("set", "--level", "linearizable"),
                                     ("queue", "--initial", "500"),
                                     ("list-append", "--initial", "0"),
                                     ("bank", "--order", "session"),
                                     ("mutex", "--nil-reads", "absent"),
                                     ("kv", "--isolation", "serializable")):
            done = self.check([("read", 1)], "--model", model, option, value)
            self.assertEqual(done.returncode, 2, model)
            self.assertIn(f"does not use {option}", done.stderr)

    def test_bank_and_counter_models_honor_the_initial_option(self):
        read = [("read", "{0 10, 1 20}")]
        moved = [("transfer", "{:from 0 :to 1 :amount 5}"), *read]
        counted = [("add", 1), ("read", 6)]
        for code, calls, words in ((4, read, "bank"),
                                   (4, read * 2, "bank"),
                                   (0, read + moved, "bank"),
                                   (0, moved, "bank --initial 30"),
                                   (1, read * 2, "bank --initial 100"),
                                   (2, read, "bank --initial many"),
                                   (1, counted, "counter"),
                                   (0, counted, "counter --initial 5")):
            done = self.check(calls, "--model", *words.split())
            self.assertEqual(done.returncode, code, words)

    def test_budget_option_limits_the_serialization_order_search(self):
        calls = [("txn", "[[:w 1 1]]"), ("txn", "[[:w 1 2]]"),
                 ("txn", "[[:r 1 2]]")]
        self.assertNotIn("not proven", self.check(calls).stdout)
        self.assertIn("not proven", self.check(calls, "--budget", "1").stdout)

    def test_stale_read_report_states_that_registers_are_assumed_to_start_at_zero(self):
        done = wringer("check", "tests/testdata/histories/stale-read-from-zero.edn",
                       "--model", "multi-register")
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertIn("this assumes that the registers started as 0", done.stdout)

    def test_violation_with_negative_timestamps_is_reported_without_crashing(self):
        done = wringer("check", "tests/testdata/histories/lost-before-zero.jsonl",
                       "--level", "all")
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)

    def test_history_can_be_read_from_stdin(self):
        with open(os.path.join(SOURCE, "tests/testdata/histories",
                               "starts-at-nil.edn"), "rb") as file:
            done = subprocess.run(
                [WRINGER, "check", "-", "--model", "cas-register"], stdin=file,
                capture_output=True, text=True, timeout=1200, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_history_exported_for_jepsen_gets_the_same_verdict(self):
        with tempfile.TemporaryDirectory() as folder:
            path = os.path.join(folder, "h.edn")
            wringer("run", SMOKE, "--seed", "5", "--set", "run.length=1s",
                    "--history", path)
            done = wringer("check", path, "--model", "cas-register")
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            self.assertIn("32 keys", done.stdout)

    def test_jepsen_export_warns_about_omitted_operations(self):
        with tempfile.TemporaryDirectory() as folder:
            done = wringer("run", "scenarios/mutants/txn_answers_before_all.toml",
                           "--history", os.path.join(folder, "h.edn"))
        self.assertRegex(done.stderr, r"omits \d+ transactions and 0 scans")

    def test_check_with_level_all_detects_an_incorrect_scan_result(self):
        with tempfile.TemporaryDirectory() as folder:
            path = os.path.join(folder, "h.jsonl")
            wringer("run", "scenarios/mutants/query_counts_last_page.toml",
                    "--history", path)
            done = wringer("check", path, "--level", "all")
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertIn("a count includes each matching key once", done.stdout)

    def test_truncated_history_is_rejected(self):
        with tempfile.TemporaryDirectory() as folder:
            path = os.path.join(folder, "h.jsonl")
            wringer("run", SMOKE, "--seed", "5", "--history", path)
            with open(path, encoding="utf-8") as file:
                lines = file.readlines()
            with open(path, "w", encoding="utf-8") as file:
                file.writelines(lines[:100])
            done = wringer("check", path)
        self.assertEqual(done.returncode, 2, done.stdout)
        self.assertIn("the file is truncated", done.stderr)

    def test_directory_given_instead_of_a_file_is_rejected(self):
        for args in (["check", OUT.name], ["scenario", "fmt", OUT.name]):
            done = wringer(*args)
            self.assertEqual(done.returncode, 2, (args, done.stderr))
            self.assertIn("it is a directory", done.stderr)


class Sweeps(unittest.TestCase):
    def test_a_sweep_runs_every_seed(self):
        code, doc = json_of("sweep", SMOKE, "--seeds", "1..4", "-j", "2")
        self.assertEqual(code, 0, doc)
        self.assertEqual(doc["runs"], 4)

    def test_single_number_for_the_seeds_option_is_a_seed_count(self):
        code, doc = json_of("sweep", SMOKE, "--seeds", "3", "-j", "1")
        self.assertEqual(code, 0, doc)
        self.assertEqual(doc["runs"], 3)

    def test_identical_failures_are_reported_once_with_a_seed(self):
        code, doc = json_of("sweep", "scenarios/gallery/group-commit.toml",
                            "--seeds", "1..4", "--set",
                            'mutants=["wal_ack_before_sync"]')
        self.assertEqual(code, 1, doc)
        self.assertGreaterEqual(doc["failed"], 1)
        self.assertLess(len(doc["buckets"]), 4)
        self.assertIn("seed", doc["buckets"][0])


if __name__ == "__main__":
    WRINGER, SOURCE = sys.argv[1], sys.argv[2]
    unittest.main(argv=sys.argv[:1], verbosity=1)
