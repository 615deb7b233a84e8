wringer_test(
  sim_crashcheck_parts_test
  SOURCES suggested_fix_test.cc program_test.cc storage_check_test.cc verifier_test.cc
  DEPS sim_crashcheck sim_program_verdict engine_storage LABEL sim)

# Our own server, tested like any other program: a power loss at every moment of
# four writes, as the file systems of most people allow it.
set(server "sh '${CMAKE_SOURCE_DIR}/scenarios/crashcheck/wringerd.sh'")
wringer_add_test(
  NAME wringerd_power_loss
  COMMAND
    ${CMAKE_COMMAND} -E env WRINGERD=$<TARGET_FILE:wringerd>
    $<TARGET_FILE:wringer> crashcheck --for 0 --setup "${server} setup" --run
    "${server} run" --verify "${server} verify")
set_tests_properties(wringerd_power_loss PROPERTIES LABELS sim)
