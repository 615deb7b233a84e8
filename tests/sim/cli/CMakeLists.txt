# Every stored scenario is a test: the gallery and the regressions must end as
# their files say. New files become tests automatically, because cmake runs
# again when a folder has changed. (With GLOB's own CONFIGURE_DEPENDS, ninja
# would find work to do on every call, and scripts/wringer would print that
# each time.)
set(stored_scenarios)
foreach(folder smoke gallery regressions)
  set_property(
    DIRECTORY
    APPEND
    PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/scenarios/${folder})
  file(GLOB stories ${CMAKE_SOURCE_DIR}/scenarios/${folder}/*.toml)
  list(APPEND stored_scenarios ${stories})
endforeach()
foreach(path ${stored_scenarios})
  file(RELATIVE_PATH name ${CMAKE_SOURCE_DIR}/scenarios ${path})
  string(REPLACE ".toml" "" name ${name})
  wringer_add_test(NAME scenario/${name} COMMAND wringer run ${path})
  set_tests_properties(scenario/${name} PROPERTIES LABELS sim)
endforeach()

# Two runs of the same seed are equal.
foreach(name smoke/three_nodes gallery/async-failover gallery/sync-failover)
  wringer_add_test(NAME twice/${name}
                   COMMAND wringer run --twice ${CMAKE_SOURCE_DIR}/scenarios/${name}.toml)
  set_tests_properties(twice/${name} PROPERTIES LABELS sim)
endforeach()

# wringer_cli_test(NAME [NEEDS_GUESTS]) adds a Python test. One that starts
# programs as nodes is skipped where user namespaces are forbidden. With -v,
# unittest prints the reason for each case that it skips.
function(wringer_cli_test name)
  cmake_parse_arguments(ARG "NEEDS_GUESTS" "" "" ${ARGN})
  wringer_add_test(
    NAME sim_${name}_test
    COMMAND
      $<IF:$<BOOL:${ARG_NEEDS_GUESTS}>,$<TARGET_FILE:with_guests>,env> python3
      ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py $<TARGET_FILE:wringer>
      ${CMAKE_SOURCE_DIR} -v)
  set_tests_properties(
    sim_${name}_test PROPERTIES LABELS sim SKIP_RETURN_CODE 77
                                ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
endfunction()

# cases_test.py runs every file of tests/testdata/cases and checks the exit
# code and the output that the comments of the file name.
#
# python3 is a package of scripts/test. The first run of scripts/wringer also
# configures this folder, but must work without python3.
foreach(
  name
  agreement
  cli
  cases
  causes
  failure_explanations
  first_steps
  fuzz
  guides
  histories
  one_failure
  options
  page
  python_client
  compare
  questions
  figures
  anomalies
  comments
  controls
  crashcheck
  crashcheck_run
  program_verdict
  query
  mutants
  easy_mutants
  features
  score
  sweep
  split_sweep
  keep
  kill
  labs
  tools
  gates
  shrink
  verify
  workflow)
  wringer_cli_test(${name})
endforeach()
# verdicts_test.py reads tests/testdata/cases/guests, tests/testdata/linux and tests/testdata/sweeps, and
# triage_test.py reads tests/testdata/triage.
# services_test.py reads tests/testdata/cases/services, and search_test.py reads
# tests/testdata/search.
foreach(name programs program_guides services images isolation collections search guest_debugging triage maelstrom course verdicts)
  wringer_cli_test(${name} NEEDS_GUESTS)
endforeach()

# It reads tests/testdata/applications.
wringer_cli_test(applications NEEDS_GUESTS)
# It reads tests/testdata/known.
wringer_cli_test(known_programs NEEDS_GUESTS)
wringer_cli_test(endings NEEDS_GUESTS)
wringer_cli_test(lifecycle NEEDS_GUESTS)
wringer_cli_test(runtimes NEEDS_GUESTS)
# It reads tests/testdata/triage.
wringer_cli_test(signatures NEEDS_GUESTS)

# Instrumentation changes the system calls of a guest, and makes each start slow.
if(NOT WR_SANITIZE AND NOT WR_COVERAGE)
  wringer_cli_test(wringerd_guest NEEDS_GUESTS)
endif()

wringer_test(
  sim_cli_parts_test
  SOURCES
    compare_parts_test.cc
    score_board_test.cc
    server_defaults_test.cc
    shrink_text_test.cc
    sweep_functions_test.cc
    sweep_outcome_test.cc
  DEPS
    engine_daemon
    sim_kv sim_cli_tools
    sim_cli_compare
    sim_cli_deploy
    sim_campaign
    sim_scenario
  LABEL sim)
