add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  sim_explain
  SOURCES causes.cc experiments.cc explainer.cc failure.cc incident.cc liveness_messages.cc
          oracle_words.cc remarks.cc run_and_judge.cc service_level_words.cc slow_periods.cc
          story_question.cc verdict_words.cc
  HEADERS judged_run.h
  DEPS engine_base reports_report reports_stats sim_campaign sim_verdict
  PRIVATE_DEPS sim_system absl::strings)

add_subdirectory(report)
