// Draws "moments": faults of a swarm run that are triggered by an event, such
// as an election, a sync, an acknowledged write, a mark or another fault.
//
// Protocols are weakest right after these events. For example, a new leader has
// not committed yet, or only one replica has the end of the log. Faults at
// random times seldom hit these moments. A triggered fault fires at the event
// or a little later, and most often hits the leader.
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"
#include "sim/systems/kv/swarm/draws.h"

namespace wringer::sim::swarm {
namespace {

std::string TriggeredFaultName(std::uint32_t i) {
  return absl::StrCat(kTriggeredFaultPrefix, i);
}

// Returns a partition that isolates `victim`, or splits the nodes at random.
PartitionParams DrawPartitionParams(Draw* draw, const Target& victim,
                                    std::uint32_t nodes) {
  PartitionParams cut;
  const bool alone = draw->PercentChance(60);
  cut.sides.resize(2);
  for (std::uint32_t i = 1; i <= nodes; ++i) {
    cut.sides[draw->PercentChance(50) ? 0 : 1].push_back(
        Target::Node(NodeId(i)));
  }
  if (!alone && !cut.sides[0].empty() && !cut.sides[1].empty()) return cut;
  cut.shape = PartitionShape::kIsolate;
  cut.sides.clear();
  cut.isolate = {victim};
  return cut;
}

// One triggered fault, drawn from its own stream.
class Moment {
 public:
  Moment(std::uint64_t seed, std::uint32_t number, const NemesisFacts& facts,
         const Scenario& s)
      : draw_(seed, SwarmGroup::kTriggeredFaults, number),
        written_(Draw(seed, SwarmGroup::kTriggeredFaults, kWrites + number)
                     .PercentChance(60)),
        number_(number),
        facts_(facts),
        s_(s) {
    fault_.id = TriggeredFaultName(number);
    node_ = NodeId(draw_.CountBetween(1, s.cluster.nodes));
  }

  FaultSpec Fault() && {
    DrawTrigger();
    DrawKind();
    return std::move(fault_);
  }

 private:
  void DrawTrigger() {
    FaultTrigger& trigger = fault_.trigger;
    const std::uint32_t at = draw_.CountBetween(0, 99);
    const auto mark = Mark(draw_.CountBetween(0, kMarkCount - 1));
    const std::uint32_t few = draw_.CountBetween(1, 6);
    const std::uint32_t many = draw_.CountBetween(1, 400);
    const Nanos soon[] = {0, draw_.Between(0, 2) * kMillisecond,
                          draw_.Between(0, 40) * kMillisecond,
                          draw_.Between(0, 400) * kMillisecond};
    trigger.after = draw_.Of(soon);
    if (at < 25 && number_ > 1) {
      trigger.kind = FaultTrigger::Kind::kFault;
      trigger.fault = TriggeredFaultName(number_ - 1);
    } else if (at < 65 && facts_.has_failover) {
      trigger.kind = FaultTrigger::Kind::kEvent;
      trigger.event = FaultEvent::kLeaderChanged;
      // Count only elections of the first group, because the initial elections
      // of the other groups would otherwise use up the count.
      if (facts_.has_multiple_groups) trigger.node = Target::Of(Role::kLeader);
      trigger.count = few;
    } else if (at < 75) {
      trigger.kind = FaultTrigger::Kind::kMark;
      trigger.mark = mark;
      trigger.count = few;
    } else if (at < 85) {
      trigger.kind = FaultTrigger::Kind::kEvent;
      trigger.event = FaultEvent::kWriteAcked;
      trigger.count = many;
    } else {
      trigger.kind = FaultTrigger::Kind::kEvent;
      trigger.event = written_ ? FaultEvent::kDiskWrite : FaultEvent::kDiskSync;
      trigger.node = Target::Node(node_);
      trigger.count = many;
    }
  }

  // Returns the leader, the old leader or the drawn node. It is always the
  // drawn node if the design cannot change its leader or if the trigger waits
  // for that node.
  Target Victim() {
    const std::uint32_t whom = draw_.CountBetween(0, 99);
    const bool own = fault_.trigger.node == Target::Node(node_);
    if (!facts_.has_failover || own || whom >= 60) return Target::Node(node_);
    return Target::Of(whom < 50 ? Role::kLeader : Role::kOldLeader);
  }

  void DrawKind() {
    constexpr FaultKind kKinds[] = {
        FaultKind::kCrash,     FaultKind::kPowerLoss, FaultKind::kPowerLoss,
        FaultKind::kPartition, FaultKind::kPartition, FaultKind::kPartition,
        FaultKind::kPause,     FaultKind::kLink,      FaultKind::kClockStep,
        FaultKind::kIoError,   FaultKind::kSlowDisk};
    fault_.kind = draw_.Of(kKinds);
    const Nanos length =
        static_cast<Nanos>(draw_.PowerOfTwoMultiple(4, 1024)) * kMillisecond;
    fault_.duration = NanosRange{length, length};
    const Target victim = Victim();
    const bool out = draw_.PercentChance(50);
    switch (fault_.kind) {
      case FaultKind::kPartition:
        fault_.partition =
            DrawPartitionParams(&draw_, victim, s_.cluster.nodes);
        return;
      case FaultKind::kLink:
        fault_.link.from = {out ? victim : Target::Of(Role::kOthers)};
        fault_.link.to = {out ? Target::Of(Role::kOthers) : victim};
        fault_.link.hold = true;
        return;
      default:
        break;
    }
    fault_.nodes = {victim};
    DrawParameters();
  }

