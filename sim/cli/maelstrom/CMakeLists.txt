wringer_library(
  sim_cli_maelstrom
  SOURCES maelstrom_command.cc maelstrom_flags.cc
  DEPS sim_cli sim_cli_main sim_maelstrom
  PRIVATE_DEPS $<BUILD_INTERFACE:CLI11::CLI11>)
