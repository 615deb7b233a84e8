// The design under test: cluster, storage, WAL, replication. `compare` varies
// it while the world (world_spec.h) stays the same.
//
// Storage, WAL and replication are in engine/design/design.h, because real
// nodes have the same settings.
#ifndef WR_SIM_KV_SCENARIO_KV_SPEC_H_
#define WR_SIM_KV_SCENARIO_KV_SPEC_H_

#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/types.h"
#include "engine/design/design.h"
#include "engine/shard/options.h"
#include "engine/shard/placement.h"
#include "sim/scenario/values.h"

namespace wringer::sim {

using failure_detector::DetectorKind;
using failure_detector::DetectorOptions;
using replication::AckedBy;
using replication::AckRule;
using replication::CorruptEntryRule;
using replication::DegradeRule;
using replication::FailoverRule;
using replication::PrimaryBackupOptions;
using replication::QuorumOptions;
using replication::QuorumScope;
using replication::RaftOptions;
using replication::RepairRule;
using replication::ShipRule;
using replication::TakesEpochs;
using replication::VersionScheme;
using replication::Visibility;
using storage::lsm::Compaction;
using storage::lsm::Compression;
using storage::sqlite::JournalMode;
using storage::sqlite::Synchronous;
using wal::SyncPolicy;
using wal::SyncsBeforeAck;
using wal::WalOptions;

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
  // The number of data groups. With 1, every node has a replica of all data.
  std::uint32_t groups = 1;
  std::uint32_t copies = 3;  // replicas per group, if groups > 1
  // The initial number of shards, assigned to the groups round-robin. 0: one
  // for each group.
  std::uint32_t shards = 0;
  shard::Placement placement = shard::Placement::kRange;
  shard::BalancerOptions balancer;
  ConfigServiceKind config_service = ConfigServiceKind::kScripted;
  std::uint32_t config_nodes = 3;   // members m1 .. mN of a raft config service
  std::uint32_t sessions = 10'000;  // client sessions that a replica keeps
  // A supervisor restarts a halted node after this delay; 0: never.
  Nanos restart_halted = 1 * kSecond;
  // All nodes begin with the previous version of the program. Each node runs
  // the new version after its next restart.
  bool upgrade = false;
  bool operator==(const ClusterSpec&) const = default;
};

}  // namespace wringer::sim

#endif  // WR_SIM_KV_SCENARIO_KV_SPEC_H_
