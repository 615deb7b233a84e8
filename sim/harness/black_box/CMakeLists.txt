add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  sim_black_box
  SOURCES black_box.cc black_box_nodes.cc black_box_system.cc ../workloads/call_recorder.cc world_swarm.cc
  HEADERS later.h
  DEPS engine_base reports_history sim_core sim_fault sim_machine sim_record sim_run
       sim_system absl::statusor
  PRIVATE_DEPS absl::strings)
