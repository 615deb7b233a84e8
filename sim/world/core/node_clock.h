// One node's hardware clock. Computes the clock's reading from the true time,
// which is World::now(). The drift says how much too fast the clock runs, in
// parts per billion (ppb); it is negative for a slow clock.
//
// The reading is a piecewise linear function in integers. Between two changes
// of drift the clock advances by (1e9 + drift_ppb) / 1e9 of true time, rounded
// down. A change of drift starts a new piece at the current reading, so the
// clock never goes back. A frozen clock shows one reading until Unfreeze, then
// jumps to where it would have been. The monotonic clock counts the reading
// from the boot; the wall clock is the reading plus an offset that faults may
// change.
#ifndef WR_SIM_WORLD_CORE_NODE_CLOCK_H_
#define WR_SIM_WORLD_CORE_NODE_CLOCK_H_

#include <cstdint>

#include "engine/base/check.h"
#include "engine/base/types.h"
#include "engine/env/clock.h"
#include "sim/world/core/event.h"

namespace wringer::sim {

// The reading of a correct wall clock at true time 0: 2024-01-01T00:00:00Z.
inline constexpr Nanos kWallEpoch = 1'704'067'200 * kSecond;
// Monotonic reading at boot. It is not 0, because code often uses 0 for
// "never".
inline constexpr Nanos kMonotonicAtBoot = kSecond;

class NodeClock {
  // 50% fast or slow.
 public:
  static constexpr std::int64_t kDriftPpbMax = 500'000'000;

  Nanos MonotonicAt(Nanos now) const {
    return ReadingAt(now) - boot_reading_ + kMonotonicAtBoot;
  }
  Nanos WallAt(Nanos now) const {
    return kWallEpoch + ReadingAt(now) + wall_offset_;
  }
  // Reads both clocks in one call, as computing the reading may take a
  // division.
  env::Instant At(Nanos now) const {
    const Nanos reading = ReadingAt(now);
    return {.monotonic = reading - boot_reading_ + kMonotonicAtBoot,
            .wall = kWallEpoch + reading + wall_offset_};
  }
  // DeadlineAfter() returns the moment `d` from now, in the node's time and in
  // true time. REQUIRES: d >= 0.
  struct TimerDeadline {
    Nanos deadline;  // on the monotonic clock
    Nanos at;        // true time; kNever while the clock is frozen
  };
  TimerDeadline DeadlineAfter(Nanos d, Nanos now) const {
    WR_CHECK(d >= 0);
    if (!frozen_or_drifting_ && d <= kMaxWithoutOverflow) [[likely]] {
      const Nanos monotonic = anchor_reading_ + (now - anchor_true_time_) -
                              boot_reading_ + kMonotonicAtBoot;
      return {monotonic + d, now + d};
    }
    const Nanos monotonic = MonotonicAt(now);
    const Nanos deadline = d > kNever - monotonic ? kNever : monotonic + d;
    return {deadline, TrueTimeOfMonotonic(deadline, now)};
  }
  // The first true time, not before `now`, at which the monotonic clock shows
  // `monotonic` or more; kNever if the clock is frozen before that.
  Nanos TrueTimeOfMonotonic(Nanos monotonic, Nanos now) const;

  // Restarts the monotonic clock.
  void Boot(Nanos now) { boot_reading_ = ReadingAt(now); }
  // REQUIRES: |ppb| <= kDriftPpbMax.
  void SetDrift(std::int64_t ppb, Nanos now);
  void Freeze(Nanos now);
  void Unfreeze();
  void SetWallOffset(Nanos offset) { wall_offset_ = offset; }

  bool frozen() const { return frozen_; }
  Nanos wall_offset() const { return wall_offset_; }
  std::int64_t drift_ppb() const { return drift_ppb_; }

 private:
  static constexpr std::int64_t kBillion = 1'000'000'000;
  // The sum of two values up to this limit does not overflow.
  static constexpr Nanos kMaxWithoutOverflow = kNever / 4;

  Nanos ReadingAt(Nanos now) const {
    return frozen_ ? frozen_reading_ : UnfrozenReadingAt(now);
  }
  Nanos UnfrozenReadingAt(Nanos now) const {
    const Nanos elapsed = now - anchor_true_time_;
    if (drift_ppb_ == 0) [[likely]] {
      return anchor_reading_ + elapsed;
    }
    std::int64_t product;
    const Nanos gained = __builtin_mul_overflow(elapsed, drift_ppb_, &product)
                             ? DivideByBillion(__int128{elapsed} * drift_ppb_)
                             : DivideByBillion(product);
    return anchor_reading_ + elapsed + gained;
  }
  // Divides by a billion and rounds down, also if `n` is negative.
  template <typename Int>
  static Nanos DivideByBillion(Int n) {
    return static_cast<Nanos>(n / kBillion - (n % kBillion < 0));
  }

  Nanos anchor_true_time_ = 0;
  Nanos anchor_reading_ = 0;
  std::int64_t drift_ppb_ = 0;
  Nanos boot_reading_ = 0;  // reading at the last boot
  Nanos wall_offset_ = 0;
  Nanos frozen_reading_ = 0;
  bool frozen_ = false;
  bool frozen_or_drifting_ = false;  // frozen, or drifting
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_CORE_NODE_CLOCK_H_
