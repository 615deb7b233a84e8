// Translates a scenario into the options of engine and simulator.
//
// Values that scenarios cannot set (directories, cluster id) are constants
// here.
#ifndef WR_SIM_SYSTEMS_KV_CLUSTER_TRANSLATE_H_
#define WR_SIM_SYSTEMS_KV_CLUSTER_TRANSLATE_H_

#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/client/options.h"
#include "engine/client/sharded_client.h"
#include "engine/config_service/config_service.h"
#include "engine/replica/contract/options.h"
#include "engine/replication/replicator.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/scenario.h"
#include "sim/systems/kv/oracle/leaderless/store_mirror.h"
#include "sim/systems/kv/oracle/oracle_guarantees.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/world/disk/sim_disk.h"
#include "sim/world/machine/world_setup.h"
#include "sim/world/net/sim_network.h"

namespace wringer::sim {

// Where a node keeps its files. If there are several groups, these directories
// are below one directory per group: "/g2/log".
inline constexpr char kLogDirectory[] = "/log";
inline constexpr char kDataDirectory[] = "/data";

// The groups that store user data, with their replicas. Each group takes the
// next nodes in an order that alternates between the zones. Never empty.
std::vector<client::GroupNodes> GroupsOf(const Scenario& scenario);
// Group 1, which holds the directory of shards. REQUIRES: there are several
// groups.
client::GroupNodes DirectoryGroupOf(const Scenario& scenario);
// Returns the initial shard table, in which all shards have about the same
// number of keys or slots.
shard::Table InitialShardTable(const Scenario& scenario);
// The keys of the shards that `group` owns.
std::vector<shard::KeyRange> KeyRangesOf(const shard::Table& table,
                                         GroupId group);
// True if a message may arrive twice in the scenario's network or under the
// faults in `plan`. Only the faults that were really drawn count, so that a run
// and its resolved scenario behave the same.
bool LinksMayDuplicate(const Scenario& scenario,
                       const std::vector<FaultSpec>& plan);
// Whether this scenario has a config service.
bool HasConfigService(const Scenario& scenario);

// The options for node `self`. `bootstrap` is true if its group starts for the
// first time, so that an empty disk does not mean lost data.
replica::ReplicaOptions NodeOptionsOf(const Scenario& scenario, NodeId self,
                                      bool bootstrap, std::uint64_t seed);
// The options for a replica of `group` on `self`, which may be a member of the
// group or join it later. Does not set the group's initial keys.
replica::ReplicaOptions NodeOptionsOf(const Scenario& scenario, NodeId self,
                                      bool bootstrap, std::uint64_t seed,
                                      const client::GroupNodes& group);
// Returns the capabilities of the scenario's replication model, or
// kInvalidArgument if there is no such model.
absl::StatusOr<replication::Capabilities> CapabilitiesOf(
    const Scenario& scenario);

config_service::ConfigServiceOptions ConfigServiceOptionsOf(
    const Scenario& scenario);
client::ClientOptions ClientOptionsOf(
    const Scenario& scenario, const replication::Capabilities& capabilities);
wire::WriteLevel WriteLevelOf(const Scenario& scenario,
                              const replication::Capabilities& capabilities);
wire::ReadLevel ReadLevelOf(const Scenario& scenario);

// Returns a function that gives the owners of a key. REQUIRES: the model is
// quorum.
StoreMirror::OwnersOf OwnersOf(const Scenario& scenario);
// The guarantees of this design that the oracles check.
OracleGuarantees OracleGuaranteesOf(const Scenario& scenario);

// `extra_clients`: the number of clients that are not part of the workload.
NetworkOptions NetworkOptionsOf(const Scenario& scenario,
                                std::uint32_t extra_clients);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_CLUSTER_TRANSLATE_H_
