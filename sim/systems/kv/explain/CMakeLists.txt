add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  sim_kv_explain
  SOURCES kv_explainer.cc
  DEPS sim_explain
  PRIVATE_DEPS sim_design sim_kv_run absl::strings)
