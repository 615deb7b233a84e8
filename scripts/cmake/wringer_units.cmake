# Which libraries a unity build compiles together.
#
# Each compile unit parses the same headers and instantiates the same templates
# again, so a few large units take less time than many small ones. A unit should
# stay below a minute on a slow core, and below 1.5 GB of memory.

# wringer_unit(LIBRARY PARTS...)
#
# The sources of LIBRARY and PARTS become one unit, in the archive of LIBRARY and
# with its flags. The PARTS remain as targets that link it. Their file-local names
# must differ, and they must be in the same layers (tests/lint/CMakeLists.txt).
# tests/lint reads whole archives, so a library that may call the host and one that
# may not are never in one unit. Neither are sim_triage and sim_report: each has its
# own DurationText, and one would silently hide the other.
function(wringer_unit library)
  set_property(GLOBAL APPEND PROPERTY WR_UNITS ${library})
  set_property(GLOBAL PROPERTY WR_PARTS_OF_${library} ${ARGN})
  foreach(part IN LISTS ARGN)
    set_property(GLOBAL PROPERTY WR_UNIT_OF_${part} ${library})
  endforeach()
endfunction()

# Adds the parts to their units. Call it when all libraries are defined.
function(wringer_assemble_units)
  get_property(units GLOBAL PROPERTY WR_UNITS)
  foreach(unit IN LISTS units)
    get_property(parts GLOBAL PROPERTY WR_PARTS_OF_${unit})
    foreach(part IN LISTS parts)
      get_property(sources TARGET ${part} PROPERTY WR_SOURCES)
      get_property(dependencies TARGET ${part} PROPERTY WR_PRIVATE_DEPS)
      list(REMOVE_ITEM dependencies ${unit})
      target_sources(${unit} PRIVATE ${sources})
      target_link_libraries(${unit} PRIVATE ${part} ${dependencies})
    endforeach()
    set_target_properties(${unit} PROPERTIES UNITY_BUILD_BATCH_SIZE 0)
  endforeach()
endfunction()

# The playground chooses flags and waiting functions for each library.
if(NOT CMAKE_UNITY_BUILD OR WASI)
  return()
endif()

wringer_unit(engine_storage_lsm engine_wal engine_log_store engine_storage_contract
             engine_storage_btree engine_storage_memory engine_storage_sqlite)
wringer_unit(engine_replication_raft engine_wire engine_txn engine_replication
             engine_replication_primary_backup engine_replication_quorum
             engine_replication_single engine_failure_detector engine_config_service)
wringer_unit(engine_client engine_shard engine_query engine_resp engine_gateway)
wringer_unit(engine_replica engine_session engine_node)
wringer_unit(engine_design engine_deployment_spec engine_node_file engine_export_summary)

wringer_unit(reports_history reports_stats)
wringer_unit(reports_check reports_transactions)
wringer_unit(reports_render reports_report reports_exchanges reports_compare)

wringer_unit(sim_verdict sim_record sim_workloads sim_black_box)
wringer_unit(sim_report sim_finding sim_campaign sim_sweep)

wringer_unit(sim_design sim_kv_scenario sim_kv_check sim_swarm)
wringer_unit(sim_oracle sim_workload)
wringer_unit(sim_kv_run sim_cluster)
wringer_unit(sim_kv_record sim_kv_verdict sim_kv_explain)
wringer_unit(sim_kv sim_kv_doctor)

if(CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|aarch64)$")
  wringer_unit(sim_guest sim_guest_kernel)
endif()
wringer_unit(sim_program_verdict sim_program_check)
wringer_unit(sim_programs sim_guest_deployment sim_drivers sim_programs_compose
             sim_programs_bundles)

wringer_unit(sim_cli sim_compare sim_score sim_cli_main)
wringer_unit(sim_cli_tools sim_maelstrom sim_cli_compare sim_cli_crashcheck
             sim_cli_maelstrom sim_cli_services sim_cli_deploy)
