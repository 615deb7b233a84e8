# Our storage engines beside LevelDB, RocksDB, LMDB and SQLite. Stores that are
# not installed are left out, with a message; scripts/benchmarks/bench-stores installs
# them.
add_executable(store_bench EXCLUDE_FROM_ALL store_bench.cc ours.cc peers.cc)
set_target_properties(store_bench PROPERTIES UNITY_BUILD OFF)
target_link_libraries(store_bench PRIVATE wringer_options sim_crashcheck
                                          engine_posix engine_storage
                                          SQLite3::SQLite3)
foreach(peer leveldb:leveldb/db.h rocksdb:rocksdb/db.h lmdb:lmdb.h)
  string(REPLACE ":" ";" peer ${peer})
  list(GET peer 0 name)
  list(GET peer 1 header)
  find_library(${name}_library NAMES ${name})
  find_path(${name}_include ${header})
  if(${name}_library AND ${name}_include)
    string(TOUPPER ${name} upper)
    set_property(
      SOURCE peers.cc
      APPEND
      PROPERTY COMPILE_DEFINITIONS WR_HAS_${upper})
    target_link_libraries(store_bench PRIVATE ${${name}_library})
  else()
    message(STATUS "${name} is not installed: store_bench goes without")
  endif()
endforeach()
