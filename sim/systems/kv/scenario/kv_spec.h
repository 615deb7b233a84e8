// What our database adds to a scenario: groups, storage, WAL, replication.
// `compare` varies it while the world (world_spec.h) stays the same.
//
// Storage, WAL and replication are in engine/design/design.h, because real
// nodes have the same settings.
#ifndef WR_SIM_SYSTEMS_KV_SCENARIO_KV_SPEC_H_
#define WR_SIM_SYSTEMS_KV_SCENARIO_KV_SPEC_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/types.h"
#include "engine/design/design.h"
#include "engine/server/deploy/deployment_spec.h"
#include "engine/shard/options.h"
#include "engine/shard/placement.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

using deploy::DeploymentSpec;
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
using replication::ShipTopology;
using replication::UsesConfigService;
using replication::VersionScheme;
using replication::Visibility;
using storage::lsm::Compaction;
using storage::lsm::Compression;
using storage::sqlite::JournalMode;
using storage::sqlite::Synchronous;
using wal::SyncPolicy;
using wal::SyncsBeforeAck;
using wal::WalOptions;

struct KvCluster {
  // The number of data groups. With 1, every node has a replica of all data.
  std::uint32_t groups = 1;
  std::uint32_t copies = 3;  // replicas per group, if groups > 1
  // The initial number of shards, assigned to the groups round-robin. 0: one
  // for each group.
  std::uint32_t shards = 0;
  shard::Placement placement = shard::Placement::kRange;
  shard::BalancerOptions balancer;
  std::uint32_t sessions = 10'000;  // client sessions that a replica keeps
  // All nodes begin with the previous version of the program. Each node runs
  // the new version after its next restart.
  bool upgrade = false;
  // With a log: the leader purges tombstones of this age. 0: it purges none
  // until the history is complete.
  Nanos keep_tombstones = 0;
  bool server_tuning = false;  // see replica::TuneForServer
  bool operator==(const KvCluster&) const = default;
};

struct KvSpec {
  StorageSpec storage;
  WalOptions wal = DefaultWal();
  ReplicationSpec replication;
  OverloadSpec overload;
  std::optional<DeploymentSpec> deployment;
  bool operator==(const KvSpec&) const = default;
};

// REQUIRES: it is a scenario of our database. A default-constructed Scenario is
// one: synchronous primary-backup over the memory engine.
inline const KvSpec& Kv(const Scenario& s) {
  return s.system_data.As<KvSpec>();
}
inline KvSpec& Kv(Scenario& s) { return s.system_data.As<KvSpec>(); }
inline const KvCluster& Kv(const ClusterSpec& c) {
  return c.system_data.As<KvCluster>();
}
inline KvCluster& Kv(ClusterSpec& c) { return c.system_data.As<KvCluster>(); }

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_SCENARIO_KV_SPEC_H_
