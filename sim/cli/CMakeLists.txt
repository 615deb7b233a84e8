add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  sim_cli
  SOURCES
    campaign/parts.cc
    campaign/sweep_command.cc
    campaign/sweep_progress.cc
    errors.cc
    examples.cc
    failure_reference.cc
    load.cc
    reproduce/keep_command.cc
    reproduce/replay_command.cc
    reproduce/shrink_command.cc
    reproduce/stop_point.cc
    reproduce/verify_command.cc
    run/guest_debugging.cc
    run/run_steps.cc
    run/run_command.cc
    run/stop_at.cc
    run/trace_options.cc
    scenario_command.cc
    swarm_flags.cc
    terminal.cc
  HEADERS
    compare_designs.h
    commands.h
    crashcheck_program.h
    maelstrom_flags.h
    services.h
    start/embedded_files.h
    start/start_date.h
  DEPS
    $<BUILD_INTERFACE:CLI11::CLI11>
    sim_report
    reports_check
    reports_history
    reports_render
    reports_report
    reports_stats
    reports_transactions
    sim_core
    sim_campaign
    sim_harness
    sim_scenario
    sim_sweep
    sim_verdict)
wringer_embed(sim_cli EmbeddedGdbScript scripts/gdb/wringer.py)

# The commands that only `wringer` has. They may use our database.
wringer_library(
  sim_cli_tools
  SOURCES
    campaign/doctor_command.cc
    check/check_command.cc
    check/check_txns.cc
    check/model_command.cc
    query/query_command.cc
    query/query_text.cc
    run/crashcheck_command.cc
    run/crashcheck_scenario.cc
    score/score_command.cc
    start/init_command.cc
    start/mutants_command.cc
    start/playground_command.cc
  DEPS
    sim_cli
    sim_crashcheck
    sim_guest
    sim_kv_doctor
    sim_score
  PRIVATE_DEPS absl::time)
wringer_embed(
  sim_cli_tools EmbeddedScenarios scenarios/first.toml scenarios/deploy/*.toml
  scenarios/gallery/*.toml scenarios/mutants/*.toml scenarios/questions/*.toml
  scenarios/smoke/*.toml scenarios/swarm/*.toml scenarios/programs/first.toml
  scenarios/programs/gallery/*.toml scenarios/programs/systems/*.toml)

add_subdirectory(compare)
add_subdirectory(deploy)
add_subdirectory(library)
add_subdirectory(maelstrom)
add_subdirectory(crashcheck)
add_subdirectory(services)

# CLI11 takes seconds to compile: the files that use it become one source.
wringer_library(
  sim_cli_main
  SOURCES campaign_flags.cc help_texts.cc main.cc hints.cc
  HEADERS command_line.h
  DEPS sim_cli
  PRIVATE_DEPS $<BUILD_INTERFACE:CLI11::CLI11>)

add_executable(wringer wringer.cc)
wringer_precompiled(wringer wringer_pch absl::strings ${WR_PCH_HEADERS})
target_link_libraries(wringer PRIVATE wringer_options sim_cli_main sim_cli_compare
  sim_cli_deploy sim_cli_maelstrom sim_cli_crashcheck sim_cli_services sim_cli_tools sim_kv sim_programs)
# The linker keeps the first copy of each template function, such as those of
# std::string. Without this list it would keep the slow copies of this folder.
foreach(library engine_replica engine_client engine_storage_lsm engine_replication_raft
                sim_disk sim_oracle sim_kv_run reports_check)
  target_sources(wringer PRIVATE $<TARGET_OBJECTS:${library}>)
endforeach()
# Sanitizers bring their own allocator.
if(WR_MIMALLOC AND NOT WR_SANITIZE)
  find_package(mimalloc REQUIRED)
  target_sources(wringer PRIVATE allocator.cc)
  set_source_files_properties(allocator.cc PROPERTIES COMPILE_OPTIONS -O2
                                                      SKIP_PRECOMPILE_HEADERS ON)
  target_link_libraries(wringer PRIVATE mimalloc)
  # A small run takes less time than binding the symbols of the C++ runtime.
  target_link_options(wringer PRIVATE -static-libstdc++ -static-libgcc)
endif()
