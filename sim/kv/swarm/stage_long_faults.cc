// Stages long runs with one fault that the design must survive.
//
// Short faults cannot show that a cluster stays available: the next fault comes
// before the design's recovery time is over, and a cluster that is stuck gets
// free when the fault ends. Here the fault outlasts the recovery time by far.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/kv/design/design.h"
#include "sim/kv/swarm/draws.h"

namespace wringer::sim::swarm {
namespace {

using Trigger = FaultTrigger::Kind;

// Well beyond the time after which operations must succeed again: the failover
// time, and an attempt of a client at each node that does not answer.
Nanos LongTime(const Scenario& s) {
  const Nanos attempt = s.workload.timeout + s.workload.backoff.high;
  const Nanos failover = std::max(DesignOf(s).FailoverTime(s), 2 * kSecond);
  return (failover + 3 * attempt) * 3 / 2 + 2 * kSecond;
}

// A fault that makes `victim` useless to the other nodes for a long time.
FaultSpec LongFault(Draw* draw, const Target& victim, const Scenario& s) {
  constexpr FaultKind kKinds[] = {FaultKind::kCrash,     FaultKind::kCrash,
                                  FaultKind::kPowerLoss, FaultKind::kPause,
                                  FaultKind::kIoHang,    FaultKind::kPartition,
                                  FaultKind::kPartition, FaultKind::kPartition};
  FaultSpec fault = Fault("long", draw->Of(kKinds), LongTime(s));
  if (fault.kind != FaultKind::kPartition) {
    fault.nodes = {victim};
    if (fault.kind == FaultKind::kIoHang) fault.on = RandomIoHang{}.on;
    return fault;
  }
  PartitionParams& cut = fault.partition;
  if (draw->Percent(40) && DesignOf(s).WithstandsOneWayLinks(s)) {
    cut.shape = PartitionShape::kOneWay;
    cut.from = {victim};
    cut.to = {Target::Of(Role::kOthers)};
    if (draw->Percent(50)) std::swap(cut.from, cut.to);
    return fault;
  }
  cut.shape = PartitionShape::kIsolate;
  cut.isolate = {victim};
  if (draw->Percent(50)) cut.except = {Target::Of(Role::kClients)};
  return fault;
}

// An operator's command that makes `node` the leader.
FaultSpec Handover(const Target& node, const Scenario& s) {
  const bool votes = DesignOf(s).facts().votes;
  FaultSpec order =
      Instant("handover", votes ? FaultKind::kMembership : FaultKind::kConfig);
  if (votes) order.membership = MembershipAction::kTransferLeader;
  order.nodes = {node};
  return order;
}

}  // namespace

void StageLongFault(std::uint64_t seed, Scenario* s) {
  Draw draw = StageDraw(seed);
  const auto node = Target::Node(NodeId(draw.Count(1, s->cluster.nodes)));
  const bool leader = draw.Percent(50) && DesignOf(*s).facts().has_leader;
  const bool minority = draw.Percent(20);
  const Target victim = minority ? Target::Of(Role::kMinority)
                        : leader ? Target::Of(Role::kLeader)
                                 : node;
  FaultSpec fault = LongFault(&draw, victim, *s);
  fault.trigger.at = draw.Between(1000, 3000) * kMillisecond;
  // In some runs, short faults come first, so that the long one meets a cluster
  // that has not recovered yet.
  if (draw.Percent(40)) {
    s->faults.random->until = fault.trigger.at;
  } else {
    SilenceNemesis(s);
  }
  // An index must also be built while a node is missing.
  if (s->workload.index_at > 0) s->workload.index_at += fault.trigger.at;
  Lengthen(fault.trigger.at + fault.duration->high + kSecond, s);
  s->faults.timeline = {fault};
}

void StageLostSuccessor(std::uint64_t seed, Scenario* s) {
  Draw draw = StageDraw(seed);
  const auto node = Target::Node(NodeId(draw.Count(1, s->cluster.nodes)));
  FaultSpec fault = LongFault(&draw, node, *s);
  FaultSpec handover = Handover(node, *s);
  const Nanos at = draw.Between(1500, 3000) * kMillisecond;
  if (draw.Percent(50)) {
    fault.trigger.at = at;
    Follows(fault, Trigger::kFault, draw.Between(0, 500) * kMillisecond,
            &handover);
  } else {
    handover.trigger.at = at;
    Follows(handover, Trigger::kFault, 0, &fault);
  }
  SilenceNemesis(s);
  Lengthen(at + fault.duration->high + kSecond, s);
  s->faults.timeline = {fault, handover};
}

void StageSlowUpgrade(std::uint64_t seed, Scenario* s) {
  Draw draw = StageDraw(seed);
  const std::uint32_t nodes = s->cluster.nodes;
  const std::uint32_t first = draw.Count(0, nodes - 1);
  const auto node = [&](std::uint32_t i) {
    return Target::Node(NodeId(1 + (first + i) % nodes));
  };
  SilenceNemesis(s);
  Nanos at = draw.Moment(kSecond);
  const auto restart = [&](std::uint32_t i) {
    const Nanos down = draw.Between(20, 300) * kMillisecond;
    FaultSpec crash =
        Fault(absl::StrCat("upgrade-", i + 1), FaultKind::kCrash, down);
    crash.nodes = {node(i)};
    crash.trigger.at = at;
    s->faults.timeline.push_back(std::move(crash));
    at += down + draw.Between(50, 500) * kMillisecond;
  };
  for (std::uint32_t i = 0; i + 1 < nodes; ++i) restart(i);
  // Only a leader with the new version asks for the versions of the others.
  FaultSpec handover = Handover(node(0), *s);
  handover.trigger.at = at + kSecond;
  s->faults.timeline.push_back(std::move(handover));
  at += draw.Between(2 * kSecond, LongTime(*s));
  if (draw.Percent(75)) restart(nodes - 1);
  Lengthen(at + kSecond, s);
}

}  // namespace wringer::sim::swarm
