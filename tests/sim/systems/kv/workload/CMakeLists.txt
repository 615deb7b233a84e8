wringer_test(
  sim_workload_test
  SOURCES edge_cases_test.cc key_picker_test.cc load_curve_test.cc merge_plan_test.cc op_source_test.cc recorder_test.cc
  DEPS sim_workload)
