"""Unmodified programs as nodes: the scenarios of sim/programs/gallery, and their controls.

    programs_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import glob
import os
import sys
import unittest

import house

SENTINEL = "sim/programs/gallery/redis-sentinel.toml"
POWER = "sim/programs/gallery/redis-power-loss.toml"


class Programs(house.InScratch):
    def call(self, code, *words):
        done = house.wringer(*words, "--out", self.results)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def test_sentinel_loses_writes_unless_they_wait_for_the_replicas(self):
        said = self.call(0, "run", SENTINEL, "--no-keep", "--html", self.path("page.html"))
        self.assertIn("shows safety/lost-ack", said)
        self.assertGreater(os.path.getsize(self.path("page.html")), 0)
        said = self.call(0, "run", SENTINEL, "--no-expect", "--set", "client.wait_for_replicas=2")
        self.assertIn("✓ no acknowledged write lost", said)

    def test_a_power_loss_takes_what_redis_has_not_synced(self):
        self.assertIn("safety/lost-ack", self.call(1, "run", POWER, "--no-expect"))
        capsule = glob.glob(self.folder + "/**/capsule.toml", recursive=True)[0]
        self.assertIn("safety/lost-ack", self.call(1, "replay", capsule))
        self.call(0, "verify", capsule)
        self.assertIn("power-loss on n1", self.call(0, "explain", capsule))
        self.call(0, "sweep", POWER, "--seeds", "1..2")
        self.call(0, "run", POWER, "--no-expect", "--set", 'guests.0.environment=["SYNC=always"]')

    def test_a_program_that_exits_fails_the_run(self):
        said = self.call(1, "run", POWER, "--no-expect", "--no-keep", "--set", "guests.0.run=no-such-program")
        self.assertIn("exited with code 127", said)

    def test_mistakes_have_a_remedy(self):
        for setting, words in (('guests.0.nodes=["n2"]', "have a gap"), ("client.protocol=http", "protocol that Wringer speaks"),
                               ("workload.mix.cas=1", "no compare-and-set"), ("replication.model=raft", "unknown key")):
            self.assertIn(words, self.call(2, "run", POWER, "--set", setting))


if __name__ == "__main__":
    unittest.main(argv=house.set_up(sys.argv))
