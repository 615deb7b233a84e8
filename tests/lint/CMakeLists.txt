# Lint runs as tests of ctest. Every check is a Python program without
# dependencies; lint_test.py shows that each finds a planted violation.

# wringer_lint(NAME COMMAND...): one test of the label lint.
function(wringer_lint name)
  wringer_add_test(NAME lint.${name} COMMAND ${ARGN})
  set_tests_properties(
    lint.${name} PROPERTIES LABELS lint SKIP_RETURN_CODE 77
                            ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
endfunction()

foreach(check layers banned budget build citations format models shell
        violations)
  wringer_lint(${check} python3 ${CMAKE_CURRENT_SOURCE_DIR}/check_${check}.py)
endforeach()
wringer_lint(finds_planted_violations python3
             ${CMAKE_CURRENT_SOURCE_DIR}/lint_test.py -v)

# --- every layer links whole and alone ----------------------------------------
get_property(all_libraries GLOBAL PROPERTY WR_LIBRARIES)

# The direct dependencies of a library of ours, as its DEPS name them.
function(wringer_dependencies library out)
  get_target_property(type ${library} TYPE)
  if(type STREQUAL "STATIC_LIBRARY")
    get_target_property(dependencies ${library} LINK_LIBRARIES)
  else()
    get_target_property(dependencies ${library} INTERFACE_LINK_LIBRARIES)
  endif()
  list(REMOVE_ITEM dependencies wringer_options dependencies-NOTFOUND)
  list(TRANSFORM dependencies REPLACE "^wringer::" "")
  set(${out} ${dependencies} PARENT_SCOPE)
endfunction()

# wringer_layer(NAME REGEX): the libraries that match form a layer.
#
# No DEPS may lead out of it, and all its archives, linked whole and without
# those of any other layer, leave no symbol undefined.
function(wringer_layer name regex)
  set(archives)
  set(members)
  set(outside)
  foreach(library IN LISTS all_libraries)
    if(NOT library MATCHES "${regex}")
      continue()
    endif()
    wringer_dependencies(${library} dependencies)
    foreach(dependency IN LISTS dependencies)
      if(NOT dependency IN_LIST all_libraries)
        list(APPEND outside ${dependency})
      elseif(NOT dependency MATCHES "${regex}")
        message(SEND_ERROR "${library} is of the layer ${name}, which may not "
                           "depend on ${dependency}")
      endif()
    endforeach()
    get_target_property(type ${library} TYPE)
    if(type STREQUAL "STATIC_LIBRARY")
      list(APPEND members ${library})
      list(APPEND archives $<TARGET_FILE:${library}>)
    endif()
  endforeach()
  list(REMOVE_DUPLICATES outside)
  add_executable(layer_${name} link/main.cc)
  target_link_libraries(
    layer_${name} PRIVATE wringer_options -Wl,--whole-archive ${archives} ${ARGN}
                          -Wl,--no-whole-archive ${outside})
  if(members)
    add_dependencies(layer_${name} ${members})
  endif()
endfunction()

# The test of a layer builds and runs an executable with it.
function(wringer_layer_test name regex)
  wringer_layer(${name} "${regex}")
  wringer_lint(layer_links_alone.${name} layer_${name})
endfunction()

wringer_layer_test(protocols "^engine_(base|txn|wire|replication|config_service|failure_detector)")
wringer_layer_test(engine "^engine_")
set(world "engine_(base|env|fiber|settings)|sim_(core|net|disk|fault|machine|rules|system|scenario|scenario_format)")
wringer_layer_test(world "^(${world})$")
# All that a user's program links. It has nothing of our database.
wringer_layer_test(
  simulator
  "^(${world}|engine_posix|engine_posix_calls|reports_.*|sim_(harness|record|black_box|nemesis|workloads|verdict|triage|explain|report|finding|campaign|sweep|compare|score|cli|cli_main|library|library_system))$")
# The runs of our database call no checker.
wringer_layer_test(
  sim
  "^(${world}|engine_.*|reports_(history|scene|stats)|sim_(harness|nemesis|design|workload|oracle|cluster|swarm|kv_scenario|kv_check|kv_run))$")
wringer_layer_test(reports "^reports_")

# The same link refuses an engine that calls up into sim.
add_library(planted_violation STATIC EXCLUDE_FROM_ALL link/planted.cc)
wringer_layer(planted "^engine_" $<TARGET_FILE:planted_violation>)
add_dependencies(layer_planted planted_violation)
set_target_properties(layer_planted PROPERTIES EXCLUDE_FROM_ALL ON)
wringer_lint(layer_link_finds_planted_call ${CMAKE_COMMAND} --build
             ${CMAKE_BINARY_DIR} --target layer_planted)
set_tests_properties(
  lint.layer_link_finds_planted_call
  PROPERTIES RESOURCE_LOCK build_tree PASS_REGULAR_EXPRESSION
             "undefined (reference to|symbol: ).*PlantedUpwardCall")

# --- what the simulated libraries import --------------------------------------
# Instrumentation adds imports and state of its own.
if(NOT WR_SANITIZE AND NOT WR_COVERAGE)
  set(simulated)
  foreach(library IN LISTS all_libraries)
    get_property(archive GLOBAL PROPERTY WR_UNIT_OF_${library})
    if(NOT archive)
      set(archive ${library})
    endif()
    get_target_property(type ${archive} TYPE)
    if(type STREQUAL "STATIC_LIBRARY" AND library MATCHES "^(engine|sim)_"
       AND NOT library MATCHES
               "^(sim_(cli|campaign|compare|drivers|finding|image|report|score|sweep|triage|guest(_host|_kernel|_deployment)?$|kv$|kv_doctor|library|maelstrom$|program_check|program_verdict|programs|system|tracer)|engine_deploy$)")
      list(APPEND simulated $<TARGET_FILE:${archive}>)
    endif()
  endforeach()
  list(REMOVE_DUPLICATES simulated)
  wringer_lint(symbols python3 ${CMAKE_CURRENT_SOURCE_DIR}/check_symbols.py
               ${simulated})
endif()
