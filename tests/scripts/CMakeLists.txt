# The entry points, tried against a machine made of shims, and what they build
# with.
set(built_commit_words ${CMAKE_BINARY_DIR})
foreach(name entry_points digest_matrix built_commit bug_benchmark skipped_tests required_tools
             test_times)
  wringer_add_test(NAME scripts.${name}
                   COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py
                           ${${name}_words} -v)
  set_tests_properties(
    scripts.${name} PROPERTIES LABELS unit
                               ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
endforeach()
