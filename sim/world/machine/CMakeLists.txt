add_compile_options(${WR_WARM_FLAGS})

wringer_library(
  sim_machine
  SOURCES machine.cc watched_files.cc world_setup.cc
  DEPS engine_base engine_env sim_core sim_disk sim_fault sim_net
       sim_scenario_format absl::statusor
  PRIVATE_DEPS absl::strings)
