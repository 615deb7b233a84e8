// A clock that is stopped while a system recovers from a crash. Faults that are
// timed by it leave the system time to serve, however long its recovery takes.
#ifndef WR_SIM_WORLD_FAULT_SERVICE_CLOCK_H_
#define WR_SIM_WORLD_FAULT_SERVICE_CLOCK_H_

#include <optional>
#include <vector>

#include "engine/base/types.h"
#include "sim/world/core/event.h"

namespace wringer::sim {

// It shows 0 when the load begins. All times count from then on.
class ServiceClock {
 public:
  bool running() const { return stops_.empty() || stops_.back().to != kNever; }

  void Stop(Nanos now) {
    if (running()) stops_.push_back({now, kNever});
  }
  void Resume(Nanos now) {
    if (!running()) stops_.back().to = now;
  }

  // The first time at which the clock shows `reading`, unless it stops again
  // before. Unset if it is now stopped at an earlier reading.
  std::optional<Nanos> TimeOf(Nanos reading) const {
    Nanos time = reading;
    for (const Interval& stop : stops_) {
      if (time <= stop.from) break;
      if (stop.to == kNever) return std::nullopt;
      time += stop.to - stop.from;
    }
    return time;
  }

 private:
  struct Interval {
    Nanos from;
    Nanos to;
  };
  std::vector<Interval> stops_;  // ascending
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_FAULT_SERVICE_CLOCK_H_
