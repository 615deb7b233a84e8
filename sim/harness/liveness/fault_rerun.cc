#include "sim/harness/liveness/fault_rerun.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"

namespace wringer::sim {
namespace {

constexpr std::size_t kMaxInterventions = 4;

// True if the fault stops a node or cuts a link, rather than degrading one.
bool IsHardFault(const FaultSpec& fault) {
  return InfoOf(fault.kind).resulting_state != NodeState::kRunning ||
         fault.kind == FaultKind::kPartition;
}

// A heal, or an operator's reaction to another fault.
bool IsRepair(const FaultSpec& fault) {
  const FaultClass breaks = InfoOf(fault.kind).fault_class;
  return breaks == FaultClass::kNone ||
         (breaks == FaultClass::kConfig && WaitsForFault(fault.trigger));
}

// Without the load bursts that begin after `time`, and with the others ending
// then at the latest.
Scenario WithBurstsUntil(Scenario scenario, Nanos time) {
  std::vector<LoadChange> kept;
  for (LoadChange change : scenario.workload.changes) {
    if (IsBurst(change) && change.at < scenario.run.length) {
      if (change.at >= time) continue;
      const auto begun = std::uint32_t(
          change.every ? (time - change.at - 1) / *change.every + 1 : 1);
      if (change.every)
        change.times = std::min(begun, change.times.value_or(begun));
      if (begun == 1)
        change.duration = std::min(*change.duration, time - change.at);
    }
    kept.push_back(change);
  }
  scenario.workload.changes = std::move(kept);
  return scenario;
}

}  // namespace

TestedOutage* OutageToTest(std::vector<TestedOutage>* outages) {
  TestedOutage* longest = nullptr;
  for (TestedOutage& outage : *outages) {
    const Suspicion& seen = outage.suspicion();
    if (!seen.waiver || !DependsOnActiveFaults(*seen.waiver)) continue;
    if (longest == nullptr ||
        seen.time.length() > longest->suspicion().time.length())
      longest = &outage;
  }
  return longest;
}

std::vector<Intervention> InterventionsFor(const Suspicion& outage,
                                           const Ledger& ledger) {
  const Nanos at = InterventionTime(outage);
  Intervention mild{at};
  std::vector<const LedgerEntry*> hard;
  bool changes_something = false;
  for (const LedgerEntry& entry : ledger.entries()) {
    if (IsRepair(entry.fault)) continue;
    const bool later = !entry.fired || entry.fired_at > at;
    const bool active = !later && (entry.ended_at < 0 || entry.ended_at > at);
    if (active && IsHardFault(entry.fault)) {
      hard.push_back(&entry);
    } else if (active || later) {
      mild.withdrawn_faults.push_back(entry.fault.id);
      changes_something |= entry.fired && entry.fired_at < outage.time.to_ns;
    }
  }
  std::vector<Intervention> all;
  if (changes_something) all.push_back(mild);
  // A single hard fault is the obvious cause, unless the waiver does not say
  // that the system needed what the fault took away.
  if (hard.size() == 1 && outage.waiver != Waiver::kFaultActive) return all;
  for (const LedgerEntry* entry : hard) {
    if (all.size() == kMaxInterventions) break;
    Intervention& change = all.emplace_back(mild);
    change.withdrawn_faults.push_back(entry->fault.id);
    // This fault may have caused the outage. Ending it early would only test
    // the recovery from a shorter fault, which the scenario does not have.
    if (entry->fired_at >= outage.time.from_ns - InterventionDelay(outage)) {
      change.omitted_faults.push_back(entry->fault.id);
    }
  }
  return all;
}

void TestWaiver(const RerunInputs& inputs, RunResult* result) {
  TestedOutage* const tested = OutageToTest(&result->liveness.outages);
  if (tested == nullptr) return;
  const Suspicion& outage = tested->suspicion();
  const Nanos at = InterventionTime(outage);
  const Scenario calmer = WithBurstsUntil(inputs.scenario, at);
  const bool had_bursts = calmer.workload != inputs.scenario.workload;
  std::vector<Intervention> changes = InterventionsFor(outage, result->ledger);
  if (changes.empty() && had_bursts) changes.push_back({at});
  for (const Intervention& change : changes) {
    Runner rerun(&calmer, &inputs.options, &inputs.plan);
    if (!rerun.RunWithIntervention(change, outage).ok()) continue;
    NoteWallLimit(rerun.result(), result);
    const auto remains = [&](const TestedOutage& one) {
      const Suspicion& other = one.suspicion();
      return other.is_total() && !other.waiver &&
             other.stream == outage.stream && other.time.to_ns > change.at;
    };
    if (absl::c_none_of(rerun.result().liveness.outages, remains)) continue;
    tested->remains = FaultRerun{.without_later_bursts = had_bursts};
    for (const std::string& id : change.withdrawn_faults) {
      const LedgerEntry& entry = *result->ledger.Find(id);
      if (entry.fired && entry.fired_at < outage.time.to_ns)
        tested->remains->withdrawn_faults.push_back(id);
    }
    return;
  }
}

}  // namespace wringer::sim
