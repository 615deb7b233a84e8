// The verdict on a run. It combines the checks of the history, the findings of
// the oracles, and what the scenario or the design guarantees.
#ifndef WR_SIM_VERDICT_JUDGE_H_
#define WR_SIM_VERDICT_JUDGE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "reports/check/check_result.h"
#include "reports/report/run_report.h"
#include "sim/run/run.h"
#include "sim/scenario/scenario.h"
#include "sim/verdict/excuses.h"

namespace wringer::sim {

struct Verdict {
  std::vector<reports::CheckResult> checks;
  // The guarantees that the design may violate under the faults of the run, as
  // bits of Hazard (sim/design/expectation.h).
  std::uint8_t may = 0;
  // Time of the first fault that can excuse a violation (excuses.h). Unset if
  // there was none.
  std::optional<Nanos> excused_from;
  // How many answers were judged, which means that an unexplained loss or a
  // wrong result would have failed the run. Unset if the scenario sets
  // expect.violation, expect.consistency or expect.lost_acks.
  std::optional<Coverage> coverage;
  // Why some answers were not judged, for example "faults excuse the others".
  std::string not_judged;
  std::vector<reports::VerdictLine> lines;
  // The violation that explains the others comes first, excused ones come last.
  std::vector<reports::Violation> violations;
  bool inconclusive = false;
  // True if the run tested nothing: no planned fault had an effect, a planted
  // bug was not reached, or no check had anything to check. (With random faults
  // or expect.violation, it is enough that a fault fired.) A single run is then
  // inconclusive; a sweep may still pass because of its other runs.
  bool untested = false;
  // The run was told to stop early. Only violations up to that time are judged;
  // expectations about the end of the run are not.
  bool stopped = false;
  // Set if the scenario says that a violation must appear.
  std::string expected;
  bool expected_seen = false;
  // Which rule the first violation broke, the role of the node that broke it,
  // and the phase the node was in; see signature.h.
  std::string rule;
  std::string role;
  std::string phase;

  // The first violation that fails the run; null if none does.
  const reports::Violation* failing() const;
  bool passed() const;
  // Neither passed nor failed.
  bool undecided() const {
    return failing() == nullptr && (inconclusive || untested);
  }
  // The first violation's class and name; empty if none.
  std::string id() const { return violations.empty() ? "" : violations[0].id; }
};

// If an overload outlasts the faults, this runs the scenario once more without
// them. So it must not be called during a run.
Verdict Judge(const Scenario& scenario, const RunResult& result);

}  // namespace wringer::sim

#endif  // WR_SIM_VERDICT_JUDGE_H_
