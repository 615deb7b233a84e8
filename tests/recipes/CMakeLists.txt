# The recipes "A storage engine", "A replication model", "A checker" and "A fault"
# of EXTENDING.md, carried out: a toy of each, whose files lie here as they would lie in the tree.
#
# The lines that a recipe adds to existing files are added to copies of them,
# which this target sees instead of the originals. Only the libraries that hold
# those files are compiled again. All others are the ones of the build, which
# shows that they need no change. Then the suites that every engine and every
# model must pass run on the toys, and a simulated run uses both.
set(copies ${CMAKE_CURRENT_BINARY_DIR}/with_toys)
set(changed_files)

# recipe_line(FILE BEFORE LINE): adds LINE before the first BEFORE in FILE, or, if
# that is "", at the end.
function(recipe_line file before line)
  if(NOT file IN_LIST changed_files)
    file(READ ${CMAKE_SOURCE_DIR}/${file} text_of_${file})
    list(APPEND changed_files ${file})
    set(changed_files ${changed_files} PARENT_SCOPE)
  endif()
  string(FIND "${text_of_${file}}" "${before}" at)
  if(before STREQUAL "")
    string(LENGTH "${text_of_${file}}" at)
  endif()
  if(at EQUAL -1)
    message(SEND_ERROR "The recipe does not fit: no `${before}` in ${file}")
  endif()
  string(SUBSTRING "${text_of_${file}}" 0 ${at} head)
  string(SUBSTRING "${text_of_${file}}" ${at} -1 tail)
  set(text_of_${file} "${head}${line}\n${tail}" PARENT_SCOPE)
endfunction()

# A storage engine: one line.
recipe_line(engine/storage/engines.def ""
            "WR_STORAGE_ENGINE(toy, \"one map, one file\")")

# A replication model: its line in the factory, its enumerator, its name, and its
# case in the switch of sim/systems/kv/design.
recipe_line(engine/replication/factory.cc "\nnamespace wringer::replication {"
            "#include \"tests/recipes/engine/replication/toy/toy.h\"")
recipe_line(engine/replication/factory.cc "    {\"single\", "
            "    {\"toy\", Make<toy::Toy>, toy::ToyCapabilities},")
recipe_line(engine/design/design.h "};\n\nstruct ReplicationSpec" "  kToy,")
recipe_line(engine/design/names.cc "    {\"chain\","
            "    {\"toy\", \"one node\"},")
# The last enumerator stands beside the names.
string(REPLACE "ReplicationModel, kQuorum," "ReplicationModel, kToy,"
               text_of_engine/design/names.cc "${text_of_engine/design/names.cc}")
recipe_line(sim/systems/kv/design/design.cc "const Design& SingleDesign();"
            "const Design& ToyDesign();")
recipe_line(sim/systems/kv/design/design.cc "    case ReplicationModel::kSingle:"
            "    case ReplicationModel::kToy:\n      return ToyDesign();")

# A checker: its enumerator, and its case.
recipe_line(reports/check/check_history.h "};\n\nstruct CheckOptions" "  kToy,")
recipe_line(reports/check/check_history.cc "\nnamespace wringer::reports {"
            "#include \"tests/recipes/reports/check/toy.h\"")
recipe_line(reports/check/check_history.cc "    case Check::kLinearizable:"
            "    case Check::kToy:\n      return {CheckToy(index)};")

