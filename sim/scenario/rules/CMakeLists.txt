wringer_library(sim_rules SOURCES rules.cc guarantees.cc DEPS engine_base)
