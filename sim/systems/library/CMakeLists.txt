add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  sim_library
  SOURCES node.cc serve.cc simulated.cc wringer.cc
  HEADERS node_host.h
  DEPS engine_base engine_env sim_workloads
  PRIVATE_DEPS engine_posix sim_black_box sim_cli_main sim_explain sim_campaign
               sim_scenario)
