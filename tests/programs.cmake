# Which tests share an executable.
#
# Each compile unit has a fixed cost of several seconds, and so has each link. A
# unity build compiles each of these programs as one unit, so the file-local names of
# its tests must differ, and so must the names of their suites.
#
# A test that is not listed has an executable of its own. That is for tests that
# depend on the whole process: its memory, or the systems and functions that it links.
# It is also for a test with cases in headers, which all tests of a program would run.

wringer_test_program(
  engine_tests engine_base_test engine_client_test engine_env_contract_test
  engine_fiber_test engine_posix_test engine_query_test engine_session_test
  engine_shard_test engine_txn_test engine_wire_test)
wringer_test_program(
  engine_storage_tests engine_log_store_crash_test engine_log_store_test
  engine_log_store_world_test engine_storage_crash_test engine_storage_lsm_test
  engine_wal_crash_test engine_wal_test)
wringer_test_program(
  engine_replication_tests engine_config_service_test engine_failure_detector_test
  replication_property_test replication_protocol_data_test replication_test)
wringer_test_program(
  engine_replica_tests engine_node_test engine_replica_faults_test
  engine_replica_parts_test engine_replica_test)
wringer_test_program(
  engine_server_tests engine_daemon_test engine_deploy_test engine_gateway_test
  engine_resp_test engine_settings_test)

wringer_test_program(
  reports_tests reports_exchanges_test reports_judged_histories_test
  reports_property_test reports_render_test reports_test)

wringer_test_program(
  sim_world_tests sim_core_test sim_disk_sqlite_test sim_disk_test sim_fault_test
  sim_net_test)
wringer_test_program(
  sim_kv_tests sim_cluster_test sim_design_test sim_oracle_test sim_run_test
  sim_workload_test)
wringer_test_program(
  sim_pipeline_tests sim_campaign_test sim_harness_test sim_scenario_golden_test
  sim_scenario_property_test sim_scenario_test sim_triage_parts_test sim_verdict_test)
wringer_test_program(
  sim_tools_tests sim_cli_parts_test sim_crashcheck_parts_test sim_guest_network_test
  sim_image_test sim_maelstrom_parts_test sim_programs_parts_test)
