add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  sim_system
  SOURCES fixed_keys.cc
  HEADERS nemesis_facts.h runs_on_host.h system.h
  DEPS engine_base engine_settings sim_scenario_format absl::statusor)
