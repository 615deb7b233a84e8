# Benchmarks (time, Google Benchmark) and gates (instructions, callgrind).
# Figures and commands: README.md.
#
# They share the libraries of the release build, but are not part of its tests:
# scripts/benchmarks/bench and `scripts/test --ci` build them, and run the gates.

wringer_benchmark(event_queue_bench SOURCES event_queue_bench.cc DEPS sim_core)
wringer_benchmark(fiber_bench SOURCES fiber_bench.cc DEPS sim_core)
wringer_benchmark(kernel_bench SOURCES kernel_bench.cc DEPS sim_core)
wringer_benchmark(disk_bench SOURCES disk_bench.cc DEPS engine_wal sim_disk
                  sim_net)
wringer_benchmark(net_bench SOURCES net_bench.cc DEPS engine_wal sim_disk
                  sim_net)
wringer_benchmark(wal_bench SOURCES wal_bench.cc DEPS engine_storage engine_wal
                  sim_disk sim_net)
wringer_benchmark(check_bench SOURCES check_bench.cc DEPS reports_check)
wringer_benchmark(transaction_bench SOURCES transaction_bench.cc
                  DEPS reports_transactions absl::strings)

# wringer_gate(NAME BINARY WORKLOAD PENDING LIMIT [FEW MANY]): a ctest of label
# bench-gate; FEW and MANY operations are the two sizes (instructions.sh).
# The limits are for g++ 16 -O2, the preset release; PENDING is a size.
function(wringer_gate name binary workload pending limit)
  wringer_add_test(NAME gate_${name} CONFIGURATIONS bench ci
                   COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/instructions.sh ${limit}
                           $<TARGET_FILE:${binary}> ${workload} ${pending} ${ARGN})
  set_tests_properties(gate_${name} PROPERTIES LABELS bench-gate)
endfunction()

add_executable(gate_kernel gate_kernel.cc)
target_link_libraries(gate_kernel PRIVATE wringer_options sim_core)
wringer_gate(event_queue gate_kernel queue 1000 210)
wringer_gate(kernel_hold gate_kernel kernel 1000 330)
wringer_gate(fiber_sleep gate_kernel fiber 1000 560)
wringer_gate(timer_rearm gate_kernel timer 1000 460)
wringer_gate(ping_pong gate_kernel ping 1000 450)
wringer_gate(digest gate_kernel digest 1000 60)
wringer_gate(crash gate_kernel crash 1000 8000 2000 8000)

add_executable(gate_parts gate_parts.cc)
target_link_libraries(gate_parts PRIVATE wringer_options engine_wal sim_disk
                                         sim_net)
wringer_gate(replicated gate_parts replicated 16 765)
wringer_gate(disk gate_parts disk 4096 4300 4096 12288)
wringer_gate(wal gate_parts wal 16 740)

add_executable(gate_query gate_query.cc)
target_link_libraries(gate_query PRIVATE wringer_options engine_query
                                         sim_cluster)
# About a tenth of what it takes to get every key.
wringer_gate(query gate_query query 1000 2170000 1 5)

# Instructions per event of a whole run, with all oracles and checks.
wringer_add_test(NAME gate_whole_run CONFIGURATIONS bench ci
                 COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/growth.sh 6150
                         $<TARGET_FILE:wringer> ${CMAKE_CURRENT_SOURCE_DIR}/raft_1000.toml)
set_tests_properties(gate_whole_run PROPERTIES LABELS bench-gate)

# The cost of an event from 3 to 100 nodes: below the growth of log n, 4.19. In
# `shards` each node has 10 shards.
foreach(cluster quorum shards)
  wringer_add_test(NAME gate_${cluster}_growth CONFIGURATIONS bench ci
                   COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/growth.sh 1.6
                           $<TARGET_FILE:wringer>
                           ${CMAKE_CURRENT_SOURCE_DIR}/${cluster}_3.toml
                           ${CMAKE_CURRENT_SOURCE_DIR}/${cluster}_100.toml)
  set_tests_properties(gate_${cluster}_growth PROPERTIES LABELS bench-gate)
endforeach()

add_subdirectory(peers)
add_subdirectory(stores)
