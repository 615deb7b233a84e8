// The clocks that the guests of a node see, and timers on them.
//
// The world's time stands still during a turn, but a guest's must not. So its
// monotonic clock is the node's plus the CPU time that is charged and has not
// passed yet.
#ifndef WR_SIM_LINUX_KERNEL_GUEST_CLOCK_H_
#define WR_SIM_LINUX_KERNEL_GUEST_CLOCK_H_

#include <time.h>

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "sim/linux/host/shared_page.h"
#include "sim/linux/net/alarm.h"
#include "sim/world/core/node_runtime.h"

namespace wringer::sim::guest {

// kNever for a time beyond any run.
Nanos ToNanos(const timespec& time);
Nanos ToNanos(const timeval& time);
timespec ToTimespec(Nanos time);
timeval ToTimeval(Nanos time);

class IntervalTimer;

// True for CLOCK_REALTIME and the others that a fault can set.
bool IsWallClock(int clock);

class GuestClock {
 public:
  GuestClock(NodeRuntime* runtime, SharedPage* page)
      : runtime_(runtime), page_(page), wall_offset_(runtime->wall_offset()) {}

  Nanos Monotonic();
  // `clock` is CLOCK_REALTIME or the like, but not a clock of CPU time.
  Nanos Read(int clock) { return Monotonic() + OffsetOf(clock); }
  // When the monotonic clock will show what `clock` shows at `time`. See also
  // OnWallClockSet.
  Nanos ToMonotonic(int clock, Nanos time) const {
    return time == kNever ? kNever : time - OffsetOf(clock);
  }

  // Call it after a fault has set the wall clock. Moves the timers that wait
  // for a time of that clock, and returns how far it was set back.
  Nanos OnWallClockSet();

  // Call `PublishToGuest` before a guest's code runs, and `CollectReadCost`
  // afterwards. The latter returns the CPU time of the guest's clock reads,
  // which the caller must charge.
  void PublishToGuest();
  Nanos CollectReadCost();
  // Counts and returns one clock read, for rdtsc. Call it between those two.
  Nanos ReadForGuest();
  bool HasReadingsLeft() const { return page_->reads_until_trap > 0; }

 private:
  friend class IntervalTimer;

  Nanos OffsetOf(int clock) const;

  NodeRuntime* const runtime_;
  SharedPage* const page_;
  // A slow clock must not make the guests' go back.
  Nanos latest_monotonic_ = 0;
  Nanos wall_offset_;  // NodeRuntime::wall_offset, as the timers know it
  std::vector<IntervalTimer*> timers_;  // in the order of their creation
};

// A timer as setitimer, timer_settime and timerfd_settime set it.
class IntervalTimer {
 public:
  // `expire` gets the number of periods that have ended.
  IntervalTimer(NodeRuntime* runtime, GuestClock* clock,
                std::function<void(std::uint64_t)> expire);

  ~IntervalTimer();
  IntervalTimer(const IntervalTimer&) = delete;
  IntervalTimer& operator=(const IntervalTimer&) = delete;

  // For TFD_TIMER_CANCEL_ON_SET: called if a fault sets the wall clock while
  // the timer waits for a time of that clock. May be empty.
  void set_on_clock_set(std::function<void()> callback) {
    on_clock_set_ = std::move(callback);
  }
  // A value of 0 disarms it. If `absolute`, the value is a time of `clock`.
  void Set(const itimerspec& setting, int clock = CLOCK_MONOTONIC,
           bool absolute = false);
  itimerspec Get() const;

 private:
  friend class GuestClock;

  void OnAlarm();

  GuestClock* const clock_;
  std::function<void(std::uint64_t)> on_expiry_;
  Alarm alarm_;
  Nanos deadline_ = kNever;
  Nanos interval_ = 0;
  bool follows_wall_clock_ = false;
  std::function<void()> on_clock_set_;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_KERNEL_GUEST_CLOCK_H_
