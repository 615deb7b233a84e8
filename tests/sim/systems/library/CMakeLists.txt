wringer_test(
  sim_library_test
  SOURCES collections_test.cc host_calls_test.cc library_test.cc model_test.cc probes_test.cc search_test.cc
  DEPS sim_black_box sim_library sim_sweep
  LABEL sim)

# The tutorial's examples, with and without their bugs.
get_target_property(sources sim_library WR_EXAMPLES)
foreach(source IN LISTS sources)
  get_filename_component(example ${source} NAME_WE)
  foreach(program ${example} ${example}_fixed)
    add_executable(${program} ${source})
    target_link_libraries(${program} PRIVATE wringer_options sim_library)
    target_compile_options(${program} PRIVATE -Og -g0)
  endforeach()
  target_compile_definitions(${example}_fixed PRIVATE FIXED)
endforeach()

wringer_add_test(NAME sim_tutorial_test
                 COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/tutorial_test.py
                         ${CMAKE_CURRENT_BINARY_DIR} ${PROJECT_SOURCE_DIR})
set_tests_properties(sim_tutorial_test PROPERTIES LABELS sim)

wringer_add_test(
  NAME sim_outside_test
  COMMAND ${CMAKE_COMMAND} -DBUILD=${PROJECT_BINARY_DIR} -DSOURCE=${PROJECT_SOURCE_DIR}
          -DWORK=${CMAKE_CURRENT_BINARY_DIR}/outside -P
          ${CMAKE_CURRENT_SOURCE_DIR}/outside_test.cmake)
# Both tests of installing write install_manifest.txt.
set_tests_properties(sim_outside_test PROPERTIES LABELS sim RESOURCE_LOCK build_tree)
