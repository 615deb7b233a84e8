// Removes faults that cannot happen in the drawn design. Also removes faults
// that the design need not survive, unless the user gave --beyond. A rule that
// removes a whole kind of fault needs a reason in withheld_faults.cc.
#include <algorithm>
#include <limits>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "sim/scenario/random_kinds.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/design/expectation.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/scenario/synced_store.h"
#include "sim/systems/kv/swarm/draws.h"
#include "sim/systems/kv/swarm/withheld_faults.h"

namespace wringer::sim::swarm {
namespace {

bool IsLostWrite(const FaultOrigins& origins, const FaultSpec& fault) {
  return fault.kind == FaultKind::kLostWrite ||
         origins.OriginOf(fault) == FaultOrigin::kLostWrites;
}

void DropLostWrites(const FaultOrigins& origins,
                    std::vector<FaultSpec>* timeline) {
  origins.Remove(timeline,
                 [&](const FaultSpec& f) { return IsLostWrite(origins, f); });
}

// True if the fault makes the node lose all or the latest data of its disk.
bool LosesDisk(const FaultSpec& fault) {
  return fault.kind == FaultKind::kWipe || fault.kind == FaultKind::kOldDisk;
}

bool IsDiskCorruption(const FaultOrigins& origins, const FaultSpec& fault) {
  return LosesDisk(fault) || fault.kind == FaultKind::kBitRot ||
         fault.kind == FaultKind::kBadSector ||
         origins.OriginOf(fault) == FaultOrigin::kDiskDamage ||
         IsLostWrite(origins, fault);
}

// True for an operator's command, and for a fault that hits the leader of the
// config service.
bool IsReconfiguration(const FaultSpec& fault) {
  return fault.kind == FaultKind::kMembership ||
         fault.kind == FaultKind::kConfig || IsShardFault(fault.kind) ||
         (!fault.nodes.empty() &&
          fault.nodes.front() == Target::Of(Role::kConfigLeader));
}

// A single node has no links, so crashes are the main fault left.
void FitFaultsToSingleNode(RandomFaultsSpec* random) {
  random->partition.weight = 0;
  random->link.weight = 0;
  random->at_most.down = {false, 1};
}

void FitFaultsToSingleNode(const FaultOrigins& origins,
                           std::vector<FaultSpec>* timeline) {
  origins.Remove(timeline, [](const FaultSpec& fault) {
    return fault.kind == FaultKind::kPartition ||
           fault.kind == FaultKind::kLink;
  });
  DropOrphanedFaults(timeline);
}

// True if the fault `change` is possible in the scenario. A change of shards
// needs several groups. A change of config or membership must be supported by
// the design. Any other fault hits the config service, which must use Raft.
bool SupportsReconfiguration(const FaultSpec& change, const Scenario& s) {
  if (IsShardFault(change.kind)) {
    return Kv(s.cluster).groups > 1 && change.group <= Kv(s.cluster).groups + 1;
  }
  const bool command = change.kind == FaultKind::kConfig ||
                       change.kind == FaultKind::kMembership;
  return command ? DesignOf(s).AllowsCommand(s, change)
                 : s.cluster.config_service == ConfigServiceKind::kRaft;
}

// True if the move of a shard triggers the fault.
bool WaitsForShard(const FaultSpec& fault) {
  return fault.trigger.kind == FaultTrigger::Kind::kEvent &&
         (fault.trigger.event == FaultEvent::kShardFrozen ||
          fault.trigger.event == FaultEvent::kShardGranted);
}

// The node itself if it exists, and otherwise the last one of its kind. kNoNode
// for a member of a config service that has no named members.
NodeId NearestExistingNode(NodeId node, const Scenario& s) {
  const std::uint32_t id = node.value();
  if (IsClient(node)) {
    return NodeId(std::min(id, kClientNodeBase + s.workload.clients));
  }
  if (id < kConfigNodeBase) return NodeId(std::min(id, s.cluster.nodes));
  const bool named = s.cluster.config_service == ConfigServiceKind::kRaft &&
                     DesignOf(s).UsesConfigEpochs(s);
  return named ? NodeId(std::min(id, kConfigNodeBase + s.cluster.config_nodes))
               : kNoNode;
}

bool IsMissing(const Target& target, const Scenario& s) {
  if (target.kind != Target::Kind::kZone) {
    return NearestExistingNode(target.node, s) != target.node;
  }
  return absl::c_none_of(s.cluster.zones, [&](const Zone& zone) {
    return zone.name == target.zone;
  });
}

// The targets for which another node of the same kind is as good.
std::vector<Target*> ReplaceableTargets(FaultSpec* fault) {
  std::vector<Target*> targets;
  for (auto* list : {&fault->nodes, &fault->partition.isolate,
                     &fault->link.from, &fault->link.to}) {
    for (Target& target : *list) targets.push_back(&target);
  }
  for (auto* one : {&fault->partition.bridge, &fault->trigger.node}) {
    if (*one) targets.push_back(&**one);
  }
  return targets;
}

// True if the fault names a missing node, and no other node can replace it.
bool NamesMissingNode(FaultSpec fault, const Scenario& s) {
  std::vector<std::vector<Target>> exact = fault.partition.sides;
  exact.insert(exact.end(), {fault.partition.from, fault.partition.to,
                             fault.partition.except, fault.link.between});
  for (const std::vector<Target>& list : exact) {
    for (const Target& target : list) {
      if (IsMissing(target, s)) return true;
    }
  }
  return absl::c_any_of(ReplaceableTargets(&fault), [&](const Target* target) {
    return IsMissing(*target, s) &&
           NearestExistingNode(target->node, s) == kNoNode;
  });
}

// True if the link leads from a node to the same node.
template <typename Link>
bool IsSelfLink(const Link& link) {
  return link.from.size() == 1 && link.from == link.to &&
         link.from[0].kind == Target::Kind::kNode;
}

// Removes missing nodes from zones and links, and what is then left empty.
void FitLinks(Scenario* s) {
  std::erase_if(s->cluster.zones, [s](Zone& zone) {
    std::erase_if(zone.nodes,
                  [s](NodeId id) { return NearestExistingNode(id, *s) != id; });
    return zone.nodes.empty();
  });
  const auto missing = [s](const Target& one) { return IsMissing(one, *s); };
  for (LinkSpec& link : s->network.links) {
    for (auto* end : {&link.between, &link.from, &link.to}) {
      std::erase_if(*end, missing);
    }
  }
  std::erase_if(s->network.links, [](const LinkSpec& link) {
    return link.between.size() < 2 &&
           (link.from.empty() || link.to.empty() || IsSelfLink(link));
  });
}

// Removes changes that the model does not support. A fault for a missing node
// gets the last node instead, or is removed if that would change its meaning.
void FitTimeline(bool beyond, const FaultOrigins& origins, Scenario* s) {
  origins.Remove(&s->faults.timeline, [&](const FaultSpec& fault) {
    return (IsReconfiguration(fault) && !SupportsReconfiguration(fault, *s)) ||
           NamesMissingNode(fault, *s) ||
           (Kv(s->cluster).groups == 1 && WaitsForShard(fault));
  });
  DropOrphanedFaults(&s->faults.timeline);
  DesignOf(*s).AdaptToCommands(beyond, s);
  for (FaultSpec& fault : s->faults.timeline) {
    for (Target* target : ReplaceableTargets(&fault)) {
      target->node = NearestExistingNode(target->node, *s);
    }
    const auto same = std::unique(fault.nodes.begin(), fault.nodes.end());
    fault.nodes.erase(same, fault.nodes.end());
  }
  origins.Remove(&s->faults.timeline,
                 [](const FaultSpec& fault) { return IsSelfLink(fault.link); });
  DropOrphanedFaults(&s->faults.timeline);
}

// Leases assume a maximum clock drift. Raises this maximum to the drift that
// the run can have. Two clocks may drift in opposite directions, so the bound
// is doubled.
void WidenDriftBound(Scenario* s) {
  const RandomFaultsSpec& random = *s->faults.random;
  const std::int64_t faulty =
      random.clock_drift.weight > 0 ? random.clock_drift.rate.high : 0;
  const std::int64_t off = s->clocks.drift.high + faulty;
  const auto bound = static_cast<Ppm>(2 * off + 20);
  for (const ReplicationModel model : AllModels()) {
    DesignOf(model).AllowForDrift(bound, &Kv(*s).replication);
  }
}

// Generated steps drift as far as a fixed bound allows, and further only to
// test a written guarantee.
void ClampDriftSteps(const FixedKeys& fixed, const FaultOrigins& origins,
                     Scenario* s) {
  const ReplicationSpec& base = Kv(fixed.base()).replication;
  const bool raft = DesignOf(*s).facts().has_elections;
  if (!fixed.Has(raft ? "replication.raft.drift_bound"
                      : "replication.primary_backup.drift_bound"))
    return;
  if (WrittenGuaranteeRestsOnLeases(*s)) return;
  const std::int64_t bound =
      raft ? base.raft.drift_bound : base.primary_backup.drift_bound;
  for (FaultSpec& fault : s->faults.timeline) {
    if (fault.kind == FaultKind::kClockDrift &&
        origins.OriginOf(fault) != FaultOrigin::kUserScenario) {
      fault.rate = std::clamp(fault.rate, -bound, bound);
    }
  }
}

// Makes the drift bound cover the drift of the run. If the bound is fixed, the
// drawn drift is halved instead, until the design keeps the same guarantees, or
// not at all if a written guarantee rests on the bound.
void FitDrift(const FixedKeys& fixed, Scenario* s) {
  const auto at_risk = [](const Scenario& scenario) {
    return AllowedViolations(scenario, {FaultKind::kClockDrift});
  };
  WidenDriftBound(s);
  const std::uint8_t with_wide_bound = at_risk(*s);
  const ReplicationSpec& base = Kv(fixed.base()).replication;
  ReplicationSpec& drawn = Kv(*s).replication;
  if (fixed.Has("replication.raft.drift_bound")) {
    drawn.raft.drift_bound = base.raft.drift_bound;
  }
  if (fixed.Has("replication.primary_backup.drift_bound")) {
    drawn.primary_backup.drift_bound = base.primary_backup.drift_bound;
  }
  if (WrittenGuaranteeRestsOnLeases(*s)) return;
  RandomClockDrift& faults = s->faults.random->clock_drift;
  PpmRange none;
  PpmRange& clocks = fixed.Has("clocks.drift") ? none : s->clocks.drift;
  while (at_risk(*s) != with_wide_bound &&
         (faults.weight > 0 || clocks != PpmRange{})) {
    for (PpmRange* range : {&faults.rate, &clocks}) {
      *range = {range->low / 2, range->high / 2};
    }
    if (faults.rate == PpmRange{}) faults.weight = 0;
  }
}

// The faults "rolling" (draw_situations.cc) stop one node after another. If a
// node loses its disk, removes them, because only one node may be down at once.
void LimitToOneNodeDown(const FaultOrigins& origins,
                        std::vector<FaultSpec>* timeline) {
  if (absl::c_none_of(*timeline, LosesDisk)) return;
  origins.Drop(FaultOrigin::kRollingFailures, timeline);
}

// Partitions at fixed times may overlap, but the limits allow only one at a
// time. If there are several, removes the faults "return" and "left-out"
// (draw_situations.cc).
void LimitToOnePartition(const FaultOrigins& origins,
                         std::vector<FaultSpec>* timeline) {
  const auto cuts = absl::c_count_if(*timeline, [](const FaultSpec& fault) {
    return fault.kind == FaultKind::kPartition &&
           fault.trigger.kind == FaultTrigger::Kind::kAt;
  });
  if (cuts < 2) return;
  origins.Drop(FaultOrigin::kOldLeaderRejoin, timeline);
  origins.Drop(FaultOrigin::kChainMemberIsolation, timeline);
}

// Removes disk damage if an acknowledged write may exist on only one disk.
// Damage to this disk would lose the write.
void ProtectSingleCopies(const FaultOrigins& origins, Scenario* s) {
  const RandomFaultsSpec& random = *s->faults.random;
  const auto damage = [&](const FaultSpec& f) {
    return IsDiskCorruption(origins, f);
  };
  const bool others_fail =
      random.crash.weight > 0 || random.power_loss.weight > 0 ||
      random.os_crash.weight > 0 || random.pause.weight > 0 ||
      random.partition.weight > 0 || random.link.weight > 0 ||
      random.io_error.weight > 0 || random.io_hang.weight > 0 ||
      random.disk_full.weight > 0 ||
      !absl::c_all_of(s->faults.timeline, damage);
  if (MustSpareDisks(*s, others_fail)) {
    origins.Remove(&s->faults.timeline, damage);
  }
}

// Removes lost writes if the storage engine cannot detect them. The checks
// would otherwise report a failure that the engine cannot prevent.
void DropUndetectableLostWrites(const FaultOrigins& origins, Scenario* s) {
  if (DetectsLostWrites(Kv(*s).storage)) return;
  if (s->faults.random) {
    s->faults.random->lost_write.weight = 0;
    s->faults.random->ignored_sync.weight = 0;
  }
  const auto& timeline = s->faults.timeline;
  const bool loses = absl::c_any_of(timeline, [](const FaultSpec& f) {
    return f.kind == FaultKind::kLostWrite &&
           (f.files == FileClass::kStorage || f.files == FileClass::kAny);
  });
  if (loses) DropLostWrites(origins, &s->faults.timeline);
}

// Removes lost writes if there is other damage, so that only one disk is hit.
void LimitToOneCorruptDisk(const FaultOrigins& origins,
                           std::vector<FaultSpec>* timeline) {
  const bool damaged = absl::c_any_of(*timeline, [&](const FaultSpec& f) {
    return IsDiskCorruption(origins, f) && !IsLostWrite(origins, f);
  });
  if (damaged) DropLostWrites(origins, timeline);
}

// If a node loses writes, it later loses power at a fixed time. Only one node
// at a time may be down. So this removes the faults that stop a node for long,
// and those that stop one node after another.
void IsolateLostWriteFaults(const FaultOrigins& origins,
                            std::vector<FaultSpec>* timeline) {
  const auto loses = [&](const FaultSpec& f) {
    return IsLostWrite(origins, f);
  };
  if (absl::c_none_of(*timeline, loses)) return;
  origins.Drop(FaultOrigin::kLongNodeFailure, timeline);
  origins.Drop(FaultOrigin::kRollingFailures, timeline);
}

// If a log gets damaged, removes frozen clocks, stalls and failing disks.
// Recovery detects damage to the last entries of a log only if a marker follows
// them. The WAL writes this marker on a timer. With a frozen clock or a failing
// disk it cannot, and the node may silently lose its copy of a write.
void DropFaultsThatBlockMarkers(const FaultOrigins& origins, Scenario* s) {
  std::vector<FaultSpec>& timeline = s->faults.timeline;
  // Without a replicated log, the log is the journal of the storage engine.
  const bool journal = !DesignOf(*s).facts().has_leader;
  const bool rots = absl::c_any_of(timeline, [&](const FaultSpec& f) {
    return (f.kind == FaultKind::kBitRot || f.kind == FaultKind::kBadSector ||
            f.kind == FaultKind::kLostWrite) &&
           (f.files == FileClass::kWal || f.files == FileClass::kAny ||
            (f.files == FileClass::kStorage && journal));
  });
  if (!rots) return;
  RandomFaultsSpec& random = *s->faults.random;
  random.clock_freeze.weight = random.io_error.weight = 0;
  random.io_hang.weight = random.disk_full.weight = 0;
  origins.Remove(&timeline, [](const FaultSpec& fault) {
    return HoldsThread(fault.trigger) ||
           fault.kind == FaultKind::kClockFreeze ||
           fault.kind == FaultKind::kIoError ||
           fault.kind == FaultKind::kIoHang ||
           fault.kind == FaultKind::kDiskFull;
  });
  DropOrphanedFaults(&timeline);
}

// Leaves out faults after which a correct design can end in a state that the
// checks report as a bug. Only --beyond draws these faults.
void DropFalsePositiveFaults(const FixedKeys& fixed,
                             const FaultOrigins& origins, Scenario* s) {
  // Without syncs, recovery cannot distinguish damage from a torn write.
  if (!SyncsBeforeAck(Kv(*s).wal)) {
    origins.Remove(&s->faults.timeline, [&](const FaultSpec& fault) {
      return IsDiskCorruption(origins, fault) && !LosesDisk(fault);
    });
  }
  // With kSticky, all later syncs of a file fail, even after a restart of the
  // process, so the node would stay down.
  if (s->disk.after_fsync_error != AfterFsyncError::kSticky) return;
  if (!fixed.Has("disk.after_fsync_error")) {
    s->disk.after_fsync_error = AfterFsyncError::kCleanButLost;
    return;
  }
  s->faults.random->io_error.weight = 0;
  origins.Remove(&s->faults.timeline, [](const FaultSpec& fault) {
    return fault.kind == FaultKind::kIoError;
  });
  DropOrphanedFaults(&s->faults.timeline);
}

void DropUntoleratedFaults(const FixedKeys& fixed, const FaultOrigins& origins,
                           Scenario* s) {
  for (const auto& [kind, fault] : RandomKindsOf(&*s->faults.random)) {
    if (IsWithheldAsUntolerated(*s, kind)) fault->weight = 0;
  }
  // With a single copy, a lost disk means lost data.
  origins.Remove(&s->faults.timeline, [&](const FaultSpec& fault) {
    const bool lost = LosesDisk(fault) && s->cluster.nodes == 1;
    return lost || IsWithheldAsUntolerated(*s, fault.kind);
  });
  DropOrphanedFaults(&s->faults.timeline);
  LimitToOneCorruptDisk(origins, &s->faults.timeline);
  LimitToOneNodeDown(origins, &s->faults.timeline);
  ProtectSingleCopies(origins, s);
  DropFalsePositiveFaults(fixed, origins, s);
  IsolateLostWriteFaults(origins, &s->faults.timeline);
  DropFaultsThatBlockMarkers(origins, s);
  ClampDriftSteps(fixed, origins, s);
  FitDrift(fixed, s);
}

// Removes a long node failure if another node fails at a fixed time during it,
// because the fault limits allow only one node down in a small cluster.
void DropOverlappingNodeFailures(const FaultOrigins& origins,
                                 std::vector<FaultSpec>* timeline) {
  const auto fails = [&](const FaultSpec& fault) {
    return fault.trigger.kind == FaultTrigger::Kind::kAt &&
           !IsLostWrite(origins, fault) && StopsNodes(fault.kind);
  };
  const auto end_of = [](const FaultSpec& fault) {
    return fault.duration ? fault.trigger.at + fault.duration->high
                          : std::numeric_limits<Nanos>::max();
  };
  for (std::size_t i = timeline->size(); i-- > 0;) {
    const FaultSpec& absence = (*timeline)[i];
    if (origins.OriginOf(absence) != FaultOrigin::kLongNodeFailure) continue;
    const bool overlaps =
        absl::c_any_of(*timeline, [&](const FaultSpec& other) {
          return &other != &absence && fails(other) &&
                 other.trigger.at <= end_of(absence) &&
                 absence.trigger.at <= end_of(other);
        });
    if (overlaps) timeline->erase(timeline->begin() + std::ptrdiff_t(i));
  }
}

}  // namespace

void ReconcileFaults(const SwarmOptions& options, const FixedKeys& fixed,
                     const FaultOrigins& origins, Scenario* s) {
  FitLinks(s);
  FitTimeline(options.beyond_tolerance, origins, s);
  DropUndetectableLostWrites(origins, s);
  DropOverlappingNodeFailures(origins, &s->faults.timeline);
  if (s->faults.random) LimitToOnePartition(origins, &s->faults.timeline);
  if (s->cluster.nodes == 1)
    FitFaultsToSingleNode(origins, &s->faults.timeline);
  if (!s->faults.random) return;
  RandomFaultsSpec& random = *s->faults.random;
  if (s->cluster.nodes == 1) FitFaultsToSingleNode(&random);
  if (NearestExistingNode(NodeId(kConfigNodeBase + 1), *s) == kNoNode)
    random.config = 0;
  if (options.beyond_tolerance && s->cluster.nodes > 1) {
    random.at_most.down = {false, s->cluster.nodes};
  }
  if (!options.beyond_tolerance) DropUntoleratedFaults(fixed, origins, s);
  const auto kinds = RandomKindsOf(&random);
  const bool any =
      absl::c_any_of(kinds, [](const auto& k) { return k.second->weight > 0; });
  if (!any) s->faults.random.reset();
}

}  // namespace wringer::sim::swarm
