// Kept failures are scenario files that the user commits. They are in the
// directory `kept` next to the scenario that has found them:
//
//   first.toml
//   kept/lost-ack-64c2f1.toml    regression.scenarios = ["first.toml"]
//
// A sweep of a scenario runs its kept failures first, as they are written. One
// with a [known] table also says which failures do not fail that sweep. Any
// other one also runs in a few variations (variations.h).
#ifndef WR_SIM_CAMPAIGN_SWEEP_KEPT_FAILURES_H_
#define WR_SIM_CAMPAIGN_SWEEP_KEPT_FAILURES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/settings/diagnostic.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

inline constexpr char kKeptDirectory[] = "kept";

struct KeptFailure {
  std::string path;
  Scenario scenario;

  // True if it lists the scenario file with this path, or kSwarmPath.
  bool BelongsTo(const std::string& scenario_path) const;
};

// The `kept` directory for a scenario file, or for kSwarmPath.
std::string KeptDirectoryOf(const std::string& scenario_path);
// True if the file is in a `kept` directory, and lists scenarios.
bool IsKept(const std::string& path, const Scenario& scenario);

// The scenario files to which a failure of this file belongs: those that a
// capsule, a shrunk file or a kept failure lists, or else the file itself.
std::vector<std::string> ScenariosOf(const std::string& path,
                                     const Scenario& scenario);

// The kept failures in a directory, sorted by path; none if it is missing. Adds
// an error for an invalid file, and for one that lists a missing scenario.
std::vector<KeptFailure> LoadKeptFailures(
    const std::string& directory,
    std::vector<settings::Diagnostic>* diagnostics);

struct KeepRequest {
  std::string path;   // of a capsule, or of a scenario that fails
  Scenario scenario;  // its content, with the seed set
  bool mark_as_known = false;
  std::string output{};  // a file; empty: in the `kept` directories
  std::vector<std::string> settings{};  // of --set; `scenario` has them
};

// Runs the failure, and writes it as a kept one. Returns the written files.
// Errors: kFailedPrecondition if there is no failure to keep, kAlreadyExists,
// kUnavailable.
absl::StatusOr<std::vector<std::string>> KeepFailure(
    const KeepRequest& request);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_SWEEP_KEPT_FAILURES_H_
