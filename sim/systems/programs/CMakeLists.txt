wringer_library(
  sim_guest_client
  SOURCES wire/etcd_client.cc wire/postgres_client.cc wire/redis_client.cc wire/scram.cc
  DEPS reports_history sim_guest_net sim_workloads
  PRIVATE_DEPS absl::strings OpenSSL::Crypto)

add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  sim_drivers
  SOURCES drivers/antithesis.cc drivers/junit.cc drivers/operation_log.cc
  DEPS reports_history sim_workloads
  PRIVATE_DEPS absl::strings PkgConfig::expat)

wringer_library(
  sim_programs
  SOURCES
    certificate_dates.cc
    clients/built_in_stores.cc
    clients/client_program.cc
    connection_log.cc
    containers.cc
    driver_requests.cc
    external_faults.cc
    health_checks.cc
    health_spec.cc
    model_program.cc
    operator_commands.cc
    program_restarts.cc
    programs_deployment.cc
    programs_swarm.cc
    programs_system.cc
    setup_cache.cc
    spec/programs_checks.cc
    spec/programs_schema.cc
    spec/programs_spec.cc
    start_advice.cc
  DEPS reports_models sim_drivers sim_image sim_guest_deployment sim_guest_client sim_scenario_format
  PRIVATE_DEPS absl::strings absl::time OpenSSL::Crypto)
target_link_options(sim_programs INTERFACE
                    LINKER:--undefined=wringer_programs_system)

wringer_library(
  sim_programs_compose
  SOURCES compose/compose.cc
  DEPS engine_base absl::statusor
  PRIVATE_DEPS reports_history sim_programs absl::strings absl::time)

wringer_library(
  sim_programs_bundles
  SOURCES bundles.cc
  DEPS sim_programs
  PRIVATE_DEPS sim_triage absl::strings)
