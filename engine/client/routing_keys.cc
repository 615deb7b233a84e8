#include "engine/client/routing_keys.h"

#include <string>

#include "absl/functional/function_ref.h"
#include "engine/base/check.h"
#include "engine/txn/batch.h"
#include "engine/txn/multi_read.h"

namespace wringer::client {
namespace {

using Edit = absl::FunctionRef<void(std::string* key)>;

// Leaves an invalid batch unchanged: the group will refuse it.
void EditBatch(std::string* bytes, Edit edit) {
  txn::Batch batch;
  if (!txn::DecodeBatch(*bytes, &batch).ok()) return;
  for (txn::Expect& expect : batch.expects) edit(&expect.key);
  for (txn::Op& op : batch.ops) edit(&op.key);
  bytes->clear();
  txn::EncodeBatch(batch, bytes);
}

void EditRead(std::string* bytes, Edit edit) {
  txn::MultiRead read;
  if (!txn::DecodeMultiRead(*bytes, &read).ok()) return;
  WR_CHECK(!read.keys.empty());
  for (std::string& key : read.keys) edit(&key);
  bytes->clear();
  txn::EncodeMultiRead(read, bytes);
}

void EditKeys(Operation* operation, Edit edit) {
  edit(&operation->key);
  if (operation->kind == wire::OpKind::kBatch) {
    EditBatch(&operation->value, edit);
  } else if (operation->kind == wire::OpKind::kRead) {
    EditRead(&operation->value, edit);
  }
}

}  // namespace

void ToRoutingKeys(shard::Placement placement, Operation* operation) {
  if (placement == shard::Placement::kRange) return;
  EditKeys(operation, [placement](std::string* key) {
    *key = shard::RoutingKey(placement, *key);
  });
}

void ToUserKeys(shard::Placement placement, Operation* operation) {
  if (placement == shard::Placement::kRange) return;
  EditKeys(operation, [placement](std::string* key) {
    *key = std::string(shard::UserKey(placement, *key));
  });
}

}  // namespace wringer::client
