// The sentences that the formats of a sweep's report share.
#ifndef WR_SIM_CAMPAIGN_REPORT_SWEEP_MESSAGES_H_
#define WR_SIM_CAMPAIGN_REPORT_SWEEP_MESSAGES_H_

#include <string>
#include <vector>

#include "sim/campaign/sweep/sweep_outcome.h"

namespace wringer::sim {

struct SweepHeadline {
  Slice verdict;  // PASS, EXPECTED VIOLATION, FAIL, INCONCLUSIVE or INTERRUPTED
  std::string reason{};  // empty for a plain PASS
};
SweepHeadline HeadlineOf(const SweepOutcome& outcome);

// "97 passed, 1 failed, 2 known".
std::string SweepCounts(const SweepOutcome& outcome);
// "1.2 s for the runs; 3.4 s of CPU in all".
std::string SweepTime(const SweepOutcome& outcome);
// "a, b, c and 3 more".
std::string AbbreviatedList(const std::vector<std::string>& names);
// "seed 3", or "seed 3 of a.toml" if the sweep has several files.
std::string RunText(const SweepOutcome& outcome, const RunKey& run);
// The command that repeats a run; empty if the outcome cannot tell.
std::string ReplayCommandOf(const SweepOutcome& outcome, const RunKey& run);

// "in 35 of 100 runs, such as seed 3".
std::string OccurrenceText(const SweepOutcome& outcome,
                           const FailureBucket& bucket);
// The other violations in the runs of a bucket, with their counts.
std::vector<std::string> OtherViolations(const FailureBucket& bucket);
// The steps and causes of the saved run, without colors. May be empty.
std::string StoryText(const SweepFailure& failure);

// The lists below have one line for each item, without a final period.

// "14 runs match kept/a.toml: issue 123".
std::vector<std::string> KnownFailures(const SweepOutcome& outcome);
// Why a known failure fails the sweep. REQUIRES: `known.excess` is set.
std::string RateExceededText(const KnownFailureResult& known);
// Violations that did not fail a run; lost writes come first. Unless `all`,
// leaves out other rules that some runs had to keep.
std::vector<std::string> PermittedViolations(const SweepOutcome& outcome,
                                             bool all);
// The rules that no run has tested, and the share of responses that were
// waived.
std::vector<std::string> UncheckedRuleLines(const SweepOutcome& outcome);
// What limits the meaning of the passed runs: "in 3 runs: api exited and was
// restarted".
std::vector<std::string> SweepNotes(const SweepOutcome& outcome);
// Stale or broad known failures, and SweepOutcome::warnings.
std::vector<std::string> SweepWarnings(const SweepOutcome& outcome);

// A reason why the sweep does not pass, other than the verdict of a run.
struct SweepProblem {
  Slice label;  // "Not covered"
  std::string text;
  bool fails_sweep = false;  // false: it makes the sweep inconclusive
};
std::vector<SweepProblem> SweepProblems(const SweepOutcome& outcome);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_REPORT_SWEEP_MESSAGES_H_
