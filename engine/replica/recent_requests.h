// The requests that a node received recently, so that a request that the
// network delivers twice is executed only once.
//
// A replicated log does not need this: its session table recognises requests
// that were executed. Leaderless coordinators have no session table, and a put
// that is executed again would give an old value a newer version than values
// written since. This set is bounded and is lost in a restart, so a write also
// names the boot of the node that may execute it (ClientRequest::boot). Each
// retry of a client has a new attempt number. A client without a session
// retries a write only if no earlier attempt can still be executed.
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
  explicit RecentRequests(std::size_t most) : most_(most) {}

  // Records this attempt. Returns false if it is a duplicate of one of the last
  // `most` attempts.
  bool Note(const wire::ClientRequest& request) {
    const Key key{request.command.client.value(), request.command.seq.value(),
                  request.attempt};
    if (!seen_.insert(key).second) return false;
    order_.push_back(key);
    if (order_.size() > most_) {
      seen_.erase(order_.front());
      order_.pop_front();
    }
    return true;
  }

 private:
  using Key = std::tuple<std::uint64_t, std::uint64_t, std::uint32_t>;

  const std::size_t most_;
  absl::flat_hash_set<Key> seen_;  // never iterated
  std::deque<Key> order_;
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_RECENT_REQUESTS_H_
