add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  sim_scene
  SOURCES message_reader.cc scene_recorder.cc
  DEPS engine_base reports_scene sim_core sim_disk sim_oracle sim_scenario absl::flat_hash_map
  PRIVATE_DEPS engine_replication_primary_backup engine_replication_quorum
               engine_replication_raft engine_wire)
