add_compile_options(${WR_WARM_FLAGS})

wringer_library(
  reports_models
  SOURCES foreign_calls.cc line_model.cc user_model.cc
  DEPS reports_check reports_history)
