wringer_test(
  sim_programs_parts_test
  SOURCES built_in_stores_test.cc compose_test.cc drivers_test.cc spec_test.cc
  DEPS sim_drivers sim_programs sim_programs_compose sim_scenario)
