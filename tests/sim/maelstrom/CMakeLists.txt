wringer_test(
  sim_maelstrom_parts_test
  SOURCES checks_test.cc protocol_test.cc requests_test.cc sequence_figure_test.cc
  DEPS reports_render sim_maelstrom_checks)
