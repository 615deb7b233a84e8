// What a storage engine costs in a simulated run: real CPU time, fitted to
// sweeps, and an estimate of its syncs. The swarm gives an expensive engine
// less load.
#ifndef WR_ENGINE_DESIGN_ENGINE_COST_H_
#define WR_ENGINE_DESIGN_ENGINE_COST_H_

#include <cstdint>

#include "engine/design/design.h"

namespace wringer::settings {

struct EngineCost {
  Nanos per_operation = 15 * kMicrosecond;  // on each replica
  Nanos per_byte = 8;                       // of its value
  Nanos per_scanned_key = 1 * kMicrosecond;
  // The size of the write buffer; 0 if writes never wait for its flush.
  std::uint64_t buffer_bytes = 0;
  int syncs_per_flush = 0;  // with the compactions that follow
};

EngineCost CostOf(const StorageSpec& storage);

}  // namespace wringer::settings

#endif  // WR_ENGINE_DESIGN_ENGINE_COST_H_
