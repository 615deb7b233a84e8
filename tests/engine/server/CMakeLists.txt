add_subdirectory(resp)
add_subdirectory(gateway)
add_subdirectory(daemon)
add_subdirectory(deploy)
