// Keeps the files of a damaged storage engine while the replica gets its state
// from the other replicas.
//
// A replica with damaged data must not serve, but the other replicas have the
// same state. So the damaged directory is renamed, and the next start finds an
// empty engine and gets the data from the other replicas. The damaged copy is
// kept until the replica has its state again. If all replicas were damaged, the
// copy would be needed to recover the remaining data.
#ifndef WR_ENGINE_REPLICA_DAMAGED_COPY_H_
#define WR_ENGINE_REPLICA_DAMAGED_COPY_H_

#include <string>

#include "absl/status/status.h"
#include "engine/env/file_system.h"

namespace wringer::replica {

// Renames `folder` durably, for example "/data" to "/data.damaged". Replaces an
// earlier damaged copy. May yield.
absl::Status SetDamagedCopyAside(env::FileSystem* files,
                                 const std::string& folder);

// Removes the damaged copy of `folder`, if there is one. May yield.
absl::Status RemoveDamagedCopy(env::FileSystem* files,
                               const std::string& folder);

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_DAMAGED_COPY_H_
