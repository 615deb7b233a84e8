// A transaction that restarts after a conflict first asks the leaders of its
// groups for the locks of its keys (engine/replica/locks/lock_queue.h).
//
// The request travels in a MultiRead with a list of keys, in the field `begin`,
// which such a read does not use. So a node of an older version just reads the
// keys. That is safe, because these locks only determine the order in which
// transactions try to commit.
#ifndef WR_ENGINE_TXN_LOCK_REQUEST_H_
#define WR_ENGINE_TXN_LOCK_REQUEST_H_

#include <algorithm>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer::txn {

// Orders transactions, the oldest first. It is the same in all attempts, so a
// transaction that keeps losing becomes the oldest. A wrong clock only changes
// the order.
struct Age {
  Nanos start_time = 0;  // by the client's wall clock
  OpId op{};
  auto operator<=>(const Age&) const = default;
};

struct LockRequest {
  enum class Kind : std::uint8_t {
    kLockAndRead = 0,
    kLock = 1,  // the response has no items
    kUnlock = 2,
  };
  Kind kind = Kind::kLockAndRead;
  Age age{};
  // The number of the attempt. Its `prepare` steps carry it as their operation
  // id; a batch in one group carries `age.op`.
  OpId txn{};
  bool operator==(const LockRequest&) const = default;
};

// How long a leader lets a request wait whose client waits for `timeout`. Then
// it answers kLocked, and the client asks again without losing its place. So
// the client notices a lost message, and the leader notices a dead client.
constexpr Nanos MaxLockWait(Nanos timeout) {
  return std::min(100 * kMillisecond, timeout / 4);
}

// kind u8 · began signed varint · op varint · txn varint
//
// Decoding returns kInvalidArgument for malformed input.
void EncodeLockRequest(const LockRequest& request, std::string* out);
absl::Status DecodeLockRequest(Slice bytes, LockRequest* request);
// Returns the request in an encoded MultiRead, if it has a valid one.
std::optional<LockRequest> FindLockRequest(Slice multi_read);

}  // namespace wringer::txn

#endif  // WR_ENGINE_TXN_LOCK_REQUEST_H_
