"""wringer sweep: results, resuming, failure buckets, output for CI.

Usage: sweep_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import html
import json
import os
import pathlib
import re
import resource
import shlex
import signal
import subprocess
import sys
import time
import unittest
import xml.etree.ElementTree

import test_util
from test_util import MUTANT, TINY, InScratch, records

# This fault fires in every run and never has an effect, because a memory
# engine reads nothing from disk after its start.
# Replicas that may be replaced would look how much space they have.
IDLE_FAULT = """
format = 1
name = "A fault that does nothing"
[run]
length = "400ms"
settle = "3s"
[cluster]
config_service = "none"
[replication.primary_backup]
failover = "none"
[workload]
clients = 2
[faults]
timeline = [
%s
]
"""


RAFT = """
[cluster]
config_service = "none"
[replication]
model = "raft"
"""


class Results(InScratch):
    def test_results_directory_contains_run_records_and_summaries(self):
        code, doc = self.sweep_json(self.tiny, "--seeds", "1..6", "-j", "2")
        self.assertEqual(code, 0, doc)
        self.assertEqual(doc["runs"], 6)
        for name in ("invocation.json", "summary.json",
                     "summary.md", "report.html", "junit.xml"):
            self.assertTrue(os.path.exists(self.latest(name)), name)
        self.assertEqual(len(records(self.latest())[0]), 6)
        self.assertFalse(os.path.exists(self.latest("findings")))

    def test_verbose_summary_reports_simulation_speed(self):
        done = self.sweep(self.tiny, "--seeds", "1..4", "-v")
        self.assertEqual(done.returncode, 0, done.stderr)
        for words in ("runs/s", "events/s", "x real time", "probes", "rules"):
            self.assertIn(words, done.stdout)

    def test_reported_cpu_time_includes_shrinking(self):
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        doc = self.fuzz_json(self.tiny, *MUTANT, "--seeds", "1..4")[1]
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        used = (after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime) * 1e9
        cpu = doc["environment"]["cpu_ns"]
        total = cpu.pop("total")
        self.assertEqual(sum(cpu.values()), total)
        self.assertGreater(cpu["failures"], 0)
        # Only writing the summaries comes after the measurement.
        self.assertTrue(0.8 * used < total <= used, (used, cpu))

    def test_summary_stays_within_its_line_limit(self):
        for flags, limit in ([], 12), (MUTANT, 30):
            done = self.fuzz(self.tiny, *flags, "--seeds", "1..4")
            self.assertLessEqual(len(done.stdout.splitlines()), limit, done.stdout)

    def test_permitted_lost_writes_are_mentioned_in_the_verdict_line(self):
        lossy = TINY + '[wal]\nsync = "none"\n[replication.primary_backup]\nacked_by = "remote-write"\n[faults]\ntimeline = [{ at = "150ms", do = "power-loss", node = "all", keep = "0%", for = "10ms" }]\n'
        done = self.sweep(self.write("lossy.toml", lossy), "--seeds", "1..3")
        self.assertRegex(done.stdout, r"runs? lost acknowledged writes.* seed \d")
        self.assertRegex(done.stdout, r"\nPASS   \d of 3 runs lost acknowledged writes, which is permitted\n$")

    def test_runs_option_limits_the_number_of_runs(self):
        self.assertEqual(self.sweep_json(self.tiny, "--runs", "3")[1]
                         ["runs"], 3)

    def test_time_budget_ends_the_sweep(self):
        code, doc = self.sweep_json(self.tiny, "--for", "1s")
        self.assertEqual(code, 0)
        self.assertGreater(doc["runs"], 1)
        self.assertLess(doc["environment"]["real_ns"], 20e9)

    def test_jsonl_prints_one_record_per_run_to_stdout(self):
        done = self.sweep(self.tiny, "--seeds", "1..3", "--jsonl")
        seeds = {json.loads(line)["seed"] for line in done.stdout.splitlines()}
        self.assertEqual(seeds, {"0x1", "0x2", "0x3"})

    def test_scenario_with_a_fixed_seed_runs_only_once_in_a_directory_sweep(self):
        with open(os.path.join(test_util.SOURCE, "scenarios/gallery/"
                               "clock-step.toml"), encoding="utf-8") as file:
            story = file.read()
        os.mkdir(self.path("all"))
        self.write("all/story.toml", story)
        self.write("all/tiny.toml", TINY)
        code, doc = self.sweep_json(self.path("all"), "--seeds", "50..52")
        self.assertEqual(code, 0, doc)
        seeds = {}
        for scenario, seed in records(self.latest())[0]:
            seeds.setdefault(os.path.basename(scenario), []).append(seed)
        self.assertEqual(len(seeds["story.toml"]), 1)
        self.assertEqual(len(seeds["tiny.toml"]), 3)


class NotTested(InScratch):
    def test_setting_incompatible_with_every_generated_run_is_an_error(self):
        words = ["fuzz", "--set", "replication.model=primary_backup", "--set", "cluster.groups=3", "--out", self.results]
        for flags in ["--runs", "2"], ["--seed", "1"]:
            done = test_util.wringer(*words, *flags)
            self.assertEqual(done.returncode, 2, done.stdout)
            self.assertIn("no generated run can keep `cluster.groups`", done.stderr)

    def test_sweep_is_inconclusive_if_a_scenario_never_tested_anything(self):
        path = self.write("reads.toml", test_util.READ_ONLY)
        done = self.sweep(path, "--seeds", "1..3")
        self.assertEqual(done.returncode, 4, done.stdout)
        self.assertIn("0 passed, 0 failed, 3 untested",
                      done.stdout)
        self.assertIn("INCONCLUSIVE   no run tested anything", done.stdout)
        # Another scenario that tested something does not change this.
        code, doc = self.sweep_json(path, self.tiny, "--seeds", "1..2")
        self.assertEqual((code, doc["passed"]), (4, False))
        self.assertEqual(doc["untested_scenarios"], [path])
        self.assertGreater(doc["checks"]["safety/linearizable"]["tested"], 0)

    def test_sweep_is_inconclusive_if_the_injected_bug_never_executed(self):
        done = self.sweep(self.tiny, "--seeds", "1..2", "--set",
                          'mutants=["btree_head_before_pages"]')
        self.assertEqual(done.returncode, 4, done.stdout)
        self.assertIn("btree_head_before_pages was planted, but no run "
                      "executed it", done.stdout)


class Stopped(InScratch):
    def test_suspending_the_sweep_with_sigstop_does_not_time_out_its_runs(self):
        words = [test_util.WRINGER, "sweep", self.tiny, "--runs", "40", "-j", "1",
                 "--set", "run.length=2s", "--run-limit", "5s", "--json",
                 "--out", self.results]
        with subprocess.Popen(words, stdout=subprocess.PIPE, text=True,
                              start_new_session=True) as sweep:
            time.sleep(0.5)
            os.killpg(sweep.pid, signal.SIGSTOP)
            time.sleep(7)
            os.killpg(sweep.pid, signal.SIGCONT)
            doc = json.loads(sweep.communicate(timeout=1200)[0])
        self.assertEqual((doc["runs"], doc["failed"]), (40, 0), doc["buckets"])


class Resume(InScratch):
    def test_zero_runs_prepares_a_results_directory_for_a_distributed_sweep(self):
        done = self.sweep(self.tiny, "--for", "1s", "--runs", "0")
        self.assertEqual(done.returncode, 0, done.stdout)
        self.sweep("--resume", done.stdout.strip(), "--part", "1/2")
        self.assertTrue(records(self.latest())[0])

    def test_resume_reuses_the_original_report_paths(self):
        self.sweep(self.tiny, "--seeds", "1..4", "--runs", "0", "--junit", self.path("j.xml"), "--html", self.path("p.html"))
        self.assertEqual(self.sweep("--resume", self.latest()).returncode, 0)
        for name in ("j.xml", "p.html"):
            self.assertTrue(os.path.exists(self.path(name)), name)

    def test_resume_warns_and_continues_if_a_report_directory_was_removed(self):
        os.mkdir(self.path("gone"))
        self.sweep(self.tiny, "--seeds", "1..2", "--runs", "0",
                   "--junit", self.path("gone/j.xml"))
        os.rmdir(self.path("gone"))
        done = self.sweep("--resume", self.latest())
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("without --junit", done.stderr)

    def test_forced_resume_of_a_changed_scenario_is_not_reported_as_nondeterminism(self):
        self.sweep(self.tiny, *MUTANT, "--seeds", "1..2")
        self.write("tiny.toml", TINY.replace("clients = 4", "clients = 5"))
        done = self.sweep("--resume", self.latest(), "--force")
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn("its replay may differ", done.stdout)

    def test_generated_runs_honor_an_explicit_wall_clock_limit(self):
        done = self.fuzz("--seeds", "392..392", "--set", "run.limits.wall=1ms")
        self.assertEqual(done.returncode, 4, done.stdout)
        self.assertIn("run.limits.wall", done.stdout)

    def test_resume_suggests_the_newest_sweep_if_latest_points_to_a_single_run(self):
        self.sweep(self.tiny, "--runs", "1")
        folder = os.path.basename(os.path.realpath(self.latest()))
        test_util.wringer("run", self.tiny, *MUTANT, "--seed", "1", "--out",
                      self.results)
        self.assertIn(folder, self.sweep("--resume", self.latest()).stderr)

    def test_resume_skips_completed_runs(self):
        everything = [self.tiny, "--seeds", "1..20"]
        done = self.sweep(*everything, "--runs", "7")
        self.assertEqual(done.returncode, 0, done.stderr)
        code, doc = self.sweep_json("--resume", self.latest())
        self.assertEqual(code, 0, doc)
        self.assertEqual((doc["runs"], doc["resumed"]), (20, 7))
        found, counts = records(self.latest())
        self.assertEqual(len(found), 20)
        self.assertEqual(set(counts.values()), {1})

    def test_resume_keeps_the_original_run_count_limit(self):
        done = self.sweep(self.tiny, "--runs", "130", "-j", "2")
        self.assertEqual(done.returncode, 0, done.stdout)
        code, doc = self.sweep_json("--resume", self.latest())
        self.assertEqual((code, doc["runs"], doc["resumed"]), (0, 130, 130))
        code, doc = self.sweep_json("--resume", self.latest(), "--runs", "133")
        self.assertEqual((code, doc["runs"], doc["resumed"]), (0, 133, 130))

    def test_resume_keeps_the_per_run_timeout_and_a_long_run_is_no_hang(self):
        self.sweep(self.tiny, "--seeds", "1..1", "--set", "run.length=10min",
                   "--run-limit", "1ms", "--worker-memory", "3GiB", "--runs",
                   "0")
        done = self.sweep("--resume", self.latest())
        self.assertEqual(done.returncode, 4, done.stdout)
        self.assertIn("still advancing", done.stdout)
        with open(self.latest("invocation.json"), encoding="utf-8") as file:
            self.assertEqual(json.load(file)["worker_bytes"], 3 << 30)

    def test_resume_rejects_different_seeds_or_settings(self):
        self.sweep(self.tiny, "--seeds", "1..2")
        for args in (["--seeds", "1..9"], ["--seeds", "commit"], MUTANT):
            done = self.sweep("--resume", self.latest(), *args)
            self.assertEqual(done.returncode, 2, (args, done.stdout))

    def test_resume_rejects_a_changed_scenario(self):
        done = self.sweep(self.write("s.toml", TINY), "--seeds", "1..2")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.write("s.toml", TINY.replace("clients = 4", "clients = 5"))
        done = self.sweep("--resume", self.latest())
        self.assertEqual(done.returncode, 3, done.stdout + done.stderr)
        self.assertIn("changed", done.stderr)


class Buckets(InScratch):
    def test_a_hundred_failures_from_one_bug_are_deduplicated_into_one(self):
        raft = self.write("raft.toml", TINY + RAFT)
        for scenario in (self.tiny, raft):
            code, doc = self.sweep_json(scenario, *MUTANT, "--set",
                                        "run.length=1s", "--seeds", "1..130")
            self.assertEqual(code, 1, doc)
            self.assertGreaterEqual(doc["failed"], 100)
            self.assertEqual(len(doc["buckets"]), 1, doc["buckets"])

    def test_saved_failure_replays_with_the_same_digest_and_fingerprint(self):
        code, doc = self.sweep_json(self.tiny, *MUTANT, "--seeds", "1..4")
        [bucket] = doc["buckets"]
        done = test_util.wringer(*shlex.split(bucket["repro"])[1:], "--json")
        self.assertEqual((code, done.returncode), (1, 1), done.stderr)
        again = json.loads(done.stdout)
        self.assertEqual((again["digest"], again["verdict"]["fingerprint"], again["headline"]),
                         (bucket["digest"], bucket["fingerprint"], bucket["headline"]))

    def test_all_report_formats_have_the_same_failure_headline(self):
        done = self.fuzz(self.tiny, *MUTANT, "--seeds", "1..4")

        def read(name):
            return pathlib.Path(self.latest(name)).read_text(encoding="utf-8")

        headline = json.loads(read("summary.json"))["buckets"][0]["headline"]
        self.assertIn(headline, done.stdout.splitlines()[-1])
        self.assertIn(f"#### {headline}\n", read("summary.md").replace("\\", ""))
        self.assertIn(f"<h3>{headline}</h3>", html.unescape(read("report.html")))
        self.assertEqual(xml.etree.ElementTree.fromstring(read("junit.xml")).find(".//failure").get("message"), headline)

    def test_old_sweeps_are_removed_unless_they_have_failures(self):
        folders = []
        for flags in [], MUTANT, *[[]] * 20:
            self.sweep(self.tiny, "--runs", "2", *flags)
            folders.append(os.path.realpath(self.latest()))
        self.assertEqual([os.path.exists(f) for f in folders], [False] + [True] * 21)


class Page(InScratch):
    def test_html_rerun_command_covers_all_seeds_even_if_one_scenario_pins_its_seed(self):
        self.write("fixed.toml", "seed = 7\n" + TINY)
        self.sweep(self.folder, "--runs", "6")
        with open(self.latest("report.html"), encoding="utf-8") as page:
            self.assertIn("--seeds 1..5<", page.read())

    def test_command_in_an_html_report_replays_its_own_failure_after_a_later_one_took_the_name(self):
        def command_and_digest(command, *words):
            test_util.wringer(command, self.tiny, *MUTANT, *words, "--reruns", "0", "--html", "page.html", cwd=self.path(""))
            page = pathlib.Path(self.path("page.html")).read_text(encoding="utf-8")
            replay = re.search(r"<code[^>]*>[^<]* (replay [^<]+)</code>", page)[1].split()
            return replay, digest_of(replay)

        def digest_of(replay):
            return json.loads(test_util.wringer(*replay, "--json", cwd=self.path("")).stdout)["digest"]
        earlier = [command_and_digest("run", "--seed", "1"), command_and_digest("sweep", "--seeds", "2..3")]
        command_and_digest("sweep", "--seeds", "4..5")
        for replay, digest in earlier:
            self.assertEqual(digest_of(replay), digest, replay)

    def test_html_report_links_only_to_files_below_its_directory(self):
        os.mkdir(self.path("elsewhere"))
        for name, links in ("above.html", 3), ("elsewhere/page.html", 0):
            self.sweep(self.tiny, *MUTANT, "--seeds", "1..3", "--html", self.path(name))
            self.assertEqual([os.path.exists(link) for link in test_util.links_of(self.path(name))], [True] * links)
            self.assertIn("wringer replay", pathlib.Path(self.path(name)).read_text(encoding="utf-8"))


class ForCi(InScratch):
    @test_util.needs("git", "git")
    def test_ci_script_fuzzes_a_directory_unless_it_is_told_to_sweep(self):
        os.mkdir(self.path("scenarios"))
        self.write("scenarios/pinned.toml", "seed = 1\n" + TINY)
        for command in ["init", "-q"], ["-c", "user.name=a", "-c", "user.email=a@example.org", "commit", "-qm", "a", "--allow-empty"]:
            subprocess.run(["git", "-C", self.path(""), *command], check=True)

        def runs(*words):
            subprocess.run([f"{test_util.SOURCE}/scripts/ci/wringer-ci", *words, "scenarios/", "--for", "1h", "--runs", "3", "--reruns", "0"],
                           cwd=self.path(""), env={**os.environ, "WRINGER": test_util.WRINGER}, capture_output=True, check=False)
            self.assertTrue(os.path.exists(self.path("junit.xml")) and os.path.exists(self.path("wringer-findings/index.html")))
            return json.loads(pathlib.Path(self.path("wringer-findings/summary.json")).read_text(encoding="utf-8"))["runs"]
        self.assertEqual((runs(), runs("sweep")), (3, 1))

    def ci_script(self, *words):
        return subprocess.run([f"{test_util.SOURCE}/scripts/ci/wringer-ci", *words], cwd=self.path(""), text=True,
                              env={**os.environ, "WRINGER": test_util.WRINGER}, capture_output=True, check=False)

    def test_ci_script_refuses_to_run_without_a_scenario(self):
        for words in [], ["--runs", "1"], ["", "--runs", "1"], ["sweep", "--runs", "1"]:
            done = self.ci_script(*words)
            self.assertEqual(done.returncode, 2, words)
            self.assertIn("needs a scenario", done.stderr)

    def test_ci_script_prints_its_usage(self):
        done = self.ci_script("--help")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("wringer-ci scenarios/", done.stdout)

    def test_ci_script_accepts_other_seeds_than_those_of_the_commit(self):
        self.assertIn("2 runs", self.ci_script("sweep", self.tiny, "--seeds", "4..5").stdout)

    def test_ci_script_keeps_the_failures_of_an_earlier_call(self):
        def failures(*flags):
            self.ci_script("sweep", self.tiny, "--seeds", "1..2", *flags)
            return json.loads(pathlib.Path(self.path("wringer-findings/summary.json")).read_text(encoding="utf-8"))["buckets"]
        [earlier] = failures(*MUTANT)
        self.assertEqual(test_util.wringer("replay", self.path("wringer-findings")).returncode, 1)
        self.assertEqual(failures(), [])
        self.assertEqual(test_util.wringer("replay", self.path(earlier["directory"])).returncode, 1)

    def test_inconclusive_sweep_is_a_failure_in_junit_output(self):
        junit = self.path("out.xml")
        done = self.sweep(self.tiny, self.write("other.toml", TINY), "--runs", "1", "--junit", junit)
        self.assertEqual(done.returncode, 4, done.stdout)
        failure = xml.etree.ElementTree.parse(junit).find(".//failure")
        self.assertIn("INCONCLUSIVE", failure.get("message"))

    def test_junit_output_has_one_test_case_per_scenario(self):
        junit = self.path("out.xml")
        bad = self.write("bad.toml", TINY)
        done = self.sweep(self.tiny, bad, *MUTANT, "--seeds", "1..2",
                          "--junit", junit)
        self.assertEqual(done.returncode, 1)
        suite = xml.etree.ElementTree.parse(junit).getroot().find("testsuite")
        cases = {case.get("name"): case for case in suite.findall("testcase")}
        self.assertEqual(set(cases), {self.tiny, bad, "self-test"})
        failures = [f for f in suite.iter("failure")]
        self.assertEqual(suite.get("failures"), str(len(failures)))
        self.assertGreaterEqual(len(failures), 1)
        self.assertIn("replay", failures[0].text)
        self.assertIn("seed", failures[0].text.lower())
        for path, other in (self.tiny, bad), (bad, self.tiny):
            text = cases[path].find("failure").text
            self.assertIn(f" run {path} --seed ", text)
            self.assertNotIn(f" run {other} --seed ", text)

    def test_github_gets_annotations_and_a_summary(self):
        page = self.path("summary.md")
        done = self.sweep(self.tiny, *MUTANT, "--seeds", "1..2",
                          "--github", env={"GITHUB_STEP_SUMMARY": page})
        notes = [line for line in done.stdout.splitlines()
                 if line.startswith("::")]
        self.assertEqual(len(notes), 1, done.stdout)
        self.assertTrue(notes[0].startswith("::error title="))
        self.assertIn("%0A", notes[0])
        with open(page, encoding="utf-8") as file:
            self.assertIn("wringer sweep", file.read())
        done = self.sweep("--resume", self.latest(), "--github", "--json",
                          env={"GITHUB_STEP_SUMMARY": page})
        self.assertFalse(json.loads(done.stdout)["passed"])
        self.assertIn("::error title=", done.stderr)

    @test_util.needs("git", "git")
    def test_seeds_derived_from_the_commit_are_repeatable(self):
        a = self.sweep_json(self.tiny, "--seeds", "commit", "--runs",
                            "2")[1]
        first = records(self.latest())[0]
        self.sweep_json(self.tiny, "--seeds", "commit", "--runs", "2")
        self.assertEqual(a["runs"], 2)
        self.assertEqual(records(self.latest())[0], first)
        self.assertNotIn((self.tiny, "0x1"), first)

    def test_sweep_is_inconclusive_if_a_scenario_never_ran(self):
        other = self.write("other.toml", TINY)
        done = self.sweep(self.tiny, other, "--runs", "1")
        self.assertEqual(done.returncode, 4, done.stdout)
        self.assertIn("1 of 2 scenarios", done.stdout)

    def test_sweep_with_zero_runs_is_inconclusive(self):
        done = self.sweep(self.tiny, "--for", "0s")
        self.assertEqual(done.returncode, 4, done.stdout)
        self.assertIn("0 runs", done.stdout)

    def test_sweep_is_inconclusive_if_a_fault_type_never_has_an_effect(self):
        fault = ('  { id = "f%d", at = "%dms", do = "disk-full", node = "n2", '
                 'spare = "900MiB", for = "10ms" },')
        scenario = self.write("idle.toml", IDLE_FAULT % "\n".join(
            fault % (i, 50 + 30 * i) for i in range(10)))
        code, doc = self.sweep_json(scenario, "--seeds", "1..3")
        self.assertEqual(code, 4, doc)
        self.assertEqual(doc["without_effect"], ["disk-full"])
        # One run is too few to blame the simulator. But it tested no fault, so
        # it is no success either.
        self.assertEqual(self.sweep(scenario, "--runs", "1").returncode, 4)

    def test_sweep_is_inconclusive_if_an_expected_coverage_probe_is_never_reached(self):
        text = TINY + '[expect]\nmarks = ["%s"]\n'
        scenario = self.write("m.toml", text % "wal.torn_tail")
        code, doc = self.sweep_json(scenario, "--seeds", "1..3")
        self.assertEqual(code, 4, doc)
        self.assertIn("wal.torn_tail", doc["marks_missed"][0])
        scenario = self.write("m.toml", text % "primary_backup.promoted")
        self.assertEqual(self.sweep(scenario, "--seeds", "1..3").returncode, 0)

    def test_usage_errors_exit_with_code_2_without_running(self):
        for args in ([], [self.tiny, "--resume", "x"], ["--resume", "no/where"],
                     ["no/such.toml"],
                     [self.tiny, "--seeds", "9..1"], [self.tiny, "--for", "3"],
                     [self.tiny, "--worker-memory", "lots"],
                     ["--html", self.write("a.toml", TINY), self.tiny, "--runs", "1"],
                     [self.tiny, "--runs", "-1"], [self.tiny, "-j", "-2"],
                     [self.tiny, "--seeds", "1..2", "--seeds", "commit"]):
            done = self.sweep(*args)
            self.assertEqual(done.returncode, 2, (args, done.stdout))
            self.assertIn("error", done.stderr)
        self.assertFalse(os.path.exists(self.results))


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv), verbosity=1)
