// Stages situations that need several faults in an exact order. Other faults
// would almost always disturb this order, so the run has no others.
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/swarm/draws.h"

namespace wringer::sim::swarm {
namespace {

using Trigger = FaultTrigger::Kind;

// Cuts all links from `from` to `to`.
FaultSpec LinkCutFault(const std::string& name, Target from, Target to,
                       Nanos length) {
  FaultSpec loss = FaultWithDuration(name, FaultKind::kLink, length);
  loss.link.from = {std::move(from)};
  loss.link.to = {std::move(to)};
  loss.link.loss = 1'000'000;
  return loss;
}

// The time after which a client gives up an operation.
Nanos ClientDeadline(const WorkloadSpec& workload) {
  return (workload.timeout + workload.backoff.high) * (workload.retries + 1);
}

// Pauses the clients, or drops their requests, or drops the replies to them.
FaultSpec DrawClientOutage(Draw* draw, Nanos length) {
  const Target clients = Target::Of(Role::kClients);
  const Target nodes = Target::Of(Role::kAll);
  FaultSpec pause = FaultWithDuration("vanish", FaultKind::kPause, length);
  pause.nodes = {clients};
  const FaultSpec ways[] = {pause,
                            LinkCutFault("vanish", clients, nodes, length),
                            LinkCutFault("vanish", nodes, clients, length)};
  return draw->Of(ways);
}

}  // namespace

void StageBitRotForScrub(std::uint64_t seed, Scenario* s) {
  Draw draw = DrawForStagedFaults(seed);
  const std::uint32_t places = draw.CountBetween(1, 4);
  const auto node =
      Target::Node(NodeId(draw.CountBetween(1, s->cluster.nodes)));
  DisableRandomFaults(s);
  for (std::uint32_t i = 1; i <= places; ++i) {
    FaultSpec rot =
        InstantFault(absl::StrCat("old-rot-", i), FaultKind::kBitRot);
    rot.nodes = {node};
    rot.trigger.at = draw.FaultTime(s->run.length / 2);
    rot.files = FileClass::kStorage;
    const std::uint32_t bits = draw.CountBetween(1, 8);
    rot.bits = {bits, bits};
    s->faults.timeline.push_back(std::move(rot));
  }
}

void StageOldEpoch(std::uint64_t seed, Scenario* s) {
  Draw draw = DrawForStagedFaults(seed);
  const auto primary = Target::Node(Kv(*s).replication.primary_backup.primary);
  const auto others = Target::Of(Role::kOthers);
  const Nanos held = draw.Between(600, 1500) * kMillisecond;
  const Nanos unsynced = draw.Between(30, 150) * kMillisecond;
  FaultSpec acks = FaultWithDuration("old-acks", FaultKind::kLink, held);
  acks.trigger.at = draw.FaultTime(s->run.length / 3);
  acks.link.from = {others};
  acks.link.to = {primary};
  acks.link.hold = true;
  FaultSpec slow =
      FaultWithDuration("old-slow", FaultKind::kSlowDisk, unsynced);
  slow.nodes = {primary};
  slow.factor = 200;
  TriggerAfter(acks, Trigger::kFault, 0, &slow);
  FaultSpec dark = FaultWithDuration("old-dark", FaultKind::kPowerLoss,
                                     draw.Between(1, 10) * kMillisecond);
  dark.nodes = {primary};
  dark.keep = 0;
  TriggerAfter(slow, Trigger::kFaultEnd, 0, &dark);
  FaultSpec cut = LinkCutFault("old-cut", primary, others, held);
  TriggerAfter(dark, Trigger::kFault, 0, &cut);
  FaultSpec grant = InstantFault("old-grant", FaultKind::kConfig);
  grant.nodes = {primary};
  TriggerAfter(dark, Trigger::kFaultEnd, draw.Between(2, 60) * kMillisecond,
               &grant);
  FaultSpec dies =
      FaultWithDuration("old-dies", FaultKind::kCrash, 2 * kSecond);
  dies.nodes = {primary};
  TriggerAfter(acks, Trigger::kFaultEnd, unsynced - kMillisecond, &dies);
  DisableRandomFaults(s);
  s->faults.timeline = {acks, slow, dark, cut, grant, dies};
}

void StageRestartUnderLease(std::uint64_t seed, Scenario* s) {
  Draw draw = DrawForStagedFaults(seed);
  const Nanos election = Kv(*s).replication.raft.election.high;
  const Nanos round = 6 * election;
  const std::uint32_t rounds = draw.CountBetween(2, 3);
  const Nanos first = 3 * election;
  DisableRandomFaults(s);
  for (std::uint32_t i = 0; i < rounds; ++i) {
    const auto name = [i](Slice part) {
      return absl::StrCat("lease-", part, "-", i + 1);
    };
    const auto bridge =
        Target::Node(NodeId(draw.CountBetween(1, s->cluster.nodes)));
    // Without writes the logs stay equal, so the other half can be elected.
    const Nanos settled = 200 * kMillisecond;
    const Nanos waits = draw.Between(election, 2 * election);
    FaultSpec idle =
        FaultWithDuration(name("idle"), FaultKind::kPause, settled + waits);
    idle.nodes = {Target::Of(Role::kClients)};
    idle.trigger.at = first + i * round;
    FaultSpec cut = FaultWithDuration(name("bridge"), FaultKind::kPartition,
                                      waits + 2 * election);
    cut.partition.shape = PartitionShape::kBridge;
    cut.partition.bridge = bridge;
    TriggerAfter(idle, Trigger::kFault, settled, &cut);
    FaultSpec restart = FaultWithDuration(name("restart"), FaultKind::kCrash,
                                          draw.Between(1, 5) * kMillisecond);
    restart.nodes = {bridge};
    TriggerAfter(idle, Trigger::kFaultEnd, 0, &restart);
    FaultSpec apart = LinkCutFault(name("apart"), Target::Of(Role::kLeader),
                                   bridge, 2 * election);
    TriggerAfter(idle, Trigger::kFaultEnd, 0, &apart);
    s->faults.timeline.insert(s->faults.timeline.end(),
                              {idle, cut, apart, restart});
  }
  ExtendRun(first + rounds * round, s);
}

void StageAbandonedTransactions(std::uint64_t seed, Scenario* s) {
  Draw draw = DrawForStagedFaults(seed);
  // A leader waits about a second, and then asks the other groups for their
  // votes. These requests must use up their whole deadline, with room to spare.
  constexpr Nanos kAttemptsOfNodes = 20;
  const Nanos length =
      2 * kAttemptsOfNodes * (s->workload.timeout + s->workload.backoff.high) +
      draw.Between(1500, 3000) * kMillisecond;
  FaultSpec gone = DrawClientOutage(&draw, length);
  gone.trigger.at = draw.Between(1000, 2000) * kMillisecond;
  FaultSpec cut =
      FaultWithDuration("vanish-cut", FaultKind::kPartition, length);
  cut.partition.sides.resize(2);
  for (std::uint32_t i = 1; i <= s->cluster.nodes; ++i) {
    cut.partition.sides[2 * i > s->cluster.nodes ? 1 : 0].push_back(
        Target::Node(NodeId(i)));
  }
  TriggerAfter(gone, Trigger::kFault, draw.Between(0, 500) * kMillisecond,
               &cut);
  DisableRandomFaults(s);
  s->faults.timeline = {gone};
  if (draw.PercentChance(75)) s->faults.timeline.push_back(std::move(cut));
  s->run.length = gone.trigger.at + length + kSecond;
}

void StageAbandonedIndex(std::uint64_t seed, Scenario* s) {
  Draw draw = DrawForStagedFaults(seed);
  const Nanos at = draw.Between(1000, 2000) * kMillisecond;
  const Nanos length = ClientDeadline(s->workload) + 200 * kMillisecond;
  FaultSpec deaf = LinkCutFault("index-deaf", Target::Of(Role::kAll),
                                Target::Of(Role::kClients), length);
  deaf.trigger.at = at;
  // The leader takes the build over after a second, and may fail during it.
  FaultSpec fails = FailureAfter(&draw, deaf.id, DesignNemesisFacts(*s), *s);
  fails.trigger.after = draw.Between(500, 1500) * kMillisecond;
  DisableRandomFaults(s);
  s->faults.timeline = {deaf};
  if (draw.PercentChance(50)) s->faults.timeline.push_back(std::move(fails));
  s->workload.index_at = at;
  s->run.length = at + length + kSecond;
}

}  // namespace wringer::sim::swarm
