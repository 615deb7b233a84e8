add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  sim_swarm
  SOURCES
    draw_design.cc
    draw_families.cc
    draw_faults.cc
    draw_triggered_faults.cc
    draw_shards.cc
    draw_situations.cc
    draw_site_faults.cc
    draw_world.cc
    features.cc
    fit_load.cc
    reconcile.cc
    reconcile_faults.cc
    stage_challenges.cc
    stage_long_faults.cc
    stage_races.cc
    stage_rejected_data.cc
    swarm.cc
    withheld_faults.cc
  HEADERS draws.h
  DEPS engine_base sim_design sim_nemesis sim_scenario
  PRIVATE_DEPS absl::strings)
