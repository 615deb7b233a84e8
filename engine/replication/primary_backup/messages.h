// The messages between the replicas of a primary-backup group.
#ifndef WR_ENGINE_REPLICATION_PRIMARY_BACKUP_MESSAGES_H_
#define WR_ENGINE_REPLICATION_PRIMARY_BACKUP_MESSAGES_H_

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/replication/log_view.h"
#include "engine/replication/types.h"

namespace wringer::replication::primary_backup {

// Primary to backup: carries log entries. Also serves as the heartbeat, and as
// the request of a read round, which confirms that the sender is still primary.
struct Append {
  LogPosition prev;              // the entry before the first of `entries`
  LogIndex safe_index;           // entries up to here may be executed
  std::uint64_t read_round = 0;  // the newest read round; 0: none
  std::vector<LogEntry> entries;
};

// Backup to primary. The indexes say up to where the backup's log agrees with
// the primary's log of this epoch.
struct Ack {
  LogIndex written;  // a promise: survives a crash of the process
  LogIndex durable;  // a promise: sent only after it is durable
  LogIndex applied;
  std::uint64_t read_round = 0;  // copied from the Append
};

// Backup to primary: the backup's log lacks `Append.prev`, or the backup needs
// a snapshot.
struct Reject {
  LogIndex rejected_index;  // Append.prev.index
  LogPosition hint;         // the logs may agree up to here
  // The hint is the base of the backup's log (the position before its first
  // entry). If the logs do not agree there, the backup needs a snapshot.
  bool hint_is_log_base = false;
  // The backup has executed entries that the primary's log does not contain, or
  // it has refused the last snapshot.
  bool needs_snapshot = false;
  // The sender has lost all or some of its data, so its earlier
  // acknowledgements are void.
  bool lost_data = false;
};

// The response to an Append or SnapshotChunk from an older epoch.
struct StaleEpoch {};

struct SnapshotChunk {
  LogPosition position;
  std::uint64_t offset = 0;
  bool last = false;
  // The sender's log does not contain the base of the receiver's log, so the
  // receiver must replace the state that it has executed.
  bool diverged = false;
  std::string bytes;
};
struct SnapshotAck {
  LogPosition position;
  std::uint64_t next_offset = 0;
  bool installed = false;
};

// A backup asks for the log index up to which it must execute before it serves
// a read. It asks the primary for reads with a maximum age (bounded.cc), or the
// tail of a chain (chain.cc).
struct ReadIndexRequest {
  std::uint64_t id = 0;  // unique across restarts: see FirstRequestId
};
// Sent after the primary has confirmed that it is still primary.
struct ReadIndexReply {
  std::uint64_t id = 0;
  LogIndex index;
};

// An Append that the receiver handles and then forwards to further backups.
struct Relay {
  NodeId origin;                  // the primary
  std::vector<NodeId> next_hops;  // the next receivers, in order
  std::string encoded_append;     // an encoded Append
  // Chain replication: the backups before the receiver, which hold the entries
  // durably.
  std::vector<NodeId> holders{};
  // The entries are committed when this many backups hold them. 0: only the
  // primary may commit them, for example because some backup in sync is not in
  // this chain.
  std::uint64_t required_holders = 0;
};

// Chain replication: the last backup acknowledges entries up to `upto` for all
// backups that hold them durably.
struct ChainAck {
  LogIndex upto;
  std::vector<NodeId> holders;
};

// The reply of a chain's tail to a ReadIndexRequest: no write after `index` was
// acknowledged yet, and entries up to `committed` may be executed.
struct ChainReadIndexReply {
  std::uint64_t id = 0;
  LogIndex index;
  LogIndex committed;
};

struct Message {
  // The order is part of the encoding: add new types at the end.
  using Body = std::variant<Append, Ack, Reject, StaleEpoch, SnapshotChunk,
                            SnapshotAck, ReadIndexRequest, ReadIndexReply,
                            Relay, ChainAck, ChainReadIndexReply>;

  Term epoch;  // the sender's
  Body body;
};

void Encode(const Message& message, std::string* out);
// Encodes an Append with the entries [prev.index + 1, to] of the log.
void EncodeAppend(Term epoch, const Append& head, const LogView& log,
                  LogIndex to, std::string* out);
// kInvalidArgument if `bytes` is not a valid message.
absl::Status Decode(Slice bytes, Message* message);

}  // namespace wringer::replication::primary_backup

#endif  // WR_ENGINE_REPLICATION_PRIMARY_BACKUP_MESSAGES_H_
