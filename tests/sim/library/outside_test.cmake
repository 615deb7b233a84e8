# Builds the tutorial's examples in a project outside the tree:
#
#   cmake -DBUILD=DIR -DSOURCE=DIR -DWORK=DIR -P outside_test.cmake
#
# With an installed copy they are linked and run. With add_subdirectory the
# project is only configured, because it would build all libraries a second time.
function(step expected)
  execute_process(COMMAND ${ARGN} WORKING_DIRECTORY ${WORK} OUTPUT_VARIABLE said
                  ERROR_VARIABLE said RESULT_VARIABLE code)
  if(NOT code EQUAL expected)
    message(FATAL_ERROR "${ARGN}\nended with ${code}\n${said}")
  endif()
endfunction()

file(REMOVE_RECURSE ${WORK})
file(COPY ${SOURCE}/sim/library/examples/ DESTINATION ${WORK})
configure_file(${CMAKE_CURRENT_LIST_DIR}/outside.cmake ${WORK}/CMakeLists.txt COPYONLY)

step(0 ${CMAKE_COMMAND} --install ${BUILD} --prefix prefix)
step(0 ${CMAKE_COMMAND} -S . -B installed -G Ninja -DCMAKE_PREFIX_PATH=${WORK}/prefix)
step(0 ${CMAKE_COMMAND} --build installed)
step(1 ${WORK}/installed/register sweep --swarm --seeds 1..40)
step(1 ${WORK}/installed/two_phase_commit sweep --swarm --seeds 1..40)

step(0 ${CMAKE_COMMAND} -S . -B included -G Ninja -DWRINGER_SOURCE=${SOURCE})
file(REMOVE_RECURSE ${WORK})
