// Checks that the data of a replica matches its indexes and its stored digest.
// The digest is a hash of all user data. The replica updates it with each
// write, unless ReplicaOptions::keeps_digest is false.
//
// The check reads all data, so only tools, the end of a simulated run and
// ../reinstate.h use it.
#ifndef WR_ENGINE_REPLICA_AUDIT_STATE_AUDIT_H_
#define WR_ENGINE_REPLICA_AUDIT_STATE_AUDIT_H_

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/storage/storage_engine.h"

namespace wringer::replica {

// Calls `visit` for every user key with its stored bytes, in key order, as of
// one point in time. Returns kInternal if the digest or an index does not match
// the data, and kDataLoss if data cannot be read. `has_log` is false for
// leaderless models. May yield.
absl::Status AuditState(storage::StorageEngine* engine, bool has_log,
                        absl::FunctionRef<void(Slice key, Slice stored)> visit);

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_AUDIT_STATE_AUDIT_H_