# A fault: its row, and its injector.
recipe_line(sim/scenario/fault_kinds.def "WR_FAULT_KIND(kHeal,"
            "WR_FAULT_KIND(kToy, .name = \"leap-second\",
              .about = \"the wall clock repeats a second\", .is_instant = true,
              .fault_class = FaultClass::kClocks,
              .phrases = {\"clock of $0 repeats a second\"})")
recipe_line(sim/world/fault/injector.h "// Does nothing."
            "std::unique_ptr<Injector> NewToyInjector(const InjectorContext& context);")
recipe_line(sim/world/fault/injector.cc "    case FaultKind::kHeal:"
            "    case FaultKind::kToy:\n      return NewToyInjector(context);")

# Copies that an older version of this file has made would hide the originals.
file(GLOB_RECURSE old_copies RELATIVE ${copies} ${copies}/*)
list(REMOVE_ITEM old_copies ${changed_files})
foreach(file IN LISTS old_copies)
  file(REMOVE ${copies}/${file})
endforeach()
foreach(file IN LISTS changed_files)
  file(CONFIGURE OUTPUT ${copies}/${file} CONTENT "${text_of_${file}}" @ONLY)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
                                         ${CMAKE_SOURCE_DIR}/${file})
endforeach()

# The libraries that hold a changed file, whole: their originals are not linked.
# Each is a unit of its own, as in the build.
set(sources)
function(recipe_sources unit)
  foreach(file IN LISTS changed_files)
    list(FIND ARGN ${CMAKE_SOURCE_DIR}/${file} at)
    if(at GREATER -1)
      list(REMOVE_AT ARGN ${at})
      list(INSERT ARGN ${at} ${copies}/${file})
    endif()
  endforeach()
  set_source_files_properties(${ARGN} PROPERTIES UNITY_GROUP ${unit})
  set(sources ${sources} ${ARGN} PARENT_SCOPE)
endfunction()
foreach(library engine_design sim_scenario_format sim_scenario sim_design sim_fault)
  get_target_property(folder ${library} SOURCE_DIR)
  get_target_property(own ${library} SOURCES)
  list(FILTER own INCLUDE REGEX "\\.cc$")
  list(TRANSFORM own PREPEND ${folder}/ REGEX "^[^/]")
  recipe_sources(${library} ${own})
endforeach()
recipe_sources(toys
  ${CMAKE_SOURCE_DIR}/engine/replication/factory.cc ${CMAKE_SOURCE_DIR}/engine/storage/factory.cc
  engine/storage/toy/toy_engine.cc engine/replication/toy/toy.cc sim/systems/kv/design/toy.cc
  sim/world/fault/toy.cc)

add_library(recipes_with_toys OBJECT ${sources})
set_target_properties(recipes_with_toys PROPERTIES UNITY_BUILD_MODE GROUP)
target_include_directories(recipes_with_toys BEFORE PUBLIC ${copies})
target_include_directories(
  recipes_with_toys SYSTEM
  PRIVATE
    $<TARGET_PROPERTY:tomlplusplus::tomlplusplus,INTERFACE_INCLUDE_DIRECTORIES>)
target_link_libraries(recipes_with_toys PRIVATE wringer_options)
target_link_libraries(recipes_with_toys PUBLIC sim_kv)
wringer_compile_fast(recipes_with_toys)

add_executable(recipes_test recipes_test.cc
  ${CMAKE_SOURCE_DIR}/tests/engine/storage/conformance_test.cc
  ${CMAKE_SOURCE_DIR}/tests/sim/systems/kv/design/design_test.cc
  ${CMAKE_SOURCE_DIR}/tests/sim/world/fault/injector_test.cc
  ${CMAKE_SOURCE_DIR}/tests/sim/scenario/fault_kind_test.cc)
target_link_libraries(recipes_test PRIVATE wringer_options recipes_with_toys
  tests_fake_disk GTest::gtest GTest::gtest_main)
wringer_compile_fast(recipes_test)
# GTest takes a function of std::string from the first library that has one. That
# may be an original, and its whole unit comes with it. The copies stand first.
target_link_options(recipes_test PRIVATE -Wl,--allow-multiple-definition)
wringer_add_test(NAME recipes_test
                 COMMAND recipes_test --gtest_filter=*toy*:Design.*:FaultKinds.*:*/leap_second:Recipes.*)
set_tests_properties(recipes_test PROPERTIES LABELS sim)

# The checks are plain functions of a history, so nothing else is compiled again.
add_executable(recipe_checker_test checker_test.cc reports/check/toy.cc
  ${copies}/reports/check/check_history.cc)
target_include_directories(recipe_checker_test BEFORE PRIVATE ${copies})
target_link_libraries(recipe_checker_test PRIVATE wringer_options reports_check
  GTest::gtest GTest::gtest_main)
target_link_options(recipe_checker_test PRIVATE
                    -Wl,--allow-multiple-definition)
wringer_compile_fast(recipe_checker_test)
wringer_add_test(NAME recipe_checker_test COMMAND recipe_checker_test)
set_tests_properties(recipe_checker_test PROPERTIES LABELS sim)
