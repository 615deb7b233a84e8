wringer_test(
  engine_storage_test
  SOURCES
    batch_codec_test.cc
    btree_engine_test.cc
    btree_format_test.cc
    checkpoint_file_test.cc
    conformance_test.cc
    factory_test.cc
    memory_engine_test.cc
    sqlite_engine_test.cc
    table_test.cc
  DEPS engine_storage engine_storage_btree engine_storage_memory sim_core
       sim_disk tests_fake_disk)
wringer_test(
  engine_storage_crash_test
  SOURCES crash_test.cc lost_write_test.cc misread_test.cc torn_sector_test.cc
  DEPS engine_storage sim_core sim_disk tests_fake_disk
  LABEL property)
# Reads the memory of the process, so it needs a binary of its own.
wringer_test(
  engine_storage_bounded_memory_test
  SOURCES bounded_memory_test.cc posix_files.cc
  DEPS engine_replica engine_storage sim_core)
add_subdirectory(lsm)
