// Draws load, consistency levels, network, disks and clocks of a swarm run.
#include <algorithm>

#include "sim/systems/kv/swarm/draws.h"

namespace wringer::sim::swarm {
namespace {

void DrawMix(Draw* draw, MixSpec* mix) {
  mix->get = draw->CountBetween(20, 60);
  mix->put = draw->CountBetween(20, 60);
  const std::uint32_t del = draw->CountBetween(1, 20);
  mix->del = draw->PercentChance(60) ? del : 0;
  const std::uint32_t cas = draw->CountBetween(1, 40);
  mix->cas = draw->PercentChance(50) ? cas : 0;
}

void DrawPace(Draw* draw, PaceSpec* pace) {
  const bool open = draw->PercentChance(20);
  pace->kind = open ? PaceSpec::Kind::kOpen : PaceSpec::Kind::kClosed;
  const Nanos low = draw->Between(0, 5) * kMillisecond;
  const Nanos high = low + draw->Between(1, 15) * kMillisecond;
  const std::uint64_t rate = draw->CountBetween(2, 8) * 50u;
  pace->think_time = open ? NanosRange{0, 0} : NanosRange{low, high};
  if (open) pace->per_second = rate;
}

}  // namespace

void DrawIndex(std::uint64_t seed, std::uint32_t percent,
               WorkloadSpec* workload) {
  Draw draw(seed, SwarmGroup::kWorkload, 3);
  const bool on = draw.PercentChance(percent);
  const Nanos at = draw.Between(1, 20) * 100 * kMillisecond;
  const std::uint32_t scan = draw.CountBetween(5, 20);
  // With many keys, building the index takes several steps
  // (query::kIndexBuildBatch).
  const bool many = draw.PercentChance(40);
  const std::uint32_t keys = draw.CountBetween(600, 1500);
  if (!on || !workload->records) return;
  workload->index_at = at;
  workload->mix.scan = std::max(workload->mix.scan, scan);
  if (!many) return;
  workload->keys.count = keys;
  workload->values = {16, 256};
  workload->preload = true;
}

void DrawTransactions(std::uint64_t seed, std::uint32_t percent,
                      WorkloadSpec* workload) {
  Draw draw(seed, SwarmGroup::kWorkload, 2);
  const bool on = draw.PercentChance(percent);
  const std::uint32_t transfer = draw.CountBetween(5, 40);
  const std::uint32_t multi = draw.CountBetween(5, 40);
  const std::uint32_t pair = draw.CountBetween(5, 40);
  const std::uint32_t accounts = draw.CountBetween(2, 16);
  const bool weaker = draw.PercentChance(20);
  constexpr txn::Isolation kWeaker[] = {txn::Isolation::kSnapshot,
                                        txn::Isolation::kReadCommitted};
  const txn::Isolation isolation = draw.Of(kWeaker);
  const std::uint32_t lock = draw.CountBetween(5, 40);
  const bool expires = draw.PercentChance(50);
  const Nanos ttl = Nanos(draw.PowerOfTwoMultiple(4, 1024)) * kMillisecond;
  if (!on) return;
  if (expires) workload->ttl = ttl;
  workload->mix.transfer = transfer;
  workload->mix.multi = multi;
  workload->mix.pair = pair;
  workload->mix.lock = lock;
  workload->accounts = accounts;
  if (weaker) workload->levels.isolation = isolation;
}

void DrawWorkload(std::uint64_t seed, WorkloadSpec* workload) {
  Draw draw(seed, SwarmGroup::kWorkload);
  workload->clients = draw.CountBetween(2, 8);
  // Few keys, so that operations often conflict.
  constexpr std::uint64_t kKeys[] = {2, 3, 4, 4, 6, 8, 16, 64};
  workload->keys.count = draw.Of(kKeys);
  const bool zipf = draw.PercentChance(30);
  workload->keys.pick.kind =
      zipf ? KeyDistribution::Kind::kZipf : KeyDistribution::Kind::kUniform;
  workload->keys.pick.theta_millionths = zipf ? 900'000 : 0;
  workload->values.low = 16;
  workload->values.high = draw.PowerOfTwoMultiple(16, 4 * kKiB);
  DrawMix(&draw, &workload->mix);
  DrawPace(&draw, &workload->pace);
  constexpr ClientRoute kRoutes[] = {ClientRoute::kLeader, ClientRoute::kLeader,
                                     ClientRoute::kSticky,
                                     ClientRoute::kRandom};
  workload->route = draw.Of(kRoutes);
  // Allow two round trips and some disk calls on the slowest network, because
  // the run tests nothing if every write times out.
  constexpr Nanos kWriteNeeds = 250 * kMillisecond;
  workload->timeout =
      std::max(kWriteNeeds, draw.Between(3, 20) * 50 * kMillisecond);
  workload->retries = draw.CountBetween(0, 6);
  workload->preload = draw.PercentChance(30);
  const std::uint32_t scan = draw.CountBetween(2, 20);
  workload->mix.scan = draw.PercentChance(35) ? scan : 0;
  workload->records = draw.PercentChance(20);
  const bool resp = draw.PercentChance(15);
  workload->through = resp ? ClientPath::kResp : ClientPath::kLibrary;
  // A key that is soon written again hides that its last write was lost. So
  // some runs have many keys, of which most are cold.
  const std::uint32_t many = draw.CountBetween(100, 400);
  if (draw.PercentChance(12)) {
    workload->keys.count = many;
    workload->keys.pick.kind = KeyDistribution::Kind::kZipf;
    workload->keys.pick.theta_millionths = 900'000;
    workload->preload = false;
  }
  DrawTransactions(seed, /*percent=*/25, workload);
  DrawIndex(seed, /*percent=*/50, workload);
}

void DrawLargeState(std::uint64_t seed, WorkloadSpec* workload) {
  Draw draw(seed, SwarmGroup::kWorkload, 1);
  const bool on = draw.PercentChance(10);
  // More data makes a run slower, so large sizes are rare.
  constexpr std::uint64_t kKeys[] = {200, 200, 200, 200, 400, 600};
  constexpr std::uint64_t kLargestKiB[] = {2, 2, 2, 2, 4, 8};
  const std::uint64_t keys = draw.Of(kKeys);
  const std::uint64_t largest = draw.Of(kLargestKiB) * kKiB;
  if (!on) return;
  workload->keys.count = keys;
  workload->values = {1 * kKiB, largest};
  workload->preload = true;
}

void DrawEdgeCases(std::uint64_t seed, WorkloadSpec* workload) {
  Draw draw(seed, SwarmGroup::kWorkload, 4);
  workload->edge_cases = draw.PercentChance(15);
  // The first twelve keys have the extreme names (../workload/edge_cases.cc).
  const std::uint64_t keys = draw.CountBetween(12, 20);
  if (workload->edge_cases) {
    workload->keys.count = std::max(workload->keys.count, keys);
  }
  // Such a run takes about as long as one with a large state, so it is rare.
  // Even the smallest size exceeds all drawn pages and blocks.
  const bool large = draw.PercentChance(4);
  constexpr std::uint64_t kSizes[] = {32 * kKiB, 128 * kKiB, kMiB, kMiB};
  const std::uint64_t size = draw.Of(kSizes);
  if (large) workload->max_value_size = size;
}

void DrawLevels(std::uint64_t seed, LevelsSpec* levels) {
  Draw draw(seed, SwarmGroup::kLevels);
  using Read = ReadLevelSpec::Kind;
  constexpr Read kReads[] = {Read::kStrong,  Read::kStrong,  Read::kStrong,
                             Read::kStrong,  Read::kStrong,  Read::kStrong,
                             Read::kLease,   Read::kLease,   Read::kLease,
                             Read::kSession, Read::kBounded, Read::kLocal,
                             Read::kLeader,  Read::kQuorum};
  levels->read.kind = draw.Of(kReads);
  const Nanos staleness = draw.Between(1, 20) * 50 * kMillisecond;
  if (levels->read.kind == Read::kBounded) levels->read.staleness = staleness;
  using Write = WriteLevelSpec::Kind;
  constexpr Write kWrites[] = {
      Write::kDefault, Write::kDefault, Write::kDefault, Write::kDefault,
      Write::kLocal,   Write::kCount,   Write::kQuorum,  Write::kAll};
  levels->write.kind = draw.Of(kWrites);
  const std::uint32_t copies = draw.CountBetween(1, 3);
  if (levels->write.kind == Write::kCount) levels->write.copies = copies;
  // These levels guarantee little, so few checks apply and few runs use them.
  constexpr Write kWeak[] = {Write::kMem, Write::kOs, Write::kAny};
  const Write weak = draw.Of(kWeak);
  if (draw.PercentChance(6)) levels->write = {.kind = weak};
}

void DrawNetwork(std::uint64_t seed, NetworkSpec* network) {
  Draw draw(seed, SwarmGroup::kNetwork);
  constexpr NetworkProfile kProfiles[] = {
      NetworkProfile::kLan,       NetworkProfile::kLan,
      NetworkProfile::kLan,       NetworkProfile::kWan,
      NetworkProfile::kFlakyWifi, NetworkProfile::kPerfect};
  network->profile = draw.Of(kProfiles);
  network->quality = QualityOf(network->profile);
  network->order =
      draw.PercentChance(50) ? MessageOrder::kFifo : MessageOrder::kAny;
  const Ppm loss = draw.CountBetween(0, 20) * 1'000;
  if (draw.PercentChance(40)) network->quality.loss = loss;
  const Ppm duplicate = draw.CountBetween(1, 30) * 1'000;
  if (draw.PercentChance(50)) network->quality.duplicate = duplicate;
  const Ppm reorder = draw.CountBetween(1, 50) * 1'000;
  const Nanos by = draw.Between(1, 50) * kMillisecond;
  if (draw.PercentChance(60)) {
    network->quality.reorder = reorder;
    network->quality.reorder_by = by;
  }
  if (network->order == MessageOrder::kFifo) network->quality.reorder = 0;
}

void DrawDisk(std::uint64_t seed, DiskSpec* disk) {
  Draw draw(seed, SwarmGroup::kDisk);
  constexpr DiskDevice kDevices[] = {
      DiskDevice::kNvmeDatacenter, DiskDevice::kNvmeDatacenter,
      DiskDevice::kNvmeConsumer,   DiskDevice::kSataSsd,
      DiskDevice::kHdd7200,        DiskDevice::kCloudVolume,
      DiskDevice::kPerfect};
  disk->device = draw.Of(kDevices);
  disk->file_system = draw.PercentChance(50) ? FileSystemProfile::kExt4Ordered
                                             : FileSystemProfile::kPosixStrict;
  constexpr AfterFsyncError kAfter[] = {
      AfterFsyncError::kCleanButLost, AfterFsyncError::kCleanButLost,
      AfterFsyncError::kStaysDirty, AfterFsyncError::kSticky};
  disk->after_fsync_error = draw.Of(kAfter);
  disk->sector = draw.PercentChance(80) ? 512 : 4096;
  constexpr std::uint64_t kTorn[] = {512, 512, 4096, 0};
  disk->torn_writes = draw.Of(kTorn);
  disk->page_cache = draw.PowerOfTwoMultiple(1 * kMiB, 64 * kMiB);
  const Ppm garbage = draw.CountBetween(1, 10) * 100'000;
  const bool tears = disk->torn_writes != 0;
  if (draw.PercentChance(20) && tears) disk->torn_garbage = garbage;
  disk->neighbour_damage = draw.PercentChance(10) && tears;
  // These take their share from ext4, because posix-strict loses the most.
  constexpr FileSystemProfile kOthers[] = {
      FileSystemProfile::kExt4Writeback, FileSystemProfile::kXfsLike,
      FileSystemProfile::kCowLike, FileSystemProfile::kRaw};
  const FileSystemProfile other = draw.Of(kOthers);
  if (draw.PercentChance(40) &&
      disk->file_system == FileSystemProfile::kExt4Ordered) {
    disk->file_system = other;
  }
  if (disk->file_system == FileSystemProfile::kCowLike) {
    disk->after_fsync_error = AfterFsyncError::kReverts;
  }
}

void DrawClocks(std::uint64_t seed, ClockSpec* clocks) {
  Draw draw(seed, SwarmGroup::kClocks);
  constexpr Nanos kOffsets[] = {0, 1 * kMillisecond, 20 * kMillisecond,
                                500 * kMillisecond};
  const Nanos offset = draw.Of(kOffsets);
  clocks->offset = {-offset, offset};
  const std::int64_t drift = draw.Between(0, 200);
  clocks->drift = {-drift, drift};
}

}  // namespace wringer::sim::swarm
