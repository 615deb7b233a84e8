if(WASI)
  set(crc32c crc32c_table.cc)
else()
  set(crc32c crc32c.cc)
endif()
wringer_library(
  engine_base
  SOURCES
    ${crc32c}
    coding.cc
    hash.cc
    hash_long.cc
    marks.cc
    random.cc
    run_context.cc
    suggest.cc
    types.cc
  HEADERS
    check.h
    containers/flat_queue.h
    counted.h
    degraded_mode.h
    crc32c.h
    group.h
    node_names.h
    format.h
    mul_div.h
    planted.h
    presence.h
    quantities.h
    shared_bytes.h
    slice.h
    status_macros.h
    strong_int.h
  DEPS
    absl::strings
    absl::status
    absl::statusor
  PRIVATE_DEPS
    PkgConfig::xxhash
    $<$<NOT:$<BOOL:${WASI}>>:PkgConfig::isal>)
# xxh_x86dispatch.h and a plain include of xxhash.h exclude each other, so this
# file must not be merged with hash.cc in a unity build.
set_source_files_properties(hash_long.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION
                                                    ON)
