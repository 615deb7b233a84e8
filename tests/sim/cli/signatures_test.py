"""All commands agree on the signature of a failure, for the six silent bugs of testdata/triage/store.c.

Usage: signatures_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tomllib
import unittest

import keep_test
import test_util

BUGS = "lazy_sync", "early_reset", "snapshot_error", "log_error", "replay_skips_key", "replay_stops"


class FailureSignatures(keep_test.Project):
    def setUp(self):
        super().setUp()
        data = test_util.SOURCE + "/tests/testdata/triage/"
        shutil.copy(data + "store.toml", self.folder)
        subprocess.run(["cc", "-O1", "-o", self.path("store"), data + "store.c"], check=True)

    def buckets_of(self, bug, first, last, reruns="0"):
        done = test_util.wringer("fuzz", "store.toml", "--set", "variant=" + bug, "--seeds", f"{first}..{last}",
                                 "--reruns", reruns, "--json", cwd=self.folder)
        return json.loads(done.stdout)["buckets"]

    def told(self, code, *words):
        return json.loads(self.call(code, *words, "--json").partition("\n")[0])

    def agreed_failure(self, bug):
        """Finds the bug, and returns its bucket and the text of its known file."""
        ranges = (1, 4), (5, 16), (17, 64), (65, 200)
        bucket = next(found[0] for first, last in ranges if (found := self.buckets_of(bug, first, last, "4")))
        signature, folder = bucket["signature"], pathlib.Path(self.folder, bucket["directory"])
        one_run = self.told(1, "fuzz", "store.toml", "--set", "variant=" + bug, "--seed", bucket["seed"], "--reruns", "0")
        saved = self.told(1, "replay", folder, "--reruns", "0")["failure"]
        for failure in one_run["failure"], saved, self.told(1, "run", folder / "capsule.toml", "--no-keep")["failure"]:
            self.assertEqual(failure["signature"], signature)
        trace = (folder / "trace.txt").read_text(encoding="utf-8")
        for step in saved["steps"][-1:] + [step for step in saved["steps"] if "fault" in step["detail"]][-1:]:
            self.assertRegex(trace, "(?m)^" + re.escape(f"{step['at_ns'] / 1e9:.9f}"[:4]), step)
        self.assertEqual(self.told(0, "shrink", folder, "--no-probe", "--for", "5s", "-o", "small.toml")["signature"], signature)
        self.call(0, "keep", folder, "--known", "-o", bug + ".toml")
        known = pathlib.Path(self.path(bug + ".toml")).read_text(encoding="utf-8")
        self.assertEqual(tomllib.loads(known)["known"]["match"][0], signature)
        return bucket, known

    def test_signatures_agree_across_commands_and_known_failures_match_by_cause(self):
        found = {bug: self.agreed_failure(bug) for bug in BUGS}
        by_fate = {bucket["signature"]["fate"]: (bug, bucket, known) for bug, (bucket, known) in found.items()}
        self.assertGreater(len(by_fate), 2)
        os.mkdir(self.path("kept"))
        for _, _, known in by_fate.values():
            self.write("kept/known.toml", known)
            rows = tomllib.loads(known)["known"]["match"]
            for bug, bucket, _ in by_fate.values():
                new = [one["signature"] for one in self.buckets_of(bug, bucket["seed"], bucket["seed"])]
                self.assertEqual(bucket["signature"] in new, bucket["signature"] not in rows, (bug, rows))

    def test_lost_writes_from_one_recovery_bug_are_grouped_by_cause_not_location(self):
        losses = [bucket for bucket in self.buckets_of("replay_stops", 1, 24) if bucket["violation"] == "safety/lost-ack"]
        self.assertGreaterEqual(max(bucket["count"] for bucket in losses), 3)
        self.assertEqual(len(losses), len({bucket["signature"].get("fate") for bucket in losses}))


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv), verbosity=1)
