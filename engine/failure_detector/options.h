// Options of a failure detector, which reports nodes that seem to be down.
// detector.h describes the kinds.
#ifndef WR_ENGINE_FAILURE_DETECTOR_OPTIONS_H_
#define WR_ENGINE_FAILURE_DETECTOR_OPTIONS_H_

#include <cstdint>
#include <vector>

#include "engine/base/types.h"

namespace wringer::failure_detector {

enum class DetectorKind : std::uint8_t {
  kNone,  // only the timeouts of the replication model
  kTimeout,
  kPhi,
  kSwim
};

struct DetectorOptions {
  DetectorKind kind = DetectorKind::kNone;
  // Time between heartbeats; for kSwim, the time between two pings.
  Nanos interval = 50 * kMillisecond;
  // For kTimeout: how long a member may be silent before it is reported as
  // down. For kSwim: how long a suspected member has to refute the suspicion.
  Nanos timeout = 500 * kMillisecond;
  // For kPhi: a member is reported as down when the probability that a
  // heartbeat comes this late has fallen to 10^-phi.
  std::uint32_t phi = 8;
  std::uint32_t indirect = 2;  // swim: how many other members are asked to ping
  // The code that creates the node sets the fields below; scenarios do not.
  NodeId self{};
  std::vector<NodeId> members{};  // ascending, including self
  std::uint64_t random_key = 0;   // key of this node's random numbers
  bool operator==(const DetectorOptions&) const = default;
};

}  // namespace wringer::failure_detector

#endif  // WR_ENGINE_FAILURE_DETECTOR_OPTIONS_H_
