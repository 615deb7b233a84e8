wringer_test(
  sim_scenario_test
  SOURCES
    check_test.cc
    diagnostic_test.cc
    fault_kind_test.cc
    system_data_test.cc
    fault_rows_test.cc
    format_test.cc
    printed_values_test.cc
    regions_test.cc
    scenario_file_test.cc
    settings_test.cc
    suggest_test.cc
    units_test.cc
  DEPS sim_kv sim_scenario)
wringer_test(
  sim_scenario_golden_test
  SOURCES error_cases.cc errors_test.cc reference_test.cc
  DEPS sim_kv sim_scenario tests_data_file
  LABEL golden)
wringer_test(
  sim_scenario_property_test
  SOURCES dump_property_test.cc error_cases.cc mutation_test.cc random_scenario.cc
  DEPS sim_kv sim_scenario tests_data_file
  LABEL property)
