wringer_library(
  sim_net
  SOURCES link_faults.cc sim_bus.cc sim_network.cc
  HEADERS link_model.h message_pool.h
  DEPS sim_core engine_env engine_base absl::strings)
