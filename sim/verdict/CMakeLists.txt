add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  sim_verdict
  SOURCES evidence.cc excuses.cc expiry.cc failure.cc judge.cc losses.cc
          service_level.cc serving.cc signature.cc slow_spells.cc
          run_and_judge.cc streams.cc why_unserved.cc
  DEPS engine_base reports_check reports_history reports_report reports_stats
       reports_transactions
       sim_design sim_explore sim_run sim_scenario
  PRIVATE_DEPS sim_workload absl::flat_hash_set absl::strings)
