// Saves a failing run in a directory:
//
//   OUT/2026-11-22-071502-run-1a2b3c4/findings/lost-ack-k17-7f3a9c/
//     README.txt     what went wrong, and the commands that repeat it
//     report.html    the run as a page with pictures
//     bug-report.md  the finding for an issue tracker
//     capsule.toml   scenario, seed, verdict, digests
//     history.jsonl  what the clients saw
//     trace.txt      the trace of all nodes around the time of the violation
//   OUT/latest -> the directory of the last run
#ifndef WR_SIM_EXPLAIN_FINDING_H_
#define WR_SIM_EXPLAIN_FINDING_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "reports/render/style.h"
#include "reports/report/run_report.h"
#include "sim/cli/commands.h"
#include "sim/triage/causes.h"

namespace wringer::cli {

struct SavedFinding {
  std::string capsule;
  // Whether running the capsule gave the same digest and verdict.
  bool verified = false;
  // As the page says them.
  reports::ReportCauses causes;
  std::string why;
};

// Saves a failing run in an existing directory. Runs its capsule once to record
// the trace and to verify that the capsule repeats the run.
// REQUIRES: the verdict has a failure.
absl::StatusOr<SavedFinding> SaveFindingIn(const std::string& folder,
                                           const sim::JudgedRun& run,
                                           const sim::Causes& causes);

// Saves a failing run in a dated subfolder of the results directory (OUT).
// Sets `*replay` to the command that replays the saved run, and `*said` to
// lines that name the causes and the directory. REQUIRES: the verdict has a
// failure.
absl::Status KeepRun(const CommonOptions& common, const sim::JudgedRun& run,
                     const sim::Causes& causes, const reports::Style& style,
                     std::string* replay, std::string* said);

// Returns the capsule that `name` stands for: the directory of a finding, a
// results directory with one finding (such as results/latest), or the name or
// fingerprint of a finding below OUT, the newest first. Returns any other name
// unchanged. If a results directory has several findings, lists them and
// returns nullopt.
std::optional<std::string> CapsuleNamed(const CommonOptions& common,
                                        const std::string& name);

// Says whether a second run was the `same`. If not, it may make more runs to
// find the first difference.
std::string ReplayText(const sim::Scenario& scenario, std::uint64_t seed,
                       bool same, const reports::Style& style);

}  // namespace wringer::cli

#endif  // WR_SIM_EXPLAIN_FINDING_H_
