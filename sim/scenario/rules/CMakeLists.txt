wringer_library(sim_rules SOURCES rules.cc guarantees.cc outage_table.cc DEPS engine_base)
