"""wringer verify, the variations of kept regressions, and --fail-fast.

Usage: verify_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import json
import os
import sys
import unittest

import keep_test
import test_util

ASYNC = """name = "s"
run.length = "1500ms"
workload = { clients = 2, pace = "closed 20ms" }
replication = { model = "primary_backup", primary_backup.ack = "async" }
expect.lost_acks = 0
faults.timeline = [{ at = "200ms", do = "partition", isolate = "leader", for = "1s" }]
"""
# The crash needs a checkpoint.
AT_CHECKPOINT = """name = "s"
run.length = "1s"
workload = { clients = 2, pace = "closed 5ms" }
replication.model = "single"
wal.sync = "none"
expect.lost_acks = 0
faults.timeline = [{ id = "dark", when = { mark = "storage.checkpoint", after = "50ms" }, do = "power-loss", node = "n1", for = "10ms", keep = "0%", optional = true }]
storage.memory.checkpoint_every = "4KiB"
"""


class Verify(keep_test.Project):
    def find(self, text, *flags, command="sweep"):
        self.write("s.toml", text)
        return self.summary(1, "s.toml", "--seeds", "1..4", *flags, command=command)["buckets"][0]["name"]

    def verify(self, code, *words):
        done = test_util.wringer("verify", *words, "--json", "--reruns", "0", cwd=self.folder)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return json.loads(done.stdout)

    def test_harmless_edit_still_fails_and_the_fix_passes(self):
        self.write("s.toml", ASYNC)
        self.call(1, "fuzz", "s.toml", "--seeds", "1..4", "--reruns", "40")  # shrinks it to the faults that matter
        name, = os.listdir(self.latest("findings"))
        self.edit("s.toml", "closed 20ms", "closed 21ms")
        self.assertEqual(self.verify(1, name)["answer"], "still-fails")
        self.edit("s.toml", '"async"', '"sync"')
        result = self.verify(0, name)
        self.assertEqual(result["answer"], "not-seen")
        self.assertGreaterEqual(result["expected_failures"], 3)
        self.assertGreater(result["saved_runs"], 10)

    def test_settings_of_the_sweep_apply_again(self):
        name = self.find(ASYNC.replace('"async"', '"sync"'), "--set", "replication.primary_backup.ack=async")
        self.assertEqual(self.verify(1, name)["answer"], "still-fails")
        self.assertEqual(self.verify(0, name, "--set", "replication.primary_backup.ack=sync")["answer"], "not-seen")

    def test_too_few_seeds_are_no_pass(self):
        name = self.find(ASYNC)
        self.edit("s.toml", '"async"', '"sync"')
        self.assertEqual(self.verify(4, name, "--seeds", "1")["answer"], "too-few-runs")

    def test_fault_that_no_longer_fires_is_no_pass(self):
        name = self.find(AT_CHECKPOINT)
        self.edit("s.toml", "4KiB", "64MiB")
        result = self.verify(4, name)
        self.assertEqual((result["answer"], result["unfired_faults"]), ("faults-do-not-fire", ["dark"]))

    def test_kept_regression_is_verified_and_varied(self):
        self.find(ASYNC)
        kept = self.keep()
        self.assertEqual(self.verify(1, kept)["answer"], "still-fails")
        self.edit("s.toml", '"async"', '"sync"')
        summary = self.summary(1, "s.toml", "--seeds", "1..1")
        self.assertEqual(summary["runs"], 1 + 5)
        self.assertGreater(summary["failed"], 1)

    def test_scenario_is_no_saved_failure(self):
        self.write("s.toml", ASYNC)
        self.assertIn("give the name of a failure", self.call(2, "verify", "s.toml"))

    def test_fail_fast_stops_at_the_first_new_failure(self):
        self.write("s.toml", ASYNC)
        summary = self.summary(1, "s.toml", "--seeds", "1..500", "--fail-fast", "--jobs", "1", command="fuzz")
        self.assertLess(summary["runs"], 20)


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv), verbosity=1)
