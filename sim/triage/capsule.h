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
#include "sim/verdict/judged_run.h"
#include "sim/world/core/divergence.h"

namespace wringer::sim {

inline constexpr std::size_t kMaxCheckpoints = 256;

// Sets CapsuleSpec::found_by for a run of `scenario` that `command` has made. A
// saved or kept failure passes on how it was found, and how often.
CapsuleSpec OriginOfRun(const Scenario& scenario, FoundBy command);

// The signature under which a run is saved. A shrunk run may print other lines
// first than its original, so the capsule's signature stays if it matches.
// REQUIRES: the verdict has a signature.
Signature SignatureToSave(const JudgedRun& run);

// Returns the capsule of a run that has a signature. Running the capsule gives
// the same digest. `about` has the build, the summary and the origin; the other
// fields are filled in.
Scenario MakeCapsule(const JudgedRun& run, CapsuleSpec about);
// The same for a run that has killed its worker. It has no digest.
Scenario MakeCapsule(const Scenario& scenario, std::uint64_t seed,
                     const Signature& signature, CapsuleSpec about);

// Returns kDataLoss if the capsule has more or fewer faults or operations than
// the original run.
// REQUIRES: scenario.capsule.
absl::Status CheckCapsuleIsComplete(const Scenario& scenario);

// Returns the checkpoints of the original run, or kInvalidArgument if they
// cannot be parsed.
absl::StatusOr<DigestTrail> DigestTrailOf(const CapsuleSpec& capsule);

// Finds where a run begins to differ from its capsule: they are equal up to
// event `after` and differ at event `last`. Returns nullopt if they are equal.
// If `partial` is true, the run was stopped early and only its executed part is
// compared.
std::optional<EventWindow> FirstDifference(const DigestTrail& capsule,
                                           const RunResult& run, bool partial);

}  // namespace wringer::sim

#endif  // WR_SIM_TRIAGE_CAPSULE_H_
