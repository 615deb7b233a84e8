// Draws the design of a swarm run: cluster, model, options, storage and WAL.
//
// Thresholds are drawn small, so that checkpoints, new WAL segments and
// snapshots occur many times in a run of a few seconds.
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/swarm/draws.h"

namespace wringer::sim::swarm {
namespace {

// Random streams of SwarmGroup::kReplication. Each model has its own stream, so
// its draws do not affect those of another model.
constexpr std::uint64_t kDetectorStream = 4;
constexpr std::uint64_t kExpiryStream = 100;
constexpr std::uint64_t kKeptLogStream = 101;
// Of SwarmGroup::kCluster.
constexpr std::uint64_t kPurgeStream = 200;
constexpr std::uint64_t kTuningStream = 201;

std::uint64_t StreamOf(ReplicationModel model) {
  const auto number = static_cast<std::uint64_t>(model);
  return number < kDetectorStream ? number : number + 1;
}

// Draws times so short that hints and tombstones expire within the run.
void DrawExpiry(std::uint64_t seed, QuorumOptions* quorum) {
  Draw draw(seed, SwarmGroup::kReplication, kExpiryStream);
  const bool on = draw.PercentChance(60);
  const Nanos ttl = draw.Between(2, 30) * 100 * kMillisecond;
  const Nanos grace = ttl + draw.Between(0, 20) * 100 * kMillisecond;
  if (!on) return;
  quorum->hint_ttl = ttl;
  quorum->gc_grace = grace;
}

void DrawKeptLog(std::uint64_t seed, ReplicationSpec* replication) {
  Draw draw(seed, SwarmGroup::kReplication, kKeptLogStream);
  const std::uint64_t bytes = draw.PowerOfTwoMultiple(1 * kKiB, 256 * kKiB);
  if (draw.PercentChance(15)) replication->keep_log = bytes;
}

void DrawDetector(std::uint64_t seed, DetectorOptions* detector) {
  Draw draw(seed, SwarmGroup::kReplication, kDetectorStream);
  constexpr DetectorKind kKinds[] = {DetectorKind::kNone, DetectorKind::kNone,
                                     DetectorKind::kTimeout, DetectorKind::kPhi,
                                     DetectorKind::kSwim};
  detector->kind = draw.Of(kKinds);
  detector->interval = draw.Between(2, 10) * 10 * kMillisecond;
  detector->timeout = detector->interval * draw.Between(5, 10);
  detector->phi = draw.CountBetween(5, 12);
  detector->indirect = draw.CountBetween(0, 3);
}

// SQLite is drawn rarely, because it takes several times the CPU time of the
// other engines.
void DrawEngine(std::uint64_t seed, StorageSpec* storage) {
  Draw draw(seed, SwarmGroup::kStorage, 1);
  const std::uint32_t draws = draw.CountBetween(1, 100);
  storage->engine = draws <= 38   ? "lsm"
                    : draws <= 72 ? "btree"
                    : draws <= 96 ? "memory"
                                  : "sqlite";
}

void DrawLsm(std::uint64_t seed, storage::lsm::Options* lsm) {
  Draw draw(seed, SwarmGroup::kStorage, 2);
  lsm->memtable_bytes = draw.PowerOfTwoMultiple(1 * kKiB, 16 * kKiB);
  lsm->block_bytes = draw.PowerOfTwoMultiple(128, 4 * kKiB);
  lsm->table_bytes = draw.PowerOfTwoMultiple(1 * kKiB, 32 * kKiB);
  lsm->cache_bytes = draw.PowerOfTwoMultiple(1 * kKiB, 256 * kKiB);
  constexpr std::uint32_t kBits[] = {0, 1, 10, 10};
  lsm->bloom_bits = draw.Of(kBits);
  lsm->compression =
      draw.PercentChance(30) ? Compression::kZstd : Compression::kNone;
  lsm->compaction =
      draw.PercentChance(60) ? Compaction::kLeveled : Compaction::kTiered;
  lsm->level_bytes = draw.PowerOfTwoMultiple(2 * kKiB, 64 * kKiB);
  lsm->level_ratio = draw.CountBetween(2, 10);
  lsm->level0_compact = draw.CountBetween(1, 4);
  lsm->level0_slow = lsm->level0_compact + draw.CountBetween(1, 4);
  lsm->level0_stop = lsm->level0_slow + draw.CountBetween(1, 4);
  lsm->direct_io = draw.PercentChance(25);
  lsm->open_tables = draw.CountBetween(1, 16);
  if (draw.PercentChance(25)) lsm->read_ahead_bytes = 0;
}

void DrawBtree(std::uint64_t seed, storage::btree::Options* btree) {
  Draw draw(seed, SwarmGroup::kStorage, 3);
  btree->page_bytes = draw.PowerOfTwoMultiple(1 * kKiB, 8 * kKiB);
  btree->cache_bytes = draw.PowerOfTwoMultiple(4 * kKiB, 256 * kKiB);
  constexpr std::uint32_t kPages[] = {0, 1, 4, 16, 16};
  btree->vacuum_pages = draw.Of(kPages);
  btree->direct_io = draw.PercentChance(25);
}

// The sync setting is not drawn, because SQLite documents that lower settings
// may lose commits: a deleted journal can come back after a power loss unless
// its directory is synced.
void DrawSqlite(std::uint64_t seed, storage::sqlite::Options* sqlite) {
  Draw draw(seed, SwarmGroup::kStorage, 4);
  sqlite->page_bytes = draw.PowerOfTwoMultiple(512, 8 * kKiB);
  sqlite->cache_bytes = draw.PowerOfTwoMultiple(8 * kKiB, 256 * kKiB);
  constexpr JournalMode kModes[] = {
      JournalMode::kWal, JournalMode::kWal, JournalMode::kDelete,
      JournalMode::kTruncate, JournalMode::kPersist};
  sqlite->journal_mode = draw.Of(kModes);
}

// The scrub rate is high enough to read all files several times in a short run.
void DrawScrub(std::uint64_t seed, StorageSpec* storage) {
  Draw draw(seed, SwarmGroup::kStorage, 5);
  const std::uint64_t rate = draw.PowerOfTwoMultiple(1 * kMiB, 8 * kMiB);
  if (draw.PercentChance(33)) storage->scrub = rate;
}

}  // namespace

void DrawRun(std::uint64_t seed, RunSpec* run) {
  Draw draw(seed, SwarmGroup::kRun);
  run->length = draw.Between(6, 14) * 500 * kMillisecond;
  run->settle = 20 * kSecond;
}

HealedCore DrawCore(std::uint64_t seed) {
  Draw draw(seed, SwarmGroup::kPermanentFailures);
  return draw.PercentChance(40) ? HealedCore::kSmallest : HealedCore::kAll;
}

void DrawCluster(std::uint64_t seed, ClusterSpec* cluster) {
  Draw draw(seed, SwarmGroup::kCluster);
  constexpr std::uint32_t kNodes[] = {3, 3, 3, 4, 5, 5, 5, 6, 7};
  cluster->nodes = draw.Of(kNodes);
  cluster->config_service = draw.PercentChance(60)
                                ? ConfigServiceKind::kScripted
                                : ConfigServiceKind::kRaft;
  cluster->config_nodes = draw.PercentChance(75) ? 3 : 5;
  Draw sessions(seed, SwarmGroup::kCluster, 1);
  const std::uint32_t few = sessions.CountBetween(2, 10);
  if (sessions.PercentChance(10)) Kv(*cluster).sessions = few;
  Kv(*cluster).server_tuning =
      Draw(seed, SwarmGroup::kCluster, kTuningStream).PercentChance(15);
  DrawPurge(seed, /*percent=*/60, cluster);
}

void DrawPurge(std::uint64_t seed, std::uint32_t percent,
               ClusterSpec* cluster) {
  Draw draw(seed, SwarmGroup::kCluster, kPurgeStream);
  const Nanos keep = Nanos(draw.PowerOfTwoMultiple(4, 1024)) * kMillisecond;
  if (draw.PercentChance(percent)) Kv(*cluster).keep_tombstones = keep;
}

// A model is listed several times to give it more weight. Any change of this
// list, even at its end, makes some seeds draw another model.
constexpr ReplicationModel kModels[] = {
    ReplicationModel::kRaft,          ReplicationModel::kRaft,
    ReplicationModel::kRaft,          ReplicationModel::kPrimaryBackup,
    ReplicationModel::kPrimaryBackup, ReplicationModel::kPrimaryBackup,
    ReplicationModel::kQuorum,        ReplicationModel::kQuorum,
    ReplicationModel::kQuorum,        ReplicationModel::kSingle};

ReplicationModel DrawModel(std::uint64_t seed, const Feature& feature) {
  Draw draw(seed, SwarmGroup::kModel);
  while (true) {
    const ReplicationModel model = draw.Of(kModels);
    if (feature.is_supported_by(DesignOf(model).facts())) return model;
  }
}

void DrawReplication(std::uint64_t seed, ReplicationSpec* replication) {
  for (const ReplicationModel model : AllModels()) {
    Draw draw(seed, SwarmGroup::kReplication, StreamOf(model));
    DesignOf(model).DrawOptions(&draw, replication);
  }
  DrawExpiry(seed, &replication->quorum);
  DrawKeptLog(seed, replication);
  DrawDetector(seed, &replication->detector);
}

void DrawStorage(std::uint64_t seed, StorageSpec* storage) {
  Draw draw(seed, SwarmGroup::kStorage);
  storage->memory.checkpoint_every =
      draw.PowerOfTwoMultiple(4 * kKiB, 1 * kMiB);
  DrawEngine(seed, storage);
  DrawLsm(seed, &storage->lsm);
  DrawBtree(seed, &storage->btree);
  DrawSqlite(seed, &storage->sqlite);
  DrawScrub(seed, storage);
}

void DrawWal(std::uint64_t seed, WalOptions* wal) {
  Draw draw(seed, SwarmGroup::kWal);
  constexpr SyncPolicy kSyncs[] = {SyncPolicy::kGroup,    SyncPolicy::kGroup,
                                   SyncPolicy::kGroup,    SyncPolicy::kEvery,
                                   SyncPolicy::kEvery,    SyncPolicy::kEvery,
                                   SyncPolicy::kInterval, SyncPolicy::kNone};
  wal->sync = draw.Of(kSyncs);
  wal->delay = draw.Between(1, 20) * 500 * kMicrosecond;
  wal->segment = draw.PowerOfTwoMultiple(16 * kKiB, 4 * kMiB);
  wal->gather = draw.PercentChance(25);
  if (draw.PercentChance(20))
    wal->prefill = draw.PowerOfTwoMultiple(2 * kKiB, 32 * kKiB);
}

}  // namespace wringer::sim::swarm
