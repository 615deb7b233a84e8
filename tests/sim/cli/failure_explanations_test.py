"""The page of every planted bug tells a story, and no sentence of it contradicts
the history of the run (claims.py). Each kind of failure has its own steps.

Usage: failure_explanations_test.py PATH_OF_WRINGER SOURCE_DIR
"""
import collections
import glob
import os
import sys
import unittest

import claims
import test_util
from page_test import data_of

CASES = "tests/testdata/cases/"


class FailureExplanations(test_util.InScratch):
    def page(self, scenario, *options):
        """The experiments are the subject of causes_test.py."""
        words = ["run", scenario, "--no-keep", "--reruns", "0", "--html",
                 self.path("p.html"), "--history", self.path("h.jsonl"), *options]
        if "scenarios/mutants/" in scenario and not options:
            # The exit code is 0 if the expected violation appears.
            self.assertTrue(any(test_util.wringer(*words, "--seed", seed).returncode == 0
                                for seed in test_util.seeds_of(scenario)))
        else:
            test_util.wringer(*words)
        with open(self.path("p.html"), encoding="utf-8") as file:
            self.html = file.read()
        return data_of(self.html), claims.History(self.path("h.jsonl"))

    def told(self, scenario):
        page, history = self.page(scenario)
        self.assertEqual(list(claims.false_claims(page, history, collections.Counter())), [])
        steps = page["stories"][0]["steps"]
        return "\n".join([page["why"]] + [f"{s['text']} {s['detail']}" for s in steps])

    def test_no_explanation_contradicts_the_recorded_history(self):
        counts = collections.Counter()
        paths = sorted(glob.glob(os.path.join(test_util.SOURCE, "scenarios/mutants/*.toml")))
        for path in paths + ["tests/testdata/histories/lock-lost-in-a-failover.toml"]:
            with self.subTest(os.path.basename(path)):
                page, history = self.page(path)
                self.assertEqual(list(claims.false_claims(page, history, counts)), [])
                self.assertIn("wrong", [s["weight"] for s in page["stories"][0]["steps"]])
                self.assertNotIn("\u2713 PASS", self.html)
                self.assertNotIn("This run shows", page["head"])
        # A claim that matches nothing has not followed a change of the words.
        self.assertEqual([f.__name__ for _, f in claims.CLAIMS if not counts[f.__name__]], [])

    def test_falsified_explanation_is_caught_by_the_fact_checker(self):
        page, history = self.page("scenarios/mutants/raft_wiped_node_votes.toml")
        steps = page["stories"][0]["steps"]
        for old, new in (("= v", "= v1"), ("as leader", "as follower"), (", term ", ", term 9"),
                         ("gets v", "gets v1"), ("Client ", "Client 9")):
            page["stories"][0]["steps"] = [
                {**step, "text": step["text"].replace(old, new).replace(", a stale value", ""),
                 "detail": step["detail"].replace(old, new)} for step in steps]
            self.assertTrue(list(claims.false_claims(page, history, collections.Counter())), new)

    def test_atomic_commit_violation_shows_votes_and_decisions(self):
        told = self.told("scenarios/mutants/txn_forgets_early.toml")
        self.assertRegex(told, r"^Group \d committed transaction v\d+ of client \d, and group \d aborted it")
        self.assertRegex(told, r"(?s)votes yes on.*commits transaction.*is asked for its vote.*aborts")

    def test_query_that_reads_after_releasing_its_snapshot_lock_is_explained(self):
        told = self.told("scenarios/mutants/pin_released_early.toml")
        self.assertRegex(told, r"^Group \d resumed writes at entry \d+, but the query of client \d+ read the group only afterwards")
        self.assertRegex(told, r"(?s)blocks writes.*resumes the writes.*the state that the query")

    def test_incomplete_shard_transfer_is_explained(self):
        self.assertRegex(self.told("scenarios/mutants/shard_forgets_deletes.toml"),
                         r"^Group 2 applied delete k\d+ \(v\d+\), but group 3 took over the key without")
        self.assertRegex(self.told("scenarios/mutants/shard_skips_last_pass.toml"),
                         r"(?s)receives its last copy of (k\d+).*applies \w+ \1 .*starts serving the keys")

    def test_stale_index_entry_is_explained_with_the_write_it_missed(self):
        self.assertRegex(self.told("scenarios/mutants/index_keeps_old_place.toml"),
                         r'still lists an old value of "k\d+", although entry \d+ has ')

    def test_incorrect_raft_vote_shows_the_logs_of_voter_and_candidate(self):
        self.assertRegex(self.told("scenarios/mutants/raft_votes_by_length.toml"),
                         r"n\d votes for n\d in term 3. Its log ends at entry \d+ of term 2, and n\d's log ends at entry \d+ of term 1")

    def test_incorrect_commit_shows_the_commit_message_or_the_durable_replicas(self):
        self.assertRegex(self.told("scenarios/mutants/raft_commits_unmatched.toml"),
                         r"(?s)learns from n\d that the commit index is \d+.*only up to entry.*applies entry")
        self.assertRegex(self.told("scenarios/mutants/raft_cut_stays_durable.toml"),
                         r"(?s)as durable.*appends entry.*ever stored durably")

    def test_stale_storage_engine_read_shows_the_key_and_both_versions(self):
        self.assertRegex(self.told("scenarios/mutants/lsm_newest_sinks.toml"),
                         r"^The storage engine of n1 returns the stale version v\d+ for k\d+.*It had stored .*v\d+")

    def test_stale_read_shows_the_log_position_it_was_served_from(self):
        self.assertRegex(self.told("scenarios/mutants/raft_follower_reads_early.toml"),
                         r"read the state as of entry \d+ of term \d; the write was entry")

    def test_stuck_shard_move_shows_the_step_it_is_waiting_for(self):
        self.assertIn("Group 2, the old owner, never receives the command",
                      self.told("scenarios/mutants/shard_move_never_ends.toml"))

    def test_explanation_mentions_the_snapshot_that_replaced_the_data(self):
        self.assertRegex(self.told("scenarios/mutants/snapshot_without_sessions.toml"),
                         r"replaces its data with a snapshot as of entry \d+")

    def test_resurrected_row_is_explained_by_the_purged_tombstone(self):
        told = self.told(CASES + "deleted-rows-come-back.toml")
        self.assertRegex(told, r"^n[12] purged the tombstone .* when it was [\d.]+ s old \(gc_grace = 2 s\), while n3 still held")
        self.assertRegex(told, r"(?s)stores the tombstone.*purges the tombstone")

    def test_misordered_writes_are_explained_by_clock_skew(self):
        self.assertRegex(self.told("scenarios/mutants/quorum_raw_wall_clock.toml"),
                         r"^v\d+ was written after v\d+, but its timestamp, from the clock of n\d, is .* earlier")

    def test_long_held_transaction_locks_are_explained(self):
        self.assertRegex(self.told(CASES + "locks-of-clients-that-are-cut-off.toml"),
                         r"The locks of .* were held for .*until a leader collected the votes")
        self.assertRegex(self.told("scenarios/mutants/txn_keeps_locks.toml"), "still undecided")

    def test_a_halted_node_is_not_drawn_as_a_follower(self):
        page, _ = self.page(CASES + "the-needed-fault-is-not-among-the-last.toml")
        self.assertIn("halted", [role[3] for role in page["roles"]])

    def test_write_skew_is_described_as_allowed_by_snapshot_isolation(self):
        page, _ = self.page("scenarios/gallery/write-skew.toml")
        self.assertRegex(page["head"], "^Snapshot isolation allowed")
        self.assertNotIn("nothing was written", self.html)


if __name__ == "__main__":
    unittest.main(argv=test_util.set_up(sys.argv))
