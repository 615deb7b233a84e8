// Counts the keys of this node's replicas, for INFO. No storage engine knows
// that number, so a fiber reads all keys. It does so only if someone asks, and
// for at most 1 % of the time.
#ifndef WR_ENGINE_SERVER_DAEMON_MONITOR_KEY_COUNT_H_
#define WR_ENGINE_SERVER_DAEMON_MONITOR_KEY_COUNT_H_

#include <cstdint>

#include "engine/node/node.h"
#include "engine/posix/loop.h"

namespace wringer::daemon {

class KeyCounter {
 public:
  struct Count {
    std::uint64_t keys = 0;
    std::uint64_t expiring = 0;           // keys with a time to live
    std::uint64_t total_ttl_seconds = 0;  // sum over these keys
  };

  // Both pointers must outlive the counter.
  KeyCounter(posix::Loop* loop, const node::Node* node)
      : loop_(loop), node_(node) {}

  // Returns the last complete count, at first zeros, and starts the next one if
  // that is due. Does not yield.
  Count Latest();

 private:
  // Returns false if the replica's data cannot be read now.
  bool CountReplicaKeys(const replica::Replica& replica, Count* count) const;

  posix::Loop* const loop_;
  const node::Node* const node_;
  Count latest_;
  bool counting_ = false;
  Nanos next_count_at_ = 0;  // no count begins before
};

}  // namespace wringer::daemon

#endif  // WR_ENGINE_SERVER_DAEMON_MONITOR_KEY_COUNT_H_
