add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  sim_campaign
  SOURCES
    campaign.cc
    known_failures.cc
    parts/part_runner.cc
    record_log.cc
    results_dir.cc
    run_and_judge.cc
    run_record.cc
    seed_plan.cc
    tally.cc
  DEPS
    engine_base
    engine_posix_calls
    reports_history
    sim_report
    sim_triage)

# The reports read a sweep's outcome, and the sweep writes them.
wringer_library(
  sim_sweep
  SOURCES
    report/sweep_formats.cc
    report/sweep_functions.cc
    report/sweep_messages.cc
    report/sweep_page.cc
    report/sweep_properties.cc
    report/sweep_report.cc
    sweep/build_id.cc
    sweep/drawn_run.cc
    sweep/generated_run.cc
    sweep/host.cc
    sweep/kept_failures.cc
    sweep/sweep.cc
    sweep/sweep_outcome.cc
    sweep/sweep_plan.cc
  HEADERS
    sweep/options.h
  DEPS
    sim_campaign
    sim_finding
    sim_nemesis)

add_subdirectory(compare)
add_subdirectory(score)
