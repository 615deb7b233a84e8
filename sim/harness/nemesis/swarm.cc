#include "sim/harness/nemesis/swarm.h"

#include <algorithm>
#include <vector>

#include "engine/base/random.h"
#include "sim/harness/nemesis/draw.h"
#include "sim/harness/nemesis/run_size.h"
#include "sim/harness/nemesis/sites.h"

namespace wringer::sim {
namespace {

constexpr Ppm kManyDuplicates = 20'000;

template <typename T>
T OneOf(RandomStream* random, std::initializer_list<T> values) {
  return values.begin()[random->Below(values.size())];
}

NetworkSpec DrawLinks(RandomStream random) {
  NetworkSpec network;
  LinkQuality& quality = network.quality;
  const Nanos low = OneOf<Nanos>(
      &random, {80 * kMicrosecond, 80 * kMicrosecond, kMillisecond});
  quality.latency = {low, 2 * low, OneOf<Nanos>(&random, {low / 4, 4 * low})};
  if (random.Below(2) == 0) return network;
  network.order = MessageOrder::kAny;
  quality.loss = OneOf<Ppm>(&random, {0, 1'000, 20'000});
  quality.duplicate = OneOf<Ppm>(&random, {0, 1'000, kManyDuplicates});
  quality.reorder = OneOf<Ppm>(&random, {0, 10'000, 200'000});
  return network;
}

// Each piece costs a packet and a syscall, so few runs split most segments.
void DrawTcp(RandomStream random, NetworkSpec* network) {
  network->split =
      OneOf<Ppm>(&random, {0, 0, 0, 0, 30'000, 30'000, 200'000, 600'000});
  network->unreachable = random.Below(3) == 0;
}

// Real servers batch their syncs. Small C++ programs seldom do, and a hard disk
// could not carry their load even without faults. What only POSIX allows,
// and no default mount on Linux does, is `beyond` what programs must survive.
void DrawDisk(std::uint64_t seed, bool beyond, const NemesisFacts& facts,
              const FixedKeys& fixed, DiskSpec* disk) {
  using Device = DiskDevice;
  using FileSystem = FileSystemProfile;
  constexpr Device kDevices[] = {Device::kNvmeDatacenter, Device::kNvmeConsumer,
                                 Device::kCloudVolume, Device::kSataSsd,
                                 Device::kHdd7200};
  constexpr FileSystem kFileSystems[] = {
      FileSystem::kExt4Ordered, FileSystem::kExt4Ordered, FileSystem::kXfsLike,
      FileSystem::kCowLike};
  swarm::Draw draw(seed, SwarmGroup::kDisk);
  Device device = draw.Of(kDevices);
  if (device == Device::kHdd7200 && !facts.has_guests)
    device = Device::kSataSsd;
  FileSystem file_system = draw.Of(kFileSystems);
  if (beyond && draw.PercentChance(50)) {
    file_system = draw.PercentChance(70) ? FileSystem::kPosixStrict
                                         : FileSystem::kExt4Writeback;
  }
  disk->device = device;
  if (fixed.Has("disk.file_system")) return;
  disk->file_system = file_system;
  if (file_system == FileSystem::kCowLike) {
    disk->after_fsync_error = AfterFsyncError::kReverts;
  }
}

// With the same mix in every run, operations suppress each other's effects:
// puts undo deletes, for example (Groce et al., Swarm Testing, section 2).
void EmphasizeOneOperation(swarm::Draw* draw, MixSpec* mix) {
  constexpr std::uint32_t kMaxWeight = 1'000'000;
  std::vector<std::uint32_t*> used = {
      &mix->get,   &mix->put,      &mix->del,  &mix->cas,
      &mix->multi, &mix->transfer, &mix->set,  &mix->counter,
      &mix->log,   &mix->queue,    &mix->mutex};
  std::erase_if(used, [](const std::uint32_t* weight) { return *weight == 0; });
  if (used.size() < 2) return;
  *used[draw->CountBetween(0, std::uint32_t(used.size() - 1))] =
      std::uint32_t(std::min<std::uint64_t>(2 * mix->total(), kMaxWeight));
}

// A client has only one call in flight. So it takes many to raise the
// concurrency in a burst, or to keep requests coming while some are blocked.
// The total rate stays the same.
void SpreadLoadOverMoreClients(const NemesisFacts& facts,
                               WorkloadSpec* workload) {
  const std::uint32_t factor = facts.max_clients / workload->clients;
  if (factor < 2) return;
  workload->clients *= factor;
  // With a fixed pause, they would all call at the same moment.
  NanosRange& think = workload->pace.think_time;
  think = {0, (think.low + think.high) * factor};
}

void DrawLoad(std::uint64_t seed, const NemesisFacts& facts,
              const FixedKeys& fixed, Scenario* s) {
  WorkloadSpec& workload = s->workload;
  if (workload.clients == 0) return;
  swarm::Draw draw(seed, SwarmGroup::kWorkload);
  const Nanos length = s->run.length;
  const bool may_change = facts.follows_workload_mix && length >= kSecond &&
                          !fixed.Has("workload.changes");
  const bool bursts =
      draw.PercentChance(35) && may_change && workload.changes.empty();
  if (bursts) {
    constexpr std::uint32_t kBursts = 3;
    const Nanos every = length / (kBursts + 1);
    const Nanos at = draw.Between(every / 4, every);
    const auto factor = Nanos(draw.PowerOfTwoMultiple(4, 16));
    // Higher bursts are shorter, so that they at most double the cost of a run.
    workload.changes = {{.at = at,
                         .load = Ppm(factor * 1'000'000),
                         .duration = draw.Between(every / 3, every) / factor,
                         .every = every,
                         .times = kBursts}};
  }
  // Without requests, background work catches up, and timers and leases expire.
  swarm::Draw lull(seed, SwarmGroup::kWorkload, 1);
  if (lull.PercentChance(20) && may_change && workload.changes.empty()) {
    const Nanos every = length / lull.Between(2, 4);
    workload.changes = {{.at = every / 2,
                         .load = 0,
                         .duration = lull.Between(every / 4, every / 2),
                         .every = every}};
  }
  swarm::Draw shape(seed, SwarmGroup::kWorkload, 2);
  // A few bytes never split a page, fill a log segment or span two sectors.
  if (shape.PercentChance(40) && facts.max_value_size > 0 &&
      !workload.max_value_size)
    workload.max_value_size =
        shape.PowerOfTwoMultiple(1024, facts.max_value_size);
  swarm::Draw mix(seed, SwarmGroup::kWorkload, 3);
  if (mix.PercentChance(35) && facts.follows_workload_mix)
    EmphasizeOneOperation(&mix, &workload.mix);
  if (fixed.Has("workload.clients")) return;
  swarm::Draw clients(seed, SwarmGroup::kWorkload, 4);
  // A slow node blocks its clients, so it takes many to keep requests coming.
  // They share the pace of one client, and cost little.
  if (clients.PercentChance(70) && facts.max_pinned_clients_per_node > 0 &&
      s->cluster.nodes > 1 && !workload.pinned_clients) {
    workload.pinned_clients =
        facts.max_pinned_clients_per_node * s->cluster.nodes;
    workload.clients += *workload.pinned_clients;
  }
  if ((clients.PercentChance(25) || bursts) &&
      workload.pinned_clients.value_or(0) == 0 && !fixed.Has("workload.pace"))
    SpreadLoadOverMoreClients(facts, &workload);
}

}  // namespace

void AddLateDuplicates(std::uint64_t seed, Scenario* scenario) {
  if (scenario->network.quality.duplicate != kManyDuplicates ||
      scenario->network.order != MessageOrder::kAny || swarm::IsProbeSeed(seed))
    return;
  swarm::Draw draw(seed, SwarmGroup::kNetworkFaults, 10);
  const Nanos load = scenario->run.length;
  const Nanos delay = draw.LogUniform(load / 500 + 1, load / 10 + 1);
  FaultSpec& fault = scenario->faults.timeline.emplace_back();
  fault.id = "late-duplicates";
  fault.kind = FaultKind::kLink;
  fault.optional = true;
  fault.trigger.at = draw.Between(0, load / 2);
  fault.duration = NanosRange{load / 3 + 1, load / 3 + 1};
  fault.link.from = fault.link.to = {Target::Of(Role::kAll)};
  if (scenario->workload.clients > 0)
    fault.link.from.push_back(Target::Of(Role::kClients));
  fault.link.delay = {delay, delay, 0};
  fault.link.stragglers = 100'000;
  fault.link.duplicate = 500'000;
}

Scenario DrawWorldSwarm(const FixedKeys& fixed, std::uint64_t seed,
                        bool beyond) {
  Scenario s = fixed.base();
  s.seed = seed;
  s.run.length = swarm::DrawLoadLength(seed, fixed);
  s.faults = {};
  s.network = DrawLinks({seed, PurposeId("world-swarm.network")});
  s.network.links = fixed.base().network.links;
  if (SchemaOf(s).HasKey("network.split"))
    DrawTcp({seed, PurposeId("world-swarm.tcp")}, &s.network);
  RandomStream random(seed, PurposeId("world-swarm.clocks"));
  const Nanos offset = OneOf<Nanos>(&random, {0, 0, 50 * kMillisecond});
  s.clocks.offset = {-offset, offset};
  const NemesisFacts facts = SystemOf(s).NemesisFactsOf(s);
  DrawDisk(seed, beyond, facts, fixed, &s.disk);
  DrawLoad(seed, facts, fixed, &s);
  fixed.Restore(&s);
  if (s.network.order == MessageOrder::kFifo && !fixed.Has("network.reorder")) {
    s.network.quality.reorder = 0;
  }
  if (s.network.quality.reorder > 0 && !fixed.Has("network.order")) {
    s.network.order = MessageOrder::kAny;
  }
  return s;
}

}  // namespace wringer::sim
