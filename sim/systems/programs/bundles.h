// Packs a failure of programs with the host's files that its run uses, so that
// it replays on another machine.
#ifndef WR_SIM_SYSTEMS_PROGRAMS_BUNDLES_H_
#define WR_SIM_SYSTEMS_PROGRAMS_BUNDLES_H_

#include <string>

#include "absl/status/statusor.h"
#include "sim/harness/run.h"
#include "sim/linux/image/bundle.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

// Runs the capsule. `audit` records the files that it uses. Returns kAborted
// unless the run has the capsule's digest.
absl::StatusOr<RunResult> RepeatCapsule(const Scenario& capsule, bool audit);

// Writes the bundle `path`. `result` is that of an audited run of the capsule.
absl::StatusOr<image::BundleContents> PackFailure(const std::string& path,
                                                  Scenario* capsule,
                                                  const RunResult& result);

// Returns the capsule of a bundle, set up to use the unpacked files.
absl::StatusOr<Scenario> UnpackFailure(const std::string& path);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_PROGRAMS_BUNDLES_H_
