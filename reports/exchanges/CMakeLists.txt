add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  reports_exchanges
  SOURCES
    check_exchanges.cc
    jepsen_checks.cc
    lock_check.cc log_check.cc queue_check.cc refusal_check.cc
    proof.cc
    set_check.cc
    value_checks.cc
  HEADERS
    workload_checks.h
  DEPS
    reports_check
    reports_history
    reports_report
    reports_transactions)
