wringer_test(
  sim_oracle_test
  SOURCES admission_oracle_test.cc claim_oracle_test.cc config_oracle_test.cc corruption_oracle_test.cc decision_oracle_test.cc
          fence_oracle_test.cc durable_log_tracker_test.cc leader_oracle_test.cc
          lease_oracle_test.cc lineage_oracle_test.cc lock_oracle_test.cc log_oracle_test.cc
          leader_logs_test.cc once_oracle_test.cc owner_oracle_test.cc
          kept_log_oracle_test.cc purge_ledger_test.cc
          promise_oracle_test.cc state_oracle_test.cc term_runs_test.cc
          election/amnesia_oracle_test.cc election/commit_oracle_test.cc
          election/majority_oracle_test.cc election/membership_oracle_test.cc
          election/vote_oracle_test.cc
          leaderless/conflict_oracle_test.cc leaderless/hint_oracle_test.cc
          leaderless/store_mirror_test.cc
          leaderless/overlap_oracle_test.cc leaderless/rebuild_oracle_test.cc
          leaderless/version_oracle_test.cc
  DEPS sim_oracle)
