# The functions that define tests. tests/lint finds files that no test names.

# wringer_add_test(NAME name [CONFIGURATIONS ...] COMMAND ...)
#
# As add_test, but the test also prints its CPU time, which scripts/test sums up.
function(wringer_add_test)
  cmake_parse_arguments(PARSE_ARGV 0 ARG "" "NAME" "CONFIGURATIONS;COMMAND")
  list(POP_FRONT ARG_COMMAND program)
  if(TARGET ${program})
    set(program $<TARGET_FILE:${program}>)
  endif()
  add_test(NAME ${ARG_NAME} CONFIGURATIONS ${ARG_CONFIGURATIONS}
           COMMAND ${PROJECT_SOURCE_DIR}/tests/tiers/timed ${program} ${ARG_COMMAND})
endfunction()

# wringer_test_program(PROGRAM TESTS...): these wringer_tests share one executable.
function(wringer_test_program program)
  foreach(test IN LISTS ARGN)
    set_property(GLOBAL PROPERTY WR_PROGRAM_OF_${test} ${program})
  endforeach()
endfunction()

# wringer_test_command(TEST VARIABLE): the command that runs the wringer_test TEST.
function(wringer_test_command test variable)
  get_property(command GLOBAL PROPERTY WR_COMMAND_OF_${test})
  set(${variable} ${command} PARENT_SCOPE)
endfunction()

# wringer_test(NAME SOURCES ... DEPS ... [LABEL unit|data|golden|property|sim|lint]
#              [ALONE ...])
#
# One test of ctest under LABEL, which runs the GoogleTest cases of SOURCES. Its
# executable is the one that tests/programs.cmake names, or else NAME. A unity build
# compiles an executable as one unit, except for the sources in ALONE.
#
# Tests have no time limits of their own, because a busy machine may take ten times
# as long. One that hangs is ended by ctest after an hour.
function(wringer_test name)
  cmake_parse_arguments(ARG "" "LABEL" "SOURCES;DEPS;ALONE" ${ARGN})
  if(NOT ARG_LABEL)
    set(ARG_LABEL unit)
  endif()
  get_property(program GLOBAL PROPERTY WR_PROGRAM_OF_${name})
  if(NOT program)
    set(program ${name})
  endif()
  if(NOT TARGET ${program})
    add_executable(${program})
    target_link_libraries(${program} PRIVATE wringer_options tests_source_path tests_main)
    wringer_compile_fast(${program})
    set_target_properties(${program} PROPERTIES UNITY_BUILD_BATCH_SIZE 0)
  endif()
  target_sources(${program} PRIVATE ${ARG_SOURCES})
  target_link_libraries(${program} PRIVATE ${ARG_DEPS})
  if(ARG_ALONE)
    set_source_files_properties(${ARG_ALONE} TARGET_DIRECTORY ${program}
                                PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  endif()

  set(command $<TARGET_FILE:${program}>)
  if(NOT program STREQUAL name)
    file(RELATIVE_PATH directory ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
    list(TRANSFORM ARG_SOURCES PREPEND ${directory}/)
    list(APPEND command ${ARG_SOURCES})
  endif()
  set_property(GLOBAL PROPERTY WR_COMMAND_OF_${name} ${command})
  wringer_add_test(NAME ${name} COMMAND ${command})
  set_tests_properties(${name} PROPERTIES LABELS ${ARG_LABEL})
endfunction()

# wringer_split_test(TEST NAME FILTER)
#
# Moves the cases of the wringer_test TEST that match the GoogleTest FILTER into a
# ctest test NAME, so that they can be skipped or listed as long by themselves.
function(wringer_split_test test name filter)
  set_property(GLOBAL APPEND_STRING PROPERTY WR_SPLIT_CASES_OF_${test} "${filter}:")
  get_property(split GLOBAL PROPERTY WR_SPLIT_CASES_OF_${test})
  set_tests_properties(${test} PROPERTIES ENVIRONMENT GTEST_FILTER=-${split})
  get_test_property(${test} LABELS labels)
  wringer_test_command(${test} command)
  wringer_add_test(NAME ${name} COMMAND ${command} --gtest_filter=${filter})
  set_tests_properties(${name} PROPERTIES LABELS ${labels})
endfunction()
