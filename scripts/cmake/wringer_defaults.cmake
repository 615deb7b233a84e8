# What a build without a preset needs: a check of the versions, and the flags.

# glibc 2.34 is that of RHEL 9.
if((CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16) OR
   (CMAKE_CXX_COMPILER_ID STREQUAL Clang AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22))
  message(FATAL_ERROR "Wringer needs g++ 16 or clang 22, or later. ${CMAKE_CXX_COMPILER} "
          "is version ${CMAKE_CXX_COMPILER_VERSION}. scripts/wringer installs a compiler.")
endif()
if(NOT WASI)
  include(CheckCSourceCompiles)
  check_c_source_compiles([[
    #include <features.h>
    _Static_assert(__GLIBC_PREREQ(2, 34), "");
    int main(void) { return 0; }]] WR_HAS_GLIBC_2_34)
  if(NOT WR_HAS_GLIBC_2_34)
    message(FATAL_ERROR "Wringer needs Linux with glibc 2.34 or later. "
            "Use a container or a virtual machine with Debian 12 or later.")
  endif()
endif()

# Without a build type, the settings of the preset `release` are the defaults.
# Without its unity files and precompiled headers, a build takes several times as long.
if(PROJECT_IS_TOP_LEVEL AND NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
  file(READ ${PROJECT_SOURCE_DIR}/CMakePresets.json presets)
  set(index -1)
  set(preset "")
  while(NOT preset STREQUAL "release")
    math(EXPR index "${index} + 1")
    string(JSON preset GET "${presets}" configurePresets ${index} name)
  endwhile()
  string(JSON settings GET "${presets}" configurePresets ${index} cacheVariables)
  string(JSON count LENGTH "${settings}")
  math(EXPR last "${count} - 1")
  foreach(index RANGE ${last})
    string(JSON name MEMBER "${settings}" ${index})
    string(JSON value GET "${settings}" ${name})
    if(name STREQUAL "CMAKE_CXX_FLAGS")
      string(STRIP "${value} ${CMAKE_CXX_FLAGS}" CMAKE_CXX_FLAGS)
    else()
      set(${name} ${value} CACHE STRING "From the preset `release`")
    endif()
  endforeach()
endif()
