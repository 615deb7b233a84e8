// Keeps transactions from blocking other operations forever.
//
// An operation that meets a lock is refused, and its client tries again after a
// pause. Transactions that follow each other may lock the key again during each
// pause. So after some refusals the leader reserves the keys of the operation,
// until it gets a response other than kLocked or its client gives up. Meanwhile
// the group votes no on new transactions that use these keys. This aborts them,
// and their clients try again.
//
// The group also votes no on a key for which another transaction waits in the
// queue (locks/lock_queue.h).
//
// To vote no, the leader appends the step `vote` instead of `prepare`
// (engine/txn/step.h). `vote` answers no if the transaction is not prepared
// yet. So the vote is in the log like any other. If a client repeats a
// `prepare` that was already executed, its session still returns the first
// response. Only the leader knows the reservations; if they are lost, no
// response becomes wrong.
#ifndef WR_ENGINE_REPLICA_LOCK_WAITERS_H_
#define WR_ENGINE_REPLICA_LOCK_WAITERS_H_

#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "engine/base/types.h"
#include "engine/env/clock.h"
#include "engine/replica/locks/lock_queue.h"
#include "engine/replica/tickets.h"
#include "engine/wire/messages.h"

namespace wringer::replica {

class LockWaiters {
 public:
  explicit LockWaiters(env::Clock* clock) : clock_(clock) {}

  // The keys to reserve if `request` meets a lock. Empty for the first few
  // attempts, and for requests other than get, put, delete, cas and batch.
  static std::vector<std::string> KeysToReserve(
      const wire::ClientRequest& request);
  // Reserves the keys of `open` if it has met a lock, and otherwise frees them.
  void OnResponse(const OpenRequest& open, wire::Outcome outcome);
  // If `command` prepares a transaction on a key that is reserved or locked for
  // others, changes it into the step `vote` and returns true.
  bool VoteNoIfReserved(wire::Command* command);
  bool IsReserved(const std::string& key) const;
  // When the oldest reservation began, if there is one.
  std::optional<Nanos> OldestReservationTime() const;
  // Removes the reservations whose clients have given up.
  void DropExpired();
  // Reservations and queued transactions.
  std::size_t size() const { return reservations_.size() + queue_.size(); }

  LockQueue& queue() { return queue_; }

 private:
  struct Reservation {
    Nanos since = 0;
    Nanos until = 0;
  };

  LockQueue queue_;
  env::Clock* const clock_;
  // By key and waiting operation.
  std::map<std::tuple<std::string, ClientId, OpId>, Reservation> reservations_;
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_LOCK_WAITERS_H_
