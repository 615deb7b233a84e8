add_library(tests_source_path STATIC source_path.cc)
target_link_libraries(tests_source_path PRIVATE wringer_options)
target_include_directories(tests_source_path PUBLIC ${CMAKE_SOURCE_DIR})
target_compile_definitions(tests_source_path
                           PRIVATE WR_SOURCE_DIR="${CMAKE_SOURCE_DIR}")

add_library(tests_main STATIC main.cc)
target_link_libraries(tests_main PRIVATE wringer_options)
target_link_libraries(tests_main PUBLIC GTest::gtest)
wringer_compile_fast(tests_main)
include(programs.cmake)

# Runs a test only if this machine can run guests, and otherwise exits with 77.
add_executable(with_guests guest_requirements.h with_guests.cc)
target_link_libraries(with_guests PRIVATE wringer_options sim_guest)

add_subdirectory(datadriven)
add_subdirectory(engine)
add_subdirectory(readme)
add_subdirectory(reports)
add_subdirectory(sim)
add_subdirectory(scripts)
add_subdirectory(fuzz)
add_subdirectory(real)
add_subdirectory(calibration)
add_subdirectory(recipes)
add_subdirectory(bench/search)
# It looks at every library defined before it.
add_subdirectory(lint)
find_package(benchmark QUIET)
if(benchmark_FOUND)
  add_subdirectory(bench EXCLUDE_FROM_ALL)
endif()
# Last: it labels the tests of all other directories.
add_subdirectory(tiers)
