# The judge, tested by generation. These are samples; scripts/checks/judge-test runs all
# combinations.
add_executable(broken_store broken_store.cc)
target_link_libraries(broken_store PRIVATE wringer_options sim_library)
target_compile_options(broken_store PRIVATE -Og -g0)

set(matrix python3 ${CMAKE_CURRENT_SOURCE_DIR}/matrix_test.py
           $<TARGET_FILE:wringer> $<TARGET_FILE:broken_store>)
wringer_add_test(NAME sim_judge_matrix_library_test COMMAND ${matrix} library)
set_tests_properties(sim_judge_matrix_library_test PROPERTIES LABELS sim)
foreach(system programs maelstrom)
  wringer_add_test(NAME sim_judge_matrix_${system}_test COMMAND with_guests ${matrix} ${system})
  set_tests_properties(sim_judge_matrix_${system}_test PROPERTIES LABELS sim SKIP_RETURN_CODE 77)
endforeach()

wringer_add_test(NAME sim_hidden_defects_test
                 COMMAND with_guests python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/hidden_defects_test.py
                         $<TARGET_FILE:wringer>)
set_tests_properties(sim_hidden_defects_test PROPERTIES LABELS sim SKIP_RETURN_CODE 77)

wringer_add_test(NAME sim_endings_library_test
                 COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/endings_test.py $<TARGET_FILE:broken_store>)
set_tests_properties(sim_endings_library_test PROPERTIES LABELS sim)

wringer_add_test(NAME sim_harmless_faults_test
                 COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/harmless_faults_test.py
                         $<TARGET_FILE:wringer> ${PROJECT_SOURCE_DIR})
set_tests_properties(sim_harmless_faults_test PROPERTIES LABELS sim)

wringer_add_test(NAME sim_wrong_passes_test
                 COMMAND python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/wrong_passes_test.py
                         $<TARGET_FILE:wringer> ${PROJECT_SOURCE_DIR} --jobs 1)
set_tests_properties(sim_wrong_passes_test PROPERTIES LABELS sim)

add_executable(logged_store logged_store.cc)
target_link_libraries(logged_store PRIVATE wringer_options sim_library)
target_compile_options(logged_store PRIVATE -Og -g0)
set(code_test python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/wrong_passes_code_test.py
              $<TARGET_FILE:wringer> ${PROJECT_SOURCE_DIR})
wringer_add_test(NAME sim_wrong_passes_library_test COMMAND ${code_test} $<TARGET_FILE:logged_store> --jobs 1)
wringer_add_test(NAME sim_wrong_passes_programs_test COMMAND with_guests ${code_test} programs --jobs 1)
set_tests_properties(sim_wrong_passes_library_test sim_wrong_passes_programs_test
                     PROPERTIES LABELS sim SKIP_RETURN_CODE 77)

set(claims python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/claims_test.py $<TARGET_FILE:wringer> ${PROJECT_SOURCE_DIR})
wringer_add_test(NAME sim_claims_kv_test COMMAND ${claims} kv --failures 3)
wringer_add_test(NAME sim_claims_library_test COMMAND ${claims} $<TARGET_FILE:logged_store> --failures 3)
set_tests_properties(sim_claims_kv_test sim_claims_library_test PROPERTIES LABELS sim)
foreach(system programs maelstrom)
  wringer_add_test(NAME sim_claims_${system}_test COMMAND with_guests ${claims} ${system})
  set_tests_properties(sim_claims_${system}_test PROPERTIES LABELS sim SKIP_RETURN_CODE 77)
endforeach()

set(contract python3 ${CMAKE_CURRENT_SOURCE_DIR}/contract_test.py)
wringer_add_test(NAME sim_contract_kv_test COMMAND ${contract} $<TARGET_FILE:wringer> kv)
wringer_add_test(NAME sim_contract_library_test COMMAND ${contract} $<TARGET_FILE:broken_store> library)
set_tests_properties(sim_contract_kv_test sim_contract_library_test PROPERTIES LABELS sim)
foreach(system programs maelstrom)
  wringer_add_test(NAME sim_contract_${system}_test COMMAND with_guests ${contract} $<TARGET_FILE:wringer> ${system})
  set_tests_properties(sim_contract_${system}_test PROPERTIES LABELS sim SKIP_RETURN_CODE 77)
endforeach()
