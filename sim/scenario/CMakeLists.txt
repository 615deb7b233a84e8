add_subdirectory(rules)

add_compile_options(${WR_RARE_FLAGS})

# The plain data stands at the top; `schema/` is the table of the format, on top
# of engine/settings. `file/` turns text into scenarios and back.
wringer_library(
  sim_scenario_format
  SOURCES
    names.cc
    load_curve.cc
    presets.cc
    regions.cc
    scenario.cc
    source.cc
    system_schema.cc
    expect_spec.cc
    schema/codecs_file.cc
    schema/codecs_load.cc
    schema/codecs_target.cc
    schema/codecs_trigger.cc
    schema/finish_fault.cc
    schema/schema_black_box.cc
    schema/schema_faults.cc
    schema/schema_load.cc
    schema/schema_random.cc
    schema/schema_world.cc
    check/load_changes.cc check/target.cc
  HEADERS
    cluster_spec.h
    named_nodes.h
    system_data.h
    fault_kind.h
    fault_spec.h
    random_kinds.h
    signature.h
    target_spec.h
    values.h
    workload_spec.h
    world_spec.h
    schema/codecs_special.h
    schema/schema.h
  DEPS
    engine_base
    engine_settings
    sim_rules)
if(NOT WASI)
  set(from_disk file/read_file.cc file/scenario_directory.cc)
endif()
wringer_library(
  sim_scenario
  SOURCES
    ${from_disk}
    file/check_faults.cc
    file/check_matrix.cc
    file/check_reachability.cc
    file/check_timeline.cc
    file/check_expect.cc
    file/check_world.cc
    file/dump.cc
    file/format.cc
    file/json_schema.cc
    file/migration.cc
    file/reference.cc
    file/scenario_file.cc
    file/settings.cc
  HEADERS
    file/checks.h
    file/roles.h
    file/read_file.h
    file/scenario_directory.h
  DEPS
    engine_base
    sim_scenario_format)
