# The toolchain file for the conda environment in build/env. Libraries of the host
# must not be found, because they were built for another glibc and libstdc++.
get_filename_component(environment ${CMAKE_CURRENT_LIST_DIR}/../../build/env ABSOLUTE)
set(CMAKE_PREFIX_PATH ${environment})
set(CMAKE_FIND_ROOT_PATH ${environment})
foreach(kind INCLUDE LIBRARY PACKAGE)
  set(CMAKE_FIND_ROOT_PATH_MODE_${kind} ONLY)
endforeach()
set(ENV{PKG_CONFIG_LIBDIR} ${environment}/lib/pkgconfig:${environment}/share/pkgconfig)
