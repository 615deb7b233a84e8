#include "engine/design/engine_cost.h"

namespace wringer::settings {

EngineCost CostOf(const StorageSpec& storage) {
  if (storage.engine == "sqlite") {
    return {.per_operation = 90 * kMicrosecond,
            .per_scanned_key = 6 * kMicrosecond};
  }
  if (storage.engine == "lsm" &&
      storage.lsm.compression == storage::lsm::Compression::kZstd) {
    return {.per_byte = 40, .per_scanned_key = 6 * kMicrosecond};
  }
  return {};
}

}  // namespace wringer::settings
