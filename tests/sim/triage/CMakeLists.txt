wringer_test(
  sim_triage_parts_test
  SOURCES
    capsule_test.cc
    causes_test.cc
    ddmin_test.cc
    materialise_test.cc
    shrinker_test.cc
    signature_test.cc
    trial_test.cc
    wall_limit_test.cc
    worker_pool_test.cc
  DEPS sim_kv sim_scenario sim_triage
  LABEL sim)
