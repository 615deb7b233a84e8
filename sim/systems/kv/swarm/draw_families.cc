// Draws weights and ranges for each family of faults. The faults themselves are
// drawn from these when the run starts (sim/world/fault/nemesis.h).
#include "sim/scenario/random_kinds.h"
#include "sim/systems/kv/swarm/draws.h"

namespace wringer::sim::swarm {
namespace {

// A family is a set of related fault kinds, such as all clock faults. This
// class draws whether the family is active, then the values of each kind.
class Family {
 public:
  Family(std::uint64_t seed, SwarmGroup group, std::uint32_t percent)
      : draw_(seed, group), on_(draw_.PercentChance(percent)) {}

  bool on() const { return on_; }
  Draw& draw() { return draw_; }
  // Draws weight and duration of one kind. A quarter of the kinds stay off.
  void Kind(Nanos shortest, Nanos longest, RandomFault* kind) {
    const bool wanted = draw_.PercentChance(75);
    const std::uint32_t weight = draw_.CountBetween(1, 5);
    const Nanos low = draw_.Between(shortest, longest);
    const Nanos high = draw_.Between(low, longest);
    kind->weight = on_ && wanted ? weight : 0;
    kind->duration = {low, high};
  }

 private:
  Draw draw_;
  bool on_;
};

void DrawFaultRateAndLimits(std::uint64_t seed, bool beyond,
                            RandomFaultsSpec* random) {
  Draw draw(seed, SwarmGroup::kRun, 1);
  random->from = kWarmUpTime;
  const Nanos low = draw.Between(1, 30) * 10 * kMillisecond;
  random->gap = {low, low * draw.Between(2, 6)};
  random->at_most.partitions = beyond ? 2 : 1;
  random->at_most.wiped = beyond ? 2 : 1;
  // Let random faults overlap the faults of the timeline. A system may
  // remove the combinations that it need not survive.
  random->at_most.with_timeline = false;
  random->config = draw.CountBetween(0, 40) * 10'000;
}

void DrawProcessFaults(std::uint64_t seed, RandomFaultsSpec* random) {
  Family family(seed, SwarmGroup::kProcessFaults, 75);
  family.Kind(5 * kMillisecond, 1500 * kMillisecond, &random->crash);
  family.Kind(5 * kMillisecond, 1500 * kMillisecond, &random->power_loss);
  family.Kind(5 * kMillisecond, 1000 * kMillisecond, &random->pause);
  constexpr Ppm kKept[] = {0, 200'000, 500'000, 900'000};
  random->power_loss.keep = family.draw().Of(kKept);
}

void DrawOsCrashes(std::uint64_t seed, RandomFaultsSpec* random) {
  Draw draw(seed, SwarmGroup::kProcessFaults, 1);
  const bool on = draw.PercentChance(25);
  random->os_crash.duration = {5 * kMillisecond,
                               draw.Between(1, 15) * 100 * kMillisecond};
  random->os_crash.keep = draw.CountBetween(0, 9) * 100'000;
  random->os_crash.weight = on ? draw.CountBetween(1, 5) : 0;
}

void DrawNetworkFaults(std::uint64_t seed, RandomFaultsSpec* random) {
  Family family(seed, SwarmGroup::kNetworkFaults, 70);
  family.Kind(20 * kMillisecond, 2 * kSecond, &random->partition);
  family.Kind(20 * kMillisecond, 1500 * kMillisecond, &random->link);
  Draw& draw = family.draw();
  random->link.delay = {0, draw.Between(1, 200) * kMillisecond, 0};
  random->link.loss = draw.CountBetween(0, 30) * 10'000;
  random->link.duplicate = draw.CountBetween(0, 30) * 10'000;
  random->link.hold = draw.CountBetween(0, 8) * 100'000;
}

void DrawClockFaults(std::uint64_t seed, bool beyond,
                     RandomFaultsSpec* random) {
  Family family(seed, SwarmGroup::kClockFaults, 45);
  family.Kind(100 * kMillisecond, 2 * kSecond, &random->clock_step);
  family.Kind(100 * kMillisecond, 2 * kSecond, &random->clock_drift);
  family.Kind(50 * kMillisecond, 1 * kSecond, &random->clock_freeze);
  const Nanos by = family.draw().Between(1, 100) * 20 * kMillisecond;
  random->clock_step.by = {-by, by};
  // A step has no duration.
  random->clock_step.duration = RandomFault{}.duration;
  const std::int64_t rate = family.draw().Between(50, 1000);
  random->clock_drift.rate = {-rate, rate};
  if (beyond) random->clock_drift.rate = {-100 * rate, 100 * rate};
}

void DrawHangs(std::uint64_t seed, RandomFaultsSpec* random) {
  Draw draw(seed, SwarmGroup::kDiskFaults, 1);
  const bool on = draw.PercentChance(15);
  random->io_hang.duration = {100 * kMillisecond,
                              draw.Between(2, 30) * 100 * kMillisecond};
  random->io_hang.weight = on ? draw.CountBetween(1, 3) : 0;
}

// In some runs, I/O errors hit only changes of file names and directory syncs.
// In some others, they hit only the write-back of the page cache.
void DrawFailingIoCalls(std::uint64_t seed, RandomIoError* error) {
  Draw draw(seed, SwarmGroup::kDiskFaults, 2);
  if (draw.PercentChance(20)) {
    error->on = IoCalls{.names = true};
  } else if (draw.PercentChance(25)) {
    error->on = IoCalls{.write_back = true};
  }
}

void DrawDiskFaults(std::uint64_t seed, RandomFaultsSpec* random) {
  Family family(seed, SwarmGroup::kDiskFaults, 40);
  family.Kind(50 * kMillisecond, 1 * kSecond, &random->slow_disk);
  family.Kind(20 * kMillisecond, 500 * kMillisecond, &random->io_error);
  family.Kind(50 * kMillisecond, 500 * kMillisecond, &random->disk_full);
  random->slow_disk.factor = {2, family.draw().CountBetween(2, 200)};
  DrawHangs(seed, random);
  DrawFailingIoCalls(seed, &random->io_error);
}

}  // namespace

RandomFaultsSpec DrawRandomFaultFamilies(std::uint64_t seed, bool beyond) {
  RandomFaultsSpec random;
  DrawFaultRateAndLimits(seed, beyond, &random);
  DrawProcessFaults(seed, &random);
  DrawOsCrashes(seed, &random);
  DrawNetworkFaults(seed, &random);
  DrawClockFaults(seed, beyond, &random);
  DrawDiskFaults(seed, &random);
  return random;
}

void DisableRandomFaults(Scenario* s) {
  for (const auto& [kind, fault] : RandomKindsOf(&*s->faults.random)) {
    fault->weight = 0;
  }
}

}  // namespace wringer::sim::swarm
