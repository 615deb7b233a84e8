wringer_library(
  sim_cli_crashcheck
  SOURCES
    program_command.cc
  DEPS
    sim_cli
    sim_program_report)
