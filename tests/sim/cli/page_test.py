"""The HTML page of real runs: its sentences describe what happened, and the data
contains everything that a step refers to.

Usage: page_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import json
import os
import re
import sys
import tempfile
import unittest

import test_util

# Short runs whose report contains a story: lost writes, old reads, two
# leaders, and a rule that only an oracle checks.
STORIES = ["scenarios/gallery/async-failover.toml",
           "scenarios/gallery/raft-deposed-leader-stale-read.toml",
           "scenarios/gallery/split-brain.toml",
           "scenarios/mutants/raft_wiped_node_votes.toml",
           "scenarios/mutants/raft_vote_not_persisted.toml"]

RAFT = """format = 1
name = "Raft"
seed = 1
run.length = "4s"
cluster.config_service = "none"
replication.model = "raft"
"""
WIPED = RAFT + """expect.survives = false
faults.timeline = [{ id = "w", at = "1s", do = "wipe", node = "all", for = "500ms" }]
"""


def page_of(scenario, *options):
    with tempfile.TemporaryDirectory() as folder:
        path = os.path.join(folder, "page.html")
        done = test_util.wringer("run", scenario, "--no-keep", "--html", path,
                             *options)
        with open(path, encoding="utf-8") as file:
            return done, file.read()


def page_of_text(text, *options):
    with tempfile.NamedTemporaryFile("w", suffix=".toml") as file:
        file.write(text)
        file.flush()
        return page_of(file.name, *options)[1]


def data_of(page):
    return json.loads(
        re.search(r'id="data">(.*?)</script>', page, re.DOTALL).group(1))


class Page(unittest.TestCase):
    def check_references(self, data):
        for story in data["stories"]:
            times = [step["t"] for step in story["steps"]]
            self.assertEqual(times, sorted(times))
            for step in story["steps"]:
                self.assertLessEqual(step["t"], data["end"])
                self.assertLess(step.get("op", 0), max(1, data["ops"]["n"]))
                self.assertLess(step.get("fault", 0), max(1, len(data["faults"])))
                self.assertLess(step.get("role", 0), max(1, len(data["roles"])))

    def test_explanation_steps_reference_only_data_present_in_the_report(self):
        for scenario in STORIES:
            with self.subTest(scenario):
                data = data_of(page_of(scenario)[1])
                self.assertEqual(data["format"], "wringer-report-1")
                self.assertTrue(data["stories"], data["head"])
                self.assertGreaterEqual(len(data["stories"][0]["steps"]), 1)
                self.check_references(data)

    def test_lost_write_is_explained_with_its_cause(self):
        data = data_of(page_of(STORIES[0])[1])
        self.assertRegex(data["head"], r"^Asynchronous replication lost \d+ of "
                         r"[\d,]+ acknowledged writes, as the scenario expects")
        self.assertEqual(data["verdict"], "pass")
        self.assertRegex(data["why"], r"^n1 lost power, and n[23] became leader\. "
                         r"It had never received the write\.$")
        fates = {data["nodes"][node]: start
                 for node, start, _, _ in data["stories"][0]["copies"]}
        self.assertGreater(fates["n1"], 0)
        self.assertEqual(fates["n2"], -1)

    def test_unsynced_write_is_reported_as_never_synced_not_as_never_received(self):
        data = data_of(page_of_text("""format = 1
name = "Backups that do not sync"
seed = 1
run.length = "3s"
replication = { model = "primary_backup", primary_backup = { ack = "async" } }
expect.violation = "safety/lost-ack"
faults.timeline = [
  { id = "h", at = "1090ms", do = "io-hang", on = ["sync"], node = "followers", for = "200ms" },
  { id = "f", at = "1100ms", do = "power-loss", node = "followers", keep = "0%", for = "200ms" },
  { id = "l", at = "1100ms", do = "power-loss", node = "leader", for = "2s" }]
