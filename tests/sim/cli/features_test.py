"""Each situation that the swarm stages exposes a planted bug.

A situation can be drawn, and all its faults can have an effect, although it
never produces the order of events for which it was written. Only a bug that it
exposes proves that it works.

Usage: features_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import json
import sys
import unittest

import test_util
from test_util import wringer

# Feature, and the planted bugs that it must expose within RUNS runs. A feature
# gets at least 40 of 2,000 runs of the whole swarm.
PROOFS = {
    "rejected-data": ["replica_drops_rejected_data"],
    "purge": ["purge_removes_successor"],
    "shards": ["shard_forgets_freeze", "shard_moves_locked"],
    "sets": ["dots_revive_elements"],
    "scrub": ["scrub_skips_checksums"],
    "old-epoch": ["pb_accepts_old_ack"],
    "restart-under-lease": ["raft_votes_after_boot"],
    "abandoned-transactions": ["txn_silence_is_no", "txn_keeps_locks"],
    "late-parts": ["txn_vote_keeps_nothing"],
    "abandoned-index": ["index_never_built"],
    "long-fault": ["pb_reads_wait_for_dead"],
    "lost-successor": ["raft_transfer_never_ends"],
    "slow-upgrade": ["upgrader_asks_once", "upgrader_takes_majority"],
}
RUNS = 20
MORE_RUNS = {"shards": 64}  # shard_moves_locked shows in about one run of 17


class Features(unittest.TestCase):
    def test_each_fuzzer_feature_detects_its_mutants_without_false_alarms(self):
        for feature, mutants in PROOFS.items():
            with self.subTest(feature):
                words = [word for name in mutants for word in ("--mutant", name)]
                done = wringer("score", "--json", "--feature", feature,
                               "--runs", str(MORE_RUNS.get(feature, RUNS)), *words)
                self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
                rows = json.loads(done.stdout)["mutants"]
                self.assertEqual({row["stage"] for row in rows}, {"detected"})

    def test_printed_replay_command_includes_the_feature_option(self):
        done = wringer("fuzz", "--feature", "sets", "--seed", "1",
                       "--no-keep", "--set", 'mutants=["dots_revive_elements"]')
        self.assertIn("fuzz --feature sets --seed 1", done.stdout)

    def test_unknown_fuzzer_feature_is_rejected(self):
        done = wringer("fuzz", "--feature", "set")
        self.assertEqual(done.returncode, 2)
        self.assertIn("sets", done.stderr)


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv), verbosity=1)
