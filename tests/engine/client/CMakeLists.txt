wringer_test(
  engine_client_test
  SOURCES client_test.cc leaderless_test.cc overload_test.cc routing_keys_test.cc
          update_runner_test.cc
  DEPS engine_client sim_core)
