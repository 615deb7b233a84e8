add_compile_options(${WR_RARE_FLAGS})

wringer_library(
  sim_workloads
  SOURCES call_recorder.cc client_workload.cc collection_client.cc generator.cc list_transaction.cc
          open_loop.cc store_client.cc retrying_client.cc
  HEADERS client.h outcome.h store.h
  DEPS engine_base reports_history sim_harness absl::flat_hash_map absl::statusor
  PRIVATE_DEPS absl::strings)
