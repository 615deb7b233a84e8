wringer_test(
  reports_test
  SOURCES
    checks_test.cc
    compare_test.cc
    curves_test.cc
    export_test.cc
    history_test.cc
    import_test.cc
    junit_test.cc
    own_transactions_test.cc
    page_test.cc
    scans_test.cc
    stale_or_lost_test.cc stats_test.cc
    transactions_test.cc
    what_was_judged_test.cc
  DEPS reports_check reports_compare reports_render reports_stats
       reports_transactions)
wringer_test(
  reports_exchanges_test
  SOURCES exchanges_test.cc user_model_test.cc
  DEPS reports_exchanges)
wringer_test(
  reports_property_test
  SOURCES
    foreign_histories_test.cc
    linearizable_property_test.cc
    metamorphic_test.cc
    search_property_test.cc
    sessions_property_test.cc
    txn_property_test.cc
  DEPS reports_check reports_transactions
  LABEL property)
wringer_test(
  reports_judged_histories_test
  SOURCES elle_cases_test.cc judged_histories_test.cc
  DEPS reports_check reports_transactions
  LABEL data)
# Two cases read histories that are not in the repository. Each is a test of its
# own, so that ctest can report it as skipped without hiding another's failure.
wringer_split_test(reports_judged_histories_test reports_knossos_files_test
                   ReferenceHistories.VerdictsMatchThePublishedResults)
wringer_split_test(reports_judged_histories_test reports_elle_files_test
                   ElleCases.ExampleHistoriesGetTheSameVerdictAsInElle)
set_tests_properties(reports_knossos_files_test reports_elle_files_test
                     PROPERTIES SKIP_REGULAR_EXPRESSION "SKIPPED: ")
wringer_test(
  reports_render_test
  SOURCES render_test.cc
  DEPS reports_render
  LABEL golden)
add_executable(reports_sample_page EXCLUDE_FROM_ALL viewer/sample_page.cc)
target_link_libraries(reports_sample_page PRIVATE wringer_options reports_render)
