// Checks operator commands, and faults whose effect depends on the design.
#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/group.h"
#include "engine/base/suggest.h"
#include "sim/scenario/check/target.h"
#include "sim/scenario/schema/codecs_special.h"
#include "sim/systems/kv/check/checks.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/scenario/synced_store.h"
#include "sim/world/machine/watched_files.h"

namespace wringer::sim {
namespace {

void CheckLostWrite(const Scenario& s, const FaultSpec& fault,
                    const std::string& path, DiagnosticsByPath* diagnostics) {
  if (fault.kind != FaultKind::kLostWrite || DetectsLostWrites(Kv(s).storage)) {
    return;
  }
  if (fault.files != FileClass::kAny && fault.files != FileClass::kStorage) {
    return;
  }
  diagnostics->Warning(
      path + ".do",
      "SQLite does not detect stale pages and serves their contents",
      "target other files, or set storage.engine = \"btree\", which detects "
      "them");
}

// A node that is granted an epoch must be in the in-sync set of this epoch.
void CheckGrantedSet(const FaultSpec& fault, const std::string& path,
                     DiagnosticsByPath* diagnostics) {
  if (fault.config_action != ConfigAction::kGrant || fault.in_sync.empty())
    return;
  for (const Target& target : fault.nodes) {
    if (target.kind != Target::Kind::kNode) continue;
    if (absl::c_linear_search(fault.in_sync, target.node)) {
      continue;
    }
    diagnostics->Error(
        path + ".in_sync",
        absl::StrCat(NodeName(target.node),
                     " is granted the epoch, but is not in the in-sync set"),
        absl::StrCat("add \"", NodeName(target.node),
                     "\" to in_sync, or remove in_sync"));
  }
}

void CheckInSync(const Scenario& s, const FaultSpec& fault,
                 const std::string& path, DiagnosticsByPath* diagnostics) {
  for (std::size_t i = 0; i < fault.in_sync.size(); ++i) {
    CheckTarget(s, Target::Node(fault.in_sync[i]),
                absl::StrCat(path, ".in_sync.", i), diagnostics);
  }
  CheckGrantedSet(fault, path, diagnostics);
}

void CheckShardFault(const Scenario& s, const FaultSpec& fault,
                     const std::string& path, DiagnosticsByPath* diagnostics) {
  if (Kv(s.cluster).groups == 1) {
    diagnostics->Error(path + ".do", "a cluster with one group has no shards",
                       "set cluster.groups to 2 or more");
  } else if (fault.kind == FaultKind::kMoveShard &&
             fault.group < kFirstDataGroup.value()) {
    diagnostics->Error(path + ".group",
                       "only data groups (2 and above) own shards",
                       absl::StrCat("use 2 to ", Kv(s.cluster).groups + 1));
  }
}

// Checks `fault.group`: the group that gets a shard, or whose members change.
void CheckGroup(const Scenario& s, const FaultSpec& fault,
                const std::string& path, DiagnosticsByPath* diagnostics) {
  const bool several = Kv(s.cluster).groups > 1;
  if (fault.kind == FaultKind::kMembership &&
      fault.membership_action == MembershipAction::kSetVoters && several &&
      fault.group == 0) {
    diagnostics->Error(
        path + ".action",
        "set-voters requires a group if there are several groups",
        "specify one, for example group = 2");
  }
  if (several && fault.group > Kv(s.cluster).groups + 1) {
    diagnostics->Error(
        path + ".group", absl::StrCat("unknown group ", fault.group),
        absl::StrCat("the highest group is ", Kv(s.cluster).groups + 1));
  }
  if (!several && fault.kind == FaultKind::kMembership && fault.group != 0) {
    diagnostics->Error(path + ".group", "the cluster has only one group",
                       "remove `group`, or set cluster.groups to 2 or more");
  }
}

void RejectGuestOnlyFaults(const FaultSpec& fault, const std::string& path,
                           DiagnosticsByPath* diagnostics) {
  const FaultTrigger& trigger = fault.trigger;
  if (trigger.kind == FaultTrigger::Kind::kUserMark) {
    const std::string similar = DidYouMean(trigger.text, MarkNames(), "");
    diagnostics->Error(path + ".when.mark",
                       absl::StrCat("unknown mark \"", trigger.text, "\""),
                       similar.empty()
                           ? "see engine/base/marks.def for the list of marks"
                           : similar);
  } else if (trigger.kind == FaultTrigger::Kind::kCall) {
    if (!absl::c_linear_search(kWatchedCalls, trigger.text)) {
      diagnostics->Error(
          path + ".when.call",
          absl::StrCat("the built-in database does not use the syscall \"",
                       trigger.text, "\""),
          "use one of " + absl::StrJoin(kWatchedCalls, ", "));
    }
  } else if (WatchesProgram(trigger)) {
    diagnostics->Error(
        path + ".when",
        "the built-in database has no log lines or symbols to wait for",
        "use a mark, call or event trigger");
  }
  if (fault.kind == FaultKind::kStall) {
    if (!HoldsThread(trigger) ||
        fault.nodes != std::vector{Target::Of(Role::kTriggerNode)}) {
      diagnostics->Error(
          path, "a stall can block only the fiber that fires its trigger",
          "use when = { call = \"fsync\" }, node = \"same\"");
    }
  } else if (InfoOf(fault.kind).needs_guests) {
    diagnostics->Error(
        path + ".do",
        absl::StrCat(InfoOf(fault.kind).name,
                     " is supported only for unmodified programs"),
        "use crash, pause or partition");
  }
}

}  // namespace

void CheckKvFaults(const Scenario& s, DiagnosticsByPath* diagnostics) {
  for (std::size_t i = 0; i < s.faults.timeline.size(); ++i) {
    const FaultSpec& fault = s.faults.timeline[i];
    const std::string path = absl::StrCat("faults.timeline.", i);
    RejectGuestOnlyFaults(fault, path, diagnostics);
    CheckLostWrite(s, fault, path, diagnostics);
    const bool config = fault.kind == FaultKind::kConfig;
    if (config || fault.kind == FaultKind::kMembership) {
      DesignOf(s).CheckCommand(s, fault, path, diagnostics);
    }
    if (config) CheckInSync(s, fault, path, diagnostics);
    if (IsShardFault(fault.kind)) CheckShardFault(s, fault, path, diagnostics);
    CheckGroup(s, fault, path, diagnostics);
  }
}

}  // namespace wringer::sim
