wringer_library(
    engine_shard SOURCES balancer.cc change.cc directory.cc load.cc members.cc mover.cc ownership.cc placement.cc table.cc HEADERS options.h part_size.h DEPS engine_base engine_txn absl::status absl::statusor PRIVATE_DEPS absl::strings)
