// Stages long runs with one fault that the design must survive.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/swarm/draws.h"

namespace wringer::sim::swarm {
namespace {

using Trigger = FaultTrigger::Kind;

// An operator's command that makes `node` the leader.
FaultSpec LeaderTransferCommand(const Target& node, const Scenario& s) {
  const bool votes = DesignOf(s).facts().has_elections;
  FaultSpec order = InstantFault(
      "handover", votes ? FaultKind::kMembership : FaultKind::kConfig);
  if (votes) order.membership_action = MembershipAction::kTransferLeader;
  order.nodes = {node};
  return order;
}

// Replaces the timeline by one long fault of a node or a minority. Returns the
// run.length that it needs.
Nanos DrawLongFault(Draw* draw, const NemesisFacts& facts, Scenario* s) {
  const auto node =
      Target::Node(NodeId(draw->CountBetween(1, s->cluster.nodes)));
  const bool leader = draw->PercentChance(50) && facts.has_leader;
  const bool minority = draw->PercentChance(20);
  const Target victim = minority ? Target::Of(Role::kMinority)
                        : leader ? Target::Of(Role::kLeader)
                                 : node;
  FaultSpec fault = LongFault(draw, victim, facts);
  fault.trigger.at = draw->Between(1000, 3000) * kMillisecond;
  // In some runs, short faults come first, so that the long one meets a cluster
  // that has not recovered yet.
  if (draw->PercentChance(40)) {
    s->faults.random->until = fault.trigger.at;
  } else {
    DisableRandomFaults(s);
  }
  s->faults.timeline = {fault};
  return fault.trigger.at + fault.duration->high + kSecond;
}

}  // namespace

void StageLongFault(std::uint64_t seed, Scenario* s) {
  Draw draw = DrawForStagedFaults(seed);
  const Nanos length = DrawLongFault(&draw, DesignNemesisFacts(*s), s);
  // An index must also be built while a node is missing.
  if (s->workload.index_at > 0) {
    s->workload.index_at += s->faults.timeline[0].trigger.at;
  }
  ExtendRun(length, s);
}

void StageLostSuccessor(std::uint64_t seed, Scenario* s) {
  Draw draw = DrawForStagedFaults(seed);
  const auto node =
      Target::Node(NodeId(draw.CountBetween(1, s->cluster.nodes)));
  FaultSpec fault = LongFault(&draw, node, DesignNemesisFacts(*s));
  FaultSpec handover = LeaderTransferCommand(node, *s);
  const Nanos at = draw.Between(1500, 3000) * kMillisecond;
  if (draw.PercentChance(50)) {
    fault.trigger.at = at;
    TriggerAfter(fault, Trigger::kFault, draw.Between(0, 500) * kMillisecond,
                 &handover);
  } else {
    handover.trigger.at = at;
    TriggerAfter(handover, Trigger::kFault, 0, &fault);
  }
  DisableRandomFaults(s);
  ExtendRun(at + fault.duration->high + kSecond, s);
  s->faults.timeline = {fault, handover};
}

void StageSlowUpgrade(std::uint64_t seed, Scenario* s) {
  Draw draw = DrawForStagedFaults(seed);
  const std::uint32_t nodes = s->cluster.nodes;
  const std::uint32_t first = draw.CountBetween(0, nodes - 1);
  const auto node = [&](std::uint32_t i) {
    return Target::Node(NodeId(1 + (first + i) % nodes));
  };
  DisableRandomFaults(s);
  Nanos at = draw.FaultTime(kSecond);
  const auto restart = [&](std::uint32_t i) {
    const Nanos down = draw.Between(20, 300) * kMillisecond;
    FaultSpec crash = FaultWithDuration(absl::StrCat("upgrade-", i + 1),
                                        FaultKind::kCrash, down);
    crash.nodes = {node(i)};
    crash.trigger.at = at;
    s->faults.timeline.push_back(std::move(crash));
    at += down + draw.Between(50, 500) * kMillisecond;
  };
  for (std::uint32_t i = 0; i + 1 < nodes; ++i) restart(i);
  // Only a leader with the new version asks for the versions of the others.
  FaultSpec handover = LeaderTransferCommand(node(0), *s);
  handover.trigger.at = at + kSecond;
  s->faults.timeline.push_back(std::move(handover));
  at += draw.Between(2 * kSecond, DesignNemesisFacts(*s).long_fault_duration);
  if (draw.PercentChance(75)) restart(nodes - 1);
  ExtendRun(at + kSecond, s);
}

}  // namespace wringer::sim::swarm
