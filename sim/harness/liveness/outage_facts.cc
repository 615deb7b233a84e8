#include "sim/harness/liveness/outage_facts.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "sim/harness/liveness/observe.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/load_curve.h"

namespace wringer::sim {
namespace {

std::optional<Waiver> WaiverOfOutage(const TestedOutage& outage) {
  if (outage.suspicion().waiver || !outage.fair)
    return outage.suspicion().waiver;
  return outage.fair->waiver;
}

OutageFactSet FactsAbout(const TestedOutage& outage, const Scenario& scenario,
                         const RunResult& result) {
  using enum ControlComparison::Result;
  const Suspicion& seen = outage.suspicion();
  const auto control = outage.control ? outage.control->result : kNormal;
  OutageFactSet facts = 0;
  const auto add = [&facts](OutageFact fact, bool holds) {
    if (holds) facts |= fact;
  };
  add(kOutageIsTotal, seen.is_total());
  add(kOutageHasWaiver, WaiverOfOutage(outage).has_value());
  add(kOutageLastsToEnd, seen.lasted_to_end);
  add(kOutageFollowsFault, seen.follows_fault);
  add(kOutagePersists, PersistsAfterTrigger(seen, scenario, result.ledger));
  add(kRunHasFaults,
      std::ranges::any_of(result.ledger.entries(), &LedgerEntry::fired));
  add(kMustRecoverUnderLoad,
      scenario.expect.recovers_under_load && !seen.under_faults);
  add(kDesignShedsLoad, TraitsOf(scenario).sheds_load);
  add(kTestedInFairWorld, outage.fair.has_value());
  add(kStuckInFairWorld, outage.stuck());
  add(kOtherOutageIsStuck,
      std::ranges::any_of(result.liveness.outages, &TestedOutage::stuck));
  add(kRemainsWithoutFaults, outage.remains.has_value());
  add(kWorseThanControl, control != kNormal);
  add(kControlIsUnsteady, control == kUnsteady);
  add(kControlIsOverloaded, result.liveness.control_run.carries_load == false);
  return facts;
}

}  // namespace

JudgedOutage JudgeOutage(const TestedOutage& outage, const Scenario& scenario,
                         const RunResult& result) {
  const OutageRow& row = DecideOutage(FactsAbout(outage, scenario, result));
  JudgedOutage judged{row.outcome, row.rule, std::nullopt};
  if (row.outcome == OutageOutcome::kWaived)
    judged.waiver = WaiverOfOutage(outage);
  if (row.outcome == OutageOutcome::kUnsteady)
    judged.waiver = Waiver::kUnsteady;
  if (row.outcome == OutageOutcome::kSlow && !outage.suspicion().lasted_to_end)
    judged.rule = Rule::kAvailable;
  return judged;
}

bool HasFailingOutage(const Scenario& scenario, const RunResult& result) {
  return absl::c_any_of(result.liveness.outages, [&](const TestedOutage& one) {
    return JudgeOutage(one, scenario, result).prevents_pass();
  });
}

bool PersistsAfterTrigger(const Suspicion& outage, const Scenario& scenario,
                          const Ledger& ledger) {
  if (outage.lasted_to_end) return true;
  const Nanos end = outage.time.to_ns;
  Nanos calm = outage.time.from_ns;
  const LoadCurve load(&scenario.workload);
  for (Nanos at = calm; at < end; at = load.NextChange(at)) {
    if (!load.InBurst(at)) continue;
    // A burst explains no more time than its requests take at the usual rate.
    const Nanos until = std::min(load.NextChange(at), end);
    const Nanos work =
        (until - at) / 1'000'000 * Nanos(load.FactorAt(at));  // ppm
    calm = std::min(until, calm + work);
  }
  for (const LedgerEntry& entry : ledger.entries()) {
    for (const Nanos change : {entry.fired_at, entry.ended_at}) {
      if (entry.fired && change < end) calm = std::max(calm, change);
    }
  }
  return end - calm >= kMaxRecoveryPeriods * outage.recovery_time;
}

}  // namespace wringer::sim
