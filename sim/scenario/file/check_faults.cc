// Checks each fault by itself: ids, triggers, targets, times.
#include <map>
#include <numeric>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/suggest.h"
#include "engine/settings/units.h"
#include "sim/scenario/check/target.h"
#include "sim/scenario/file/checks.h"
#include "sim/scenario/file/roles.h"
#include "sim/scenario/names.h"
#include "sim/scenario/random_kinds.h"
#include "sim/scenario/system_schema.h"

namespace wringer::sim {
namespace {

// The path of item `i`: "node.2" if the file has a list at `path`, else "node".
std::string ItemPath(const std::string& path, std::size_t i,
                     const DiagnosticsByPath& diagnostics) {
  const std::string item = absl::StrCat(path, ".", i);
  return diagnostics.IsWritten(item) ? item : path;
}

void CheckTargets(const Scenario& s, const std::vector<Target>& targets,
                  const std::string& path, DiagnosticsByPath* diagnostics) {
  for (std::size_t i = 0; i < targets.size(); ++i) {
    const std::string at = ItemPath(path, i, *diagnostics);
    if (CheckTarget(s, targets[i], at, diagnostics) &&
        targets[i].kind == Target::Kind::kNode &&
        IsConfigNode(targets[i].node) && !TraitsOf(s).uses_config_service) {
      diagnostics->Error(at, "this design has no config service",
                         "only primary_backup with failover = \"fenced\" or "
                         "\"scripted\" has one");
    }
  }
}

using Ids = std::map<std::string, std::size_t>;

void CheckFaultReference(Slice id, const Ids& ids, Slice self,
                         const std::string& path,
                         DiagnosticsByPath* diagnostics) {
  if (ids.find(std::string(id)) == ids.end()) {
    std::vector<Slice> known;
    for (const auto& [name, index] : ids) {
      known.push_back(name);
    }
    diagnostics->Error(path, absl::StrCat("unknown fault ID \"", id, "\""),
                       WithSuggestion(id, known, "known: " + CommaList(known)));
  } else if (id == self) {
    diagnostics->Error(path,
                       absl::StrCat("fault \"", id, "\" waits for itself"),
                       "name another fault");
  }
}

// The repetitions of the fault "blip" get the ids "blip.2", "blip.3" and so on.
void CheckIdIsNoRepetition(const Scenario& s, const std::string& id,
                           const Ids& ids, const std::string& path,
                           DiagnosticsByPath* diagnostics) {
  const std::size_t dot = id.find_last_not_of("0123456789");
  if (dot == std::string::npos || id[dot] != '.') return;
  const auto other = ids.find(id.substr(0, dot));
  if (other == ids.end() || !s.faults.timeline[other->second].every) return;
  diagnostics->Error(
      path + ".id",
      absl::StrCat("fault ID \"", id, "\" is reserved for repetitions of \"",
                   other->first, "\""),
      "use a different ID");
}

bool NamesClients(const Target& target) {
  return (target.kind == Target::Kind::kNode && IsClient(target.node)) ||
         target == Target::Of(Role::kClients);
}

void CheckTrigger(const Scenario& s, const FaultSpec& fault, const Ids& ids,
                  const std::string& path, DiagnosticsByPath* diagnostics) {
  const FaultTrigger& trigger = fault.trigger;
  const std::string when = path + ".when";
  switch (trigger.kind) {
    case FaultTrigger::Kind::kAt:
      if (trigger.at >= s.run.length) {
        diagnostics->Error(
            path + ".at",
            absl::StrCat("fault \"", fault.id, "\" at ",
                         DurationText(trigger.at),
                         " comes after the end of the run at ",
                         DurationText(s.run.length)),
            absl::StrCat("move it before ", DurationText(s.run.length),
                         ", or raise run.length"));
      }
      return;
    case FaultTrigger::Kind::kFault:
      CheckFaultReference(trigger.fault, ids, fault.id, when + ".fault",
                          diagnostics);
      break;
    case FaultTrigger::Kind::kFaultEnd:
      CheckFaultReference(trigger.fault, ids, fault.id, when + ".ended",
                          diagnostics);
      break;
    case FaultTrigger::Kind::kRole:
      if (!HasRoles(s)) {
        diagnostics->Error(
            when + ".role",
            absl::StrCat("the ", SchemaOf(s).DescriptionOf(s).model,
                         " model has no leader or followers"),
            "wait for an event or a time instead");
      }
      break;
    case FaultTrigger::Kind::kLog:
      if (trigger.text.empty()) {
        diagnostics->Error(when + ".log", "`log` must not be empty",
                           "specify part of the log message");
      }
      break;
    case FaultTrigger::Kind::kMark:
    case FaultTrigger::Kind::kEvent:
    case FaultTrigger::Kind::kUserMark:
    case FaultTrigger::Kind::kCall:
    case FaultTrigger::Kind::kFunction:
      break;
  }
  if (!trigger.file.empty() && trigger.kind != FaultTrigger::Kind::kCall) {
    diagnostics->Error(when + ".file", "`file` needs `call`",
                       "add the syscall: call = \"fsync\"");
  }
  if (trigger.node) {
    CheckTarget(s, *trigger.node, when + ".node", diagnostics);
    if (trigger.node->kind == Target::Kind::kRole &&
        (trigger.node->role == Role::kOthers ||
         trigger.node->role == Role::kMinority ||
         trigger.node->role == Role::kTriggerNode)) {
      diagnostics->Error(when + ".node",
                         absl::StrCat("a trigger cannot watch \"",
                                      NameOf(trigger.node->role), "\""),
                         "name a node, \"leader\", \"followers\" or \"all\"");
    }
    if (NamesClients(*trigger.node) &&
        (trigger.kind == FaultTrigger::Kind::kEvent ||
         trigger.kind == FaultTrigger::Kind::kRole)) {
      diagnostics->Error(when + ".node", "this trigger never fires on a client",
                         "specify a cluster node, or omit `node`");
    }
  }
}

void CheckServiceClock(const FaultTrigger& trigger, const std::string& path,
                       DiagnosticsByPath* diagnostics) {
  if (!trigger.service_clock || trigger.from ||
      trigger.kind == FaultTrigger::Kind::kAt) {
    return;
  }
  diagnostics->Error(path + ".service_clock", "`service_clock` needs a time",
                     "use `at`, or add `from` to the trigger");
}

bool IsOneNode(const Target& target) {
  constexpr Role kOne[] = {Role::kLeader, Role::kOldLeader, Role::kAny,
                           Role::kFollower, Role::kConfigLeader};
  return target.kind == Target::Kind::kNode ||
         (target.kind == Target::Kind::kRole &&
          absl::c_linear_search(kOne, target.role));
}

void CheckFaultTargets(const Scenario& s, const FaultSpec& fault,
                       const std::string& path,
                       DiagnosticsByPath* diagnostics) {
  CheckTargets(s, fault.nodes, path + ".node", diagnostics);
  const PartitionParams& p = fault.partition;
  for (std::size_t i = 0; i < p.sides.size(); ++i) {
    CheckTargets(s, p.sides[i], absl::StrCat(path, ".sides.", i), diagnostics);
  }
  CheckTargets(s, p.isolate, path + ".isolate", diagnostics);
  CheckTargets(s, p.except, path + ".except", diagnostics);
  if (p.bridge && CheckTarget(s, *p.bridge, path + ".bridge", diagnostics) &&
      !IsOneNode(*p.bridge)) {
    diagnostics->Error(path + ".bridge", "`bridge` must be a single node",
                       "name a node, \"leader\" or \"any\"");
  }
  CheckTargets(s, fault.link.between, path + ".between", diagnostics);
  for (const auto* ends : {&p.from, &fault.link.from}) {
    CheckTargets(s, *ends, path + ".from", diagnostics);
  }
  for (const auto* ends : {&p.to, &fault.link.to}) {
    CheckTargets(s, *ends, path + ".to", diagnostics);
  }
  for (std::size_t i = 0; i < fault.nodes.size(); ++i) {
    const Target& target = fault.nodes[i];
    const std::string at = ItemPath(path + ".node", i, *diagnostics);
    if (NamesClients(target) && fault.kind != FaultKind::kPause) {
      diagnostics->Error(
          at, absl::StrCat(NameOf(fault.kind), " faults cannot target clients"),
          "only partition, link and pause faults accept \"c1\" and "
          "\"clients\"");
    } else if (target == Target::Of(Role::kTriggerNode) &&
               fault.trigger.kind == FaultTrigger::Kind::kAt) {
      diagnostics->Error(at, "target \"same\" requires a `when` trigger",
                         "use `when` instead of `at`, or name a node");
    } else if (NeedsLeader(target) && !HasRoles(s)) {
      diagnostics->Warning(
          at,
          absl::StrCat("the ", SchemaOf(s).DescriptionOf(s).model,
                       " model has no \"", NameOf(target.role),
                       "\": this fault affects no node"),
          "name a node, \"any\" or \"minority\" to have an effect with every "
          "model");
    }
  }
}

void CheckOldDiskDuration(const FaultSpec& fault, const std::string& path,
                          DiagnosticsByPath* diagnostics) {
  if (fault.kind != FaultKind::kOldDisk || fault.duration) return;
  diagnostics->Error(path + ".do", "this old-disk fault needs `for`",
                     "add the age of the backup: for = \"500ms\"");
}

void CheckForeignDisk(const Scenario& s, const FaultSpec& fault,
                      const std::string& path, DiagnosticsByPath* diagnostics) {
  if (fault.kind != FaultKind::kForeignDisk) return;
  CheckTarget(s, Target::Node(fault.disk_of), path + ".from", diagnostics);
  if (!IsReplica(fault.disk_of) ||
      fault.nodes == std::vector{Target::Node(fault.disk_of)}) {
    diagnostics->Error(path + ".from", "`from` must be another replica",
                       "name a replica that the fault does not target");
  }
}

void CheckHungCalls(const IoCalls& on, const std::string& path,
                    DiagnosticsByPath* diagnostics) {
  if (!on.journal && !on.write_back) return;
  diagnostics->Error(path + ".on",
                     on.journal ? "io-hang does not support \"journal\""
                                : "io-hang does not support \"write-back\"",
                     "use io-error, or \"sync\"");
}

void CheckIoCalls(const FaultSpec& fault, const std::string& path,
                  DiagnosticsByPath* diagnostics) {
  if (fault.kind == FaultKind::kIoHang) {
    CheckHungCalls(fault.on, path, diagnostics);
  } else if (fault.on.journal &&
             (fault.files != FileClass::kAny || !fault.path.empty())) {
    diagnostics->Error(
        path + ".files",
        "\"journal\" errors cannot be restricted to specific files",
        "remove `files` and `path`, or remove \"journal\"");
  }
}

// Reports a node that is on two sides of one partition.
void CheckPartitionSides(const FaultSpec& fault, const std::string& path,
                         DiagnosticsByPath* diagnostics) {
  std::vector<const Target*> seen;
  const auto& sides = fault.partition.sides;
  for (std::size_t i = 0; i < sides.size(); ++i) {
    for (std::size_t j = 0; j < sides[i].size(); ++j) {
      for (const Target* other : seen) {
        if (*other == sides[i][j]) {
          diagnostics->Error(
              absl::StrCat(path, ".sides.", i, ".", j),
              absl::StrCat("\"", TargetName(sides[i][j]), "\" is on two sides"),
              "list each node on one side only; use bridge = \"n3\" for a node "
              "that reaches both");
        }
      }
    }
    for (const Target& target : sides[i]) {
      seen.push_back(&target);
    }
  }
}

void CheckRandomFaults(const Scenario& s, DiagnosticsByPath* diagnostics) {
  if (!s.faults.random) {
    return;
  }
  const RandomFaultsSpec& random = *s.faults.random;
  if (random.config > 0 &&
      s.cluster.config_service != ConfigServiceKind::kRaft) {
    diagnostics->Error("faults.random.config",
                       "`config` requires a Raft config service",
                       "set cluster.config_service = \"raft\"");
  } else if (random.config > 0 && !TraitsOf(s).uses_config_service) {
    // This is no error, because a comparison gives all designs the same faults.
    diagnostics->Warning("faults.random.config",
                         "this design has no config service, so these faults "
                         "target the replicas",
                         "only primary_backup with failover = \"fenced\" or "
                         "\"scripted\" has one");
  }
  const Nanos until = random.until.value_or(s.run.length);
  if (until > s.run.length) {
    diagnostics->Error(
        "faults.random.until",
        absl::StrCat("random faults continue until ", DurationText(until),
                     ", but the run ends at ", DurationText(s.run.length)),
        "omit `until` to use run.length");
  }
  if (random.from >= until) {
    diagnostics->Error(
        "faults.random.from",
        absl::StrCat("random faults begin at ", DurationText(random.from),
                     " and end at ", DurationText(until)),
        "`from` must be before `until`");
  }
  constexpr Nanos kMaxRandomFaults = 1'000'000;
  const Nanos mean_gap =
      std::max<Nanos>(1, std::midpoint(random.gap.low, random.gap.high));
  if (const Nanos count = (until - random.from) / mean_gap;
      count > kMaxRandomFaults) {
    diagnostics->Error("faults.random.gap",
                       absl::StrCat("this gap gives about ", count,
                                    " faults; the limit is ", kMaxRandomFaults),
                       "raise `gap`, or check its unit");
  }
  CheckHungCalls(random.io_hang.on, "faults.random.io-hang", diagnostics);
  const auto kinds = RandomKindsOf(&random);
  const bool any = absl::c_any_of(
      kinds, [](const auto& kind) { return kind.second->weight > 0; });
  if (!any) {
    diagnostics->Error("faults.random", "no fault type has a weight",
                       "name at least one: crash = { weight = 1 }");
  }
}

// A repeating fault must have a fixed time, and must end before it repeats.
void CheckRepetitions(const Scenario& s, const FaultSpec& fault,
                      const std::string& path, DiagnosticsByPath* diagnostics) {
  if (!fault.every) {
    if (!fault.times) return;
    diagnostics->Error(path + ".times", "`times` needs `every`",
                       "add the repeat interval: every = \"10s\"");
    return;
  }
  if (fault.trigger.kind != FaultTrigger::Kind::kAt) {
    diagnostics->Error(path + ".every", "`every` requires a fixed start time",
                       "use `at` instead of `when`");
  }
  const Nanos rest = s.run.length - 1 - fault.trigger.at;
  if (!fault.times && *fault.every > 0 && rest / *fault.every >= kMaxRepeats) {
    diagnostics->Error(
        path + ".every",
        absl::StrCat("the fault would fire more than ", kMaxRepeats, " times"),
        "raise `every`, or set `times`");
  }
  // A capsule must still run.
  if (fault.times && *fault.every > 0 && rest >= 0 && !s.capsule &&
      *fault.times > rest / *fault.every + 1) {
    diagnostics->Error(
        path + ".times",
        absl::StrCat("only ", rest / *fault.every + 1, " of ", *fault.times,
                     " repetitions begin before the end of the run at ",
                     DurationText(s.run.length)),
        "lower `times` or `every`, or raise run.length");
  }
  const bool lasts = !InfoOf(fault.kind).is_instant;
  if (lasts && (!fault.duration || fault.duration->high >= *fault.every)) {
    diagnostics->Error(path + ".every", "the fault repeats before it has ended",
                       "give it a `for` that is shorter than `every`");
  }
}

}  // namespace

void CheckFaults(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const std::vector<FaultSpec>& timeline = s.faults.timeline;
  Ids ids;
  for (std::size_t i = 0; i < timeline.size(); ++i) {
    if (timeline[i].id.empty()) continue;  // already reported
    const std::string path = absl::StrCat("faults.timeline.", i);
    const auto [first, is_new] = ids.emplace(timeline[i].id, i);
    if (!is_new) {
      diagnostics->Error(
          path + ".id",
          absl::StrCat("duplicate fault ID \"", timeline[i].id, "\""),
          absl::StrCat("first used on line ",
                       diagnostics->LineOf(absl::StrCat("faults.timeline.",
                                                        first->second, ".id")),
                       "; IDs must be unique"));
    }
  }
  for (std::size_t i = 0; i < timeline.size(); ++i) {
    const FaultSpec& fault = timeline[i];
    const std::string path = absl::StrCat("faults.timeline.", i);
    CheckIdIsNoRepetition(s, fault.id, ids, path, diagnostics);
    CheckTrigger(s, fault, ids, path, diagnostics);
    CheckServiceClock(fault.trigger, path, diagnostics);
    CheckRepetitions(s, fault, path, diagnostics);
    CheckFaultTargets(s, fault, path, diagnostics);
    CheckPartitionSides(fault, path, diagnostics);
    CheckIoCalls(fault, path, diagnostics);
    CheckOldDiskDuration(fault, path, diagnostics);
    CheckForeignDisk(s, fault, path, diagnostics);
    for (std::size_t j = 0; j < fault.faults.size(); ++j) {
      CheckFaultReference(fault.faults[j], ids, fault.id,
                          ItemPath(path + ".faults", j, *diagnostics),
                          diagnostics);
    }
  }
  CheckRandomFaults(s, diagnostics);
}

}  // namespace wringer::sim
