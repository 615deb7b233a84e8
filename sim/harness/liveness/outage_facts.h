// Applies the table of outages (sim/scenario/rules/outage_table.h) to a
// suspicion and the results of its reruns. These functions are pure.
#ifndef WR_SIM_HARNESS_LIVENESS_OUTAGE_FACTS_H_
#define WR_SIM_HARNESS_LIVENESS_OUTAGE_FACTS_H_

#include <optional>

#include "sim/harness/run.h"
#include "sim/scenario/rules/outage_table.h"

namespace wringer::sim {

struct JudgedOutage {
  OutageOutcome outcome;
  Rule rule;
  std::optional<Waiver> waiver;  // for kWaived and kUnsteady

  bool prevents_pass() const {
    return outcome == OutageOutcome::kViolation ||
           outcome == OutageOutcome::kUndecided;
  }
};

// `result` has the faults, the other outages and the control run.
JudgedOutage JudgeOutage(const TestedOutage& outage, const Scenario& scenario,
                         const RunResult& result);

// True if an outage prevents a pass, by the results so far.
bool HasFailingOutage(const Scenario& scenario, const RunResult& result);

// True if the outage lasted to the end of the run, or for kMaxRecoveryPeriods
// recovery times after the last change of the faults and the last load burst.
bool PersistsAfterTrigger(const Suspicion& outage, const Scenario& scenario,
                          const Ledger& ledger);

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_LIVENESS_OUTAGE_FACTS_H_
