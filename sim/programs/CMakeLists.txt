add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  sim_programs
  SOURCES programs_run.cc programs_system.cc register_client.cc
  HEADERS programs_spec.h
  DEPS sim_black_box sim_guest sim_guest_client sim_scenario_format
  PRIVATE_DEPS absl::strings)
target_link_options(sim_programs INTERFACE
                    LINKER:--undefined=wringer_programs_system)
