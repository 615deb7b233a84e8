add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  reports_report
  SOURCES
    figures.cc
    from_history.cc
    node_lines.cc
    sequence.cc
    story.cc
  HEADERS
    run_report.h
  DEPS
    reports_check
    reports_history
    reports_scene
    reports_stats)
