# One function for each kind of target. Sources are listed by hand; tests/lint
# finds files that no target names.

# wringer_precompiled(TARGET NAME DEPS HEADERS...)
#
# With WR_PCH, TARGET includes precompiled HEADERS before each source. All targets
# of one NAME share them, so they must have the same compiler flags.
function(wringer_precompiled target name deps)
  if(NOT WR_PCH)
    return()
  endif()
  get_target_property(options ${target} COMPILE_OPTIONS)
  # A compiler rejects a header that was compiled at another optimization level.
  # The last -O counts.
  if(name STREQUAL "wringer_pch" AND options MATCHES ".*-(O[^;]*)")
    string(APPEND name _${CMAKE_MATCH_1})
  endif()
  if(NOT TARGET ${name})
    file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/${name}.cc CONTENT "")
    add_library(${name} OBJECT ${PROJECT_BINARY_DIR}/${name}.cc)
    target_link_libraries(${name} PRIVATE wringer_options ${deps})
    target_precompile_headers(${name} PRIVATE ${ARGN})
    if(options)
      target_compile_options(${name} PRIVATE ${options})
    endif()
  endif()
  target_precompile_headers(${target} REUSE_FROM ${name})
endfunction()

# wringer_compile_fast(TARGET): for tests and what they share.
#
# WR_TEST_FLAGS come after CMAKE_CXX_FLAGS, and the last -O counts. So the tests
# are compiled fast, and the libraries that they test are optimised.
function(wringer_compile_fast target)
  separate_arguments(flags NATIVE_COMMAND "${WR_TEST_FLAGS}")
  target_compile_options(${target} PRIVATE ${flags})
  # Its definitions must be those of the precompiled header of GTest.
  target_link_libraries(${target} PRIVATE GTest::gtest)
  wringer_precompiled(${target} wringer_test_pch "GTest::gtest;absl::strings"
                      ${WR_PCH_HEADERS} <gtest/gtest.h>)
endfunction()

# wringer_library(NAME SOURCES ... [HEADERS ...] DEPS ... [PRIVATE_DEPS ...])
#
# A static library `NAME` with the alias `wringer::NAME`; includes are written
# from the top of the tree. HEADERS are those without a source of the same name.
# Every header compiles alone: `scripts/checks/nightly headers` checks that.
# A unity build may put the code into another archive: wringer_units.cmake.
function(wringer_library name)
  cmake_parse_arguments(ARG "" "" "SOURCES;HEADERS;DEPS;PRIVATE_DEPS" ${ARGN})
  get_property(unit GLOBAL PROPERTY WR_UNIT_OF_${name})
  if(unit)
    add_library(${name} INTERFACE)
    set(scope INTERFACE)
    list(TRANSFORM ARG_SOURCES PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/ OUTPUT_VARIABLE sources)
    set_target_properties(${name} PROPERTIES WR_SOURCES "${sources}"
                                             WR_PRIVATE_DEPS "${ARG_PRIVATE_DEPS}")
  elseif(ARG_SOURCES)
    add_library(${name} STATIC ${ARG_SOURCES})
    set(scope PUBLIC)
    target_link_libraries(${name} PRIVATE $<BUILD_INTERFACE:wringer_options>)
    wringer_precompiled(${name} wringer_pch absl::strings ${WR_PCH_HEADERS})
  else()
    add_library(${name} INTERFACE)
    set(scope INTERFACE)
  endif()
  foreach(source IN LISTS ARG_SOURCES)
    string(REGEX REPLACE "[.][a-z]+$" ".h" header ${source})
    if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${header})
      list(APPEND ARG_HEADERS ${header})
    endif()
  endforeach()
  add_library(wringer::${name} ALIAS ${name})
  target_sources(${name} ${scope} FILE_SET HEADERS BASE_DIRS ${PROJECT_SOURCE_DIR}
                                  FILES ${ARG_HEADERS})
  target_compile_features(${name} ${scope} cxx_std_23)
  target_link_libraries(${name} ${scope} ${unit} ${ARG_DEPS})
  if(ARG_PRIVATE_DEPS AND NOT unit)
    target_link_libraries(${name} PRIVATE ${ARG_PRIVATE_DEPS})
  endif()
  set_property(GLOBAL APPEND PROPERTY WR_LIBRARIES ${name})
endfunction()

# wringer_benchmark(NAME SOURCES ... DEPS ...): a Google Benchmark executable.
function(wringer_benchmark name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE wringer_options ${ARG_DEPS}
                                        benchmark::benchmark_main)
endfunction()

# wringer_fuzzer(NAME SOURCE file DEPS ... CORPUS folders from the top of the tree)
#
# A fuzz target: SOURCE defines LLVMFuzzerTestOneInput. With WR_BUILD_FUZZERS (clang only) a
# libFuzzer executable, part of the target `fuzzers`, whose test of label fuzz
# runs the corpus and then new inputs for WR_FUZZ_SECONDS of the environment
# (20); inputs that fail are kept in the build tree. Otherwise a test of label
# fuzz that replays the corpus: the executable fuzz_replay holds all targets.
function(wringer_fuzzer name)
  cmake_parse_arguments(ARG "" "SOURCE" "DEPS;CORPUS" ${ARGN})
  list(TRANSFORM ARG_CORPUS PREPEND ${PROJECT_SOURCE_DIR}/)
  if(NOT WR_BUILD_FUZZERS)
    target_link_libraries(fuzz_replay PRIVATE ${ARG_DEPS})
    set_property(TARGET fuzz_replay APPEND_STRING PROPERTY WR_INCLUDED
"#define LLVMFuzzerTestOneInput ${name}
#include \"tests/fuzz/${ARG_SOURCE}\"
#undef LLVMFuzzerTestOneInput
")
    set_property(TARGET fuzz_replay APPEND_STRING PROPERTY WR_NAMED
                 "    {\"${name}\", ${name}},\n")
    wringer_add_test(NAME fuzz.${name} COMMAND fuzz_replay ${name} ${ARG_CORPUS})
    set_tests_properties(fuzz.${name} PROPERTIES LABELS fuzz)
    return()
  endif()
  add_executable(${name} EXCLUDE_FROM_ALL ${ARG_SOURCE})
  target_link_libraries(${name} PRIVATE wringer_options ${ARG_DEPS})
  target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  if(NOT TARGET fuzzers)
    add_custom_target(fuzzers)
  endif()
  add_dependencies(fuzzers ${name})
  set(found ${CMAKE_CURRENT_BINARY_DIR}/${name}.found)
  file(MAKE_DIRECTORY ${found})
  list(JOIN ARG_CORPUS " " corpus)
  add_test(NAME fuzz.${name}
           COMMAND sh -c "exec $<TARGET_FILE:${name}> -timeout=10 \
             -max_total_time=\${WR_FUZZ_SECONDS:-20} -artifact_prefix=${found}/ \
             ${found} ${corpus}")
  set_tests_properties(fuzz.${name} PROPERTIES LABELS fuzz TIMEOUT 36000)
endfunction()
