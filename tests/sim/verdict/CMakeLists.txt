wringer_test(
  sim_verdict_test
  SOURCES edge_cases_test.cc expiry_test.cc judge_test.cc logs_test.cc
          losses_test.cc lost_values_test.cc
          service_level_test.cc liveness_rules_test.cc outage_table_test.cc untested_test.cc
  DEPS sim_kv reports_history sim_explain sim_verdict
  LABEL sim)
