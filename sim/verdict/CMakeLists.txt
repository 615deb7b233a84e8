add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  sim_verdict
  SOURCES coverage.cc evidence.cc expectations.cc inspector.cc judge.cc list_violations.cc liveness_rules.cc losses.cc
          lost_values.cc safety_rules.cc service_level.cc streams.cc verdict.cc
  HEADERS exit_code.h judged_run.h violation.h
  DEPS engine_base reports_check reports_exchanges reports_history reports_stats reports_transactions sim_rules sim_harness sim_scenario
  PRIVATE_DEPS sim_system reports_report absl::flat_hash_set absl::strings)
