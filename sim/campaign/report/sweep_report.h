// The reports of a sweep: for people, for tools and for CI servers. All formats
// are made from one SweepOutcome.
#ifndef WR_SIM_CAMPAIGN_REPORT_SWEEP_REPORT_H_
#define WR_SIM_CAMPAIGN_REPORT_SWEEP_REPORT_H_

#include <string>

#include "reports/render/style.h"
#include "sim/campaign/sweep/sweep_outcome.h"

namespace wringer::sim {

// The counts, the story of the most severe failure, a few lines for each other
// one, and last the verdict. `verbose` adds speed and coverage, and all
// stories.
std::string SweepText(const SweepOutcome& outcome, const reports::Style& style,
                      bool verbose);
// The last line of SweepText: "FAIL   1 acknowledged write was lost".
std::string SweepVerdict(const SweepOutcome& outcome);
// One document (format wringer-sweep-2).
std::string SweepJson(const SweepOutcome& outcome);
// Markdown for the page of a pull request.
std::string SweepMarkdown(const SweepOutcome& outcome);
// A self-contained HTML page, to be saved in `directory`. It links only to
// files below `directory`, so a copy of that directory has no dead link.
std::string SweepPage(const SweepOutcome& outcome,
                      const std::string& directory);
// JUnit XML with one test case per scenario, not per seed. A scenario whose
// only failures are known is skipped.
std::string SweepJUnit(const SweepOutcome& outcome);
// Annotations for GitHub Actions: the failures, problems and warnings.
std::string SweepAnnotations(const SweepOutcome& outcome);

// What fuzzing varies in this scenario, as one line.
std::string FuzzedText(const Scenario& base);

// The part of SweepText between its counts and its verdict.
std::string SweepFindingsText(const SweepOutcome& o,
                              const reports::Style& style, bool verbose);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_REPORT_SWEEP_REPORT_H_
