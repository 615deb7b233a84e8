add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  sim_maelstrom_protocol
  SOURCES protocol/message.cc protocol/services.cc protocol/workloads.cc
  HEADERS protocol/exercise.h protocol/transcript.h
  DEPS reports_history sim_scenario
  PRIVATE_DEPS absl::strings)

wringer_library(
  sim_maelstrom_checks
  SOURCES
    checks/checks.cc
    checks/jepsen_checks.cc
    checks/kafka_check.cc
    checks/proof.cc
    checks/set_check.cc
    checks/value_checks.cc
  HEADERS checks/workload_checks.h
  DEPS reports_check reports_report reports_transactions sim_maelstrom_protocol
  PRIVATE_DEPS absl::strings)

wringer_library(
  sim_maelstrom
  SOURCES clients.cc maelstrom_deployment.cc maelstrom_system.cc sequence_page.cc
  DEPS reports_render sim_guest_deployment sim_maelstrom_checks sim_scenario_format
  PRIVATE_DEPS absl::strings)
target_link_options(sim_maelstrom INTERFACE
                    LINKER:--undefined=wringer_maelstrom_system)
