"""Sweeps of the database whose exit code decides about a merge.

    gates_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import sys
import unittest

import keep_test
import test_util

SINGLE = """name = "one node"
run.length = "2s"
cluster.nodes = 1
replication.model = "single"
workload = { clients = 4, pace = "closed 10ms", keys.count = 8 }
"""


class Gates(keep_test.Project):
    def fuzz_text(self, code, text, seeds):
        self.write("s.toml", SINGLE + text)
        return self.call(code, "fuzz", "s.toml", "--seeds", seeds, "--reruns", "0")

    def test_a_known_miss_of_one_latency_limit_accepts_no_other(self):
        self.write("s.toml", SINGLE + 'expect.latency.max = "1us"\n')
        self.call(1, "run", "s.toml", "--seed", "1", "--reruns", "0")
        self.call(0, "keep", "results/latest", "--known")
        self.fuzz_text(0, 'expect.latency.max = "1us"\n', "1..3")
        self.assertIn("p50", self.fuzz_text(1, 'expect.latency = { max = "1us", p50 = "1us" }\n', "1..3"))

    def test_a_store_that_a_power_loss_makes_unusable_does_not_keep_its_writes(self):
        design = 'expect.lost_acks = 0\nwal.segment = "16KiB"\nstorage = { engine = "sqlite", memory.checkpoint_every = "8KiB", sqlite.synchronous = "%s" }\n'
        self.assertIn("dead", self.fuzz_text(1, design % "off", "1..19"))
        self.fuzz_text(0, design % "normal", "41..60")

    def test_the_only_disk_is_not_damaged_if_the_file_writes_a_guarantee(self):
        self.assertRegex(self.fuzz_text(0, "expect.lost_acks = 0\n", "41..60"), r"bit-rot[^:]*: a write may be on only one disk")


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv))
