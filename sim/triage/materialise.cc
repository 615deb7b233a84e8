#include "sim/triage/materialise.h"

#include <algorithm>
#include <tuple>

#include "absl/algorithm/container.h"
#include "engine/base/check.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/file/scenario_file.h"

namespace wringer::sim {
namespace {

// True if `matches` holds for the role of a target of the fault.
template <typename Matches>
bool HasRole(FaultSpec fault, const Matches& matches) {
  bool found = false;
  ForEachTarget(&fault, [&](const Target& target) {
    found |= target.kind == Target::Kind::kRole && matches(target.role);
  });
  return found;
}

bool IsRandomRole(Role role) {
  return role == Role::kAny || role == Role::kFollower ||
         role == Role::kMinority;
}

// True if the fault uses the role "old-leader". This role means the node that
// an earlier fault hit as "leader". So if one fault uses it, all faults must
// keep their roles instead of node names.
bool NeedsOldLeader(const FaultSpec& fault) {
  const auto is_old_leader = [](Role role) { return role == Role::kOldLeader; };
  return HasRole(fault, is_old_leader) ||
         fault.trigger.node == Target::Of(Role::kOldLeader);
}

// Whether the scenario file may name the actual victims of the fault. It may
// not if:
// - the fault hit nothing ("n2 is already down");
// - one of its targets stays random. Naming the other targets would change
//   which nodes are drawn for that one;
// - the fault hits a config service other than raft, which has no named
//   members;
// - there are several groups, and the fault waits for an election and hits
//   "leader". It then ignores the elections of all groups but the first
//   (FaultDriver::OnTriggerOccurred). With a node name it would not ignore
//   them.
bool CanBePinned(const Scenario& scenario, const FaultSpec& planned,
                 const LedgerEntry& entry) {
  const auto is_config = [](Role role) { return role == Role::kConfig; };
  const bool after_election =
      TraitsOf(scenario).sharded && WaitsForAnyElection(planned.trigger) &&
      HasRole(planned, [](Role role) { return role == Role::kLeader; });
  return entry.verdict() == FaultVerdict::kEffective && !after_election &&
         !HasRole(entry.fault, IsRandomRole) &&
         (scenario.cluster.config_service == ConfigServiceKind::kRaft ||
          !HasRole(planned, is_config));
}

// Replaces the readings of the service clock by the times at which the run
// reached them. Otherwise, removing one death would move all later faults.
std::vector<FaultSpec> WithScenarioTimes(std::vector<FaultSpec> plan,
                                         const Ledger& ledger) {
  StringSet named;  // by other faults
  for (FaultSpec& fault : plan) {
    named.insert(fault.trigger.fault);
    named.insert(fault.faults.begin(), fault.faults.end());
    const LedgerEntry* const entry = ledger.Find(fault.id);
    if (fault.trigger.service_clock && entry != nullptr)
      fault.trigger = entry->fault.trigger;
  }
  std::erase_if(plan, [&named](const FaultSpec& fault) {
    const bool never_due = fault.trigger.service_clock;
    return never_due && fault.optional && !named.contains(fault.id);
  });
  return plan;
}

// Returns every fault, with the nodes that it actually hit where possible.
std::vector<FaultSpec> FaultsOf(const Scenario& scenario,
                                const RunResult& result) {
  const std::vector<FaultSpec> plan =
      WithScenarioTimes(PlanFaults(scenario, result.seed), result.ledger);
  std::vector<FaultSpec> faults;
  for (const FaultSpec& planned : plan) {
    const LedgerEntry* entry = result.ledger.Find(planned.id);
    WR_CHECK(entry != nullptr);
    faults.push_back(CanBePinned(scenario, planned, *entry) ? entry->fault
                                                            : planned);
  }
  const bool keep = absl::c_any_of(faults, NeedsOldLeader);
  return keep ? plan : faults;
}

}  // namespace

Scenario WithPlannedFaults(const Scenario& scenario, std::uint64_t seed) {
  Scenario listed = scenario;
  listed.seed = seed;
  listed.faults.timeline = PlanFaults(scenario, seed);
  listed.faults.random.reset();
  // A step that repeats need happen only once. For a command, `optional` would
  // also turn the retries off, and so change the run.
  for (FaultSpec& fault : listed.faults.timeline) {
    const auto is_it = [&](const FaultSpec& step) {
      return step.id == fault.id;
    };
    fault.optional |= !IsOperatorCommand(fault.kind) &&
                      absl::c_none_of(scenario.faults.timeline, is_it);
  }
  return listed;
}

Scenario WithActualFaults(const Scenario& scenario, const RunResult& result) {
  const Scenario listed = WithPlannedFaults(scenario, result.seed);
  Scenario named = listed;
  named.faults.timeline = FaultsOf(scenario, result);
  // With names in place of roles, a node may be on both sides of a partition.
  return ParseScenario(DumpScenario(named), "named").ok() ? named : listed;
}

Scenario Materialise(const Scenario& scenario, const RunResult& result) {
  Scenario listed = WithActualFaults(scenario, result);
  WorkloadSpec& workload = listed.workload;
  if (!workload.script.empty()) return listed;
  workload.script = SystemOf(scenario).ScriptOf(scenario, result);
  if (workload.script.empty()) return listed;  // the clients never started
  workload.script_of = workload.clients;
  workload.operations.reset();
  return listed;
}

}  // namespace wringer::sim
