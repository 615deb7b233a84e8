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
    ${PROJECT_SOURCE_DIR}/reports/exchanges/checks.cc
    ${PROJECT_SOURCE_DIR}/reports/exchanges/jepsen_checks.cc
    ${PROJECT_SOURCE_DIR}/reports/exchanges/kafka_check.cc
    ${PROJECT_SOURCE_DIR}/reports/exchanges/proof.cc
    ${PROJECT_SOURCE_DIR}/reports/exchanges/set_check.cc
    ${PROJECT_SOURCE_DIR}/reports/exchanges/value_checks.cc
  HEADERS ${PROJECT_SOURCE_DIR}/reports/exchanges/workload_checks.h
  DEPS reports_check reports_report reports_transactions sim_maelstrom_protocol
  PRIVATE_DEPS absl::strings)

wringer_library(
  sim_maelstrom
  SOURCES clients.cc maelstrom_deployment.cc maelstrom_system.cc sequence_page.cc
  DEPS reports_render sim_guest_deployment sim_maelstrom_checks sim_scenario_format
  PRIVATE_DEPS absl::strings)
target_link_options(sim_maelstrom INTERFACE
                    LINKER:--undefined=wringer_maelstrom_system)
