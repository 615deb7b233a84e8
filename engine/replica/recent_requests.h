// The requests that a node received recently, so that a request that the
// network delivers twice is executed only once.
//
// Only the leaderless model needs this. With a replicated log, the session
// table recognises executed requests. Without that table, a duplicate put would
// give its old value a new version, and so overwrite newer values.
//
// A restart empties this set. So a write names the boot of the node that may
// execute it (ClientRequest::boot_id), and other boots refuse it.
//
// This set does not detect a client's retry, which has a new attempt number. So
// a client without a session retries a write only if no earlier attempt can
// still be executed.
#ifndef WR_ENGINE_REPLICA_RECENT_REQUESTS_H_
#define WR_ENGINE_REPLICA_RECENT_REQUESTS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <tuple>

#include "absl/container/flat_hash_set.h"
#include "engine/base/types.h"
#include "engine/wire/messages.h"

namespace wringer::replica {

class RecentRequests {
 public:
  explicit RecentRequests(std::size_t capacity) : capacity_(capacity) {}

  // Records this attempt. Returns false if it is a duplicate of one of the last
  // `capacity` attempts.
  bool InsertIfNew(const wire::ClientRequest& request) {
    const Key key{request.command.client.value(), request.command.seq.value(),
                  request.attempt};
    if (!seen_.insert(key).second) return false;
    insertion_order_.push_back(key);
    if (insertion_order_.size() > capacity_) {
      seen_.erase(insertion_order_.front());
      insertion_order_.pop_front();
    }
    return true;
  }

 private:
  using Key = std::tuple<std::uint64_t, std::uint64_t, std::uint32_t>;

  const std::size_t capacity_;
  absl::flat_hash_set<Key> seen_;  // never iterated
  std::deque<Key> insertion_order_;
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_RECENT_REQUESTS_H_
