// Stages faults against the mechanism on which a written guarantee rests, such
// as reads that trust the leader, or versions that trust the clocks. Random
// faults almost never refute such a guarantee, because the clients must also be
// in the right places. The choice depends on the mechanism and not on the table
// of guarantees, so it also tests the designs that the table calls safe.
#include <algorithm>
#include <vector>

#include "sim/systems/kv/design/common.h"
#include "sim/systems/kv/design/expectation.h"
#include "sim/systems/kv/oracle/oracle_guarantees.h"
#include "sim/systems/kv/swarm/draws.h"

namespace wringer::sim::swarm {
namespace {

constexpr std::uint32_t kChallengePercent = 20;
constexpr std::uint64_t kChallengeStream = 3;  // of SwarmGroup::kFeature
// Enough for a paused client's request to complete before the next fault.
constexpr Nanos kChallengeDrainTime = 20 * kMillisecond;

struct ChallengeTime {
  Nanos at = 0;
  Nanos length = 0;
};
using Challenge = std::vector<FaultSpec> (*)(Draw*, ChallengeTime, Scenario*);

FaultSpec ChallengeFault(const char* name, FaultKind kind, Nanos at,
                         Nanos length) {
  FaultSpec fault = FaultWithDuration(name, kind, length);
  fault.trigger.at = at;
  return fault;
}

// Isolates the leader. All clients but the last one still reach it.
FaultSpec IsolateLeaderWithClients(ChallengeTime time, const Scenario& s) {
  FaultSpec cut =
      ChallengeFault("deposed", FaultKind::kPartition, time.at, time.length);
  cut.partition.shape = PartitionShape::kIsolate;
  cut.partition.isolate = {Target::Of(Role::kLeader)};
  for (std::uint32_t client = 1; client < s.workload.clients; ++client) {
    cut.partition.except.push_back(
        Target::Node(NodeId(kClientNodeBase + client)));
  }
  return cut;
}

// The clients of an isolated leader sleep until its successor has accepted a
// write. A stopped clock keeps the leader's lease valid.
std::vector<FaultSpec> ReadAtDeposedLeader(Draw* draw, ChallengeTime time,
                                           Scenario* s) {
  const FaultSpec cut = IsolateLeaderWithClients(time, *s);
  FaultSpec sleep = ChallengeFault("deposed-sleep", FaultKind::kPause,
                                   time.at - kChallengeDrainTime,
                                   time.length * draw->Between(50, 95) / 100);
  sleep.nodes = cut.partition.except;
  if (!UsesLeaseReads(*s)) return {sleep, cut};
  FaultSpec freeze = ChallengeFault("deposed-freeze", FaultKind::kClockFreeze,
                                    time.at, time.length);
  freeze.nodes = {Target::Of(Role::kLeader)};
  return {sleep, cut, freeze};
}

// The clients of an isolated leader read writes that it cannot replicate. They
// then sleep, so that no retry takes these writes to its successor.
std::vector<FaultSpec> ReadUnreplicatedWrite(Draw* draw, ChallengeTime time,
                                             Scenario* s) {
  const FaultSpec cut = IsolateLeaderWithClients(time, *s);
  const Nanos awake = time.length * draw->Between(2, 10) / 100;
  FaultSpec sleep = ChallengeFault("deposed-sleep", FaultKind::kPause,
                                   time.at + awake, time.length - awake);
  sleep.nodes = cut.partition.except;
  return {cut, sleep};
}

// One node's clock jumps ahead, and another node does not see its versions.
std::vector<FaultSpec> WriteBehindFastClock(Draw* draw, ChallengeTime time,
                                            Scenario* s) {
  const std::uint32_t fast = draw->CountBetween(1, s->cluster.nodes);
  FaultSpec step = InstantFault("ahead", FaultKind::kClockStep);
  step.trigger.at = time.at;
  step.nodes = {Target::Node(NodeId(fast))};
  step.by = draw->Between(100, 2000) * kMillisecond;
  FaultSpec cut =
      ChallengeFault("ahead-cut", FaultKind::kPartition, time.at, time.length);
  cut.partition.shape = PartitionShape::kSides;
  cut.partition.sides = {step.nodes,
                         {Target::Node(NodeId(fast % s->cluster.nodes + 1))}};
  s->workload.route = ClientRoute::kRandom;
  return {step, cut};
}

std::vector<Challenge> ChallengesOf(const Scenario& s) {
  const Design& design = DesignOf(s);
  const std::uint8_t written = WrittenGuarantees(s);
  std::vector<Challenge> challenges;
  if (s.cluster.nodes < 2 || s.workload.clients < 2) return challenges;
  if ((written & (kLin | kSessions)) != 0 && design.facts().leader_changes) {
    if (UsesLeaseReads(s) ||
        s.workload.levels.read.kind == ReadLevelSpec::Kind::kLeader) {
      challenges.push_back(ReadAtDeposedLeader);
    }
    if (design.ShowsUnacknowledgedWrites(s))
      challenges.push_back(ReadUnreplicatedWrite);
  }
  if ((written & kLose) != 0 && design.GuaranteesOfCopies(s).clock_versions)
    challenges.push_back(WriteBehindFastClock);
  return challenges;
}

}  // namespace

void MaybeStageChallenge(std::uint64_t seed, Scenario* s) {
  Draw draw(seed, SwarmGroup::kFeature, kChallengeStream);
  const std::vector<Challenge> challenges = ChallengesOf(*s);
  if (challenges.empty() || s->run.length < 2 * kWarmUpTime ||
      !draw.PercentChance(kChallengePercent)) {
    return;
  }
  ChallengeTime time;
  time.at = draw.FaultTime(std::max(kWarmUpTime, s->run.length / 4));
  time.length = std::min(s->run.length - time.at - 1,
                         DesignNemesisFacts(*s).long_fault_duration);
  // Each client makes only a few operations in the critical time.
  if (Kv(s->cluster).groups == 1) s->workload.keys.count = 2;
  s->workload.route = ClientRoute::kLeader;
  DisableRandomFaults(s);
  s->faults.timeline =
      challenges[draw.CountBetween(0, std::uint32_t(challenges.size() - 1))](
          &draw, time, s);
}

}  // namespace wringer::sim::swarm
