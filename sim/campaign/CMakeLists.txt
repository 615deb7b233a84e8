add_compile_options(${WR_RARE_FLAGS})

if(WASI)
  # Only what the report of one run needs. Campaigns need processes.
  wringer_library(
    sim_campaign
    SOURCES fingerprint.cc materialise.cc shrink/ddmin.cc shrink/settings_list.cc
    DEPS engine_base sim_harness sim_scenario absl::str_format)
  return()
endif()

wringer_library(
  sim_campaign
  SOURCES
    campaign.cc
    capsule.cc
    findings_file.cc
    fingerprint.cc
    materialise.cc
    record_log.cc
    results_dir.cc
    run_index.cc
    run_record.cc
    seed_corpus.cc
    seed_plan.cc
    parts/part_runner.cc
    shrink/ddmin.cc
    shrink/edits.cc
    shrink/fault_edits.cc
    shrink/parallel_prober.cc
    shrink/ranges.cc
    shrink/settings_list.cc
    shrink/shrinker.cc
    tally.cc
    worker_memory.cc
    worker_pool.cc
  HEADERS
    shrink/prober.h
  DEPS
    engine_base
    engine_posix_calls
    reports_history
    sim_core
    sim_fault
    sim_harness
    sim_scenario
  PRIVATE_DEPS
    SQLite::SQLite3)

add_subdirectory(sweep)
add_subdirectory(compare)
add_subdirectory(score)
