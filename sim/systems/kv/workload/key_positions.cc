#include "sim/systems/kv/workload/key_positions.h"

#include "engine/base/check.h"
#include "engine/txn/multi_read.h"
#include "engine/txn/step.h"

namespace wringer::sim {

void KeyPositions::RecordCompletion(const client::Completion& completion,
                                    shard::Placement placement) {
  const client::Operation& request = completion.operation;
  txn::MultiRead read;
  txn::Step step;
  if (request.kind == wire::OpKind::kRead) {
    WR_CHECK(txn::DecodeMultiRead(request.value, &read).ok());
  } else if (request.kind == wire::OpKind::kBatch) {
    WR_CHECK(txn::DecodeBatch(request.value, &step.part).ok());
  } else if (request.kind == wire::OpKind::kTxn) {
    WR_CHECK(txn::DecodeStep(request.value, &step).ok());
  }
  RequestPosition place{.cookie = request.cookie};
  if (completion.op_outcome == client::OpOutcome::kOk) {
    place = {completion.group, completion.reply.position, request.epoch,
             request.cookie};
  }
  const auto note = [&](OpId op, Access use, Slice key) {
    RequestPosition& known =
        positions_[{op, use, std::string(shard::UserKey(placement, key))}];
    if (place.cookie >= known.cookie) known = place;
  };
  for (const std::string& key : read.keys) note(request.op, Access::kRead, key);
  for (const txn::Op& op : step.part.ops) note(op.op, Access::kWrite, op.key);
}

KeyPositions::RequestPosition KeyPositions::Find(OpId op, Access use,
                                                 Slice key) const {
  const auto found = positions_.find({op, use, std::string(key)});
  return found == positions_.end() ? RequestPosition{} : found->second;
}

}  // namespace wringer::sim
