# Compares the simulator with formulas and real nodes, and checks the page
# docs/concepts/accuracy.md. real_nodes.py runs nightly.
add_executable(calibration_parts parts.cc)
target_link_libraries(calibration_parts PRIVATE wringer_options sim_disk
                                                engine_storage_lsm absl::strings)
wringer_add_test(NAME calibration
                 COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/calibration_test.py
                         $<TARGET_FILE:wringer> $<TARGET_FILE:calibration_parts>)
set_tests_properties(
  calibration PROPERTIES LABELS sim COST 100 ENVIRONMENT
                         PYTHONDONTWRITEBYTECODE=1)
