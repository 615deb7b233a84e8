// The summary of a sweep for people, for tools and for CI servers.
#ifndef WR_SIM_CAMPAIGN_REPORT_SWEEP_REPORT_H_
#define WR_SIM_CAMPAIGN_REPORT_SWEEP_REPORT_H_

#include <string>
#include <vector>

#include "reports/render/style.h"
#include "sim/campaign/sweep/sweep_outcome.h"

namespace wringer::cli {

// The statistics, the failure buckets and, as the last line, the verdict.
// `verbose` adds the speed, coverage probes, and how often rules were tested.
std::string SweepText(const sim::SweepOutcome& outcome,
                      const reports::Style& style, bool verbose);
// One document (format wringer-sweep-1).
std::string SweepJson(const sim::SweepOutcome& outcome);
// Markdown for the page of a pull request.
std::string SweepMarkdown(const sim::SweepOutcome& outcome);
// Returns a self-contained HTML page. Its links are relative to `folder`, in
// which the page will be saved.
std::string SweepPage(const sim::SweepOutcome& outcome,
                      const std::string& folder);
// JUnit XML with one test case per scenario, not per seed.
std::string SweepJUnit(const sim::SweepOutcome& outcome);
// Print annotations for GitHub Actions: one per failure bucket that was seen,
// and one for a failed self-test.
std::string SweepAnnotations(const sim::SweepOutcome& outcome);

// "2,901 runs/s, ... on 8 workers". Uses the real time in the run records, so
// the speed is right for a resumed campaign too.
std::string SweepSpeed(const sim::SweepOutcome& outcome);

// What limits the meaning of the passed runs: "in 3 runs: api exited and was
// restarted".
std::vector<std::string> SweepCaveats(const sim::SweepOutcome& o);

// "1 passed, 0 failed, 0 inconclusive, 2 untested".
std::string SweepCounts(const sim::SweepOutcome& outcome);
// Lists the gaps in testing that are not failures: scenarios whose runs prove
// nothing, planted bugs that were never executed, and --set values that the
// swarm changed.
std::vector<std::string> NotTested(const sim::SweepOutcome& outcome);
// Lists the gaps in testing that fail the sweep: faults that never fired or
// never had an effect, and probes and `sometimes` assertions that no run
// reached.
std::vector<std::string> CoverageGaps(const sim::SweepOutcome& outcome);

// What fuzzing varies in this scenario, as one line.
std::string FuzzedText(const sim::Scenario& base);

// "FAIL   2 failure buckets, 1 new".
std::string SweepVerdict(const sim::SweepOutcome& outcome);
// What the runs of a bucket have in common beyond their violation, and where
// faults struck them. One line each.
std::vector<std::string> BucketTraits(const sim::FailureKind& kind);

// The command that repeats a run; empty if the outcome cannot tell.
std::string ReplayOf(const sim::SweepOutcome& outcome, const sim::RunName& run);

// A full description of one kind, for its KIND.txt, JUnit and annotations.
std::string KindStory(const sim::SweepOutcome& outcome,
                      const sim::ComparedKind& kind);

}  // namespace wringer::cli

#endif  // WR_SIM_CAMPAIGN_REPORT_SWEEP_REPORT_H_
