add_subdirectory(design)
add_subdirectory(workload)
add_subdirectory(oracle)
add_subdirectory(cluster)
add_subdirectory(run)
add_subdirectory(scene)
add_subdirectory(swarm)

add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  sim_kv
  SOURCES kv_system.cc
  DEPS reports_history sim_design sim_kv_run sim_scenario sim_system)
target_link_options(sim_kv INTERFACE LINKER:--undefined=wringer_kv_system)
