// Stages runs in which all nodes reject their data for a while. No copy is lost
// by that, so afterwards the cluster must serve every acknowledged write.
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/systems/kv/swarm/draws.h"

namespace wringer::sim::swarm {

void StageRejectedData(std::uint64_t seed, Scenario* s) {
  Draw draw = DrawForStagedFaults(seed);
  DisableRandomFaults(s);
  // Late enough for checkpoints, after which the log alone has not all data.
  const Nanos begin = draw.Between(1500, 3000) * kMillisecond;
  const Nanos length = draw.Between(600, 1500) * kMillisecond;
  // Some runs reach one node after another, as a rolling upgrade does.
  const bool rolling = draw.PercentChance(40);
  Nanos at = begin;
  for (std::uint32_t i = 1; i <= (rolling ? s->cluster.nodes : 1); ++i) {
    if (i > 1) at += draw.Between(1, 300) * kMillisecond;
    FaultSpec reject = FaultWithDuration(absl::StrCat("rejected-", i),
                                         FaultKind::kUnreadableData, length);
    reject.nodes = {rolling ? Target::Node(NodeId(i)) : Target::Of(Role::kAll)};
    reject.trigger.at = at;
    s->faults.timeline.push_back(std::move(reject));
  }
  // A service manager starts the nodes again, several times in most runs.
  const std::uint32_t restarts = draw.CountBetween(0, 3);
  for (std::uint32_t i = 1; i <= restarts; ++i) {
    FaultSpec restart = FaultWithDuration(absl::StrCat("rejected-restart-", i),
                                          FaultKind::kCrash,
                                          draw.Between(5, 50) * kMillisecond);
    restart.nodes = {Target::Of(Role::kAll)};
    restart.trigger.at = at + length * i / (restarts + 1);
    s->faults.timeline.push_back(std::move(restart));
  }
  ExtendRun(at + length + kSecond, s);
}

}  // namespace wringer::sim::swarm
