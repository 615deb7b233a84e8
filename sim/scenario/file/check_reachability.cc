// Reports faults that can have no effect: their trigger never occurs, their
// links do not exist, or the limits forbid them all. A run with such a plan
// tests less than it seems to.
#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/settings/units.h"
#include "sim/scenario/file/checks.h"
#include "sim/scenario/names.h"
#include "sim/scenario/random_kinds.h"

namespace wringer::sim {
namespace {

// Reports faults that wait for each other in a cycle. Each fault waits for at
// most one other, so it is enough to follow the chain from every fault once.
void CheckTriggerCycles(const std::vector<FaultSpec>& timeline,
                        DiagnosticsByPath* diagnostics) {
  std::map<std::string, std::size_t> by_id;
  for (std::size_t i = 0; i < timeline.size(); ++i) {
    by_id.emplace(timeline[i].id, i);
  }
  std::vector<std::size_t> seen_from(timeline.size(), timeline.size());
  for (std::size_t first = 0; first < timeline.size(); ++first) {
    std::size_t at = first;
    while (seen_from[at] == timeline.size()) {
      seen_from[at] = first;
      if (!WaitsForFault(timeline[at].trigger)) break;
      const auto next = by_id.find(timeline[at].trigger.fault);
      if (next == by_id.end() || next->second == at) break;  // already reported
      at = next->second;
      if (seen_from[at] != first) continue;
      diagnostics->Error(
          absl::StrCat("faults.timeline.", at, ".when"),
          absl::StrCat("fault \"", timeline[at].id, "\" waits for \"",
                       timeline[at].trigger.fault,
                       "\" in a cycle, so neither ever fires"),
          "give one of them a time: at = \"1s\"");
      break;
    }
  }
}

void CheckTriggerCount(const FaultSpec& fault, const std::string& path,
                       DiagnosticsByPath* diagnostics) {
  if (!WaitsForFault(fault.trigger) || fault.trigger.count <= 1) return;
  diagnostics->Error(
      path + ".when",
      absl::StrCat("fault \"", fault.id, "\" waits until \"",
                   fault.trigger.fault, "\" has happened ", fault.trigger.count,
                   " times, but a fault fires once"),
      "remove `count`; the trigger then fires after each repetition of that "
      "fault");
}

bool TargetsNonReplica(const std::vector<Target>& targets) {
  return absl::c_any_of(targets, [](const Target& target) {
    return (target.kind == Target::Kind::kNode && !IsReplica(target.node)) ||
           (target.kind == Target::Kind::kRole &&
            (target.role == Role::kClients || target.role == Role::kConfig));
  });
}

// In a cluster with one node: true if the fault may affect a link to the
// clients or to a config service.
bool AffectsExternalLink(const Scenario& s, const FaultSpec& fault) {
  const PartitionParams& p = fault.partition;
  const LinkParams& link = fault.link;
  const bool isolates = fault.kind == FaultKind::kPartition &&
                        p.shape == PartitionShape::kIsolate;
  return (isolates && s.cluster.config_service == ConfigServiceKind::kRaft) ||
         absl::c_any_of(p.sides, TargetsNonReplica) ||
         TargetsNonReplica(p.isolate) || TargetsNonReplica(p.from) ||
         TargetsNonReplica(p.to) || TargetsNonReplica(link.between) ||
         TargetsNonReplica(link.from) || TargetsNonReplica(link.to);
}

// Reports a fault that cannot have an effect with its parameters. Skips
// capsules: they must run even if the shrinker left a useless fault in them.
void CheckHasEffect(const Scenario& s, const FaultSpec& fault,
                    const std::string& path, DiagnosticsByPath* diagnostics) {
  if (diagnostics->IsWritten("capsule")) return;
  const bool links =
      fault.kind == FaultKind::kPartition || fault.kind == FaultKind::kLink;
  if (fault.kind == FaultKind::kClockStep && fault.by == 0) {
    diagnostics->Error(path + ".by", "this clock-step has no effect",
                       "use a nonzero offset: by = \"-400ms\"");
  } else if (fault.kind == FaultKind::kClockDrift && fault.rate == 0) {
    diagnostics->Error(path + ".rate", "this clock-drift has no effect",
                       "use a nonzero rate: rate = \"500ppm\"");
  } else if ((fault.kind == FaultKind::kIoError ||
              fault.kind == FaultKind::kIoHang) &&
             fault.on == IoCalls()) {
    diagnostics->Error(
        path + ".on",
        absl::StrCat("this ", NameOf(fault.kind), " affects no I/O operation"),
        "name at least one: on = [\"write\"]");
  } else if (fault.kind == FaultKind::kDiskFull &&
             fault.spare >= s.disk.capacity) {
    diagnostics->Error(
        path + ".spare",
        absl::StrCat(
            "the disk capacity is only ",
            FormatQuantity(std::int64_t(s.disk.capacity), Dimension::kSize),
            ", so this disk-full has no effect"),
        "lower `spare`");
  } else if (links && s.cluster.nodes == 1 && !AffectsExternalLink(s, fault)) {
    diagnostics->Error(
        path + ".do",
        absl::StrCat(
            "a single-node cluster has no links between nodes, so this ",
            NameOf(fault.kind), " has no effect"),
        "add nodes, or name \"clients\" at one end");
  }
}

// True if both ends are the same node.
bool IsSelfLink(const std::vector<Target>& from,
                const std::vector<Target>& to) {
  return from.size() == 1 && from == to && from[0].kind == Target::Kind::kNode;
}

void CheckSelfLink(const std::vector<Target>& from,
                   const std::vector<Target>& to, const std::string& path,
                   DiagnosticsByPath* diagnostics) {
  if (!IsSelfLink(from, to)) return;
  diagnostics->Error(
      path, absl::StrCat(TargetName(from[0]), " has no link to itself"),
      "name two different nodes");
}

void CheckSelfLinks(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const auto check = [&](const std::vector<Target>& between,
                         const std::vector<Target>& from,
                         const std::vector<Target>& to,
                         const std::string& path) {
    CheckSelfLink(from, to, path + ".to", diagnostics);
    if (between.size() != 2) return;
    CheckSelfLink({between[0]}, {between[1]}, path + ".between", diagnostics);
  };
  for (std::size_t i = 0; i < s.faults.timeline.size(); ++i) {
    const FaultSpec& fault = s.faults.timeline[i];
    const std::string path = absl::StrCat("faults.timeline.", i);
    check(fault.link.between, fault.link.from, fault.link.to, path);
    check({}, fault.partition.from, fault.partition.to, path);
  }
  for (std::size_t i = 0; i < s.network.links.size(); ++i) {
    const LinkSpec& link = s.network.links[i];
    check(link.between, link.from, link.to, absl::StrCat("network.links.", i));
  }
}

// True if the cluster and the limits allow random faults of this kind.
bool AllowsRandomKind(const Scenario& s, const RandomFaultsSpec& random,
                      FaultKind kind) {
  const FaultLimits& limits = random.at_most;
  const std::uint32_t down =
      limits.down.minority ? (s.cluster.nodes - 1) / 2 : limits.down.count;
  const FaultKindInfo& info = InfoOf(kind);
  if (info.targets == FaultTargets::kLinks) {
    return s.cluster.nodes > 1 &&
           (kind != FaultKind::kPartition || limits.partitions > 0);
  }
  if (kind == FaultKind::kWipe) return down > 0 && limits.wiped > 0;
  if (kind == FaultKind::kOldDisk && limits.wiped == 0) return false;
  return info.resulting_state == NodeState::kRunning || down > 0 ||
         random.config > 0;
}

// True if at least one of the kinds that have a weight is allowed. Also true if
// no kind has a weight, because check_faults.cc reports this mistake.
bool AllowsAnyRandomKind(const Scenario& s, const RandomFaultsSpec& random) {
  bool weighted = false;
  for (const auto& [kind, fault] : RandomKindsOf(&random)) {
    if (fault->weight == 0) continue;
    if (AllowsRandomKind(s, random, kind)) return true;
    weighted = true;
  }
  return !weighted;
}

void CheckRandomReachability(const Scenario& s,
                             DiagnosticsByPath* diagnostics) {
  if (!s.faults.random) return;
  const RandomFaultsSpec& random = *s.faults.random;
  if (random.clock_step.weight > 0 &&
      random.clock_step.by == NanosRange{0, 0}) {
    diagnostics->Error("faults.random.clock-step.by",
                       "a clock-step of 0s has no effect",
                       "specify a range: by = \"-500ms..500ms\"");
  }
  for (const auto& [key, weight, on] :
       {std::tuple("io-error", random.io_error.weight, random.io_error.on),
        std::tuple("io-hang", random.io_hang.weight, random.io_hang.on)}) {
    if (weight == 0 || on != IoCalls()) continue;
    diagnostics->Error(absl::StrCat("faults.random.", key, ".on"),
                       absl::StrCat("this ", key, " affects no I/O operation"),
                       "name at least one: on = [\"write\"]");
  }
  if (random.partition.weight > 0 &&
      random.partition.shapes == PartitionShapes{false, false, false, false}) {
    diagnostics->Error("faults.random.partition.shapes",
                       "this partition has no shape",
                       "name at least one: shapes = [\"halves\"]");
  }
  if (random.clock_drift.weight > 0 &&
      random.clock_drift.rate == PpmRange{0, 0}) {
    diagnostics->Error("faults.random.clock-drift.rate",
                       "a clock-drift of 0ppm has no effect",
                       "specify a range: rate = \"-500ppm..500ppm\"");
  }
  const Nanos until = random.until.value_or(s.run.length);
  const Nanos first = random.from + std::max<Nanos>(random.gap.low, 1);
  if (random.from < until && first >= until) {
    diagnostics->Error(
        "faults.random.gap",
        absl::StrCat("the first random fault would start at ",
                     DurationText(first), ", but random faults end at ",
                     DurationText(until)),
        "shorten the gap, or raise run.length");
  }
  if (!AllowsAnyRandomKind(s, random)) {
    diagnostics->Error(
        "faults.random.at_most",
        "the limits forbid every fault type that has a weight",
        absl::StrCat("with ", s.cluster.nodes,
                     s.cluster.nodes == 1 ? " node" : " nodes",
                     ", a minority is ", (s.cluster.nodes - 1) / 2,
                     "; raise at_most, or add fault types that do not take a "
                     "node down"));
  }
}

}  // namespace

void CheckReachability(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const std::vector<FaultSpec>& timeline = s.faults.timeline;
  CheckTriggerCycles(timeline, diagnostics);
  for (std::size_t i = 0; i < timeline.size(); ++i) {
    const std::string path = absl::StrCat("faults.timeline.", i);
    CheckTriggerCount(timeline[i], path, diagnostics);
    CheckHasEffect(s, timeline[i], path, diagnostics);
  }
  CheckSelfLinks(s, diagnostics);
  CheckRandomReachability(s, diagnostics);
}

}  // namespace wringer::sim
