// The messages between clients and nodes, and their encoding (see README.md).
//
// Every message is a frame: a header {magic, version, kind, cluster, sender
// incarnation, group}, a body, and a CRC-32C of both. The Decode functions
// accept any bytes and return kDataLoss (wrong checksum) or kInvalidArgument
// (malformed); the node counts and drops such frames. The body of a replication
// message is opaque here: each replication model has its own messages and
// codec.
#ifndef WR_ENGINE_WIRE_MESSAGES_H_
#define WR_ENGINE_WIRE_MESSAGES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/group.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/wire/levels.h"

namespace wringer::wire {

enum class FrameKind : std::uint8_t {
  kClientRequest = 1,
  kClientReply = 2,
  kReplication = 3,    // body belongs to the replication model
  kConfigRequest = 4,  // to the config service
  kConfigReply = 5,    // from the config service: answers and notifications
  kDetector = 6,       // probes and gossip of failure detectors
  // Between the nodes of a cluster with shards (engine/shard/members.h).
  kDirectoryRequest = 7,  // a node reports its status
  kDirectoryReply = 8,    // rows of the directory
  kMembersRequest = 9,    // asks a group whether the sender is a member
  kMembersReply = 10,
  kFormat = 11,  // a replica's log formats (engine/replica/upgrader.h)
};

struct FrameHeader {
  FrameKind kind = FrameKind::kReplication;
  std::uint64_t cluster = 0;
  Incarnation incarnation{};
  // The group whose replica gets the message. In a reply to a client, the group
  // that answers.
  GroupId group = kFirstDataGroup;
  // Only in a client request, where it replaces `incarnation`: how long the
  // client waits for the response. It is sent in whole microseconds, rounded
  // up, and at most 35 minutes. 0: the request has no deadline.
  Nanos timeout = 0;
};

// Appends a frame to `*out` (usually MessageBus::AcquireBuffer()).
void EncodeFrame(const FrameHeader& header, Slice body, std::string* out);
// `*body` points into `bytes`.
absl::Status DecodeFrame(Slice bytes, FrameHeader* header, Slice* body);

enum class OpKind : std::uint8_t {
  kGet = 0,
  kPut = 1,
  kDelete = 2,
  kCas = 3,              // compare-and-set: put if the tag is `expected_tag`
  kRegisterSession = 4,  // opens the session that `client` names
  kBatch = 5,            // conditions and operations on many keys, atomically
  kRead = 6,             // many keys or a range, read from one point in time
  // Parts of transactions over several groups (engine/txn/step.h), and changes
  // of the keys that a group owns (engine/shard/change.h).
  kTxn = 7,
  kShard = 8,
  // Switches the log to a new format (engine/base/format.h). Only the leader
  // proposes this (adds it to the log), so it needs no session.
  kFormat = 9,
  kQuery = 10,    // a page of a query (engine/query), from one point in time
  kMeasure = 11,  // how much of some key ranges a group holds and serves
  // Deletes expired values (engine/replica/state/batch_executor.h). Only the
  // leader proposes this, so it needs no session.
  kExpire = 12,
  kPurge = 13,  // removes tombstones; like kExpire, it comes from the leader
  // Replaces the users of a real cluster
  // (engine/server/daemon/users/user_store.h).
  kUsers = 14,
};
// Reads have no effect, so they may be repeated and need no session.
inline bool IsRead(OpKind kind) {
  return kind == OpKind::kGet || kind == OpKind::kRead ||
         kind == OpKind::kQuery || kind == OpKind::kMeasure;
}

// The newest state that a session has seen. A read of level kSession with this
// token returns nothing older.
struct SessionToken {
  LogIndex index;             // for models with a log
  std::uint64_t version = 0;  // its term; leaderless: the highest version seen
  bool operator==(const SessionToken&) const = default;
};

// The replicated command: everything on which its execution depends.
struct Command {
  ClientId client;
  RequestSeq seq;
  OpId op;  // also the tag of the value written
  OpKind kind = OpKind::kGet;
  std::string key;
  std::string value;
  // For kCas: the tag that the key must have. After a deletion, it is that of
  // the tombstone; a key that was never written has AbsentTag.
  OpId expected_tag;
  // The client has received the responses to all requests up to this sequence
  // number, so the session table may drop these responses.
  RequestSeq acknowledged_seq;
  // Version of the shard table with which the client chose the group.
  ShardEpoch epoch;
  // In ms since 1970. The leader fills in its own clock when it proposes a
  // command that reads old values or sets an expiry time. So all replicas agree
  // on which values have expired. A client that sets an expiry time sends 0,
  // because leaders before format 6 add no time by themselves. With a
  // leaderless model, the client sends the expiry time of a put's value.
  std::optional<std::int64_t> time{};
  bool operator==(const Command&) const = default;
};
void EncodeCommand(const Command& command, std::string* out);
absl::Status DecodeCommand(Slice bytes, Command* command);

// A decoded command whose key and value point into the encoded bytes.
struct CommandView {
  ClientId client;
  RequestSeq seq;
  OpId op;
  OpKind kind = OpKind::kGet;
  Slice key;
  Slice value;
  OpId expected_tag;
  RequestSeq acknowledged;
  ShardEpoch epoch;
  std::optional<std::int64_t> time{};
};
absl::Status DecodeCommand(Slice bytes, CommandView* command);
// Returns the encoded command with `time` as its time. `has_time`: whether
// `command` has a time already, which is then replaced.
std::string WithTime(Slice command, bool has_time, std::int64_t time);

// An expired value is replaced by a tombstone with this tag, which identifies
// the write that expired. Operation numbers are below 2^63, so the highest bit
// is free.
inline OpId ExpiredTag(OpId value) {
  return OpId(value.value() | std::uint64_t{1} << 63);
}
// The inverse of ExpiredTag. Returns all other tags unchanged.
inline OpId TagBeforeExpiry(OpId tag) { return OpId(tag.value() << 1 >> 1); }
// The tag of all keys that have neither a value nor a tombstone, in a group
// that has purged tombstones up to the log index `purged`. It is 0 until the
// first purge, and changes with each purge. So a client that expects this tag
// notices if the key was written, deleted and purged since it read the key.
inline OpId AbsentTag(LogIndex purged) {
  return purged == LogIndex{} ? OpId{} : OpId(~purged.value());
}

struct ClientRequest {
  Command command;
  WriteLevel write_level;
  ReadLevel read_level;
  SessionToken token;
  std::uint32_t attempt = 1;  // counts how often this request was sent
  // For writes to leaderless models: the request is executed only if this is
  // the random number that the receiver drew for its current boot. The client
  // takes the number from the last kWrongBootId reply. 0: unknown.
  std::uint32_t boot_id = 0;
  bool operator==(const ClientRequest&) const = default;
};

// What the answering node knows about this attempt of a request. An earlier
// attempt may have been executed even if this one is refused.
enum class Outcome : std::uint8_t {
  kOk = 0,  // executed, even if the condition of a cas failed
  // Not executed, and never will be by this node; see `leader_hint`.
  kNotLeader = 1,
  kUnavailable = 2,     // not executed, and never will be; try again later
  kUnknown = 3,         // may or may not have been executed
  kUnsupported = 4,     // not executed: not offered, malformed or too large
  kSessionUnknown = 5,  // the session has expired or was never registered
  kNoSpace = 6,         // not executed: a disk is full
  kWrongShard = 7,      // not executed: the group does not own the key
  kLocked = 8,          // not executed: a transaction has locked the key
  // Not executed: this write was sent to a different boot of the node; the
  // current one is ClientReply::boot_id. The write may be a delayed duplicate
  // of one that was executed before the restart, and the node cannot detect
  // that.
  kWrongBootId = 9,
  // Not executed, and never will be: the node has too much work. `leader_hint`
  // is the leader, which may be this node. Only a request with a timeout gets
  // this answer, because older programs do not know it.
  kOverloaded = 10,
};

struct ClientReply {
  ClientId client;
  RequestSeq seq;
  std::uint32_t attempt = 1;
  Outcome outcome = Outcome::kOk;
  std::uint32_t boot_id = 0;  // for kWrongBootId
  NodeId leader_hint;  // for kNotLeader: the probable leader; 0 if unknown
  // The version that the operation read (get, failed cas) or wrote. If `found`
  // is false, `tag` is the tag of a tombstone, or AbsentTag.
  bool found = false;
  bool cas_applied = false;
  OpId tag;
  std::string value;
  bool is_record = false;  // `value` is an encoded record of fields
  // Values of concurrent writes (siblings), kept for the client to resolve. The
  // client's next write replaces them too.
  std::vector<std::string> sibling_values{};
  // The level that was delivered.
  WriteLevel write_level;
  ReadLevel read_level;
  // Where the operation took effect in the log; for a read, the log index it
  // read at. Zero for models without a log. The consistency checks use it.
  LogPosition position;
  SessionToken token;
  // The group has owned the key since this shard epoch. Positions in the logs
  // of different groups cannot be compared.
  ShardEpoch owned_since_epoch;
  bool operator==(const ClientReply&) const = default;
};

void EncodeRequest(const ClientRequest& request, std::string* out);
absl::Status DecodeRequest(Slice body, ClientRequest* request);
// Also sets `*command_bytes` to the encoded command within `body`, so that it
// can be proposed without encoding it again.
absl::Status DecodeRequest(Slice body, ClientRequest* request,
                           Slice* command_bytes);
void EncodeReply(const ClientReply& reply, std::string* out);
absl::Status DecodeReply(Slice body, ClientReply* reply);

// Returns the name used in traces and histories, such as "not_leader".
const char* OutcomeName(Outcome outcome);

}  // namespace wringer::wire

#endif  // WR_ENGINE_WIRE_MESSAGES_H_
