add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  engine_design
  SOURCES
    check_design.cc
    design.cc
    engine_cost.cc
    names.cc
    server_defaults.cc
  DEPS
    engine_base
    engine_settings)
