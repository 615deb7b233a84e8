// Checks that each index of a replica has exactly one entry per matching
// record. An incomplete index may lack the records that its build has not
// reached.
//
// This reads all data, like AuditState (engine/replica/audit/state_audit.h).
#ifndef WR_ENGINE_REPLICA_AUDIT_INDEX_AUDIT_H_
#define WR_ENGINE_REPLICA_AUDIT_INDEX_AUDIT_H_

#include "absl/status/status.h"
#include "engine/storage/storage_engine.h"

namespace wringer::replica {

// Returns kInternal, with the key, if an index entry is missing or wrong.
// Returns kDataLoss if data cannot be read. May yield.
absl::Status AuditIndexes(storage::StorageEngine* engine,
                          const storage::ReadView* view);

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_AUDIT_INDEX_AUDIT_H_
