// Prints a checked run as text and as JSON. This file fills in a RunReport, and
// reports/render formats it.
#ifndef WR_SIM_EXPLAIN_REPORT_PRINT_RUN_H_
#define WR_SIM_EXPLAIN_REPORT_PRINT_RUN_H_

#include <cstdint>
#include <string>

#include "reports/render/run_text.h"
#include "reports/render/style.h"
#include "reports/report/figures.h"
#include "reports/report/run_report.h"
#include "sim/verdict/judged_run.h"
#include "sim/explain/report/exit_code.h"
#include "sim/harness/run.h"
#include "sim/scenario/scenario.h"
#include "sim/verdict/judge.h"

namespace wringer::sim {
struct Causes;  // sim/triage/causes.h
}

namespace wringer::sim {

struct PrintedRun {
  const Scenario& scenario;
  const RunResult& result;
  const Verdict& verdict;
  std::string path;    // path of the scenario
  std::string replay;  // the replay line
  std::int64_t real_ns = 0;
  bool ledger = false;
  bool verbose = false;
  // Of IncidentOf; only pages need them. Null: no experiments were made.
  const Causes* causes = nullptr;

  JudgedRun judged() const { return {scenario, result, verdict}; }
};

// "3 nodes, raft, WAL group commit (2 ms), 8 clients".
std::string DesignLine(const Scenario& scenario);
// Fills the part of a RunReport that text and JSON output need. An HTML page
// also needs the slower part in sim/explain/report/run_report_of.h.
reports::RunReport BriefReportOf(const PrintedRun& run);
// See reports/render/run_text.h.
std::string RunText(const PrintedRun& run, const reports::Style& style);
std::string RunEnding(const PrintedRun& run, const reports::Style& style);
std::string RunJson(const PrintedRun& run);
using reports::DigestText;

inline ExitCode ExitCodeOf(const Verdict& verdict) {
  if (verdict.passed()) return kHeld;
  return verdict.undecided() ? kInconclusive : kFinding;
}

// The messages and log lines that led to the run's violation. Empty unless the
// simulator understands the system's wire protocol.
reports::ReportSequence SequenceOf(const PrintedRun& run);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_REPORT_PRINT_RUN_H_
