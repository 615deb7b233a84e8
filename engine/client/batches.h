// Batches and reads of several keys, as operations of a client.
//
//   client.Submit(BatchOperation(op, batch, write_level));
//   ... OnCompleted(completion):
//     absl::StatusOr<txn::BatchResult> result = BatchResultOf(completion);
//
// A batch is executed at most once, like any write; a retry gets the result of
// the first execution. Not every replication model supports these operations:
// see replication::Capabilities::operations.
#ifndef WR_ENGINE_CLIENT_BATCHES_H_
#define WR_ENGINE_CLIENT_BATCHES_H_

#include <optional>

#include "absl/status/statusor.h"
#include "engine/client/operation.h"
#include "engine/txn/batch.h"
#include "engine/txn/multi_read.h"
#include "engine/txn/step.h"

namespace wringer::client {

Operation BatchOperation(OpId op, const txn::Batch& batch,
                         wire::WriteLevel level);
Operation ReadOperation(OpId op, const txn::MultiRead& read,
                        wire::ReadLevel level);
Operation StepOperation(OpId op, const txn::Step& step, wire::WriteLevel level);

// Decode the response of the cluster. REQUIRES: completion.op_outcome is kOk,
// and the operation was made by BatchOperation or ReadOperation, respectively.
absl::StatusOr<txn::BatchResult> BatchResultOf(const Completion& completion);
absl::StatusOr<txn::MultiReadResult> ReadResultOf(const Completion& completion);
// Returns nullopt if the step got no response, or one that cannot be decoded.
std::optional<txn::StepResult> StepResultOf(const Completion& completion);
txn::Version VersionOf(txn::ReadItem item);

}  // namespace wringer::client

#endif  // WR_ENGINE_CLIENT_BATCHES_H_
