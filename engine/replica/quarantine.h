// Keeps the files that a replica has rejected.
//
// A replica with corrupt data must not serve. Its directory is renamed, so the
// next start finds an empty engine and gets the data from the other replicas.
// But they may have rejected theirs too, and the data may not be corrupt at all
// (reinstate.h). So every copy is kept until the replica has its data again.
//
//   data.damaged, data.damaged.2, ...   the copies, oldest first
//   log.damaged, log.damaged.2, ...     the replica had diverged. This log and
//                                       the copy with its number are left to
//                                       the operator
//   data.refetch                        see QuarantineReason::kCorruptAgain
//   data.garbage                        a copy that is being removed
//
// All functions may yield.
#ifndef WR_ENGINE_REPLICA_QUARANTINE_H_
#define WR_ENGINE_REPLICA_QUARANTINE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/env/file_system.h"
#include "engine/replica/contract/options.h"

namespace wringer::replica {

enum class QuarantineReason : std::uint8_t {
  kCorrupt,
  // The data had been reinstated at this start. That would succeed again, so
  // the next start must give the other replicas a chance to replace the data.
  kCorruptAgain,
  // The log and the state contain entries that the group has lost.
  kDiverged,
};

// Durably renames the directory of the storage engine, and for kDiverged that
// of the log. Returns what was appended to their names.
absl::StatusOr<std::string> Quarantine(env::FileSystem* files,
                                       const ReplicaOptions& options,
                                       QuarantineReason reason);

// The paths of the copies, oldest first, except those of a diverged replica.
absl::StatusOr<std::vector<std::string>> ListQuarantined(
    env::FileSystem* files, const ReplicaOptions& options);

// Returns true once after a Quarantine for kCorruptAgain.
absl::StatusOr<bool> TakeRefetchMarker(env::FileSystem* files,
                                       const ReplicaOptions& options);

// Removes each of `copies` atomically.
absl::Status RemoveQuarantined(env::FileSystem* files,
                               const ReplicaOptions& options,
                               const std::vector<std::string>& copies);

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_QUARANTINE_H_
