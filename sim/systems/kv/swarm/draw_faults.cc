// Draws the faults of a swarm run: those of the shared nemesis
// (sim/harness/nemesis), and those that need knowledge of our database, which
// are disk damage and membership changes.
#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/swarm/draws.h"

namespace wringer::sim::swarm {
namespace {

// Called only with SwarmOptions::beyond_tolerance, which allows damage to
// several disks.
void DrawRandomCorruption(std::uint64_t seed, RandomFaultsSpec* random) {
  Draw draw(seed, SwarmGroup::kCorruptionFaults, 101);
  const bool on = draw.PercentChance(15);
  random->lost_write.writes = {1, draw.CountBetween(1, 6)};
  random->lost_write.weight = on ? draw.CountBetween(1, 3) : 0;
  Draw others(seed, SwarmGroup::kCorruptionFaults, 102);
  const bool ignores = others.PercentChance(10);
  const bool restores = others.PercentChance(10);
  random->ignored_sync.weight = ignores ? others.CountBetween(1, 3) : 0;
  random->old_disk.weight = restores ? 1 : 0;
}

FaultSpec TimedFault(std::string id, FaultKind kind, NodeId node, Nanos at) {
  FaultSpec fault;
  fault.id = std::move(id);
  fault.kind = kind;
  fault.nodes = {Target::Node(node)};
  fault.trigger.at = at;
  return fault;
}

NodeId DrawNode(Draw* draw, const Scenario& s) {
  return NodeId(static_cast<std::uint32_t>(draw->Between(1, s.cluster.nodes)));
}

// In some runs, turns the wipe `fault` into the restore of an old disk copy,
// which lacks the latest acknowledged writes. These runs also limit the number
// of sessions, or connect the clients through a gateway.
void MaybeRestoreOldDisk(std::uint64_t seed, FaultSpec* fault, Scenario* s) {
  Draw draw(seed, SwarmGroup::kCorruptionFaults, 103);
  const bool on = draw.PercentChance(40);
  const Nanos age = draw.Between(200, 2500) * kMillisecond;
  const bool gateway = draw.PercentChance(50);
  const std::uint32_t sessions = draw.CountBetween(4, 12);
  if (!on) return;
  fault->id = "swarm-old-disk";
  fault->kind = FaultKind::kOldDisk;
  fault->duration = NanosRange{age, age};
  if (gateway) {
    s->workload.through = ClientPath::kResp;
  } else {
    Kv(s->cluster).sessions = sessions;
  }
}

// Wipes the disk of one node, or damages some of its bytes.
void DrawDiskCorruption(std::uint64_t seed, Scenario* s) {
  Draw draw(seed, SwarmGroup::kCorruptionFaults);
  const bool on = draw.PercentChance(30);
  const bool wipe = draw.PercentChance(50);
  const NodeId node = DrawNode(&draw, *s);
  const Nanos first = draw.FaultTime(s->run.length * 3 / 4);
  const Nanos down = draw.Between(10, 1000) * kMillisecond;
  const std::uint32_t places = draw.CountBetween(1, 4);
  if (!on) return;
  if (wipe) {
    FaultSpec fault = TimedFault("swarm-wipe", FaultKind::kWipe, node, first);
    fault.duration = NanosRange{down, down};
    MaybeRestoreOldDisk(seed, &fault, s);
    s->faults.timeline.push_back(std::move(fault));
    return;
  }
  constexpr FileClass kFiles[] = {FileClass::kWal, FileClass::kWal,
                                  FileClass::kStorage, FileClass::kMeta};
  for (std::uint32_t i = 0; i < places; ++i) {
    Draw bits(seed, SwarmGroup::kCorruptionFaults, 1 + i);
    const Nanos at = bits.Between(first, s->run.length - 1);
    FaultSpec fault = TimedFault(absl::StrCat("swarm-rot-", i + 1),
                                 FaultKind::kBitRot, node, at);
    fault.files = bits.Of(kFiles);
    const std::uint32_t count = bits.CountBetween(1, 8);
    fault.bits = {count, count};
    // Sometimes make the sector unreadable instead of flipping bits.
    Draw kind(seed, SwarmGroup::kCorruptionFaults, 110 + i);
    if (kind.PercentChance(25)) {
      fault.kind = FaultKind::kBadSector;
      fault.bits = FaultSpec{}.bits;
    }
    s->faults.timeline.push_back(std::move(fault));
    // Usually restart the node, because it reads some files only at boot and
    // would not find the damage otherwise.
    const bool soon = bits.PercentChance(60);
    const Nanos last =
        soon ? std::min(at + 300 * kMillisecond, s->run.length) : s->run.length;
    const Nanos crash_at = bits.Between(at, last - 1);
    FaultSpec crash = TimedFault(absl::StrCat("swarm-reboot-", i + 1),
                                 FaultKind::kCrash, node, crash_at);
    crash.duration = NanosRange{down / 4, down / 4};
    if (bits.PercentChance(80)) s->faults.timeline.push_back(std::move(crash));
  }
}

// The disk of one node loses writes. The page cache would hide this, so the
// function also adds a later power loss, which empties the cache.
void DrawLostWrites(std::uint64_t seed, Scenario* s) {
  constexpr std::uint64_t kStream = 100;
  Draw draw(seed, SwarmGroup::kCorruptionFaults, kStream);
  const bool on = draw.PercentChance(12);
  const Nanos at = draw.FaultTime(s->run.length / 2);
  FaultSpec lost = TimedFault("swarm-lost-write", FaultKind::kLostWrite,
                              DrawNode(&draw, *s), at);
  const Nanos length = draw.Between(50, 1200) * kMillisecond;
  lost.duration = NanosRange{length, length};
  constexpr FileClass kFiles[] = {FileClass::kWal, FileClass::kStorage,
                                  FileClass::kStorage, FileClass::kMeta};
  lost.files = draw.Of(kFiles);
  lost.writes = draw.CountBetween(0, 4);
  lost.misdirected = draw.PercentChance(30);
  // Leave time for more writes before the power loss. Recovery can detect a
  // lost write if it finds later ones.
  const Nanos after = length + draw.Between(50, 800) * kMillisecond;
  FaultSpec unplugged = TimedFault("swarm-unplugged", FaultKind::kPowerLoss,
                                   lost.nodes.front().node, at + after);
  const Nanos down = draw.Between(10, 500) * kMillisecond;
  unplugged.duration = NanosRange{down, down};
  if (!on || unplugged.trigger.at >= s->run.length) return;
  s->faults.timeline.push_back(std::move(lost));
  s->faults.timeline.push_back(std::move(unplugged));
}

// With probability 1/2, triggers `change` after a leader change instead of at a
// fixed time.
void TriggerAfterLeaderChange(Draw* draw, FaultSpec* change) {
  const std::uint64_t count = draw->CountBetween(1, 6);
  const Nanos waits[] = {draw->Between(0, 3), draw->Between(0, 20),
                         draw->Between(0, 200)};
  const Nanos after = draw->Of(waits) * kMillisecond;
  if (!draw->PercentChance(50)) return;
  change->trigger = {};
  change->trigger.kind = FaultTrigger::Kind::kEvent;
  change->trigger.event = FaultEvent::kLeaderChanged;
  change->trigger.count = count;
  change->trigger.after = after;
}

// With probability 1/2, adds a node failure in the middle of `change`. It most
// often hits the leader, which carries out the change.
void DrawFailureDuringChange(Draw* draw, const FaultSpec& change, Scenario* s) {
  const bool on = draw->PercentChance(50);
  FaultSpec fault = FailureAfter(draw, change.id, DesignNemesisFacts(*s), *s);
  if (on) s->faults.timeline.push_back(std::move(fault));
}

// Removes nodes and adds them again, so that most nodes are members in the
// end.
void DrawMembership(std::uint64_t seed, Scenario* s) {
  Draw draw(seed, SwarmGroup::kMembership);
  const bool on = draw.PercentChance(45);
  const std::uint32_t rounds = draw.CountBetween(1, 4);
  if (!on) return;
  for (std::uint32_t i = 0; i < rounds; ++i) {
    Draw round(seed, SwarmGroup::kMembership, 1 + i);
    const NodeId node = DrawNode(&round, *s);
    const Nanos out = round.FaultTime(s->run.length * 2 / 3);
    const Nanos back = out + round.Between(1, 1000) * kMillisecond;
    FaultSpec leaves = TimedFault(absl::StrCat("swarm-leave-", i + 1),
                                  FaultKind::kMembership, node, out);
    leaves.membership_action = round.PercentChance(75)
                                   ? MembershipAction::kRemove
                                   : MembershipAction::kAddLearner;
    FaultSpec joins =
        TimedFault(absl::StrCat("swarm-join-", i + 1), FaultKind::kMembership,
                   node, back < s->run.length ? back : s->run.length - 1);
    joins.membership_action = MembershipAction::kAdd;
    TriggerAfterLeaderChange(&round, &leaves);
    TriggerAfterLeaderChange(&round, &joins);
    DrawFailureDuringChange(&round, leaves, s);
    s->faults.timeline.push_back(std::move(leaves));
    s->faults.timeline.push_back(std::move(joins));
    const Nanos at = round.FaultTime(s->run.length - 1);
    FaultSpec moves =
        TimedFault(absl::StrCat("swarm-transfer-", i + 1),
                   FaultKind::kMembership, DrawNode(&round, *s), at);
    moves.membership_action = MembershipAction::kTransferLeader;
    if (!round.PercentChance(40)) continue;
    DrawFailureDuringChange(&round, moves, s);
    s->faults.timeline.push_back(std::move(moves));
  }
}

// Replaces the whole set of voters at once. During such a "joint" change, Raft
// needs a majority of the old and of the new voters. Often a later change makes
// all nodes voters again.
void DrawJointChanges(std::uint64_t seed, Scenario* s) {
  constexpr std::uint64_t kStream = 100;
  Draw draw(seed, SwarmGroup::kMembership, kStream);
  const bool on = draw.PercentChance(40);
  const std::uint32_t rounds = draw.CountBetween(1, 4);
  for (std::uint32_t i = 1; on && i <= rounds; ++i) {
    Draw round(seed, SwarmGroup::kMembership, kStream + i);
    const Nanos at = round.FaultTime(s->run.length - 1);
    FaultSpec some = TimedFault(absl::StrCat("swarm-voters-", i),
                                FaultKind::kMembership, NodeId(1), at);
    some.membership_action = MembershipAction::kSetVoters;
    some.nodes.clear();
    const bool everybody = i > 1 && round.PercentChance(40);
    for (std::uint32_t n = 1; n <= s->cluster.nodes; ++n) {
      const bool votes = round.PercentChance(60);
      if (votes || everybody) some.nodes.push_back(Target::Node(NodeId(n)));
    }
    TriggerAfterLeaderChange(&round, &some);
    if (some.nodes.size() < 2) continue;
    DrawFailureDuringChange(&round, some, s);
    s->faults.timeline.push_back(std::move(some));
  }
}

// Crashes the leader of the config service, and triggers `grant` right after a
// new leader is elected. In odd rounds the primary is cut off at the same time,
// so it cannot give up its lease.
void GrantAfterConfigFailover(Draw* draw, std::uint32_t round, FaultSpec* grant,
                              Scenario* s) {
  FaultSpec fails =
      TimedFault(absl::StrCat("swarm-judge-", round), FaultKind::kCrash,
                 NodeId(1), draw->FaultTime(s->run.length - 1));
  fails.nodes = {Target::Of(Role::kConfigLeader)};
  const Nanos down = draw->Between(50, 1000) * kMillisecond;
  fails.duration = NanosRange{down, down};
  grant->trigger = {};
  grant->trigger.kind = FaultTrigger::Kind::kMark;
  grant->trigger.mark = Mark::kConfigLeaderChanged;
  grant->trigger.count = 1 + round;  // skip the initial election
  grant->trigger.after = draw->Between(0, 50) * kMillisecond;
  FaultSpec cut;
  cut.id = absl::StrCat(kTriggeredFaultPrefix, "with-", fails.id);
  cut.kind = FaultKind::kPartition;
  cut.trigger.kind = FaultTrigger::Kind::kFault;
  cut.trigger.fault = fails.id;
  cut.duration = NanosRange{kSecond, kSecond};
  cut.partition.shape = PartitionShape::kIsolate;
  cut.partition.isolate = {Target::Of(Role::kLeader)};
  cut.partition.except = {Target::Of(Role::kClients)};
  s->faults.timeline.push_back(std::move(fails));
  if (round % 2 == 1) s->faults.timeline.push_back(std::move(cut));
}

// An operator grants a new epoch: as a planned switch of the primary, or right
// after a change of the config service's leader.
void DrawGrants(std::uint64_t seed, Scenario* s) {
  constexpr std::uint64_t kStream = 200;
  Draw draw(seed, SwarmGroup::kMembership, kStream);
  const bool on = draw.PercentChance(45);
  const std::uint32_t rounds = draw.CountBetween(1, 4);
  for (std::uint32_t i = 1; on && i <= rounds; ++i) {
    Draw round(seed, SwarmGroup::kMembership, kStream + i);
    const Nanos at = round.FaultTime(s->run.length - 1);
    FaultSpec grant = TimedFault(absl::StrCat("swarm-grant-", i),
                                 FaultKind::kConfig, DrawNode(&round, *s), at);
    TriggerAfterLeaderChange(&round, &grant);
    if (round.PercentChance(50)) GrantAfterConfigFailover(&round, i, &grant, s);
    DrawFailureDuringChange(&round, grant, s);
    s->faults.timeline.push_back(std::move(grant));
  }
}

// In some runs, removes all faults except disk damage. Some designs survive a
// lost or damaged disk only if nothing else fails. Almost every run draws other
// faults too, so these designs would otherwise never be tested with damage.
void KeepOnlyDiskCorruption(std::uint64_t seed, const FaultOrigins& origins,
                            Scenario* s) {
  Draw draw(seed, SwarmGroup::kCorruptionFaults, 105);
  const Design& design = DesignOf(*s);
  Scenario fitted = *s;
  design.AdaptScenario(&fitted);
  if (!draw.PercentChance(50) || !SyncsBeforeAck(Kv(*s).wal) ||
      !design.MayHaveSingleCopy(fitted, /*others=*/true) ||
      design.MayHaveSingleCopy(fitted, /*others=*/false)) {
    return;
  }
  std::vector<FaultSpec> damage = s->faults.timeline;
  std::erase_if(damage, [&](const FaultSpec& fault) {
    const FaultOrigin origin = origins.OriginOf(fault);
    return origin != FaultOrigin::kDiskDamage &&
           origin != FaultOrigin::kLostWrites;
  });
  if (damage.empty()) return;
  DisableRandomFaults(s);
  s->faults.timeline = std::move(damage);
}

}  // namespace

NemesisFacts DesignNemesisFacts(const Scenario& s) {
  const Design& design = DesignOf(s);
  // The failover time, and an attempt of a client at each silent node.
  const Nanos attempt = s.workload.timeout + s.workload.backoff.high;
  const Nanos failover =
      std::max(design.FailoverTime(s, /*stalls=*/true), 2 * kSecond);
  return {
      .has_leader = design.facts().has_leader,
      .has_failover = design.facts().leader_changes,
      .has_multiple_groups = Kv(s.cluster).groups > 1,
      .tolerates_bad_hardware = true,
      .tolerates_one_way_links = design.WithstandsOneWayLinks(s),
      .long_fault_duration = (failover + 3 * attempt) * 3 / 2 + 2 * kSecond};
}

FaultOrigins DrawFaults(std::uint64_t seed, const SwarmOptions& options,
                        const Feature& feature, Scenario* scenario) {
  const NemesisFacts facts = DesignNemesisFacts(*scenario);
  scenario->faults.random =
      DrawRandomFaultFamilies(seed, options.beyond_tolerance);
  if (options.beyond_tolerance)
    DrawRandomCorruption(seed, &*scenario->faults.random);
  FaultOrigins origins;
  // The user may have chosen a model or a cluster that lacks the feature.
  if (feature.stage_faults != nullptr && scenario->cluster.nodes >= 3 &&
      feature.is_supported_by(DesignOf(*scenario).facts())) {
    feature.stage_faults(seed, scenario);
    return origins;
  }
  origins.Track(FaultOrigin::kDiskDamage, *scenario,
                [&] { DrawDiskCorruption(seed, scenario); });
  if (options.beyond_tolerance) {
    origins.Track(FaultOrigin::kLostWrites, *scenario,
                  [&] { DrawLostWrites(seed, scenario); });
  }
  DrawMembership(seed, scenario);
  DrawJointChanges(seed, scenario);
  DrawGrants(seed, scenario);
  DrawTriggeredFaults(seed, facts, scenario);
  DrawSituations(seed, scenario, &origins);
  DrawShards(seed, scenario, &origins);
  KeepOnlyDiskCorruption(seed, origins, scenario);
  return origins;
}

}  // namespace wringer::sim::swarm
