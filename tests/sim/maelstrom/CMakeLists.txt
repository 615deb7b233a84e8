wringer_test(
  sim_maelstrom_parts_test
  SOURCES checks_test.cc protocol_test.cc
  DEPS sim_maelstrom_checks)
