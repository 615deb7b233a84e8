// The real CPU time that a storage engine takes in a simulated run, fitted to
// sweeps. The swarm gives an expensive engine less load.
#ifndef WR_ENGINE_DESIGN_ENGINE_COST_H_
#define WR_ENGINE_DESIGN_ENGINE_COST_H_

#include "engine/design/design.h"

namespace wringer::settings {

struct EngineCost {
  Nanos per_operation = 15 * kMicrosecond;  // on each replica
  Nanos per_byte = 8;                       // of its value
  Nanos per_scanned_key = 1 * kMicrosecond;
};

EngineCost CostOf(const StorageSpec& storage);

}  // namespace wringer::settings

#endif  // WR_ENGINE_DESIGN_ENGINE_COST_H_
