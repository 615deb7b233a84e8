wringer_library(
  sim_program_report
  SOURCES program_page.cc program_text.cc
  DEPS reports_render sim_program_verdict sim_report)
