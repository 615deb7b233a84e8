wringer_library(sim_rules SOURCES rules.cc DEPS engine_base)
