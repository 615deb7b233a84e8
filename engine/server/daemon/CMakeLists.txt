# Without the other parts of a daemon, for tools that write node.toml.
wringer_library(
  engine_node_file
  SOURCES node_file.cc node_file_migration.cc
  DEPS engine_base engine_gateway engine_design absl::status absl::statusor
  PRIVATE_DEPS absl::strings)

# For `deploy rescue`, which reads what `wringerd export` prints.
wringer_library(
  engine_export_summary
  SOURCES export_summary.cc
  DEPS engine_base
  PRIVATE_DEPS absl::strings)

wringer_library(
  engine_daemon
  SOURCES
    backup.cc
    client_server.cc
    consistent_views.cc
    data_dir.cc
    data_writer.cc
    export.cc
    groups.cc
    metrics_text.cc
    monitor/key_count.cc
    monitor/membership_filter.cc
    monitor/monitor.cc
    monitor/report.cc
    process.cc
    process_metrics.cc
    replica_options.cc
    status_server.cc
    stored_settings.cc
    users/accounts.cc
    users/passwords.cc
    users/user_list.cc
    users/user_store.cc
  DEPS
    engine_base
    engine_export_summary
    engine_gateway
    engine_posix
    engine_node
    engine_node_file
    absl::status
    absl::statusor
  PRIVATE_DEPS
    engine_replication_factory
    engine_storage
    absl::str_format
    absl::strings
    absl::time)
target_compile_definitions(engine_daemon PUBLIC WR_VERSION="${PROJECT_VERSION}")

add_executable(wringerd main.cc)
target_link_libraries(wringerd PRIVATE wringer_options engine_daemon
                                       CLI11::CLI11)
# The program is copied to machines whose C++ runtime is older than our compiler.
if(NOT WR_SANITIZE AND NOT WASI)
  target_link_options(wringerd PRIVATE -static-libstdc++ -static-libgcc)
endif()
