#include "sim/systems/kv/swarm/features.h"

#include <algorithm>
#include <vector>

#include "engine/replica/contract/options.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/scenario/schema.h"
#include "sim/systems/kv/swarm/draws.h"

namespace wringer::sim {
namespace swarm {
namespace {

bool AnyModel(const DesignFacts&) { return true; }
bool HasLog(const DesignFacts& facts) { return facts.has_log; }
bool HasGroups(const DesignFacts& facts) { return facts.supports_sharding; }
bool ChangesLeader(const DesignFacts& facts) { return facts.leader_changes; }
bool ElectsLeader(const DesignFacts& facts) { return facts.has_elections; }
bool AppointsPrimary(const DesignFacts& facts) {
  return facts.leader_changes && !facts.has_elections;
}
bool IsLeaderless(const DesignFacts& facts) { return !facts.has_leader; }
bool ToleratesNodeFailure(const DesignFacts& facts) {
  return ChangesLeader(facts) || IsLeaderless(facts);
}

bool RunsInServer(const DesignFacts& facts) { return facts.deployable; }

Draw OptionsDraw(std::uint64_t seed) {
  return Draw(seed, SwarmGroup::kFeature, 1);
}

void SyncWal(Scenario* s) {
  if (!SyncsBeforeAck(Kv(*s).wal)) Kv(*s).wal.sync = SyncPolicy::kGroup;
}

void UseOneGroup(Scenario* s) { Kv(s->cluster).groups = 1; }

void KeepDrawnOptions(std::uint64_t, Scenario*) {}

void UseShards(std::uint64_t seed, Scenario* s) {
  DrawGroups(seed, /*percent=*/100, &s->cluster);
  SyncWal(s);
}

void UseBalancer(std::uint64_t seed, Scenario* s) {
  UseShards(seed, s);
  Kv(s->cluster).balancer.on = true;
}

void UseTransactions(std::uint64_t seed, Scenario* s) {
  DrawTransactions(seed, /*percent=*/100, &s->workload);
  s->workload.through = ClientPath::kLibrary;
}

void UseCrossGroupTransactions(std::uint64_t seed, Scenario* s) {
  UseShards(seed, s);
  UseTransactions(seed, s);
}

void UseSnapshotIsolation(std::uint64_t seed, Scenario* s) {
  UseTransactions(seed, s);
  SyncWal(s);
  s->workload.levels = {
      .read = {}, .write = {}, .isolation = txn::Isolation::kSnapshot};
}

void UseExpiry(std::uint64_t seed, Scenario* s) {
  UseTransactions(seed, s);
  s->workload.ttl =
      Nanos(OptionsDraw(seed).PowerOfTwoMultiple(4, 1024)) * kMillisecond;
}

// Keys are often deleted, and clients expect them to stay absent.
void UsePurge(std::uint64_t seed, Scenario* s) {
  Draw draw = OptionsDraw(seed);
  if (draw.PercentChance(50)) UseShards(seed, s);
  DrawPurge(seed, /*percent=*/100, &s->cluster);
  s->workload.mix.del = draw.CountBetween(30, 90);
  s->workload.mix.cas = draw.CountBetween(10, 40);
  s->workload.keys.count = draw.PowerOfTwoMultiple(16, 128);
}

// Only the replication model is drawn.
void UseServerSettings(std::uint64_t, Scenario* s) {
  const ReplicationModel model = Kv(*s).replication.model;
  UseServerDefaults(s);
  Kv(*s).replication.model = model;
}

void UseIndex(std::uint64_t seed, Scenario* s) {
  s->workload.records = true;
  s->workload.through = ClientPath::kLibrary;
  DrawIndex(seed, /*percent=*/100, &s->workload);
}

void UseSets(std::uint64_t, Scenario* s) {
  Kv(*s).replication.quorum.scope = QuorumScope::kRegion;
  Kv(*s).replication.quorum.versions = VersionScheme::kMergeCrdts;
  s->workload.through = ClientPath::kLibrary;
  s->workload.mix.put = 80;  // the design adds half as many merges
}

void UseSiblings(std::uint64_t, Scenario* s) {
  Kv(*s).replication.quorum.versions = VersionScheme::kKeepSiblings;
}

void UseWitness(std::uint64_t, Scenario* s) {
  UseOneGroup(s);
  Kv(*s).replication.raft.witness = true;
}

void UseFencing(Scenario* s) {
  Kv(*s).replication.primary_backup.failover = FailoverRule::kFenced;
}

void UseChain(std::uint64_t seed, Scenario* s) {
  UseFencing(s);
  Kv(*s).replication.primary_backup.ship = OptionsDraw(seed).PercentChance(50)
                                               ? ShipTopology::kChain
                                               : ShipTopology::kCraq;
}

void UseConfigGroup(std::uint64_t, Scenario* s) {
  UseFencing(s);
  s->cluster.config_service = ConfigServiceKind::kRaft;
}

void UseLeases(std::uint64_t, Scenario* s) {
  UseFencing(s);
  SyncWal(s);
  s->workload.levels.read = {.kind = ReadLevelSpec::Kind::kLease};
}

// Much old data that requests rarely read.
void UseScrub(std::uint64_t seed, Scenario* s) {
  Draw draw = OptionsDraw(seed);
  SyncWal(s);
  Kv(*s).storage.engine = "lsm";
  Kv(*s).storage.scrub = draw.PowerOfTwoMultiple(4 * kMiB, 32 * kMiB);
  s->workload.preload = true;
  s->workload.keys.count = draw.CountBetween(64, 199);
  s->workload.mix = {.get = 50, .put = 1};
  s->workload.index_at = 0;
  s->workload.pace = {.think_time = {50 * kMillisecond, 300 * kMillisecond}};
}

// A design that goes on when one node fails.
void UseFaultTolerantDesign(std::uint64_t seed, Scenario* s) {
  UseFencing(s);
  if (OptionsDraw(seed).PercentChance(80)) {
    Kv(*s).replication.primary_backup.degrade = DegradeRule::kShrink;
  }
  WriteLevelSpec& write = s->workload.levels.write;
  if (write.kind == WriteLevelSpec::Kind::kAll) write = {};
  Kv(*s).replication.quorum.scope = QuorumScope::kAll;
}

void UseUpgrade(std::uint64_t seed, Scenario* s) {
  UseFaultTolerantDesign(seed, s);
  Kv(s->cluster).upgrade = true;
}

// Two groups without a common node, and clients that commit all the time.
void UseSeparateGroups(std::uint64_t seed, Scenario* s) {
  UseCrossGroupTransactions(seed, s);
  Kv(s->cluster).groups = 2;
  Kv(s->cluster).copies = 3;
  s->cluster.nodes = 6;
  Kv(s->cluster).shards = 0;
  Kv(s->cluster).balancer = {};
  s->workload.clients = 8;
  s->workload.accounts = 16;
  s->workload.mix.transfer = 100;
  s->workload.timeout = 250 * kMillisecond;  // nodes use it too
}

// An index that takes several steps to build.
void UseLargeIndex(std::uint64_t seed, Scenario* s) {
  UseIndex(seed, s);
  UseOneGroup(s);
  s->workload.keys.count = OptionsDraw(seed).CountBetween(600, 1100);
  s->workload.values = {16, 64};
  s->workload.preload = true;
  s->workload.retries = std::min(s->workload.retries, 2u);
}

// A primary that waits for all backups, and whose syncs take some time.
void UseStrictPrimary(std::uint64_t, Scenario* s) {
  UseFencing(s);
  SyncWal(s);
  PrimaryBackupOptions& pb = Kv(*s).replication.primary_backup;
  pb.ack = AckRule::kSync;
  pb.degrade = DegradeRule::kBlock;
  pb.ship = ShipTopology::kStar;
  s->disk.device = DiskDevice::kSataSsd;
  s->workload.clients = 8;
  s->workload.mix.put = 80;
  s->workload.levels.write = {};
}

// The longest lease, in a cluster whose halves need the same node.
void UseLongestLease(std::uint64_t seed, Scenario* s) {
  UseLeases(seed, s);
  UseOneGroup(s);
  s->cluster.nodes = OptionsDraw(seed).PercentChance(70) ? 3 : 5;
  RaftOptions& raft = Kv(*s).replication.raft;
  raft.lease = raft.election.low;  // Reconcile leaves room for clock drift
  raft.election.high = raft.election.low * 3 / 2;
  raft.witness = false;
}

// Checkpoints soon replace the beginning of the log.
void UseShortLog(std::uint64_t seed, Scenario* s) {
  Draw draw = OptionsDraw(seed);
  SyncWal(s);
  Kv(*s).storage.memory.checkpoint_every = 4 * kKiB;
  Kv(*s).replication.keep_log = 0;
  Kv(*s).replication.raft.snapshot_every = draw.CountBetween(10, 100);
  Kv(*s).replication.raft.keep_entries = draw.CountBetween(0, 50);
  s->workload.mix.put = 80;
}

// clang-format off
constexpr Feature kFeatures[] = {
    {"mixed",                  33, AnyModel,      KeepDrawnOptions},
    {"rejected-data",           2, AnyModel,      UseShortLog,       StageRejectedData},
    {"purge",                   3, HasLog,        UsePurge},
    {"server-defaults",         2, RunsInServer,  UseServerSettings},
    {"shards",                  2, HasGroups,     UseShards,         StageShardMoves},
    {"balancer",                2, HasGroups,     UseBalancer},
    {"cross-group",             3, HasGroups,     UseCrossGroupTransactions},
    {"snapshot-isolation",      3, HasLog,        UseSnapshotIsolation},
    {"expiry",                  2, HasLog,        UseExpiry},
    {"indexes",                 2, ElectsLeader,        UseIndex},
    {"sets",                    3, IsLeaderless,  UseSets},
    {"siblings",                2, IsLeaderless,  UseSiblings},
    {"witness",                 2, ElectsLeader,        UseWitness},
    {"chains",                  2, AppointsPrimary,      UseChain},
    {"config-group",            2, AppointsPrimary,      UseConfigGroup},
    {"leases",                  3, ChangesLeader, UseLeases},
    {"scrub",                   4, ToleratesNodeFailure,   UseScrub,          StageBitRotForScrub},
    {"old-epoch",               2, AppointsPrimary,      UseStrictPrimary,  StageOldEpoch},
    {"restart-under-lease",     2, ElectsLeader,        UseLongestLease,   StageRestartUnderLease},
    {"late-answers",            2, ElectsLeader,        KeepDrawnOptions,       StageLateResponses},
    {"late-parts",              2, HasGroups,     UseSeparateGroups, StageLateTxnMessages},
    {"abandoned-transactions",  2, HasGroups,     UseSeparateGroups, StageAbandonedTransactions},
    {"abandoned-index",         2, ElectsLeader,        UseLargeIndex,     StageAbandonedIndex},
    {"long-fault",             11, ToleratesNodeFailure,   UseFaultTolerantDesign,      StageLongFault},
    {"lost-successor",          2, ElectsLeader,        UseFaultTolerantDesign,      StageLostSuccessor},
    {"slow-upgrade",            3, ChangesLeader, UseUpgrade,        StageSlowUpgrade},
};
// clang-format on

}  // namespace
}  // namespace swarm

absl::Span<const Feature> AllFeatures() { return swarm::kFeatures; }

const Feature* FindFeature(Slice name) {
  for (const Feature& feature : AllFeatures()) {
    if (feature.name == name) return &feature;
  }
  return nullptr;
}

const Feature& DrawFeature(std::uint64_t seed,
                           std::optional<ReplicationModel> model) {
  std::vector<const Feature*> lots;
  for (const Feature& feature : AllFeatures()) {
    if (model && !feature.is_supported_by(DesignOf(*model).facts())) continue;
    lots.insert(lots.end(), feature.weight, &feature);
  }
  swarm::Draw draw(seed, SwarmGroup::kFeature);
  return *lots[draw.CountBetween(0, std::uint32_t(lots.size() - 1))];
}

}  // namespace wringer::sim
