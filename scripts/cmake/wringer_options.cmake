# Compiler options of first-party code, carried by one INTERFACE target.
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_C_STANDARD 23)
# There are no modules. The scan would preprocess each source once more.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

find_program(CCACHE_PROGRAM ccache)
if(CCACHE_PROGRAM AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # Without the sloppiness, ccache does nothing for sources with a precompiled
  # header. Without the depend mode, it preprocesses each source before it is
  # compiled, which takes a tenth of a first build.
  set(CMAKE_CXX_COMPILER_LAUNCHER
      ${CMAKE_COMMAND} -E env CCACHE_SLOPPINESS=pch_defines,time_macros
      CCACHE_DEPEND=1
      ${CCACHE_PROGRAM})
endif()

# Sanitizers change the ABI of instrumented objects: all of them or none.
if(WR_SANITIZE)
  add_compile_options(-fsanitize=${WR_SANITIZE} -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${WR_SANITIZE})
endif()

# Workers end with _exit, and tests kill nodes, so a process cannot save its
# counters when it exits. With %c they are a shared mapping of a file, one for each
# program (%m). Processes share that file, so they count atomically.
if(WR_COVERAGE)
  set(profile_flag -fprofile-instr-generate=${PROJECT_BINARY_DIR}/profiles/%m%c.profraw)
  add_compile_options(${profile_flag} -fcoverage-mapping -fprofile-update=atomic
                      "SHELL:-mllvm -runtime-counter-relocation")
  # The counters follow the build ID in that file. A program that patchelf has edited,
  # as in the archive of a release, cannot find its ID and would count at another offset.
  add_link_options(${profile_flag} LINKER:--build-id=none)
endif()

# Another compiler has other warnings, which must not stop a user's first build.
if(NOT "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}" MATCHES
   "^(GNU 16|Clang 22)[.]")
  set(WR_WERROR OFF)
endif()

add_library(wringer_options INTERFACE)
target_compile_features(wringer_options INTERFACE cxx_std_23)
target_compile_options(
  wringer_options
  INTERFACE
    # Floating-point contraction differs between compilers and CPUs.
    -ffp-contract=off
    # A defect of a node names its callers, which needs frame pointers.
    -fno-omit-frame-pointer
    # No paths of this machine in the binaries. The name of the build directory
    # is not in them either, so ccache can share results between presets with
    # equal flags.
    -ffile-prefix-map=${PROJECT_SOURCE_DIR}/=
    -ffile-prefix-map=${PROJECT_BINARY_DIR}=.
    -Wall -Wextra -Wshadow -Wconversion -Wsign-conversion
    -Wnon-virtual-dtor -Woverloaded-virtual -Wold-style-cast -Wcast-align
    -Wformat=2 -Wimplicit-fallthrough -Wundef
    $<$<CXX_COMPILER_ID:GNU>:-Wduplicated-cond -Wlogical-op -Wuseless-cast
    -Wsequence-point>
    # g++ frees memory every now and then, which takes 7 % of its time. It may
    # wait until it has used 512 MiB.
    $<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=524288>
    # Not for g++: its -Wpedantic refuses __int128 without a switch of its own.
    $<$<CXX_COMPILER_ID:Clang>:-Wpedantic -Wunsequenced>
    # Debian's clang uses Debian's libstdc++, whose std::stable_sort calls a
    # deprecated function. g++ still reports deprecated calls in our own code.
    $<$<CXX_COMPILER_ID:Clang>:-Wno-deprecated-declarations>
    # In WebAssembly a size has 32 bits. A simulated cluster stays below 4 GiB.
    $<$<BOOL:${WASI}>:-Wno-shorten-64-to-32 -Wno-c++11-narrowing>
    $<$<BOOL:${WR_WERROR}>:-Werror>)
# g++ copies and clears up to some kilobytes with `rep movs` and `rep stos`,
# which take longer to start than memcpy and memset take in all.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  target_compile_options(wringer_options INTERFACE -mstringop-strategy=libcall)
  # These passes cost build time, and do not make a simulation faster.
  target_compile_options(wringer_options INTERFACE -fno-gcse -fno-ipa-icf
                                                   -fno-schedule-insns2)
endif()
# As on x86-64 and in WebAssembly. The sign of `char` changes comparisons and hashes.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
  target_compile_options(wringer_options INTERFACE -fsigned-char)
endif()
# Only headers of the standard library and of Abseil: a header of ours would
# make every change to it a full build.
if(WR_PCH)
  set(WR_PCH_HEADERS
      <algorithm> <array> <deque> <functional> <map> <memory> <optional> <set>
      <string> <string_view> <utility> <variant> <vector>
      <absl/container/flat_hash_map.h> <absl/container/flat_hash_set.h>
      <absl/container/inlined_vector.h> <absl/functional/any_invocable.h>
      <absl/functional/function_ref.h>
      <absl/status/statusor.h> <absl/strings/match.h> <absl/strings/numbers.h>
      <absl/strings/str_cat.h> <absl/strings/str_format.h>
      <absl/strings/str_join.h> <absl/strings/str_split.h>)
endif()

# WR_CHECK stays on everywhere. The assertions of the standard library are on
# only in presets that look for bugs, because they cost a tenth of the time of
# a run.
target_compile_definitions(
  wringer_options
  INTERFACE $<IF:$<BOOL:${WR_LIBRARY_ASSERTIONS}>,_GLIBCXX_ASSERTIONS,NDEBUG>
            $<$<BOOL:${WR_MUTANTS}>:WR_MUTANTS_ENABLED=1>)
