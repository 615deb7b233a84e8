// A capsule: one failing run in one scenario file. It holds the fully resolved
// scenario, every fault as an explicit row, and the seed. The table [capsule]
// describes the original run: its build, verdict and digest, and "checkpoints":
// values that the digest had during the run. The checkpoints show where a
// replay begins to differ from the original run.
//
// At most kMaxCheckpoints checkpoints are kept, so a capsule stays well below
// 64 KiB however long the run was.
#ifndef WR_SIM_TRIAGE_CAPSULE_H_
#define WR_SIM_TRIAGE_CAPSULE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sim/harness/run.h"
#include "sim/scenario/scenario.h"
#include "sim/world/core/divergence.h"

namespace wringer::sim {

inline constexpr std::size_t kMaxCheckpoints = 256;

struct CapsuleVerdict {
  std::string violation;
  std::string fingerprint;
  std::string summary;
  Nanos at = 0;  // by the scenario's clock
};

// Returns the capsule of a run of `scenario`. Running the capsule gives the
// same digest.
Scenario MakeCapsule(const Scenario& scenario, const RunResult& result,
                     const CapsuleVerdict& verdict, const std::string& build);

// Returns kDataLoss if the capsule has more or fewer faults or operations than
// the original run.
// REQUIRES: scenario.capsule.
absl::Status CheckWhole(const Scenario& scenario);

// Returns the checkpoints of the original run, or kInvalidArgument if they
// cannot be parsed.
absl::StatusOr<DigestTrail> TrailOf(const CapsuleSpec& capsule);

// Finds where a run begins to differ from its capsule: they are equal up to
// event `after` and differ at event `last`. Returns nullopt if they are equal.
// If `partial` is true, the run was stopped early and only its executed part is
// compared.
std::optional<EventWindow> FirstDifference(const DigestTrail& capsule,
                                           const RunResult& run, bool partial);

}  // namespace wringer::sim

#endif  // WR_SIM_TRIAGE_CAPSULE_H_
