// Takes quarantined data (quarantine.h) back when a replica starts.
//
// Data that a replica has rejected may be intact: the cause may have been a bad
// release, a wrong setting or a failing controller. Such a cause can hit all
// replicas, and then none can replace the data of another. So a replica that
// starts without its data reads the quarantined copies again. If they are now
// intact from beginning to end, it copies their records into its empty engine.
// That needs as much disk space as a replica snapshot.
#ifndef WR_ENGINE_REPLICA_REINSTATE_H_
#define WR_ENGINE_REPLICA_REINSTATE_H_

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/types.h"
#include "engine/replica/parts.h"

namespace wringer::replica {

enum class Reinstatement : std::uint8_t {
  kNoCopies,
  kNotPossible,  // the trace has the reason
  kDone,
};

// Both functions may yield. They return an error only if the replica's own
// engine or its directory fails. REQUIRES: that engine is open, its applier is
// loaded, and no part of the replica has started.

// For models with a log. Takes the newest copy whose last executed entry
// `fits_log`. REQUIRES: the engine is empty.
absl::StatusOr<Reinstatement> ReinstateState(
    ReplicaComponents& parts, absl::FunctionRef<bool(LogPosition)> fits_log);

// For leaderless models, which acknowledge writes even while they lack data.
// Merges all copies into the engine, unless one of them is unreadable.
// `check_files` must accept the oldest copy before it is opened.
absl::StatusOr<Reinstatement> ReinstateStore(
    ReplicaComponents& parts,
    absl::FunctionRef<absl::Status(const storage::EngineOptions&)> check_files);

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_REINSTATE_H_
