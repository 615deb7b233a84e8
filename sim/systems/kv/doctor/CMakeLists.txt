add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  sim_kv_doctor
  SOURCES
    crash_sweep.cc
    doctor_checks.cc
    self_test.cc
  DEPS
    sim_kv
    sim_sweep)
