wringer_test(
  sim_harness_test
  SOURCES call_recorder_test.cc experiments_test.cc nemesis_test.cc stream_calls_test.cc success_rate_test.cc
  DEPS sim_disk sim_harness sim_nemesis sim_scenario sim_workloads)
