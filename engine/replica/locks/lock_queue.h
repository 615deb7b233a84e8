// The queue in which conflicting transactions wait at a leader, under the rule
// wound-wait (Rosenkrantz, Stearns and Lewis, ACM TODS 3(2), 1978).
//
// Each key has a queue of transactions, ordered by age. A transaction holds its
// locks when it is first for all its keys. So a younger one waits, and an older
// one takes the locks from the holder ("wounds" it), whose `prepare` then gets
// the vote no. Nobody waits for a younger transaction unless that is prepared,
// and a prepared one waits for no lock. So there are no deadlocks.
//
// These locks last until the transaction is prepared here; the locks of
// engine/txn/lock_table.h then take over. They are only in the leader's memory.
// If they are lost, no response becomes wrong, because a transaction still
// checks what it has read. So the locks of a silent client can simply expire.
//
// Pins (engine/txn/pin.h) share their lock on all keys, so overlapping pins
// could keep every writer out. Therefore a new pin waits here for those who
// waited before it, as a reader does in a fair readers-writer lock. It holds no
// lock in any group yet, so this adds no deadlock.
//
// This class does no I/O. All times are of the monotonic clock.
#ifndef WR_ENGINE_REPLICA_LOCKS_LOCK_QUEUE_H_
#define WR_ENGINE_REPLICA_LOCKS_LOCK_QUEUE_H_

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "engine/base/types.h"
#include "engine/txn/lock_request.h"
#include "engine/wire/messages.h"

namespace wringer::replica {

class LockQueue {
 public:
  // How long a transaction keeps its place after a response to its client.
  static constexpr Nanos kLease = 250 * kMillisecond;
  // Like kLease, while the transaction's commit waits in the log.
  static constexpr Nanos kCommitLease = 1 * kSecond;

  struct Waiter {
    NodeId from;
    wire::ClientRequest request{};
    Nanos arrived_at = 0;
    // It is also a read, or the probe of a pin.
    bool executes_when_granted = false;
    bool granted = false;  // false: the wait has timed out
  };

  bool empty() const { return entries_.empty(); }
  std::size_t size() const { return entries_.size(); }
  // True if Add would keep the number of transactions within `limit`.
  bool HasRoom(txn::Age age, std::size_t limit) const {
    return entries_.size() < limit || entries_.contains(age);
  }
  // True if a transaction holds the lock of `key`, or waits for it.
  bool IsHeldOrAwaited(const std::string& key) const {
    return queues_.contains(key);
  }

  // Queues the transaction, and keeps `waiter` at most until `until`. Replaces
  // an earlier request of the same transaction, which gets no response.
  void Add(const txn::LockRequest& lock, std::vector<std::string> keys,
           Waiter waiter, Nanos until);
  // Like Add, for the probe of a pin.
  void AddPin(Waiter waiter, Nanos until);
  // The id of the probe `op` in the queue.
  static txn::Age AgeOfPin(OpId op) { return {.op = op}; }
  void Remove(txn::Age age);

  // Call when a batch or `prepare` with the operation id `op` arrives. Returns
  // true if its transaction holds its locks.
  bool OnCommit(OpId op, Nanos now);
  // Call with its result. After a failure, the transaction keeps its place for
  // the next attempt.
  void OnCommitted(OpId op, bool succeeded, Nanos now);

  // Removes expired transactions, and returns the requests to answer now.
  // `is_free` says whether a transaction could be prepared on a key.
  // `reserved_since`: when the oldest operation outside this queue began to
  // wait for locks, if there is one.
  std::vector<Waiter> TakeReadyWaiters(
      Nanos now, absl::FunctionRef<bool(const std::string&)> is_free,
      std::optional<Nanos> reserved_since = {});
  // When TakeReadyWaiters has work, if nothing changes. REQUIRES: !empty().
  Nanos next_deadline() const { return by_deadline_.begin()->first; }

 private:
  struct Entry {
    OpId txn{};
    std::vector<std::string> keys;  // empty for a pin
    std::optional<Waiter> waiter;
    Nanos queued_at = 0;  // when its first request arrived
    // When the waiter is refused, or else the entry expires.
    Nanos deadline = 0;
  };

  bool IsFirst(txn::Age age, const Entry& entry) const;
  void GrantPins(std::optional<Nanos> oldest, std::vector<Waiter>* answers);
  void SetDeadline(txn::Age age, Entry& entry, Nanos due);
  Waiter TakeWaiter(txn::Age age, Entry& entry, Nanos now);

  std::map<txn::Age, Entry> entries_;
  std::map<std::string, std::set<txn::Age>> queues_;  // by key; none is empty
  std::map<OpId, txn::Age> by_op_;  // for both Entry::txn and Age::op
  std::set<std::pair<Nanos, txn::Age>> by_deadline_;
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_LOCKS_LOCK_QUEUE_H_
