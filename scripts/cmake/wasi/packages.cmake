# The libraries that find_package finds elsewhere. Debian has their headers, but
# no archives for WebAssembly, so their sources are compiled: only the parts
# that the simulator links.
enable_language(ASM)  # engine/fiber/stack_pointer_wasm.s
set(sources ${CMAKE_SOURCE_DIR}/build/debian-sources)
if(NOT EXISTS ${sources}/complete)
  message(STATUS "Downloading the sources of Abseil, zlib and zstd")
  execute_process(COMMAND ${CMAKE_SOURCE_DIR}/scripts/lib/debian-sources
                          ${sources} abseil zlib libzstd
                  OUTPUT_FILE ${CMAKE_BINARY_DIR}/debian-sources.log
                  ERROR_FILE ${CMAKE_BINARY_DIR}/debian-sources.log
                  RESULT_VARIABLE failed)
  if(failed)
    message(FATAL_ERROR "That failed; see ${CMAKE_BINARY_DIR}/debian-sources.log")
  endif()
  file(TOUCH ${sources}/complete)
endif()

function(wringer_wasi_library name folder)
  file(GLOB top ${sources}/${folder})
  list(TRANSFORM ARGN PREPEND ${top}/ OUTPUT_VARIABLE files)
  add_library(${name} STATIC ${files})
  set_target_properties(${name} PROPERTIES UNITY_BUILD OFF CXX_EXTENSIONS ON)
  target_compile_options(${name} PRIVATE -w -DNDEBUG)
endfunction()

wringer_wasi_library(
  wasi_absl
  abseil-*/absl
  base/internal/cycleclock.cc
  base/internal/raw_logging.cc
  base/internal/spinlock.cc
  base/internal/spinlock_wait.cc
  base/internal/strerror.cc
  base/internal/throw_delegate.cc
  base/internal/unscaledcycleclock.cc
  base/log_severity.cc
  container/internal/raw_hash_set.cc
  hash/internal/city.cc
  hash/internal/hash.cc
  hash/internal/low_level_hash.cc
  numeric/int128.cc
  status/status.cc
  status/status_payload_printer.cc
  status/statusor.cc
  strings/ascii.cc
  strings/charconv.cc
  strings/cord.cc
  strings/cord_analysis.cc
  strings/cord_buffer.cc
  strings/escaping.cc
  strings/internal/charconv_bigint.cc
  strings/internal/charconv_parse.cc
  strings/internal/cord_internal.cc
  strings/internal/cord_rep_btree.cc
  strings/internal/cord_rep_btree_navigator.cc
  strings/internal/cord_rep_btree_reader.cc
  strings/internal/cord_rep_consume.cc
  strings/internal/cord_rep_crc.cc
  strings/internal/cord_rep_ring.cc
  strings/internal/cordz_functions.cc
  strings/internal/cordz_handle.cc
  strings/internal/cordz_info.cc
  strings/internal/escaping.cc
  strings/internal/memutil.cc
  strings/internal/ostringstream.cc
  strings/internal/pow10_helper.cc
  strings/internal/str_format/arg.cc
  strings/internal/str_format/bind.cc
  strings/internal/str_format/extension.cc
  strings/internal/str_format/float_conversion.cc
  strings/internal/str_format/output.cc
  strings/internal/str_format/parser.cc
  strings/internal/utf8.cc
  strings/match.cc
  strings/numbers.cc
  strings/str_cat.cc
  strings/str_replace.cc
  strings/str_split.cc
  strings/string_view.cc
  strings/substitute.cc
  types/bad_optional_access.cc
  types/bad_variant_access.cc)
target_sources(wasi_absl PRIVATE ${CMAKE_CURRENT_LIST_DIR}/stand_ins.cc)
target_include_directories(wasi_absl SYSTEM BEFORE
                           PUBLIC ${CMAKE_CURRENT_LIST_DIR}/include)
foreach(name any_invocable btree flat_hash_map flat_hash_set function_ref
             inlined_vector span stacktrace status statusor str_format strings
             symbolize time)
  add_library(absl::${name} ALIAS wasi_absl)
endforeach()

wringer_wasi_library(
  wasi_zlib
  zlib-*
  adler32.c
  compress.c
  crc32.c
  deflate.c
  inffast.c
  inflate.c
  inftrees.c
  trees.c
  uncompr.c
  zutil.c)
# It has K&R function definitions, which C23 removed.
set_target_properties(wasi_zlib PROPERTIES UNITY_BUILD ON C_STANDARD 17)
file(GLOB alone ${sources}/zlib-*/inf*.c)  # they define the same names
set_source_files_properties(${alone} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
add_library(ZLIB::ZLIB ALIAS wasi_zlib)

# zstd makes one source of all its files. The definition only says: no threads.
file(GLOB zstd ${sources}/zstd-*)
if(NOT EXISTS ${zstd}/zstd.c)
  execute_process(COMMAND python3 combine.py -r ../../lib -x legacy/zstd_legacy.h
                          -o ../../zstd.c zstd-in.c
                  WORKING_DIRECTORY ${zstd}/build/single_file_libs
                  OUTPUT_QUIET COMMAND_ERROR_IS_FATAL ANY)
endif()
wringer_wasi_library(wasi_zstd zstd-* zstd.c)
# With its forced inlining, zstd would be more than a quarter of the program.
target_compile_definitions(wasi_zstd PRIVATE __EMSCRIPTEN__ ZSTD_NO_INLINE)
add_library(PkgConfig::zstd ALIAS wasi_zstd)

# Headers alone.
add_library(wasi_xxhash INTERFACE)
target_compile_definitions(wasi_xxhash INTERFACE XXH_INLINE_ALL=)
add_library(PkgConfig::xxhash ALIAS wasi_xxhash)
add_library(wasi_toml INTERFACE)
target_include_directories(wasi_toml
                           INTERFACE ${CMAKE_CURRENT_LIST_DIR}/include)
add_library(tomlplusplus::tomlplusplus ALIAS wasi_toml)
# engine/fiber has code of its own instead.
add_library(wasi_context INTERFACE)
add_library(Boost::context ALIAS wasi_context)
