add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  sim_record
  SOURCES
    causal_path.cc
    scene_recorder.cc
  HEADERS
    copy_recorder.h
    recorders.h
    story_recorder.h
  DEPS
    reports_report
    reports_scene
    sim_disk
    sim_harness
    absl::flat_hash_map)
