add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  sim_kv
  SOURCES kv_system.cc
  DEPS reports_history sim_design sim_run sim_scenario sim_system)
target_link_options(sim_kv INTERFACE LINKER:--undefined=wringer_kv_system)
