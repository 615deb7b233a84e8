// Translates the keys of an operation to routing keys
// (engine/shard/placement.h) before it is sent, and back when it returns.
#ifndef WR_ENGINE_CLIENT_ROUTING_KEYS_H_
#define WR_ENGINE_CLIENT_ROUTING_KEYS_H_

#include "engine/client/operation.h"
#include "engine/shard/placement.h"

namespace wringer::client {

// Changes Operation::key, and the keys inside a batch or multi-key read. With
// hash placement, the longest allowed key in a batch is 2 bytes shorter than
// txn::kMaxKeyBytes. REQUIRES: with hash placement, a multi-key read lists its
// keys. A key range spans many shards, so use a query for it.
void ToRoutingKeys(shard::Placement placement, Operation* operation);
// The inverse of ToRoutingKeys.
void ToUserKeys(shard::Placement placement, Operation* operation);

}  // namespace wringer::client

#endif  // WR_ENGINE_CLIENT_ROUTING_KEYS_H_
