// The nodes of a scenario.
#ifndef WR_SIM_SCENARIO_CLUSTER_SPEC_H_
#define WR_SIM_SCENARIO_CLUSTER_SPEC_H_

#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/types.h"
#include "sim/scenario/system_data.h"

namespace wringer::sim {

// A config service runs beside the nodes, and tells them which of them leads.
enum class ConfigServiceKind : std::uint8_t {
  kNone,      // no epochs are granted
  kScripted,  // a service outside the cluster that never fails
  kRaft,      // a Raft group m1..mN that faults can hit
};

struct Zone {
  std::string name;
  std::vector<NodeId> nodes;
  bool operator==(const Zone&) const = default;
};

struct ClusterSpec {
  std::uint32_t nodes = 3;  // named n1 .. nN
  std::vector<Zone> zones;  // sorted by name; no node is in two
  ConfigServiceKind config_service = ConfigServiceKind::kScripted;
  std::uint32_t config_nodes = 3;  // members m1 .. mN of a raft config service
  // A supervisor restarts a halted node after this delay; 0: never.
  Nanos restart_halted = 1 * kSecond;
  SystemData system_data;  // the keys that the system adds to [cluster]
  bool operator==(const ClusterSpec&) const = default;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SCENARIO_CLUSTER_SPEC_H_
