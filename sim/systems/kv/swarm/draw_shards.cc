// Draws clusters with several groups, commands that split, move and merge their
// shards, and failures in the middle of a move.
#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/swarm/draws.h"

namespace wringer::sim::swarm {
namespace {

// Random streams of this file, numbered after those of draw_faults.cc.
constexpr std::uint64_t kCommandStream = 300;
constexpr std::uint64_t kFailureStream = 400;
constexpr std::uint64_t kVoterStream = 500;
constexpr std::uint64_t kLongNodeFailureStream = 600;

std::string DrawKey(Draw* draw, const Scenario& s) {
  return absl::StrCat(
      "k", draw->Between(0, std::int64_t(s.workload.keys.count) - 1));
}

FaultSpec DrawShardCommand(Draw* draw, std::uint32_t round, const Scenario& s) {
  constexpr FaultKind kKinds[] = {
      FaultKind::kSplitShard, FaultKind::kSplitShard, FaultKind::kMoveShard,
      FaultKind::kMoveShard,  FaultKind::kMoveShard,  FaultKind::kMoveShard,
      FaultKind::kMergeShard};
  FaultSpec command;
  command.id = absl::StrCat("swarm-shard-", round);
  command.kind = draw->Of(kKinds);
  command.trigger.at = draw->FaultTime(s.run.length - 1);
  command.key = DrawKey(draw, s);
  const std::uint32_t group = draw->CountBetween(2, Kv(s.cluster).groups + 1);
  if (command.kind == FaultKind::kMoveShard) command.group = group;
  return command;
}

// Changes the voters of one group to all nodes except a few. Leaves out at most
// `copies` - 2 nodes, so that two of the group's `copies` nodes still vote.
FaultSpec DrawVoterChange(Draw* draw, std::uint32_t round, const Scenario& s) {
  FaultSpec change;
  change.id = absl::StrCat("swarm-group-voters-", round);
  change.kind = FaultKind::kMembership;
  change.membership_action = MembershipAction::kSetVoters;
  change.trigger.at = draw->FaultTime(s.run.length - 1);
  change.group = draw->CountBetween(1, Kv(s.cluster).groups + 1);
  const std::uint32_t most = std::max(Kv(s.cluster).copies, 3U) - 2;
  const std::uint32_t without = draw->CountBetween(0, most);
  const std::uint32_t first = draw->CountBetween(0, s.cluster.nodes - 1);
  for (std::uint32_t i = 0; i < s.cluster.nodes; ++i) {
    const std::uint32_t place = (i + s.cluster.nodes - first) % s.cluster.nodes;
    if (place < without) continue;
    change.nodes.push_back(Target::Node(NodeId(i + 1)));
  }
  // If the balancer replaces members, nodes outside the group can become voters
  // too. Limit their number to the size of the group.
  if (shard::ReplacesDeadNodes(Kv(s.cluster).balancer)) {
    change.nodes.resize(
        std::min<std::size_t>(change.nodes.size(), Kv(s.cluster).copies));
  }
  return change;
}

// A node fails when a replica stops serving a range, or starts to own one.
FaultSpec DrawFailureDuringMove(Draw* draw, std::uint32_t round,
                                const Scenario& s) {
  constexpr FaultKind kKinds[] = {FaultKind::kCrash, FaultKind::kPowerLoss,
                                  FaultKind::kPause};
  FaultSpec fault;
  fault.id = absl::StrCat(kTriggeredFaultPrefix, "move-", round);
  fault.kind = draw->Of(kKinds);
  fault.trigger.kind = FaultTrigger::Kind::kEvent;
  fault.trigger.event = draw->PercentChance(60) ? FaultEvent::kShardFrozen
                                                : FaultEvent::kShardGranted;
  fault.trigger.count = draw->CountBetween(1, Kv(s.cluster).copies);
  fault.trigger.after = draw->Between(0, 10) * kMillisecond;
  const NodeId node(draw->CountBetween(1, s.cluster.nodes));
  fault.nodes = {draw->PercentChance(50) ? Target::Of(Role::kLeader)
                                         : Target::Node(node)};
  const Nanos down = draw->Between(10, 1000) * kMillisecond;
  fault.duration = NanosRange{down, down};
  return fault;
}

// A node is down until the balancer has replaced its replicas, then returns.
FaultSpec LongNodeFailure(Draw* draw, std::uint32_t round, const Scenario& s) {
  constexpr FaultKind kKinds[] = {FaultKind::kCrash, FaultKind::kCrash,
                                  FaultKind::kPowerLoss, FaultKind::kPause};
  FaultSpec fault;
  fault.id = absl::StrCat(kTriggeredFaultPrefix, "absent-", round);
  fault.kind = draw->Of(kKinds);
  fault.trigger.at = draw->FaultTime(s.run.length / 2);
  fault.nodes = {Target::Node(NodeId(draw->CountBetween(1, s.cluster.nodes)))};
  const Nanos away = Kv(s.cluster).balancer.replace_after +
                     draw->Between(2, 15) * 100 * kMillisecond;
  fault.duration = NanosRange{away, away};
  return fault;
}

// Draws long node failures, if the balancer replaces dead members.
void DrawLongNodeFailures(std::uint64_t seed, Scenario* s) {
  if (!shard::ReplacesDeadNodes(Kv(s->cluster).balancer)) return;
  Draw draw(seed, SwarmGroup::kTriggeredFaults, kLongNodeFailureStream);
  const bool on = draw.PercentChance(90);
  const std::uint32_t rounds = draw.CountBetween(1, 3);
  for (std::uint32_t i = 1; on && i <= rounds; ++i) {
    Draw round(seed, SwarmGroup::kTriggeredFaults, kLongNodeFailureStream + i);
    s->faults.timeline.push_back(LongNodeFailure(&round, i, *s));
  }
}

}  // namespace

void DrawGroups(std::uint64_t seed, std::uint32_t percent,
                ClusterSpec* cluster) {
  Draw draw(seed, SwarmGroup::kCluster, 2);
  const bool on = draw.PercentChance(percent);
  const std::uint32_t groups = draw.CountBetween(2, 4);
  constexpr std::uint32_t kCopies[] = {3, 3, 3, 4, 5};
  const std::uint32_t copies = draw.Of(kCopies);
  const std::uint32_t some = draw.CountBetween(1, 6);
  const std::uint32_t shards = draw.PercentChance(60) ? 0 : some;
  shard::BalancerOptions balancer{.on = draw.PercentChance(30)};
  balancer.every = draw.Between(1, 10) * 100 * kMillisecond;
  balancer.rest = draw.Between(0, 20) * 100 * kMillisecond;
  balancer.split_above = draw.PowerOfTwoMultiple(1 * kKiB, 64 * kKiB);
  balancer.hot = draw.CountBetween(10, 300);
  const Nanos silence = draw.Between(2, 12) * 100 * kMillisecond;
  // The balancer replaces a node that is silent for replace_after. Many faults
  // last longer than this, so some nodes return after they were replaced.
  balancer.replace_after = draw.PercentChance(60) ? silence : 0;
  Kv(*cluster).balancer = balancer;
  const bool hashed = draw.PercentChance(35);
  if (!on) return;
  Kv(*cluster).groups = groups;
  Kv(*cluster).copies = copies;
  Kv(*cluster).shards = shards;
  if (hashed) Kv(*cluster).placement = shard::Placement::kHash;
}

void EnsureSpareNode(ClusterSpec* cluster) {
  if (Kv(*cluster).groups == 1 ||
      !shard::ReplacesDeadNodes(Kv(*cluster).balancer))
    return;
  cluster->nodes = std::max(cluster->nodes, Kv(*cluster).copies + 1);
}

void FitGroups(Scenario* s) {
  ClusterSpec& cluster = s->cluster;
  // Without syncs, a group may lose data that it has confirmed to another
  // group.
  const bool possible = DesignOf(*s).facts().supports_sharding &&
                        SyncsBeforeAck(Kv(*s).wal) && cluster.nodes >= 3;
  if (Kv(cluster).groups == 1 || !possible) {
    const ClusterSpec one;
    Kv(cluster).groups = Kv(one).groups;
    Kv(cluster).copies = Kv(one).copies;
    Kv(cluster).shards = Kv(one).shards;
    Kv(cluster).placement = Kv(one).placement;
    Kv(cluster).balancer = Kv(one).balancer;
    return;
  }
  Kv(cluster).copies = std::min(Kv(cluster).copies, cluster.nodes);
  const std::uint32_t least =
      (cluster.nodes + Kv(cluster).copies - 1) / Kv(cluster).copies;
  Kv(cluster).groups = std::max(Kv(cluster).groups, least);
  std::uint64_t& keys = s->workload.keys.count;
  keys = std::max<std::uint64_t>(
      keys, std::max(Kv(cluster).groups, Kv(cluster).shards));
}

// Among all the faults of other runs, few moves advance before the load ends.
void StageShardMoves(std::uint64_t seed, Scenario* s) {
  DisableRandomFaults(s);
  const std::uint32_t groups = Kv(s->cluster).groups;
  if (groups == 1) return;
  DrawTransactions(seed, /*percent=*/60, &s->workload);
  ExtendRun(std::max(s->run.length, 8 * kSecond), s);  // moves may be slow
  Draw draw = DrawForStagedFaults(seed);
  std::string key = DrawKey(&draw, *s);
  const std::uint32_t moves = draw.CountBetween(2, 4);
  for (std::uint32_t i = 1; i <= moves; ++i) {
    FaultSpec move;
    move.id = absl::StrCat("swarm-shard-", i);
    move.kind = FaultKind::kMoveShard;
    move.trigger.at = s->run.length * i / (moves + 2);
    if (draw.PercentChance(30)) key = DrawKey(&draw, *s);
    move.key = key;
    move.group = 2 + i % groups;  // group 1 is the directory
    FaultSpec failure = DrawFailureDuringMove(&draw, i, *s);
    failure.trigger.from = move.trigger.at;
    if (draw.PercentChance(60))
      failure.nodes = {Target::Of(Role::kTriggerNode)};
    s->faults.timeline.push_back(std::move(move));
    s->faults.timeline.push_back(std::move(failure));
  }
}

void DrawShards(std::uint64_t seed, Scenario* scenario, FaultOrigins* origins) {
  if (Kv(scenario->cluster).groups == 1) return;
  // Draw transactions more often, because only runs with several groups test
  // cross-group transactions.
  DrawTransactions(seed, /*percent=*/60, &scenario->workload);
  std::vector<FaultSpec>& timeline = scenario->faults.timeline;
  Draw draw(seed, SwarmGroup::kMembership, kCommandStream);
  const bool on = draw.PercentChance(85);
  const std::uint32_t commands = draw.CountBetween(1, 8);
  for (std::uint32_t i = 1; on && i <= commands; ++i) {
    Draw round(seed, SwarmGroup::kMembership, kCommandStream + i);
    timeline.push_back(DrawShardCommand(&round, i, *scenario));
  }
  const std::uint32_t failures = draw.CountBetween(0, 3);
  for (std::uint32_t i = 1; on && i <= failures; ++i) {
    Draw round(seed, SwarmGroup::kTriggeredFaults, kFailureStream + i);
    timeline.push_back(DrawFailureDuringMove(&round, i, *scenario));
  }
  // Drawn last, so that this draw does not change the other faults of a seed.
  const std::uint32_t changes = draw.CountBetween(0, 3);
  for (std::uint32_t i = 1; on && i <= changes; ++i) {
    Draw round(seed, SwarmGroup::kMembership, kVoterStream + i);
    timeline.push_back(DrawVoterChange(&round, i, *scenario));
  }
  origins->Track(FaultOrigin::kLongNodeFailure, *scenario,
                 [&] { DrawLongNodeFailures(seed, scenario); });
}

}  // namespace wringer::sim::swarm
