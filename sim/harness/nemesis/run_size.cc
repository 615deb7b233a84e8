#include "sim/harness/nemesis/run_size.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "sim/harness/nemesis/draw.h"
#include "sim/harness/nemesis/sites.h"
#include "sim/scenario/system_schema.h"

namespace wringer::sim::swarm {
namespace {

// In a trial, runs of this length showed a bug in the first start of Consul in
// 7 of 10 seeds, at 2 s of CPU time each. They reach little else, so they get
// only a fifth of all seeds.
constexpr Nanos kShortLoadLength = 1 * kSecond;
constexpr std::uint32_t kShortLoadPercent = 25;  // of the short endings

}  // namespace

void DrawEnding(std::uint64_t seed, const FixedKeys& fixed, Scenario* s) {
  const auto is_free = [&](Slice key) {
    return SchemaOf(*s).HasKey(key) && !fixed.Has(key);
  };
  // Only a full ending tests the loss of a node.
  const bool full =
      HasFullEnding(seed) ||
      (s->expect.tolerates_loss_of && !s->expect.tolerates_loss_of->empty());
  if (is_free("run.ending"))
    s->run.ending = full ? Ending::kFull : Ending::kShort;
  if (is_free("run.park_go_monitor"))
    s->run.park_go_monitor = !HasFullEnding(seed);
}

bool MayShortenLoad(const FixedKeys& fixed) {
  const Scenario& base = fixed.base();
  return base.fuzz && absl::c_linear_search(base.fuzz->vary, "run") &&
         SchemaOf(base).HasKey("run.ending") && !fixed.Has("run.length") &&
         base.faults == FaultsSpec{} && base.workload.changes.empty() &&
         base.workload.script.empty();
}

Nanos DrawLoadLength(std::uint64_t seed, const FixedKeys& fixed) {
  const Nanos length = fixed.base().run.length;
  // A probe needs the whole load to reach its sites.
  const bool brief =
      MayShortenLoad(fixed) && !HasFullEnding(seed) && !IsProbeSeed(seed) &&
      Draw(seed, SwarmGroup::kRun).PercentChance(kShortLoadPercent);
  return brief ? std::min(length, kShortLoadLength) : length;
}

}  // namespace wringer::sim::swarm
