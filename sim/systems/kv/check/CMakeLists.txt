add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  sim_kv_check
  SOURCES
    check_deployment.cc
    check_design.cc
    check_own_faults.cc
    check_workload.cc
  HEADERS
    checks.h
  DEPS
    sim_design)
