// The messages between the nodes of a leaderless group.
#ifndef WR_ENGINE_REPLICATION_QUORUM_MESSAGES_H_
#define WR_ENGINE_REPLICATION_QUORUM_MESSAGES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/replication/replicator.h"

namespace wringer::replication::quorum {

using Item = std::pair<std::string, VersionedValue>;

// Asks an owner to store this version, unless it holds a greater one. Also used
// for hints and anti-entropy. The owner answers with a WriteAck once the
// version is durable. `id` 0: no response is needed.
struct WriteRequest {
  std::uint64_t id = 0;
  std::string key;
  VersionedValue value;
};
struct WriteAck {
  std::uint64_t id = 0;
};

struct ReadRequest {
  std::uint64_t id = 0;
  std::string key;
};
struct ReadReply {
  std::uint64_t id = 0;
  std::optional<VersionedValue> stored_value;
};

// Anti-entropy: the keys that both nodes own are divided into sets. A "leaf" is
// the sender's checksum of one set (merkle.h).
struct TreeOffer {
  std::uint64_t id = 0;
  std::vector<std::uint64_t> leaves;
};
// The indexes of the leaves that differ. Afterwards both nodes send their items
// of these sets.
struct TreeDiff {
  std::uint64_t id = 0;
  std::vector<std::uint32_t> leaves;
};
struct Items {
  std::vector<Item> items;
};

// A node that has lost its disk reads all its data back from other nodes, page
// by page.
struct RebuildRequest {
  std::uint64_t rebuild_id = 0;  // identifies one rebuild
  std::string start_key;
};
struct RebuildReply {
  std::uint64_t rebuild_id = 0;
  std::vector<Item> items;
  bool more = false;
  bool from_old_copy = false;  // the sender's disk is an old copy
};

using Message =
    std::variant<WriteRequest, WriteAck, ReadRequest, ReadReply, TreeOffer,
                 TreeDiff, Items, RebuildRequest, RebuildReply>;

void Encode(const Message& message, std::string* out);
// kInvalidArgument if `bytes` is not a valid message.
absl::Status Decode(Slice bytes, Message* message);

}  // namespace wringer::replication::quorum

#endif  // WR_ENGINE_REPLICATION_QUORUM_MESSAGES_H_
