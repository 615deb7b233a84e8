// How keys are placed on shards: by range or by hash.
//
// A shard is a range of routing keys (table.h).
//
//   range  The routing key is the key. Neighbouring keys are in one shard, so a
//          query for a range of keys reads few groups.
//   hash   The routing key is the slot of the key, as 2 bytes in big endian,
//          followed by the key. Neighbouring keys are in different shards, so
//          keys that are written in ascending order use all groups.
//
// The slot is that of Redis Cluster: CRC16 of the key, modulo 16,384. If the
// key has a hash tag, such as user7 in "{user7}:name", only the hash tag is
// hashed. So all keys with one hash tag are in one shard. A slot is never
// divided.
//
// Clients translate between keys and routing keys (engine/client,
// engine/query). Replicas, logs and the directory only know routing keys.
#ifndef WR_ENGINE_SHARD_PLACEMENT_H_
#define WR_ENGINE_SHARD_PLACEMENT_H_

#include <cstdint>
#include <string>

#include "engine/base/slice.h"

namespace wringer::shard {

enum class Placement : std::uint8_t { kRange = 0, kHash = 1 };

inline constexpr std::uint32_t kSlots = 16'384;

std::uint32_t SlotOf(Slice key);

std::string RoutingKey(Placement placement, Slice key);
// The inverse of RoutingKey. The result points into `routing_key`.
Slice UserKey(Placement placement, Slice routing_key);

// The first routing key of a slot, for the bounds of shards. Empty for slot 0,
// because the first shard begins at the empty key, and for kSlots, because the
// last shard has no upper bound.
std::string FirstOfSlot(std::uint32_t slot);
// The slot of a routing key. Missing bytes count as 0.
std::uint32_t SlotOfRoutingKey(Slice routing_key);

}  // namespace wringer::shard

#endif  // WR_ENGINE_SHARD_PLACEMENT_H_
