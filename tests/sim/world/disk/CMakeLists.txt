wringer_test(
  sim_disk_test
  SOURCES
    attributes_test.cc
    calibration_test.cc
    crash_choice_test.cc
    crash_states_test.cc
    determinism_test.cc
    device_model_test.cc
    durability_test.cc
    exhaustive_test.cc
    fault_test.cc
    file_system_test.cc
    image_test.cc
    journal_test.cc
    lost_write_test.cc
    media_test.cc
    misread_test.cc
    own_names_test.cc
    page_cache_test.cc
    page_table_test.cc
    sync_failure_test.cc
    world_test.cc
  DEPS sim_disk sim_core LABEL sim)
# The same comparison with the file systems of this machine, if it may mount
# them.
wringer_test_command(sim_disk_test disk_test)
wringer_add_test(
  NAME sim_disk_real_test
  COMMAND
    python3 ${CMAKE_CURRENT_SOURCE_DIR}/real_power_loss.py
    ${CMAKE_SOURCE_DIR}/tests/testdata/power_losses.txt
    ${CMAKE_CURRENT_BINARY_DIR}/power_losses.txt ${disk_test}
    --gtest_filter=Calibration.*)
set_tests_properties(sim_disk_real_test PROPERTIES LABELS sim)
wringer_test(
  sim_disk_sqlite_test
  SOURCES sqlite_oracle.cc sqlite_oracle_test.cc
  DEPS engine_storage_sqlite sim_disk sim_core
  LABEL property)
