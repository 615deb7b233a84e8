add_compile_options(${WR_RARE_FLAGS})

# Simulation::Main is in sim/cli/library, which completes this as sim_library.
wringer_library(
  sim_library_system
  SOURCES first_failure.cc host_calls.cc library_model.cc node.cc simulated.cc wringer.cc
  HEADERS model.h node_host.h
  DEPS engine_base engine_env reports_models sim_workloads
  PRIVATE_DEPS sim_black_box sim_scenario sim_sweep)
# It defines functions of the C library, which other sources may have inline.
set_source_files_properties(host_calls.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON
                                                     SKIP_PRECOMPILE_HEADERS ON)
