// Recovers a replica from its disk, until it can take its first input.
#ifndef WR_ENGINE_REPLICA_RECOVERY_H_
#define WR_ENGINE_REPLICA_RECOVERY_H_

#include "absl/status/statusor.h"
#include "engine/log_store/log_store.h"
#include "engine/replica/parts.h"
#include "engine/replication/replicator.h"

namespace wringer::replica {

// Opens the engine and reads the applied position, the sessions and the digest.
// Then makes the log continue from that position. `log` is the result of
// opening the log store. May yield. Returns kDataLoss if the state is corrupt,
// or if entries between the state and the log are missing. Exception: if the
// engine is empty and the model can restore the state, tries the quarantined
// copies (reinstate.h), and sets RecoveredLog::state_lost if that fails.
absl::StatusOr<replication::Start> RecoverState(ReplicaComponents& parts,
                                                log_store::RecoveryResult log);

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_RECOVERY_H_
