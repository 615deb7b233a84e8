add_compile_options(${WR_WARM_FLAGS})

wringer_library(
  sim_kv_run
  SOURCES background_work.cc curve_recorder.cc detector_agreement.cc final_reads.cc
          healthy_core.cc kv_deployment.cc probe_client.cc recoverability.cc
          required_service.cc restart_timer.cc run_oracles.cc settling.cc
          healing_monitor.cc leak_detector.cc lost_writes.cc shadow_recovery.cc
  HEADERS group_state.h group_events.h kv_result.h
  DEPS engine_base engine_log_store engine_query engine_replica
       engine_replication
       reports_history reports_stats sim_cluster sim_core sim_design sim_disk sim_fault
       sim_oracle sim_rules sim_harness sim_scenario sim_system sim_workload absl::inlined_vector absl::status
       absl::statusor
  PRIVATE_DEPS engine_env absl::strings)
