add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  sim_kv_scenario
  SOURCES
    schema.cc
    synced_store.cc
  HEADERS
    kv_spec.h
  DEPS
    engine_deployment_spec
    engine_design
    sim_scenario_format)
