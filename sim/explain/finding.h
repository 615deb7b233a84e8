// Turns a failed run into its report, in the same steps for every command: save
// the run, shrink it if its faults were generated, find the causes, and render.
//
//   findings/lost-ack-7f3a9c/
//     capsule.toml   the run that all other files describe
//     original.toml  the run as it was found, if capsule.toml is shrunk
//     report.html, report.json, bug-report.md
//     history.jsonl  what the clients saw
//     trace.txt      the trace of all nodes around the violation
//     nodes/         the logs and disks of programs
#ifndef WR_SIM_EXPLAIN_FINDING_H_
#define WR_SIM_EXPLAIN_FINDING_H_

#include <string>

#include "absl/status/statusor.h"
#include "reports/report/run_report.h"
#include "sim/triage/causes.h"
#include "sim/triage/rerun.h"

namespace wringer::sim {

inline constexpr char kCapsuleFile[] = "capsule.toml";
inline constexpr char kOriginalFile[] = "original.toml";

struct FindingLocation {
  std::string directory;       // created if it is missing
  std::string scenario_path;   // the scenario's path, for the reports
  std::string replay_command;  // the command that replays the saved failure
  // Where it was found: CapsuleSpec::scenarios, found_by, runs and failed_runs.
  CapsuleSpec origin{};
  // May test the preventions on other failed runs, before they are reported.
  std::function<void(Causes*)> test_preventions{};
};

struct SavedFinding {
  reports::RunReport report;  // of capsule.toml
  // Empty if a second run had the same digest. Otherwise lines that say where
  // two runs differ.
  std::string divergence{};
};

// True if the user did not write all faults of the scenario.
bool HasGeneratedFaults(const Scenario& scenario);
// The settings of a shrunk or generated run are not the user's, so few are
// varied.
SettingTrials SettingTrialsFor(const Scenario& scenario);

// The capsule is on disk before the first rerun. The files depend only on the
// run and on the budget. Returns kUnavailable if one cannot be written.
// REQUIRES: the run has failed.
absl::StatusOr<SavedFinding> SaveFinding(const FinishedRun& run,
                                         const FindingLocation& place,
                                         RerunOptions options);

// True if SaveFinding has finished in this directory.
bool IsCompleteFinding(const std::string& directory);
// Returns the report of the saved run, and changes no file. Returns
// kFailedPrecondition if the capsule no longer shows the failure.
absl::StatusOr<SavedFinding> ExplainFinding(const FindingLocation& place,
                                            const Signature& failure,
                                            RerunOptions options);

// Replaces the saved run by `shrunk`, a smaller one that `reruns` has found.
// Returns kFailedPrecondition, and keeps the saved run, if the new capsule
// would not load.
absl::StatusOr<SavedFinding> ReplaceFinding(const FinishedRun& shrunk,
                                            const ShrunkFrom& from,
                                            const FindingLocation& place,
                                            TrialRunner* reruns);
ShrunkFrom MakeShrunkFrom(const RunResult& original, bool complete);

// Runs a scenario that has a seed, such as a kept failure, and returns the
// capsule of that run. Returns kFailedPrecondition if it has no seed or no
// violation.
absl::StatusOr<Scenario> CapsuleOfScenario(const std::string& path,
                                           const Scenario& scenario);

// Saves only capsule.toml, without a digest: for a run that has killed its
// worker, or if there is no time for more.
absl::Status SaveWithoutRerun(const Scenario& scenario, std::uint64_t seed,
                              const Signature& signature,
                              const std::string& summary,
                              const FindingLocation& place);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_FINDING_H_
