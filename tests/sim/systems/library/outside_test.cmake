# Builds the tutorial's examples in a project outside the tree:
#
#   cmake [-DBUILD=DIR] -DSOURCE=DIR -DWORK=DIR -P outside_test.cmake
#
# They are linked with an installed copy of BUILD, and run. Without BUILD, the
# project compiles the simulator itself, with add_subdirectory.
function(step expected)
  execute_process(COMMAND ${ARGN} WORKING_DIRECTORY ${WORK} OUTPUT_VARIABLE said
                  ERROR_VARIABLE said RESULT_VARIABLE code)
  if(NOT code EQUAL expected)
    message(FATAL_ERROR "${ARGN}\nended with ${code}\n${said}")
  endif()
endfunction()

file(REMOVE_RECURSE ${WORK})
file(COPY ${SOURCE}/scenarios/library/ DESTINATION ${WORK} PATTERN CMakeLists.txt EXCLUDE)
configure_file(${CMAKE_CURRENT_LIST_DIR}/outside.cmake ${WORK}/CMakeLists.txt COPYONLY)

function(build_and_run folder)
  step(0 ${CMAKE_COMMAND} -S . -B ${folder} -G Ninja ${ARGN})
  step(0 ${CMAKE_COMMAND} --build ${folder} -j 2)
  foreach(example register two_phase_commit)
    step(1 ${WORK}/${folder}/${example} fuzz --seeds 1..40)
    execute_process(COMMAND nm -C ${WORK}/${folder}/${example} OUTPUT_VARIABLE names
                    COMMAND_ERROR_IS_FATAL ANY)
    if(names MATCHES "wringer::(replica|replication|storage|wal|shard|wire|client)::[^\n]*")
      message(FATAL_ERROR "${example} links the database: ${CMAKE_MATCH_0}")
    endif()
  endforeach()
endfunction()

if(BUILD)
  step(0 ${CMAKE_COMMAND} --install ${BUILD} --prefix prefix)
  build_and_run(installed -DCMAKE_PREFIX_PATH=${WORK}/prefix)
else()
  build_and_run(included -DWRINGER_SOURCE=${SOURCE} -DCMAKE_UNITY_BUILD=ON
                -DCMAKE_UNITY_BUILD_BATCH_SIZE=32 -DWR_PCH=ON)
endif()
file(REMOVE_RECURSE ${WORK})
