# The database as a real server, which Redis clients can use.
add_subdirectory(resp)
add_subdirectory(gateway)
if(NOT WASI)
  add_subdirectory(daemon)
endif()
add_subdirectory(deploy)
