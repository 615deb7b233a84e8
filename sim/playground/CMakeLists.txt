# The program of the playground. Tests build it for this machine; the preset
# `wasm` builds it for browsers.
add_executable(playground_program scene_json.cc scene_json.h main.cc)
target_link_libraries(playground_program PRIVATE wringer_options sim_report
                                                 sim_kv_record sim_kv)
if(NOT WASI)
  target_compile_options(playground_program PRIVATE ${WR_RARE_FLAGS})
  wringer_precompiled(playground_program wringer_pch absl::strings ${WR_PCH_HEADERS})
  return()
endif()
# The preset compiles with -Oz, which inlines almost nothing. These libraries
# handle every event, so they may use what the download limit leaves.
foreach(library sim_core sim_net sim_machine sim_disk sim_oracle sim_cluster
                engine_base engine_fiber engine_wire engine_wal engine_log_store
                engine_replica engine_node engine_client engine_session
                engine_storage_memory engine_replication_primary_backup
                engine_replication_raft)
  target_compile_options(${library} PRIVATE -Os)
  # clang rejects the header, which was compiled with -Oz.
  set_target_properties(${library} PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
endforeach()
target_link_options(
  playground_program
  PRIVATE
    -mexec-model=reactor -lwasi-emulated-signal -lwasi-emulated-mman -lwasi-emulated-process-clocks
    # Nothing may be inlined before asyncify, because it needs the functions that
    # switch: without -O0 clang starts wasm-opt itself. Demangled names have
    # commas, which the lists of asyncify cannot have. With two dashes, clang
    # would not pass -no-demangle to the linker.
    -O0 -Wl,-O2 -Wl,-no-demangle -Wl,--strip-debug -Wl,--gc-sections
    # wasm-ld runs the constructor that registers our database only if it is used.
    -Wl,--export=wringer_kv_system
    -Wl,--stack-first -Wl,-z,stack-size=1048576)

# The asyncify pass lets functions wait (engine/fiber/frames_wasm.h).
get_property(libraries GLOBAL PROPERTY WR_LIBRARIES)
foreach(library IN LISTS libraries ITEMS wasi_absl wasi_zlib wasi_zstd)
  get_target_property(type ${library} TYPE)
  if(type STREQUAL STATIC_LIBRARY)
    list(APPEND archives $<TARGET_FILE:${library}>)
  endif()
endforeach()
file(GLOB system ${CMAKE_SYSROOT}/lib/wasm32-wasip1/lib*.a)
set(never_wait ${CMAKE_CURRENT_BINARY_DIR}/never_wait.txt)
set(simulator ${PROJECT_BINARY_DIR}/simulator.wasm)
add_custom_command(
  OUTPUT ${simulator}
  COMMAND python3 ${PROJECT_SOURCE_DIR}/scripts/cmake/wasi/functions_that_never_wait.py
          llvm-nm-22 $<TARGET_FILE:playground_program> ${never_wait} ${archives} ${system}
  COMMAND
    wasm-opt $<TARGET_FILE:playground_program> -o ${simulator} --enable-bulk-memory
    --enable-sign-ext --enable-mutable-globals --enable-nontrapping-float-to-int
    --asyncify --pass-arg=asyncify-imports@none
    --pass-arg=asyncify-removelist@@${never_wait} -Os >
    ${CMAKE_CURRENT_BINARY_DIR}/wasm-opt.log 2>&1
  DEPENDS playground_program
          ${PROJECT_SOURCE_DIR}/scripts/cmake/wasi/functions_that_never_wait.py
  COMMENT "Making functions that can wait" VERBATIM)
add_custom_target(simulator ALL DEPENDS ${simulator})
