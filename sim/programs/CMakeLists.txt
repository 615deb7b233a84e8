wringer_library(
  sim_guest_client
  SOURCES wire/etcd_client.cc wire/postgres_client.cc wire/redis_client.cc
  HEADERS wire/outcome.h
  DEPS reports_history sim_guest_net
  PRIVATE_DEPS absl::strings)

add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  sim_programs
  SOURCES
    clients/built_in_stores.cc
    clients/client_program.cc
    ../harness/workloads/list_transaction.cc
    ../harness/workloads/workload_client.cc
    connection_log.cc
    ../guest/deployment/host_record.cc
    ../guest/deployment/node_output.cc
    operator_commands.cc
    programs_run.cc
    programs_system.cc
    spec/programs_checks.cc
    spec/programs_schema.cc
    spec/programs_spec.cc
  DEPS sim_black_box sim_guest sim_guest_client sim_scenario_format
  PRIVATE_DEPS sim_program_check absl::flat_hash_map absl::strings)
target_link_options(sim_programs INTERFACE
                    LINKER:--undefined=wringer_programs_system)
