wringer_library(engine_server HEADERS hex.h DEPS engine_base)

# The database as a real server, which Redis clients can use.
add_subdirectory(resp)
add_subdirectory(gateway)
if(NOT WASI)
  add_subdirectory(daemon)
endif()
add_subdirectory(deploy)
