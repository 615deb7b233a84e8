# A user's project with the tutorial's examples. WRINGER_SOURCE: it includes that
# checkout; otherwise it finds an installed copy.
cmake_minimum_required(VERSION 4.4)
project(mine LANGUAGES CXX C)
if(WRINGER_SOURCE)
  add_subdirectory(${WRINGER_SOURCE} wringer EXCLUDE_FROM_ALL)
else()
  find_package(wringer REQUIRED)
endif()
foreach(example register two_phase_commit)
  add_executable(${example} ${example}.cc)
  target_link_libraries(${example} PRIVATE wringer::sim_library)
endforeach()
