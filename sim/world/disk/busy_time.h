// The time in which a resource had work, like `%util` of iostat.
#ifndef WR_SIM_WORLD_DISK_BUSY_TIME_H_
#define WR_SIM_WORLD_DISK_BUSY_TIME_H_

#include <algorithm>

#include "engine/base/types.h"

namespace wringer::sim {

class BusyTime {
 public:
  // Adds work that lasts from `begin` to `end`. Overlaps count once, provided
  // that no earlier work began later.
  void Add(Nanos begin, Nanos end) {
    if (end <= busy_until_) return;
    total_ += end - std::max(begin, busy_until_);
    busy_until_ = end;
  }
  // The total without the work that lies ahead of `now`.
  Nanos Until(Nanos now) const {
    return total_ - std::clamp<Nanos>(busy_until_ - now, 0, total_);
  }

 private:
  Nanos total_ = 0;
  Nanos busy_until_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_DISK_BUSY_TIME_H_