  void DrawParameters() {
    constexpr Ppm kKept[] = {0, 300'000, 500'000, 800'000};
    const Nanos by = draw_.Between(-2'000, 500) * kMillisecond;
    const std::uint32_t factor = draw_.CountBetween(2, 100);
    const std::uint32_t errors = draw_.CountBetween(1, 3);
    const Ppm keep = draw_.Of(kKept);
    switch (fault_.kind) {
      case FaultKind::kPowerLoss:
        fault_.keep = keep;
        return;
      case FaultKind::kClockStep:
        fault_.by = by;
        fault_.duration.reset();
        return;
      case FaultKind::kIoError:
        fault_.on.sync = true;
        fault_.errors = errors;
        return;
      case FaultKind::kSlowDisk:
        fault_.factor = factor;
        return;
      default:
        return;
    }
  }

  static constexpr std::uint64_t kWrites = 1000;

  Draw draw_;
  // If true, a disk trigger waits for a write instead of a sync. Written bytes
  // can still be torn, but synced bytes cannot.
  const bool written_;
  const std::uint32_t number_;
  const NemesisFacts& facts_;
  const Scenario& s_;
  NodeId node_;
  FaultSpec fault_;
};

// All nodes lose power at the same time.
void DrawClusterPowerLoss(std::uint64_t seed, Scenario* s) {
  constexpr std::uint32_t kStream = 100;
  Draw draw(seed, SwarmGroup::kTriggeredFaults, kStream);
  const bool on = draw.PercentChance(15);
  FaultSpec fault;
  fault.id = "swarm-blackout";
  fault.kind = FaultKind::kPowerLoss;
  fault.nodes = {Target::Of(Role::kAll)};
  fault.trigger.at = draw.FaultTime(s->run.length - 1);
  const Nanos dark = draw.Between(5, 800) * kMillisecond;
  fault.duration = NanosRange{dark, dark};
  fault.keep = draw.PercentChance(50) ? 0 : 500'000;
  if (on) s->faults.timeline.push_back(std::move(fault));
}

// A node loses power right after a disk write, before a sync can follow, so
// only a part of the write may survive. Random times seldom hit this moment.
void DrawTornWrites(std::uint64_t seed, Scenario* s) {
  constexpr std::uint32_t kStream = 101;
  Draw draw(seed, SwarmGroup::kTriggeredFaults, kStream);
  const bool on = draw.PercentChance(30);
  const std::uint32_t count = draw.CountBetween(1, 3);
  for (std::uint32_t i = 1; on && i <= count; ++i) {
    FaultSpec fault;
    fault.id = absl::StrCat(kTriggeredFaultPrefix, "torn-", i);
    fault.kind = FaultKind::kPowerLoss;
    const auto node =
        Target::Node(NodeId(draw.CountBetween(1, s->cluster.nodes)));
    fault.nodes = {node};
    fault.trigger.kind = FaultTrigger::Kind::kEvent;
    fault.trigger.event = FaultEvent::kDiskWrite;
    fault.trigger.node = node;
    fault.trigger.count = draw.CountBetween(
        1, static_cast<std::uint32_t>(draw.PowerOfTwoMultiple(16, 2048)));
    const Nanos down = draw.Between(5, 400) * kMillisecond;
    fault.duration = NanosRange{down, down};
    fault.keep = draw.CountBetween(2, 9) * Ppm{100'000};
    s->faults.timeline.push_back(std::move(fault));
  }
}

}  // namespace

FaultSpec FailureAfter(Draw* draw, const std::string& id,
                       const NemesisFacts& facts, const Scenario& s) {
  constexpr FaultKind kKinds[] = {FaultKind::kPartition, FaultKind::kPartition,
                                  FaultKind::kPartition, FaultKind::kCrash,
                                  FaultKind::kPowerLoss, FaultKind::kPause};
  FaultSpec fault;
  fault.id = absl::StrCat(kTriggeredFaultPrefix, "behind-", id);
  fault.trigger.kind = FaultTrigger::Kind::kFault;
  fault.trigger.fault = id;
  const Nanos soon[] = {0, draw->Between(0, 2) * kMillisecond,
                        draw->Between(0, 30) * kMillisecond};
  fault.trigger.after = draw->Of(soon);
  fault.kind = draw->Of(kKinds);
  const Nanos length = draw->Between(20, 1000) * kMillisecond;
  fault.duration = NanosRange{length, length};
  const NodeId node(draw->CountBetween(1, s.cluster.nodes));
  const bool leader = draw->PercentChance(60);
  const Target victim = leader && facts.has_failover ? Target::Of(Role::kLeader)
                                                     : Target::Node(node);
  if (fault.kind == FaultKind::kPartition) {
    fault.partition = DrawPartitionParams(draw, victim, s.cluster.nodes);
  } else {
    fault.nodes = {victim};
  }
  return fault;
}

void DrawTriggeredFaults(std::uint64_t seed, const NemesisFacts& facts,
                         Scenario* scenario) {
  Draw draw(seed, SwarmGroup::kTriggeredFaults);
  const bool on = draw.PercentChance(60);
  const std::uint32_t count = draw.CountBetween(1, 8);
  for (std::uint32_t i = 1; on && i <= count; ++i) {
    scenario->faults.timeline.push_back(
        Moment(seed, i, facts, *scenario).Fault());
  }
  DrawClusterPowerLoss(seed, scenario);
  DrawTornWrites(seed, scenario);
}

}  // namespace wringer::sim::swarm
