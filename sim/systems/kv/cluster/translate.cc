#include "sim/systems/kv/cluster/translate.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "engine/base/status_macros.h"
#include "engine/replication/factory.h"
#include "engine/replication/quorum/ring.h"
#include "engine/server/gateway/request.h"
#include "engine/shard/directory.h"
#include "sim/scenario/names.h"
#include "sim/systems/kv/design/common.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/workload/edge_cases.h"

namespace wringer::sim {
namespace {

constexpr std::uint64_t kClusterId = 1;

failure_detector::DetectorOptions DetectorOptionsOf(const Scenario& scenario,
                                                    NodeId self,
                                                    std::uint64_t seed) {
  if (!RunsDetector(scenario)) return {};
  failure_detector::DetectorOptions options = Kv(scenario).replication.detector;
  options.self = self;
  options.members = ReplicasOf(scenario);
  options.random_key = RandomKey(seed, PurposeId("detector"), self.value());
  return options;
}

replication::ReplicationOptions ReplicationOptionsOf(const Scenario& scenario) {
  replication::ReplicationOptions options;
  const ReplicationSpec& spec = Kv(scenario).replication;
  options.model = std::string(NameOf(spec.model));
  options.members = ReplicasOf(scenario);
  options.self = options.members.front();
  options.primary_backup = spec.primary_backup;
  options.raft = spec.raft;
  options.quorum = spec.quorum;
  options.durable_level = SyncsBeforeAck(Kv(scenario).wal)
                              ? wire::WriteLevelKind::kLocal
                              : wire::WriteLevelKind::kOs;
  DesignOf(scenario).Configure(scenario, &options);
  return options;
}

}  // namespace

bool LinksMayDuplicate(const Scenario& scenario,
                       const std::vector<FaultSpec>& plan) {
  if (scenario.network.quality.duplicate > 0) return true;
  for (const LinkSpec& link : scenario.network.links) {
    if (link.duplicate.value_or(0) > 0) return true;
  }
  return absl::c_any_of(plan, [](const FaultSpec& fault) {
    return fault.kind == FaultKind::kLink && fault.link.duplicate > 0;
  });
}

namespace {

// Takes one node from each zone in turn (a1 b1 c1 a2 b2 ... for zones a, b, c),
// then the nodes without a zone.
std::vector<NodeId> NodesInterleavedByZone(const Scenario& scenario) {
  const std::vector<NodeId> all = ReplicasOf(scenario);
  std::vector<NodeId> order;
  for (std::size_t i = 0; i < all.size(); ++i) {
    for (const Zone& zone : scenario.cluster.zones) {
      if (i < zone.nodes.size()) order.push_back(zone.nodes[i]);
    }
  }
  for (const NodeId node : all) {
    if (!absl::c_linear_search(order, node)) {
      order.push_back(node);
    }
  }
  return order;
}

// Splits the hash slots, or the workload's keys, into `shards` equal parts.
// Returns where each part begins, as a routing key (engine/shard/placement.h).
std::vector<std::string> FirstKeys(const Scenario& scenario,
                                   std::uint32_t shards) {
  std::vector<std::string> first;
  if (Kv(scenario.cluster).placement == shard::Placement::kHash) {
    for (std::uint32_t i = 0; i < shards; ++i) {
      first.push_back(shard::FirstOfSlot(i * shard::kSlots / shards));
    }
    return first;
  }
  const std::uint64_t count = scenario.workload.keys.count;
  std::vector<std::string> keys;
  for (std::uint64_t i = 0; i < count; ++i) {
    keys.push_back(NameOfKey(scenario.workload, shard::Placement::kRange, i));
    std::string& key = keys.back();
    if (key.size() > shard::kMaxFirstKeyBytes) key.resize(key.size() / 2);
  }
  absl::c_sort(keys);
  for (std::uint32_t i = 0; i < shards; ++i) {
    first.push_back(keys[i * count / shards]);
  }
  return first;
}

}  // namespace

std::vector<client::GroupNodes> GroupsOf(const Scenario& scenario) {
  const ClusterSpec& cluster = scenario.cluster;
  if (Kv(cluster).groups == 1) return {{kFirstDataGroup, ReplicasOf(scenario)}};
  const std::vector<NodeId> order = NodesInterleavedByZone(scenario);
  std::vector<client::GroupNodes> groups;
  for (std::uint32_t i = 0; i < Kv(cluster).groups; ++i) {
    client::GroupNodes group{GroupId(kFirstDataGroup.value() + i), {}};
    const std::size_t first = i * order.size() / Kv(cluster).groups;
    for (std::uint32_t copy = 0; copy < Kv(cluster).copies; ++copy) {
      group.nodes.push_back(order[(first + copy) % order.size()]);
    }
    absl::c_sort(group.nodes);
    groups.push_back(std::move(group));
  }
  return groups;
}

client::GroupNodes DirectoryGroupOf(const Scenario& scenario) {
  std::vector<NodeId> nodes = NodesInterleavedByZone(scenario);
  nodes.resize(
      std::min<std::size_t>(Kv(scenario.cluster).copies, nodes.size()));
  absl::c_sort(nodes);
  return {kClusterGroup, std::move(nodes)};
}

shard::Table InitialShardTable(const Scenario& scenario) {
  const ClusterSpec& cluster = scenario.cluster;
  const std::uint32_t groups = Kv(cluster).groups;
  if (groups == 1) return {};
  const std::uint32_t shards =
      Kv(cluster).shards == 0 ? groups : Kv(cluster).shards;
  const std::vector<std::string> first = FirstKeys(scenario, shards);
  std::vector<shard::Row> rows(shards);
  for (std::uint32_t i = 0; i < shards; ++i) {
    rows[i].group = GroupId(kFirstDataGroup.value() + i % groups);
    if (i == 0) continue;
    rows[i].keys.begin = rows[i - 1].keys.end = first[i];
  }
  return *shard::Table::FromRows(std::move(rows), Kv(cluster).placement);
}

std::vector<shard::KeyRange> KeyRangesOf(const shard::Table& table,
                                         GroupId group) {
  std::vector<shard::KeyRange> keys;
  for (const shard::Row& row : table.rows()) {
    if (row.group == group) keys.push_back(row.keys);
  }
  return keys;
}

bool HasConfigService(const Scenario& scenario) {
  return scenario.cluster.config_service != ConfigServiceKind::kNone &&
         DesignOf(scenario).UsesConfigEpochs(scenario);
}

absl::StatusOr<replication::Capabilities> CapabilitiesOf(
    const Scenario& scenario) {
  return replication::ModelCapabilities(ReplicationOptionsOf(scenario));
}

replica::ReplicaOptions NodeOptionsOf(const Scenario& scenario, NodeId self,
                                      bool bootstrap, std::uint64_t seed) {
  replica::ReplicaOptions options;
  options.cluster = kClusterId;
  options.replication = ReplicationOptionsOf(scenario);
  options.replication.self = self;
  options.replication.region_members = RegionOf(scenario.cluster, self);
  options.replication.bootstrap = bootstrap;
  options.replication.random_key =
      RandomKey(seed, PurposeId("replication"), self.value());
  options.log.directory = kLogDirectory;
  options.log.wal = Kv(scenario).wal;
  options.engine = EngineOptionsOf(Kv(scenario).storage, Kv(scenario).wal);
  options.engine.directory = kDataDirectory;
  // With a replicated log the engine needs no journal of its own.
  options.engine.journal = !DesignOf(scenario).facts().has_log;
  options.scrub_bytes_per_second = Kv(scenario).storage.scrub;
  options.overload_protection = Kv(scenario).overload.protection;
  options.keep_log = Kv(scenario).replication.keep_log;
  options.keep_tombstones = Kv(scenario.cluster).keep_tombstones;
  if (Kv(scenario.cluster).server_tuning) replica::TuneForServer(&options);
  if (Kv(scenario.cluster).upgrade) options.initial_format = kFirstFormat;
  options.checkpoint_bytes = std::max(
      options.checkpoint_bytes, Kv(scenario).storage.memory.checkpoint_every);
  options.checkpoint_entries = DesignOf(scenario).CheckpointEntries(scenario);
  if (IsConfigNode(self)) {
    // A member of the config group is a normal node with another state
    // machine.
    options.group = kClusterGroup;
    options.config_group = ConfigServiceOptionsOf(scenario);
    options.replication.model = "raft";
    options.replication.members = ConfigNodesOf(scenario);
    options.replication.raft.lease_reads = false;
    options.replication.raft.witness = false;
    options.engine.journal = false;
    // The config group always syncs, even if the scenario lets replicas lose
    // data. If it forgot an epoch, it could grant it again to a second primary.
    if (!SyncsBeforeAck(Kv(scenario).wal)) {
      options.log.wal.sync = wal::SyncPolicy::kGroup;
      options.engine.wal = options.log.wal;
    }
  } else {
    options.config_nodes = ConfigNodesOf(scenario);
    options.detector = DetectorOptionsOf(scenario, self, seed);
  }
  options.sessions.max_sessions = Kv(scenario.cluster).sessions;
  options.config_heartbeat = Kv(scenario).replication.primary_backup.heartbeat;
  if (scenario.workload.through == ClientPath::kResp) {
    options.limits.value_bytes = gateway::kMaxBatchBytes;
  }
  options.cpu.per_message = scenario.cpu.message;
  options.cpu.per_kib = scenario.cpu.kib;
  options.cpu.per_apply = scenario.cpu.apply;
  return options;
}

replica::ReplicaOptions NodeOptionsOf(const Scenario& scenario, NodeId self,
                                      bool bootstrap, std::uint64_t seed,
                                      const client::GroupNodes& group) {
  replica::ReplicaOptions options =
      NodeOptionsOf(scenario, self, bootstrap, seed);
  if (Kv(scenario.cluster).groups == 1) return options;
  options.group = group.group;
  options.replication.members = group.nodes;
  options.replication.random_key = RandomKey(
      options.replication.random_key, PurposeId("group"), group.group.value());
  const std::string folder = absl::StrCat("/g", group.group.value());
  options.log.directory = folder + kLogDirectory;
  options.engine.directory = folder + kDataDirectory;
  return options;
}

config_service::ConfigServiceOptions ConfigServiceOptionsOf(
    const Scenario& scenario) {
  const PrimaryBackupOptions& spec = Kv(scenario).replication.primary_backup;
  config_service::ConfigServiceOptions options;
  options.members = ReplicasOf(scenario);
  options.first_primary = spec.primary;
  options.failover_after = FailoverTimeoutOf(scenario).duration;
  options.requires_all_acks = spec.ack == AckRule::kSync;
  options.required_backup_acks = spec.ack == AckRule::kSemiSync ? spec.k : 0;
  options.acks_before_sync = !OracleGuaranteesOf(scenario).synced ||
                             spec.acked_by == AckedBy::kRemoteWrite;
  options.automatic_failover = spec.failover == FailoverRule::kFenced;
  options.lease = UsesLeaseReads(scenario) ? spec.lease : 0;
  options.shared_leases = replication::IsChain(spec.ship);
  options.heartbeat = spec.heartbeat;
  const DetectorOptions& detector = Kv(scenario).replication.detector;
  if (detector.kind == DetectorKind::kPhi) options.phi = detector.phi;
  return options;
}

client::ClientOptions ClientOptionsOf(
    const Scenario& scenario, const replication::Capabilities& capabilities) {
  const WorkloadSpec& spec = scenario.workload;
  client::ClientOptions options;
  options.cluster = kClusterId;
  options.nodes = ReplicasOf(scenario);
  options.read_routing =
      spec.route == ClientRoute::kLeader   ? client::ReadRouting::kLeader
      : spec.route == ClientRoute::kSticky ? client::ReadRouting::kHomeNode
                                           : client::ReadRouting::kRandomNode;
  options.leaderless = !capabilities.has_leader;
  options.lease_reader = capabilities.lease_reader;
  options.uses_sessions = capabilities.has_log;
  // Opening a session is a write. The model's default level is enough for it.
  options.session_open_level = capabilities.default_write_level;
  options.overload_protection = Kv(scenario).overload.protection;
  options.attempt_timeout = spec.timeout;
  options.max_attempts = spec.retries + 1;
  options.deadline = (spec.timeout + spec.backoff.high) *
                     static_cast<Nanos>(options.max_attempts);
  options.backoff_min = std::max<Nanos>(spec.backoff.low, 1);
  options.backoff_max = std::max(spec.backoff.high, options.backoff_min);
  return options;
}

wire::WriteLevel WriteLevelOf(const Scenario& scenario,
                              const replication::Capabilities& capabilities) {
  using From = WriteLevelSpec::Kind;
  using To = wire::WriteLevelKind;
  const WriteLevelSpec& spec = scenario.workload.levels.write;
  switch (spec.kind) {
    case From::kDefault:
      return capabilities.default_write_level;
    case From::kMem:
      return {To::kMem, 0};
    case From::kOs:
      return {To::kOs, 0};
    case From::kLocal:
      return {To::kLocal, 0};
    case From::kCount:
      return {To::kCopies, spec.copies};
    case From::kQuorum:
      return {To::kQuorum, 0};
    case From::kAll:
      return {To::kAll, 0};
    case From::kAny:
      return {To::kAny, 0};
  }
  return capabilities.default_write_level;
}

wire::ReadLevel ReadLevelOf(const Scenario& scenario) {
  using From = ReadLevelSpec::Kind;
  using To = wire::ReadLevelKind;
  const ReadLevelSpec& spec = scenario.workload.levels.read;
  switch (spec.kind) {
    case From::kLocal:
      return {To::kLocal, 0};
    case From::kSession:
      return {To::kSession, 0};
    case From::kBounded:
      return {To::kBounded, spec.staleness};
    case From::kLeader:
      return {To::kLeader, 0};
    case From::kLease:
      return {To::kLease, 0};
    case From::kQuorum:
      return {To::kQuorum, 0};
    case From::kStrong:
      break;
  }
  return {To::kStrong, 0};
}

StoreMirror::OwnersOf OwnersOf(const Scenario& scenario) {
  const std::vector<NodeId> nodes = ReplicasOf(scenario);
  const std::size_t n =
      std::min<std::size_t>(Kv(scenario).replication.quorum.n, nodes.size());
  return [ring = replication::quorum::Ring(nodes, n)](Slice key) {
    return ring.Owners(key);
  };
}

OracleGuarantees OracleGuaranteesOf(const Scenario& scenario) {
  return DesignOf(scenario).GuaranteesForOracles(scenario);
}

NetworkOptions NetworkOptionsOf(const Scenario& scenario,
                                std::uint32_t extra_clients) {
  NetworkOptions options = NetworkOptionsOf(scenario);
  for (const NodeId node : ConfigNodesOf(scenario)) {
    options.servers.push_back(node);
  }
  options.clients += extra_clients;
  return options;
}

}  // namespace wringer::sim
