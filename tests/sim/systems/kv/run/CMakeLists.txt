wringer_test(
  sim_run_test
  SOURCES determinism_test.cc faults_test.cc scene_test.cc final_reads_test.cc healthy_core_test.cc index_test.cc
          node_curves_test.cc query_cost_test.cc ranges_test.cc
          recoverability_test.cc required_service_test.cc resp_test.cc run_test.cc settling_test.cc
          shards_test.cc
  DEPS sim_kv engine_query sim_cluster sim_kv_record sim_harness sim_scenario
  LABEL sim)
