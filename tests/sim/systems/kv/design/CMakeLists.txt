wringer_test(
  sim_design_test
  SOURCES
    design_test.cc
    expectation_test.cc
    risk_test.cc
  DEPS
    sim_kv sim_cluster
    sim_design
    sim_scenario)