"""))
        self.assertIn("It had never synced the write", data["why"])

    def test_report_shows_only_replicas_of_the_group_that_owns_the_write(self):
        data = data_of(page_of(
            "scenarios/gallery/raft-local-reads.toml", "--set", "cluster.nodes=6",
            "--set", "cluster.groups=2", "--set", "workload.keys.count=8")[1])
        for story in data["stories"]:
            write = next(s for s in story["steps"] if s["weight"] == "subject")
            since = {data["nodes"][node]: start
                     for node, start, _, _ in story["copies"]}
            self.assertEqual(len(since), 3)
            self.assertLess(0, since[write["detail"][:2]])
            self.assertLess(since[write["detail"][:2]], write["t"])

    def test_lost_write_from_the_preload_phase_is_identified_as_such(self):
        page = page_of_text(RAFT + """workload.preload = true
workload.mix = { get = 1, put = 0 }
wal.sync = "none"
expect.violation = "safety/lost-ack"
faults.timeline = [{ id = "p", at = "100ms", do = "power-loss", node = "all", keep = "0%", for = "100ms" }]
""")
        self.assertRegex(data_of(page)["what"], "^The preload wrote")

    def test_report_says_how_the_new_leader_lost_the_write(self):
        page = page_of_text(RAFT + """cluster.nodes = 1
