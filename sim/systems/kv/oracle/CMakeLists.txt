add_compile_options(${WR_WARM_FLAGS})

wringer_library(
  sim_oracle
  SOURCES log/admission_oracle.cc log/claim_oracle.cc log/decision_oracle.cc config_oracle.cc fence_oracle.cc
          log/durable_log_tracker.cc log/kept_log_oracle.cc log/purge_ledger.cc
          leader_oracle.cc lease_oracle.cc log/lineage_oracle.cc
          log/lock_oracle.cc log/log_oracle.cc log/leader_logs.cc log/once_oracle.cc oracle.cc owner_oracle.cc
          promise_oracle.cc state_oracle.cc log/term_runs.cc
          election/amnesia_oracle.cc election/commit_oracle.cc
          election/majority_oracle.cc election/membership_oracle.cc
          election/silent_losses.cc election/vote_oracle.cc
          leaderless/conflict_oracle.cc
          leaderless/hint_oracle.cc leaderless/overlap_oracle.cc leaderless/rebuild_oracle.cc
          leaderless/store_mirror.cc leaderless/version_oracle.cc
  HEADERS by_node.h corruption_oracle.h oracle_facts.h position_text.h oracle_guarantees.h unsynced_losses.h cluster_observer.h
  DEPS engine_base engine_log_store engine_replica engine_replication
       engine_replication_raft engine_shard engine_txn engine_wire sim_core sim_rules absl::flat_hash_map absl::inlined_vector
  PRIVATE_DEPS absl::strings)
