// A limit or mode that a replica adopts because of trouble, and must give up
// when the trouble has ended. Each component that has one reports it through a
// method ListDegradedModes, and the simulator checks that none lasts
// (sim/systems/kv/run/healing_monitor.h).
#ifndef WR_ENGINE_BASE_DEGRADED_MODE_H_
#define WR_ENGINE_BASE_DEGRADED_MODE_H_

#include <compare>
#include <cstdint>
#include <vector>

#include "engine/base/types.h"

namespace wringer {

struct DegradedMode {
  enum class Kind : std::uint8_t {
    kPeerDoesNotCount,  // for a failover, or for a majority
    kPeerIsProbed,      // it gets one message at a time
    kAcksWithoutBackups,
    kRefusesToLead,  // because of its disk
    kLimitsOpenRequests,
    kFreesDiskSpace,
    kPostponesWork,  // a checkpoint or compaction is due, and does not run
  };
  Kind kind;
  NodeId peer{};  // for the first two kinds

  auto operator<=>(const DegradedMode&) const = default;
};
using DegradedModes = std::vector<DegradedMode>;

}  // namespace wringer

#endif  // WR_ENGINE_BASE_DEGRADED_MODE_H_
