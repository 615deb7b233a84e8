wringer_test(
  sim_campaign_test
  SOURCES
    site_targeting_test.cc
    campaign_test.cc
    known_failures_test.cc
    record_test.cc
    results_dir_test.cc
    seed_plan_test.cc
    self_test_test.cc
    part_test.cc
    situations_test.cc
    stream_stability_test.cc
    swarm_settings_test.cc
    swarm_test.cc
    tally_test.cc
  DEPS
    sim_kv_doctor sim_campaign sim_sweep
    sim_scenario
  LABEL sim)
wringer_split_test(sim_campaign_test sim_campaign_swarm_test
                   StreamStability.*:Swarm.Dumped*:Swarm.EveryGenerated*)
