// Translates commands on keys into operations of a batch, and their results
// into a reply. These functions have no side effects.
//
//   SET k v NX GET   ->  kPut k v, only if k has no value; returns the value
//   SET k v IFEQ old ->  kPut k v, only if its value is "old"
//   DEL a b          ->  kDelete a, kDelete b, each only if it has a value
//   EXISTS a b       ->  kLength a, kLength b
//   HSET k f v       ->  kSetFields k {f: v}
//   HGET k f         ->  kGet k; the reply takes field f from the record
#ifndef WR_ENGINE_SERVER_GATEWAY_REQUEST_H_
#define WR_ENGINE_SERVER_GATEWAY_REQUEST_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/types/span.h"
#include "engine/env/clock.h"
#include "engine/server/resp/commands.h"
#include "engine/server/resp/parser.h"
#include "engine/server/resp/writer.h"
#include "engine/txn/batch.h"

namespace wringer::gateway {

// A replica must accept values of this size in requests, because a batch is the
// value of one request.
inline constexpr std::size_t kMaxBatchBytes = 4 << 20;

inline constexpr char kReplyTooLargeError[] =
    "ERR not executed: a transaction that writes returns at most 1 MiB of "
    "values";
inline constexpr char kWrongType[] =
    "WRONGTYPE Operation against a key holding the wrong kind of value";

struct RequestLimits {
  std::size_t key_bytes = txn::kMaxKeyBytes;
  std::size_t value_bytes = txn::kMaxValueBytes;
  // Limit for all keys and values of one write command or transaction, because
  // a batch is one message and one log entry.
  std::size_t command_bytes = 3 << 20;
  // Limit for the KEYS replies that a node buffers, for all clients together.
  std::size_t keys_reply_bytes = 128 << 20;
};

// SETRANGE, INCRBYFLOAT and HSETNX. Inside MULTI they are operations of log
// format 2 (engine/base/format.h). Outside MULTI they read first and then write
// (key_tasks.h), so that they also work while a cluster still has format 1.
inline bool IsUpdate(resp::CommandId id) {
  return id == resp::CommandId::kSetrange ||
         id == resp::CommandId::kIncrbyfloat || id == resp::CommandId::kHsetnx;
}

inline bool IsRename(resp::CommandId id) {
  return id == resp::CommandId::kRename || id == resp::CommandId::kRenamenx;
}

struct Request {
  const resp::CommandInfo* command = nullptr;
  // Op::op is set later. For RENAME the ops only name the keys: see
  // key_tasks.h.
  std::vector<txn::Op> ops;
  std::size_t bytes = 0;  // approximate size of the operations
  // The arguments after the key, if the reply depends on them: the fields of
  // HGET, the range of GETRANGE.
  std::vector<std::string> fields;

  bool writes() const {
    return command->access == resp::Access::kWrite || IsUpdate(command->id) ||
           IsRename(command->id);
  }
  // True if the operations are executed only if none of their keys exists.
  bool requires_absent_keys() const {
    return command->id == resp::CommandId::kMsetnx;
  }
};

// These two return the error for the client, or an empty string. REQUIRES:
// command.AcceptsCount(arguments.size()), and the command reads or writes keys.
//
// Checks the keys and values against `limits`, and sets `request->bytes`.
std::string CheckSizes(const resp::CommandInfo& command,
                       const resp::Parser& arguments,
                       const RequestLimits& limits, Request* request);
// Translates the command that `arguments` holds, and sets the other members of
// `*request`, which must be empty. `now` is the time in ms since 1970.
std::string ReadRequest(const resp::CommandInfo& command,
                        const resp::Parser& arguments, std::int64_t now,
                        Request* request);

// Writes one element of the reply to MGET.
void WriteValue(const txn::OpResult& result, resp::Writer& out);
// `results` has one result for each operation. It is empty if the request
// requires_absent_keys() and one of its keys exists. `clock` is read only for
// TTL and its variants.
void WriteReply(const Request& request, absl::Span<const txn::OpResult> results,
                const env::Clock& clock, resp::Writer& out);

}  // namespace wringer::gateway

#endif  // WR_ENGINE_SERVER_GATEWAY_REQUEST_H_