workload.keys.count = 200
wal.sync = "none"
faults.timeline = [{ at = "2s", do = "power-loss", node = "all", keep = "0%", for = "100ms" }]
""")
        self.assertIn("came back without the write after it stopped at 2.000 s", data_of(page)["why"])

    def test_report_does_not_cite_a_later_event_as_the_cause(self):
        data = data_of(page_of(
            "scenarios/controls/primary-backup-async-unfenced-reconfiguration.toml",
            "--seed", "12")[1])
        self.assertNotIn("had lost the write", data["why"])

    def test_animation_covers_the_time_range_of_the_failure(self):
        _, page = page_of(STORIES[0])
        data = data_of(page)
        story = data["stories"][0]
        self.assertLessEqual(data["scene"][0], story["from"])
        self.assertGreaterEqual(data["scene"][1], story["to"])
        self.assertGreater(data["logs"]["n"], 100)
        self.assertLess(len(page), 600_000)

    def test_report_suggests_settings_that_prevent_the_failure(self):
        _, page = page_of(STORIES[0])
        self.assertIn("Possible fixes", page)
        self.assertIn("--set replication.primary_backup.ack=sync", page)

    def test_write_stall_is_attributed_to_the_compaction_that_caused_it(self):
        data = data_of(page_of("scenarios/gallery/compaction-stall.toml")[1])
        self.assertTrue(data["works"])
        self.assertRegex(data["what"], "In that time, n1 stalled writes during a compaction")

    def test_report_of_a_passing_run_lists_evidence_such_as_determinism(self):
        done, page = page_of("scenarios/smoke/three_nodes.toml")
        self.assertEqual(done.returncode, 0, done.stderr)
        data = data_of(page)
        self.assertEqual(data["stories"], [])
        self.assertIn("The run is deterministic.", [e["text"] for e in data["evidence"]])
        self.assertGreater(data["msgs"]["n"], 0)

    def test_headline_mentions_permitted_data_loss_and_outages(self):
        data = data_of(page_of(STORIES[0], "--no-expect")[1])
        self.assertRegex(data["head"], r"lost \d+ of .* permits this")
        self.assertEqual(data["stories"][0]["kind"], "lost-ack")
        self.assertIn("never received the write", data["why"])
        data = data_of(page_of_text(WIPED))
        self.assertEqual(data["verdict"], "pass")
        self.assertIn("did not recover", data["head"])
        self.assertIn("no remaining voter", data["why"])
        results = {check["name"]: check["result"] for check in data["checks"]}
        self.assertEqual(results["did not become idle"], "noted")

    def test_headline_describes_the_failure_rather_than_the_check(self):
        page = page_of("scenarios/mutants/expiry_lost_at_boot.toml", "--no-expect")[1]
        self.assertIn("long after its time to live", data_of(page)["head"])
        page = page_of("scenarios/mutants/txn_reads_through_locks.toml", "--no-expect")[1]
        self.assertTrue(data_of(page)["head"].startswith("Raft "))

    def test_terminal_output_mentions_permitted_data_loss(self):
        with tempfile.NamedTemporaryFile("w", suffix=".toml") as file:
            file.write(WIPED)
            file.flush()
            self.assertIn("n1, n2, n3 lost", test_util.wringer("run", file.name).stdout)
        self.assertRegex(test_util.wringer("run", STORIES[0], "--no-expect").stdout.splitlines()[-1],
                         r"^DATA LOST .* 228 of 8,570 acknowledged writes; the design permits this")

    def test_explanation_of_an_exceeded_limit_does_not_repeat_the_headline(self):
        data = data_of(page_of_text(RAFT + 'expect.latency.p99 = "1us"'))
        measurement = re.search(r"latency .* exceeds", data["head"])[0]
        for text in data["what"], data["why"], data["stories"][0]["steps"][-1]["text"]:
            self.assertNotIn(measurement, text)

    def test_report_of_a_run_stopped_early_covers_only_the_elapsed_time(self):
        data = data_of(page_of(STORIES[0], "--until", "1s")[1])
        self.assertIn("did not show safety/lost-ack", data["head"])
        data = data_of(page_of_text(WIPED, "--until", "3900ms"))
        self.assertEqual(data["load"], 3_900_000)
        self.assertIn("2.9 s without writes", data["what"])

    def test_resurrected_deleted_value_is_explained(self):
        # The first loss may be one that no client can see.
        for options in [], ["--seed", "1"], ["--seed", "2"], ["--seed", "17"]:
            _, page = page_of("scenarios/gallery/tombstone-resurrection.toml",
                              *options)
            self.assertRegex(data_of(page)["what"],
                             "deleted .* read the stale value")

    def test_suggested_fix_claims_no_shorter_outage_if_faults_missed_its_leader(self):
        _, page = page_of("scenarios/gallery/async-failover.toml")
        self.assertIn("The faults missed its leader", page)
        self.assertIn("the longest time without writes is", page)  # synchronous replication has the same primary

    def test_transactions_appear_in_the_explanation_and_operation_counts(self):
        _, page = page_of("scenarios/gallery/write-skew.toml")
        data = data_of(page)
        steps = [step["text"][:3] for step in data["stories"][0]["steps"]]
        self.assertEqual(steps[:2], ["T1:", "T2:"])
        self.assertRegex(page, "In this run, a write takes [1-9]")
        self.assertNotIn("undecided", [c["result"] for c in data["checks"]])
        page = page_of_text(
            RAFT + "workload.mix = { get = 0, put = 0, transfer = 5, scan = 1 }")
        made = int(re.search(r"issued (\S+) operations in 4 s", page)[1].replace(",", ""))
        self.assertIn("All operations were checked.", page)
        self.assertGreater(data_of(page)["ops"]["n"], made)  # the check after the run makes some

    def test_scans_and_transactions_involved_in_a_failure_are_highlighted(self):
        for mutant, count in (("query_rows_unsorted", 1), ("query_page_reads_now", 1),
                              ("txn_reads_through_locks", 2), ("expiry_lost_at_boot", 1)):
            with self.subTest(mutant):
                data = data_of(page_of(f"scenarios/mutants/{mutant}.toml", "--no-expect")[1])
                self.check_references(data)
                story = data["stories"][0]
                marked = {step["op"] for step in story["steps"]
                          if "op" in step and step["weight"] == "wrong"}
                self.assertEqual(len(marked), count)
                self.assertLess(story["from"], story["to"])

    def test_report_data_includes_workload_rate_changes(self):
        self.assertEqual(data_of(page_of_text(RAFT))["pace"], [])
        data = data_of(page_of_text(
            RAFT + 'workload.changes = [{ at = "1s", load = "0%", for = "1s" }]'))
        self.assertEqual([data["pace"][at // data["bucket"]]
                          for at in (500_000, 1_500_000, 2_500_000)], [100, 0, 100])

    def test_same_run_produces_identical_html(self):
        scenario = "scenarios/mutants/raft_wiped_node_votes.toml"
        self.assertEqual(page_of(scenario)[1], page_of(scenario)[1])

    def test_unwritable_html_path_is_rejected_before_the_run(self):
        done = test_util.wringer("run", STORIES[0], "--html", "/no/such/folder/h")
        self.assertEqual((done.returncode, done.stdout), (2, ""))
        self.assertIn("--html", done.stderr)


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv), verbosity=1)
