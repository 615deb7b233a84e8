// The operations of a client, and their results.
#ifndef WR_ENGINE_CLIENT_OPERATION_H_
#define WR_ENGINE_CLIENT_OPERATION_H_

#include <cstdint>
#include <optional>
#include <string>

#include "engine/base/group.h"
#include "engine/base/types.h"
#include "engine/wire/messages.h"

namespace wringer::client {

struct Operation {
  OpId op;  // unique in the run; also the version tag of its write
  wire::OpKind kind = wire::OpKind::kGet;
  std::string key;
  std::string value;
  OpId expected_tag;  // for kCas
  wire::WriteLevel write_level;
  wire::ReadLevel read_level;
  // Version of the shard table with which the group was chosen.
  ShardEpoch epoch{};
  // According to that table, the group has owned the key since this epoch.
  ShardEpoch owned_since{};
  // When the operation was first submitted, by the client's monotonic clock. 0:
  // now.
  Nanos submitted_at = 0;
  NodeId node{};  // the first node to ask; 0: the client chooses
  bool addressed_to_group = false;  // see ShardedClient::SubmitTo
  // True if the operation has several keys, which a shard move may put into
  // different groups. Such an operation is not routed again with a newer table;
  // the caller gets the refusal.
  bool is_multi_key = false;
  // True if other clients wait for this operation. It may be sent several times
  // within one timeout (rule 8 in client.h), so it and its response should be
  // small. Unless it also `may_wait_for_locks`, overload control lets it pass
  // (rule 6).
  bool urgent = false;
  // True if the leader may let it wait for locks (engine/txn/lock_request.h),
  // or for writers (engine/txn/pin.h).
  bool may_wait_for_locks = false;
  std::optional<std::int64_t> time{};  // see wire::Command
  // The number of attempts that went to groups that did not own the key.
  std::uint32_t refused_attempts = 0;
  std::uint64_t cookie = 0;  // comes back with the completion
};

// What a client knows about an operation. The consistency checks rely on it, so
// it must never claim more than is certain.
enum class OpOutcome : std::uint8_t {
  kOk,       // executed; `reply` holds the result
  kFailed,   // not executed, and never will be; or a read without a response
  kUnknown,  // may have been executed, or may still be
};
const char* OpOutcomeName(OpOutcome op_outcome);

struct Completion {
  OpId op;
  OpOutcome op_outcome = OpOutcome::kUnknown;
  // If op_outcome is not kOk: the last refusal; kUnknown if no node refused;
  // kUnavailable if the deadline passed before the operation was sent.
  wire::Outcome reason = wire::Outcome::kOk;
  // Times on the client's monotonic clock.
  Nanos submitted_at = 0;
  Nanos completed_at = 0;
  GroupId group{};             // the group that was asked
  NodeId node;                 // the node that executed it; 0 if not known
  std::uint32_t attempts = 0;  // total over all groups
  // Position of the command in its Redis transaction (MULTI), from 1; else 0.
  std::uint32_t position_in_multi = 0;
  ClientId client;  // the session in which it was executed
  RequestSeq seq;
  wire::ClientReply reply;  // valid only if op_outcome is kOk
  Operation operation;      // as submitted
};

class CompletionSink {
 public:
  virtual ~CompletionSink() = default;
  // Called exactly once for each operation, unless the client crashes first. A
  // handler: must not yield, but may submit the next operation. The callee may
  // move from `completion`.
  virtual void OnCompleted(Completion& completion) = 0;
};

}  // namespace wringer::client

#endif  // WR_ENGINE_CLIENT_OPERATION_H_
