// The clocks of a node.
//
// Both clocks may be wrong. The monotonic clock never goes back, but it may run
// fast or slow (drift) or stand still for a while. The wall clock may also be
// off by any amount and may jump. While a node is paused, both clocks continue.
// Use the monotonic clock for timeouts and leases. Use the wall clock only for
// timestamps: for people, for the expiry of keys, and for versions where the
// latest write wins. Reading a clock never yields.
//
// After a restart the monotonic clock starts from a new origin, so its values
// must not be stored on disk.
#ifndef WR_ENGINE_ENV_CLOCK_H_
#define WR_ENGINE_ENV_CLOCK_H_

#include "engine/base/types.h"

namespace wringer::env {

// Both clocks, read at the same moment.
struct Instant {
  Nanos monotonic = 0;
  Nanos wall = 0;
};

class Clock {
 public:
  virtual ~Clock() = default;
  // Nanoseconds since some moment before this start of the node. Never
  // decreases.
  virtual Nanos Monotonic() const = 0;
  // Nanoseconds since 1970 by this node's clock. May jump forward or backward.
  virtual Nanos Wall() const = 0;
  virtual Instant Now() const = 0;
};

}  // namespace wringer::env

#endif  // WR_ENGINE_ENV_CLOCK_H_
