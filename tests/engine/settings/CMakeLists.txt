wringer_test(
  engine_settings_test
  SOURCES binder_test.cc design_test.cc
  DEPS engine_design)
