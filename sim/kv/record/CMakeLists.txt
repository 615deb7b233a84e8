add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  sim_kv_record
  SOURCES
    cluster_scene.cc
    entry_path.cc
    log_differences.cc
    message_reader.cc
    page_recorder.cc
  DEPS
    engine_replication_primary_backup
    engine_replication_quorum
    engine_replication_raft
    engine_wire
    sim_kv_scenario
    sim_oracle
    sim_record)
