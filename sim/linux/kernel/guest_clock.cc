#include "sim/linux/kernel/guest_clock.h"

#include <algorithm>
#include <utility>

namespace wringer::sim::guest {
namespace {

constexpr time_t kLatestSecond = 4'000'000'000;  // the year 2096

}  // namespace

Nanos ToNanos(const timespec& time) {
  if (time.tv_sec > kLatestSecond) return kNever;
  return std::max<time_t>(time.tv_sec, 0) * kSecond +
         std::clamp<Nanos>(time.tv_nsec, 0, kSecond);
}

Nanos ToNanos(const timeval& time) {
  const Nanos micros = std::clamp<Nanos>(time.tv_usec, 0, kLatestSecond);
  const Nanos seconds = ToNanos(timespec{time.tv_sec, 0});
  return seconds == kNever ? kNever : seconds + micros * kMicrosecond;
}

timespec ToTimespec(Nanos time) { return {time / kSecond, time % kSecond}; }

timeval ToTimeval(Nanos time) {
  return {time / kSecond, time % kSecond / kMicrosecond};
}

Nanos GuestClock::Monotonic() {
  const Nanos ahead = runtime_->busy_until() - runtime_->world()->now();
  return latest_monotonic_ =
             std::max(latest_monotonic_, runtime_->Monotonic() + ahead);
}

bool IsWallClock(int clock) {
  return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE ||
         clock == CLOCK_REALTIME_ALARM || clock == CLOCK_TAI;
}

Nanos GuestClock::OffsetOf(int clock) const {
  return IsWallClock(clock) ? runtime_->Wall() - runtime_->Monotonic() : 0;
}

Nanos GuestClock::OnWallClockSet() {
  const Nanos back = std::exchange(wall_offset_, runtime_->wall_offset()) -
                     runtime_->wall_offset();
  for (IntervalTimer* timer : timers_) {
    if (!timer->follows_wall_clock_ || back == 0) continue;
    if (timer->deadline_ != kNever) timer->alarm_.Set(timer->deadline_ += back);
    if (timer->on_clock_set_) timer->on_clock_set_();
  }
  return back;
}

void GuestClock::PublishToGuest() {
  page_->monotonic = Monotonic();
  page_->wall_minus_monotonic = OffsetOf(CLOCK_REALTIME);
  page_->reads_until_trap = kClockReadsPerSyscall;
}

Nanos GuestClock::CollectReadCost() {
  // A guest can write to the page, so do not trust it.
  const std::int64_t left = std::clamp<std::int64_t>(page_->reads_until_trap, 0,
                                                     kClockReadsPerSyscall);
  const Nanos used = CostOfClockReads(kClockReadsPerSyscall - left);
  latest_monotonic_ += used;
  return used;
}

Nanos GuestClock::ReadForGuest() {
  if (!HasReadingsLeft()) return page_->monotonic;
  const std::int64_t count = kClockReadsPerSyscall - --page_->reads_until_trap;
  return page_->monotonic +=
         CostOfClockReads(count) - CostOfClockReads(count - 1);
}

IntervalTimer::IntervalTimer(NodeRuntime* runtime, GuestClock* clock,
                             std::function<void(std::uint64_t)> expire)
    : clock_(clock),
      on_expiry_(std::move(expire)),
      alarm_(runtime, [this] { OnAlarm(); }) {
  clock_->timers_.push_back(this);
}

IntervalTimer::~IntervalTimer() { std::erase(clock_->timers_, this); }

void IntervalTimer::Set(const itimerspec& setting, int clock, bool absolute) {
  const Nanos value = ToNanos(setting.it_value);
  interval_ = ToNanos(setting.it_interval);
  if (interval_ == kNever) interval_ = 0;
  follows_wall_clock_ = absolute && IsWallClock(clock);
  deadline_ = value == 0 || value == kNever ? kNever
              : absolute                    ? clock_->ToMonotonic(clock, value)
                                            : clock_->Monotonic() + value;
  alarm_.Set(deadline_);
}

itimerspec IntervalTimer::Get() const {
  const Nanos left =
      deadline_ == kNever
          ? 0
          : std::max(deadline_ - clock_->Monotonic(), kMicrosecond);
  return {ToTimespec(interval_), ToTimespec(left)};
}

void IntervalTimer::OnAlarm() {
  const std::int64_t periods =
      interval_ == 0 ? 1 : (clock_->Monotonic() - deadline_) / interval_ + 1;
  deadline_ = interval_ == 0 ? kNever : deadline_ + periods * interval_;
  alarm_.Set(deadline_);
  const std::function<void(std::uint64_t)> expire = on_expiry_;
  expire(std::uint64_t(periods));
}

}  // namespace wringer::sim::guest
