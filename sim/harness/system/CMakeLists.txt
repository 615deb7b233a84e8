add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  sim_system
  SOURCES fixed_keys.cc
  HEADERS default_faults.h nemesis_facts.h host_system.h system.h
  DEPS engine_base engine_settings sim_scenario_format absl::statusor)
