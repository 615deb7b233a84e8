# The toolchain of the preset `wasm`: clang 22 and WASI, both from Debian
# (scripts/lib/packages.txt, group `wasm`). Its output needs no generated
# JavaScript: a browser or Node gives it the few functions of WASI that it
# calls.
list(APPEND CMAKE_MODULE_PATH ${CMAKE_CURRENT_LIST_DIR})
set(CMAKE_SYSTEM_NAME WASI)
set(CMAKE_SYSTEM_PROCESSOR wasm32)
set(CMAKE_C_COMPILER clang-22)
set(CMAKE_CXX_COMPILER clang++-22)
set(CMAKE_ASM_COMPILER clang-22)
set(CMAKE_AR /usr/bin/llvm-ar-22 CACHE FILEPATH "")
set(CMAKE_RANLIB /usr/bin/llvm-ranlib-22 CACHE FILEPATH "")
set(CMAKE_C_COMPILER_TARGET wasm32-wasip1)
set(CMAKE_CXX_COMPILER_TARGET wasm32-wasip1)
set(CMAKE_ASM_COMPILER_TARGET wasm32-wasip1)
set(CMAKE_TRY_COMPILE_TARGET_TYPE STATIC_LIBRARY)

# Debian keeps the headers of WASI beside those of Linux. This folder has only
# what a WebAssembly program may include: WASI, and libraries whose headers do
# not depend on the platform.
get_filename_component(CMAKE_SYSROOT
                       ${CMAKE_CURRENT_LIST_DIR}/../../../build/wasi-sysroot
                       ABSOLUTE)
file(MAKE_DIRECTORY ${CMAKE_SYSROOT}/include ${CMAKE_SYSROOT}/lib)
foreach(kind include lib)  # Debian uses the target's old name
  file(CREATE_LINK /usr/${kind}/wasm32-wasi ${CMAKE_SYSROOT}/${kind}/wasm32-wasip1 SYMBOLIC)
endforeach()
foreach(entry include/absl include/toml++ include/xxhash.h include/xxh3.h include/zlib.h
              include/zconf.h include/zstd.h include/zstd_errors.h)
  file(CREATE_LINK /usr/${entry} ${CMAKE_SYSROOT}/${entry} SYMBOLIC)
endforeach()
