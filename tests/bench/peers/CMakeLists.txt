# The kernel's workloads in other simulators. Those that are not installed are
# left out, with a message. WR_SIMGRID_PREFIX is the folder where scripts/benchmarks/bench
# has unpacked SimGrid's headers (their package needs a version of Boost that
# conflicts with ours).
set(WR_SIMGRID_PREFIX /usr CACHE PATH "The folder with SimGrid's include/")

find_library(ns3_core NAMES ns3-core)
find_path(ns3_include ns3/core-module.h)
if(ns3_core AND ns3_include)
  add_executable(ns3_peer ns3_peer.cc)
  # Its headers are no C++20. CXX_STANDARD would lose against engine_base.
  set_source_files_properties(ns3_peer.cc PROPERTIES COMPILE_OPTIONS -std=c++17)
  target_include_directories(ns3_peer PRIVATE ${CMAKE_SOURCE_DIR})
  target_link_libraries(ns3_peer PRIVATE ${ns3_core} engine_base)
else()
  message(STATUS "ns-3 is not installed: no ns3_peer")
endif()

find_library(simgrid_library NAMES simgrid libsimgrid.so.3.32)
find_path(simgrid_include simgrid/s4u.hpp HINTS ${WR_SIMGRID_PREFIX}/include)
if(simgrid_library AND simgrid_include)
  add_executable(simgrid_peer simgrid_peer.cc)
  target_include_directories(simgrid_peer PRIVATE ${CMAKE_SOURCE_DIR})
  target_include_directories(simgrid_peer SYSTEM PRIVATE ${simgrid_include})
  target_link_libraries(simgrid_peer PRIVATE ${simgrid_library} engine_base)
else()
  message(STATUS "SimGrid is not installed: no simgrid_peer")
endif()
