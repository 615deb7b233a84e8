#include "engine/client/batches.h"

#include <algorithm>
#include <utility>

#include "engine/base/status_macros.h"

namespace wringer::client {

Operation BatchOperation(OpId op, const txn::Batch& batch,
                         wire::WriteLevel level) {
  Operation operation;
  operation.op = op;
  operation.kind = wire::OpKind::kBatch;
  operation.write_level = level;
  if (std::any_of(batch.ops.begin(), batch.ops.end(), txn::NeedsTime)) {
    operation.time = 0;
  }
  txn::EncodeBatch(batch, &operation.value);
  return operation;
}

Operation ReadOperation(OpId op, const txn::MultiRead& read,
                        wire::ReadLevel level) {
  Operation operation;
  operation.op = op;
  operation.kind = wire::OpKind::kRead;
  operation.read_level = level;
  txn::EncodeMultiRead(read, &operation.value);
  return operation;
}

Operation StepOperation(OpId op, const txn::Step& step,
                        wire::WriteLevel level) {
  Operation operation;
  operation.op = op;
  operation.kind = wire::OpKind::kTxn;
  operation.write_level = level;
  txn::EncodeStep(step, &operation.value);
  operation.may_wait_for_locks = txn::IsPinProbe(operation.value);
  return operation;
}

absl::StatusOr<txn::BatchResult> BatchResultOf(const Completion& completion) {
  txn::BatchResult result;
  WR_RETURN_IF_ERROR(txn::DecodeBatchResult(completion.reply.value, &result));
  return result;
}

absl::StatusOr<txn::MultiReadResult> ReadResultOf(
    const Completion& completion) {
  txn::MultiReadResult result;
  WR_RETURN_IF_ERROR(
      txn::DecodeMultiReadResult(completion.reply.value, &result));
  return result;
}

std::optional<txn::StepResult> StepResultOf(const Completion& completion) {
  txn::StepResult result;
  if (completion.op_outcome != OpOutcome::kOk ||
      !txn::DecodeStepResult(completion.reply.value, &result).ok()) {
    return std::nullopt;
  }
  return result;
}

txn::Version VersionOf(txn::ReadItem item) {
  txn::Version version{.tag = item.tag,
                       .is_record = item.is_record,
                       .expires_at_ms = item.expires_at_ms};
  if (item.found) version.value = std::move(item.value);
  return version;
}

}  // namespace wringer::client
