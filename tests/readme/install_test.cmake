# Installs the build tree, and builds and runs a project that finds it there:
#
#   cmake -DBUILD=DIR -DSOURCE=FILE -DPROJECT=FILE -DWORK=DIR \
#         -DCOMPILER=FILE -DFLAGS=FLAGS -P install_test.cmake
file(REMOVE_RECURSE ${WORK})
file(MAKE_DIRECTORY ${WORK}/data)
configure_file(${PROJECT} ${WORK}/CMakeLists.txt COPYONLY)
foreach(
  step IN
  ITEMS "${CMAKE_COMMAND};--install;${BUILD};--prefix;${WORK}/prefix"
        "${CMAKE_COMMAND};-S;${WORK};-B;${WORK}/build;-G;Ninja;-DCMAKE_PREFIX_PATH=${WORK}/prefix;-DSOURCE=${SOURCE};-DCMAKE_CXX_COMPILER=${COMPILER};-DCMAKE_CXX_FLAGS=${FLAGS}"
        "${CMAKE_COMMAND};--build;${WORK}/build"
        "${WORK}/build/capitals;${WORK}/data")
  execute_process(COMMAND ${step} OUTPUT_VARIABLE said ERROR_VARIABLE complained
                  RESULT_VARIABLE code)
  if(NOT code EQUAL 0)
    message(FATAL_ERROR "${step}\nended with ${code}\n${said}${complained}")
  endif()
endforeach()
if(NOT said MATCHES "Norway: Oslo")
  message(FATAL_ERROR "the program printed: ${said}")
endif()
file(REMOVE_RECURSE ${WORK})
