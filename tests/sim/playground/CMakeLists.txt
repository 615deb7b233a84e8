# The program of the playground, compiled for this machine. scripts/playground
# --test tries it as WebAssembly.
wringer_add_test(NAME sim_playground_test
                 COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/native_test.py
                         $<TARGET_FILE:playground_program> $<TARGET_FILE:wringer>)
set_tests_properties(sim_playground_test PROPERTIES LABELS sim)
