"""What happens after the load of programs. verdicts_test.py runs the same cases as they are written.

    endings_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import json
import sys
import unittest

import test_util


def case(name):
    return f"tests/testdata/cases/guests/{name}.toml"


class Runs(test_util.InScratch):
    def run_json(self, code, path, *settings):
        flags = [word for setting in settings for word in ("--set", setting)]
        done = test_util.wringer("run", path, "--seed", "1", "--json", "--no-keep", "--reruns", "0",
                                 "--history", self.path("history.jsonl"), *flags)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return json.loads(done.stdout)


class FinalReads(Runs):
    def test_final_reads_are_spread_across_clients_and_cover_all_written_keys(self):
        # One client needed 73 s.
        self.assertLess(self.run_json(0, case("slow-final-reads"))["simulated_ns"], 36e9)
        with open(self.path("history.jsonl"), encoding="utf-8") as file:
            calls = [call for call in map(json.loads, file) if call.get("outcome") == "ok"]
        keys = {kind: {call["key"] for call in calls if call["kind"] == kind} for kind in ("put", "get")}
        self.assertEqual(keys["get"], keys["put"])


class NodeLoss(Runs):
    BACKUPS = case("backup-never-rejoins")
    DELETES = "workload.mix.put=1", "workload.mix.get=1", "workload.mix.delete=1"

    def status(self, *arguments):
        return [one["status"] for one in self.run_json(*arguments)["verdict"]["rules"] if one["id"] == "liveness/node-loss"]

    def test_node_loss_check_passes_if_backups_rejoin(self):
        self.assertEqual(self.status(0, self.BACKUPS, "variant=reconnects"), ["held"])

    def test_node_loss_check_fails_for_a_primary_without_failover(self):
        self.assertEqual(self.status(1, self.BACKUPS, "variant=reconnects", 'expect.tolerates_loss_of=["n1"]'), ["violated"])

    def test_node_loss_check_does_not_cure_the_lost_backup_in_any_order(self):
        for order in '["n2", "n3"]', '["n3", "n2"]':
            self.assertEqual(self.status(1, self.BACKUPS, "variant=gives-up", "expect.tolerates_loss_of=" + order), ["violated"])

    def test_node_loss_check_fails_if_the_primary_waits_forever_for_a_silent_backup(self):
        self.assertEqual(self.status(1, self.BACKUPS, "faults.timeline=[]", 'expect.tolerates_loss_of=["n2"]'), ["violated"])

    def test_node_loss_check_fails_if_an_operation_stops_working_once_the_loss_is_noticed(self):
        for command in "GET", "DEL":
            self.assertEqual(self.status(1, self.BACKUPS, "faults.timeline=[]", f"variant=refuses-{command}", *self.DELETES), ["violated"])
        self.assertEqual(self.status(0, self.BACKUPS, "faults.timeline=[]", "variant=reconnects", *self.DELETES), ["held"])

    def test_node_loss_check_is_skipped_when_run_ending_is_short(self):
        self.assertEqual(self.status(0, self.BACKUPS, "run.ending=short"), ["untested"])
        swept = test_util.wringer("sweep", self.BACKUPS, "--seeds", "1..1", "--set", "run.ending=short", "--out", self.results)
        self.assertIn("or stop any node", " ".join(swept.stdout.split()))

    def test_majority_expectation_tests_loss_of_each_node_only_if_clients_use_all(self):
        with open(f"{test_util.SOURCE}/{self.BACKUPS}", encoding="utf-8") as file:
            text = file.read().replace('expect.tolerates_loss_of = ["n2", "n3"]', 'expect.serves = "with-majority"')
        path = self.write("majority.toml", text)
        self.assertEqual(self.status(1, path, "variant=reconnects"), ["violated"])
        self.assertEqual(self.status(0, path, "variant=reconnects", 'client.nodes=["n1"]'), [])

    def test_invalid_node_loss_settings_are_rejected_with_a_hint(self):
        for setting, words in ('expect.tolerates_loss_of=["n4"]', "use one of n1, n2, n3"), ("workload.clients=0", "requires clients"):
            done = test_util.wringer("run", self.BACKUPS, "--set", setting)
            self.assertEqual(done.returncode, 2)
            self.assertIn(words, done.stderr)


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv))
