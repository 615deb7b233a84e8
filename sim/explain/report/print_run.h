// Fills in the RunReport of a judged run. reports/render formats it.
#ifndef WR_SIM_EXPLAIN_REPORT_PRINT_RUN_H_
#define WR_SIM_EXPLAIN_REPORT_PRINT_RUN_H_

#include <cstdint>
#include <string>

#include "reports/render/run_text.h"
#include "reports/render/style.h"
#include "reports/report/format_numbers.h"
#include "reports/report/run_report.h"
#include "sim/harness/run.h"
#include "sim/scenario/scenario.h"
#include "sim/verdict/exit_code.h"
#include "sim/verdict/judge.h"
#include "sim/verdict/judged_run.h"

namespace wringer::sim {
struct Causes;  // sim/triage/causes.h
}

namespace wringer::sim {

struct RunToReport {
  const Scenario& scenario;
  const RunResult& result;
  const Verdict& verdict;
  std::string path;            // path of the scenario
  std::string replay_command;  // the command that repeats this run
  std::int64_t real_ns = 0;
  const Causes* causes = nullptr;  // null: no experiments were made
  // The directory of the saved failure, with report.html in it; may be empty.
  std::string saved_directory{};

  JudgedRun judged() const { return {scenario, result, verdict}; }
  // `causes`, or null if no experiment has shown anything.
  const Causes* tested_causes() const;
};

// "3 nodes, raft, WAL group commit (2 ms), 8 clients".
std::string DesignLine(const Scenario& scenario);
// Fills the part of a RunReport that needs no rerun. For the rest, see
// sim/explain/report/run_report_of.h.
reports::RunReport BriefReportOf(const RunToReport& run);
// Adds the operations, and the roles of the nodes. BriefReportOf does so only
// for a report with a story.
void FillTimeline(const JudgedRun& run, reports::RunReport* report);
using reports::DigestText;

inline ExitCode ExitCodeOf(const Verdict& verdict) {
  if (verdict.passed()) return kHeld;
  return verdict.undecided() ? kInconclusive : kFinding;
}

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_REPORT_PRINT_RUN_H_
