add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  sim_fault
  SOURCES clock.cc config.cc cpu.cc disk.cc fault_driver.cc fault_plan.cc injector.cc
          ledger.cc nemesis.cc network.cc node_disk.cc old_disk.cc process.cc resolve.cc
          impaired_nodes.cc unreadable_data.cc
  HEADERS fault_target.h node_faults.h service_clock.h
  DEPS sim_core sim_disk sim_net sim_scenario engine_base engine_env absl::strings)
