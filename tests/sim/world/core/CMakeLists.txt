wringer_test(
  sim_core_test
  SOURCES
    digest_test.cc
    divergence_test.cc
    event_queue_test.cc
    gate_test.cc
    node_clock_test.cc
    node_fibers_test.cc
    node_runtime_test.cc
    node_timers_test.cc
    nondeterminism_test.cc
    trace_test.cc
    world_test.cc
  DEPS sim_core absl::flat_hash_map)
# Reads the memory counters of the process, so it needs a binary of its own.
wringer_test(sim_core_memory_test SOURCES memory_test.cc DEPS sim_core)

# ASan prints this and continues if it was not told of a switch of stacks.
set_tests_properties(
  sim_core_test
  PROPERTIES FAIL_REGULAR_EXPRESSION "[Ff]alse positive error reports may follow")
