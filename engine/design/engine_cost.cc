#include "engine/design/engine_cost.h"

namespace wringer::settings {

EngineCost CostOf(const StorageSpec& storage) {
  if (storage.engine == "sqlite") {
    return {.per_operation = 90 * kMicrosecond,
            .per_scanned_key = 6 * kMicrosecond};
  }
  if (storage.engine != "lsm") return {};
  EngineCost cost{.buffer_bytes = storage.lsm.memtable_bytes,
                  .syncs_per_flush = 6};
  if (storage.lsm.compression == storage::lsm::Compression::kZstd) {
    cost.per_byte = 40;
    cost.per_scanned_key = 6 * kMicrosecond;
  }
  return cost;
}

}  // namespace wringer::settings
