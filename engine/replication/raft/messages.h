// The messages between the members of a Raft group.
#ifndef WR_ENGINE_REPLICATION_RAFT_MESSAGES_H_
#define WR_ENGINE_REPLICATION_RAFT_MESSAGES_H_

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/replication/log_view.h"
#include "engine/replication/types.h"

namespace wringer::replication::raft {

struct VoteRequest {
  // Pre-vote: asks whether the receiver would vote in `term`.
  bool is_pre_vote = false;
  // The leader requested this election, so leases do not prevent it.
  bool is_transfer = false;
  LogPosition last_log;  // the end of the candidate's log
};
struct VoteReply {
  bool is_pre_vote = false;
  bool granted = false;
  // An encoded DataLoss. If it is not 0, the voter's disk is an old copy, and
  // the vote counts only if all voters elect the same candidate (rule 9 in
  // raft.h).
  std::uint64_t encoded_loss = 0;
};

// Carries log entries; `prev` is the entry before them. Also serves as a
// heartbeat, with which the leader checks that it still leads (a "round": rule
// 3 in raft.h).
struct Append {
  LogPosition prev;
  LogIndex commit;
  std::uint64_t read_round = 0;
  std::vector<LogEntry> entries;
};
struct AppendReply {
  bool ok = false;
  // If ok: up to here the log agrees with the leader's and is durable.
  LogIndex match;
  LogIndex rejected_index;  // if not ok: `Append.prev.index`
  LogPosition hint;         // if not ok: the logs may agree up to here
  std::uint64_t read_round = 0;
  // Not 0: the sender may have lost acknowledged data, and asks to become a
  // learner. The number is an encoded DataLoss.
  std::uint64_t encoded_loss = 0;
};

struct SnapshotChunk {
  LogPosition position;
  std::string membership;  // the membership at `position`
  std::uint64_t offset = 0;
  bool last = false;
  std::string bytes;
};
struct SnapshotReply {
  LogPosition position;
  std::uint64_t next_offset = 0;
  bool installed = false;
};

struct TimeoutNow {};  // start an election at once

// Lets a voter with an old disk copy vote normally again (rule 9 in raft.h).
// This is safe: all voters elected the sender, so no disk had a newer log, and
// the receiver now has the sender's log.
struct RestoreVote {
  std::uint64_t encoded_loss = 0;  // copied from the receiver's VoteReply
};

// A follower asks the leader which index a read must wait for.
struct ReadIndexRequest {
  std::uint64_t id = 0;
};
struct ReadIndexReply {
  std::uint64_t id = 0;
  bool ok = false;
  LogIndex index;
};

struct Message {
  // The order is part of the encoding: add new types at the end.
  using Body = std::variant<VoteRequest, VoteReply, Append, AppendReply,
                            SnapshotChunk, SnapshotReply, TimeoutNow,
                            ReadIndexRequest, ReadIndexReply, RestoreVote>;

  // The sender's term. A message that asks for or grants a pre-vote has the
  // term of the planned election instead.
  Term term;
  Body body;
};

void Encode(const Message& message, std::string* out);
// Encodes an Append with the entries [prev.index + 1, to] of the log.
void EncodeAppend(Term term, const Append& head, const LogView& log,
                  LogIndex to, std::string* out);
// kInvalidArgument if `bytes` is not a valid message.
absl::Status Decode(Slice bytes, Message* message);

}  // namespace wringer::replication::raft

#endif  // WR_ENGINE_REPLICATION_RAFT_MESSAGES_H_
