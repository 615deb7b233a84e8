wringer_library(
  sim_run
  SOURCES run_parts.cc
          run_loop.cc stream_calls.cc
  HEADERS invariant.h liveness_facts.h node_curves.h run.h
  DEPS engine_base engine_log_store engine_query engine_replica
       engine_replication
       reports_history reports_stats sim_cluster sim_core sim_design sim_disk sim_fault
       sim_oracle sim_rules sim_scenario sim_system sim_workload absl::inlined_vector absl::status
       absl::statusor
  PRIVATE_DEPS engine_env absl::strings)
