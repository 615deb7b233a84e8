# What a user's program links: the library, and its command line.
wringer_library(
  sim_library
  SOURCES serve.cc simulation_main.cc
  DEPS sim_library_system
  PRIVATE_DEPS engine_posix sim_cli_main)
