wringer_library(
  sim_run
  SOURCES curve_recorder.cc detector_agreement.cc final_look.cc healthy_core.cc
          recoverability.cc run.cc run_oracles.cc settling.cc shadow_recovery.cc
  HEADERS cluster_look.h group_events.h node_curves.h
  DEPS engine_base engine_log_store engine_query engine_replica
       engine_replication
       reports_history sim_cluster sim_core sim_design sim_disk sim_fault sim_oracle
       sim_scenario absl::inlined_vector absl::status absl::statusor
  PRIVATE_DEPS engine_env sim_workload absl::strings)
