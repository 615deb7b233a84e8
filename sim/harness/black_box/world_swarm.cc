#include "sim/harness/black_box/world_swarm.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/random.h"

namespace wringer::sim {
namespace {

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
  quality.duplicate = OneOf<Ppm>(&random, {0, 1'000, 20'000});
  quality.reorder = OneOf<Ppm>(&random, {0, 10'000, 200'000});
  return network;
}

RandomFaultsSpec DrawNemesis(RandomStream random, const Scenario& base,
                             bool beyond) {
  RandomFaultsSpec faults;
  faults.at_most.down = {.minority = false, .count = base.cluster.nodes};
  const Nanos gap =
      std::max<Nanos>(base.run.length / OneOf<Nanos>(&random, {4, 12, 30}), 8);
  faults.gap = {gap / 8, gap};
  std::vector<RandomFault*> kinds = {&faults.crash, &faults.power_loss,
                                     &faults.pause, &faults.slow_disk,
                                     &faults.clock_step};
  if (beyond) {
    faults.at_most.wiped = 1;
    kinds.insert(kinds.end(),
                 {&faults.wipe, &faults.io_error, &faults.disk_full,
                  &faults.bit_rot, &faults.clock_drift});
  }
  const RandomFault* const certain = kinds[random.Below(kinds.size())];
  for (RandomFault* kind : kinds) {
    const bool used = random.Below(2) == 0 || kind == certain;
    const auto weight = OneOf<std::uint32_t>(&random, {1, 3});
    const Nanos longest = gap * OneOf<Nanos>(&random, {1, 1, 4});
    if (!used) continue;
    kind->weight = weight;
    // A step and rotten bits take no time.
    if (kind == &faults.clock_step || kind == &faults.bit_rot) continue;
    kind->duration = {longest / 16 + 1, longest};
  }
  return faults;
}

// Divides servers and clients into two sides, neither of which is empty.
std::vector<std::vector<Target>> DrawSides(RandomStream* random,
                                           const Scenario& base) {
  std::vector<Target> all;
  for (std::uint32_t i = 1; i <= base.cluster.nodes; ++i) {
    all.push_back(Target::Node(NodeId(i)));
  }
  for (std::uint32_t i = 1; i <= base.workload.clients; ++i) {
    all.push_back(Target::Node(NodeId(kClientNodeBase + i)));
  }
  const std::size_t first = random->Below(base.cluster.nodes);
  const std::size_t second =
      (first + 1 + random->Below(all.size() - 1)) % all.size();
  std::vector<std::vector<Target>> sides(2);
  for (std::size_t i = 0; i < all.size(); ++i) {
    const std::size_t drawn = random->Below(2);
    sides[i == first ? 0 : i == second ? 1 : drawn].push_back(all[i]);
  }
  return sides;
}

// The nemesis cuts only links between servers, which some systems do not use.
// So these faults are listed, and their sides have clients too.
std::vector<FaultSpec> DrawCuts(RandomStream random, const Scenario& base) {
  std::vector<FaultSpec> faults;
  const bool partitions = random.Below(2) == 0;
  const bool links = random.Below(2) == 0;
  if (base.cluster.nodes + base.workload.clients < 2) return faults;
  const Nanos gap = base.run.length / OneOf<Nanos>(&random, {3, 8, 20}) + 16;
  for (Nanos at = random.Between(0, gap);
       (partitions || links) && at < base.run.length;
       at += random.Between(1, gap)) {
    FaultSpec& fault = faults.emplace_back();
    fault.id = absl::StrCat("network-", faults.size());
    fault.trigger.at = at;
    const Nanos length = random.Between(gap / 16, gap);
    fault.duration = NanosRange{length, length};
    at += length;
    std::vector<std::vector<Target>> sides = DrawSides(&random, base);
    if (!links || (partitions && random.Below(2) == 0)) {
      fault.kind = FaultKind::kPartition;
      fault.partition.sides = std::move(sides);
      continue;
    }
    fault.kind = FaultKind::kLink;
    const std::size_t from = random.Below(2);
    fault.link.from = sides[from];
    fault.link.to = sides[1 - from];
    if (random.Below(3) == 0) {
      fault.link.loss = OneOf<Ppm>(&random, {300'000, 1'000'000});
    } else {
      fault.link.delay = {0, OneOf<Nanos>(&random, {5, 50}) * kMillisecond, 0};
    }
  }
  return faults;
}

}  // namespace

Scenario DrawWorldSwarm(const Scenario& base, std::uint64_t seed, bool beyond) {
  Scenario s = base;
  s.seed = seed;
  if (s.network == NetworkSpec{}) {
    s.network = DrawLinks({seed, Purpose("world-swarm.network")});
  }
  if (s.clocks == ClockSpec{}) {
    RandomStream random(seed, Purpose("world-swarm.clocks"));
    const Nanos offset = OneOf<Nanos>(&random, {0, 0, 50 * kMillisecond});
    s.clocks.offset = {-offset, offset};
  }
  if (s.faults == FaultsSpec{}) {
    s.faults.timeline = DrawCuts({seed, Purpose("world-swarm.cuts")}, base);
    s.faults.random =
        DrawNemesis({seed, Purpose("world-swarm.faults")}, base, beyond);
  }
  return s;
}

}  // namespace wringer::sim
