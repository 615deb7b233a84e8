# Gives the label `long` to the tests that long.txt lists, and defines the checks that
# only `scripts/test --ci` runs.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS long.txt)
file(STRINGS long.txt long_tests REGEX "^[^#]")

# The target `quick_tier` has all that the other tests need: our libraries, and each
# program of `all` that long.txt does not list. `ci_programs` has the benchmarks.
add_custom_target(quick_tier)
get_property(libraries GLOBAL PROPERTY WR_LIBRARIES)
add_dependencies(quick_tier ${libraries})
add_custom_target(ci_programs)
add_dependencies(ci_programs reports_sample_page)

function(wringer_assign_tiers directory tier)
  get_directory_property(excluded DIRECTORY ${directory} EXCLUDE_FROM_ALL)
  if(excluded)
    set(tier ci_programs)
  endif()
  get_directory_property(targets DIRECTORY ${directory} BUILDSYSTEM_TARGETS)
  foreach(target IN LISTS targets)
    get_target_property(type ${target} TYPE)
    get_target_property(excluded ${target} EXCLUDE_FROM_ALL)
    if(type STREQUAL EXECUTABLE AND NOT excluded AND NOT target IN_LIST long_tests)
      add_dependencies(${tier} ${target})
    endif()
  endforeach()
  get_directory_property(tests DIRECTORY ${directory} TESTS)
  foreach(test IN LISTS tests)
    if(test IN_LIST long_tests)
      # The cost makes them start first, so that no core is idle while the last one ends.
      set_tests_properties(${test} DIRECTORY ${directory} PROPERTIES LABELS long COST 100)
    endif()
  endforeach()
  get_directory_property(children DIRECTORY ${directory} SUBDIRECTORIES)
  foreach(child IN LISTS children)
    wringer_assign_tiers(${child} ${tier})
  endforeach()
endfunction()
wringer_assign_tiers(${PROJECT_SOURCE_DIR} quick_tier)

# These checks are tests so that they share the cores with the others. Their scripts
# find build/release up to date. The gates of tests/bench run with them.
function(wringer_ci_check name)
  wringer_add_test(NAME ci.${name} CONFIGURATIONS ci COMMAND ${ARGN})
  set_tests_properties(ci.${name} PROPERTIES LABELS ci COST 200 WORKING_DIRECTORY
                       ${PROJECT_SOURCE_DIR} ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
endfunction()
wringer_ci_check(page scripts/checks/page-test)
wringer_ci_check(manual scripts/dist/manual)
wringer_ci_check(new_code scripts/checks/new-code)
wringer_ci_check(new_code_finds_planted_mistakes scripts/checks/new-code --self-test)
wringer_ci_check(presets python3 tests/lint/check_presets.py)
# Each further compiler is a whole build: `scripts/checks/nightly determinism`.
wringer_ci_check(determinism scripts/checks/determinism-matrix --presets " ")
# Without Google Benchmark, the gates would be left out silently.
if(NOT benchmark_FOUND)
  wringer_ci_check(gates sh -c "echo 'CMake did not find Google Benchmark' && false")
endif()
