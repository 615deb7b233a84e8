# The programs of docs/database/library.md, taken out of the page.
file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/store)
wringer_readme_program(
  readme_store_test ${CMAKE_SOURCE_DIR}/docs/database/library.md 0
  DEPS engine_posix engine_storage
  ARGUMENTS ${CMAKE_CURRENT_BINARY_DIR}/store)
wringer_readme_program(
  readme_cluster_test ${CMAKE_SOURCE_DIR}/docs/database/library.md 1
  DEPS sim_kv sim_harness sim_scenario sim_verdict)

if(WR_SANITIZE)
  set(instrumentation -fsanitize=${WR_SANITIZE})
elseif(WR_COVERAGE)
  set(instrumentation -fprofile-instr-generate)
endif()
wringer_add_test(
  NAME readme_install_test
  COMMAND
    ${CMAKE_COMMAND} -DBUILD=${CMAKE_BINARY_DIR}
    -DSOURCE=${CMAKE_CURRENT_BINARY_DIR}/readme_store_test.cc
    -DPROJECT=${CMAKE_CURRENT_SOURCE_DIR}/outside.cmake
    -DCOMPILER=${CMAKE_CXX_COMPILER}
    -DFLAGS=${instrumentation}
    -DWORK=${CMAKE_CURRENT_BINARY_DIR}/install -P
    ${CMAKE_CURRENT_SOURCE_DIR}/install_test.cmake)
set_tests_properties(readme_install_test PROPERTIES LABELS unit RESOURCE_LOCK build_tree)
