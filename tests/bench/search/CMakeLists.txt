# The benchmark of the fault search: README.md. Unlike the other benchmarks, it
# is part of the normal build, because a test shows each of its bugs.
add_executable(
  raft_kv
  server/client.cc
  server/follower.cc
  server/leader.cc
  server/main.cc
  server/raft.cc
  server/server.cc
  server/state_machine.cc
  server/storage.cc
  server/wire.cc)
target_link_libraries(raft_kv PRIVATE wringer_options sim_library)

wringer_add_test(NAME search_bench_test
                 COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/bugs_test.py
                         $<TARGET_FILE:raft_kv>)
set_tests_properties(search_bench_test PROPERTIES LABELS sim
                     ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
