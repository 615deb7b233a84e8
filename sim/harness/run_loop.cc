#include "sim/harness/run_loop.h"

#include <algorithm>

namespace wringer::sim {
namespace {

// How often the run reads the real clock. One read costs as much as many
// events. There are two limits, because a busy phase runs many events between
// two looks, and a quiet phase almost none.
constexpr std::uint64_t kEventsBetweenTimeChecks = 4096;
constexpr int kPollsBetweenTimeChecks = 16;

}  // namespace

void RunLoop::StartLoad() {
  if (options_.until) stop_at_ = world_->now() + *options_.until;
}

bool RunLoop::OutOfTime() {
  const std::uint64_t events = world_->events_run();
  if (events < next_time_check_event_ && --polls_until_time_check_ > 0)
    return false;
  next_time_check_event_ = events + kEventsBetweenTimeChecks;
  polls_until_time_check_ = kPollsBetweenTimeChecks;
  return options_.out_of_time && options_.out_of_time();
}

bool RunLoop::RunUntil(Nanos deadline, absl::FunctionRef<bool()> done,
                       Nanos poll_interval) {
  while (!has_ended_early() && !done()) {
    if (world_->now() >= deadline) return false;
    if (stop_at_ && world_->now() >= *stop_at_) {
      early_end_ = RunEnd::kStopped;
      return false;
    }
    const Nanos next = std::min(
        {deadline, stop_at_.value_or(deadline), world_->now() + poll_interval});
    do {
      if (OutOfTime()) {
        early_end_ = RunEnd::kWallLimit;
        return false;
      }
      if (options_.on_progress) options_.on_progress(world_->scenario_now());
      stop_reason_ = world_->RunUntil(next, kEventsBetweenTimeChecks);
    } while (stop_reason_ == StopReason::kPaused);
    // Time passes even if no event is left.
    if (stop_reason_ == StopReason::kIdle ||
        stop_reason_ == StopReason::kDeadlock) {
      world_->IdleUntil(next);
    }
    on_poll_();
    if (stop_reason_ == StopReason::kEventLimit)
      early_end_ = RunEnd::kEventLimit;
  }
  return !has_ended_early();
}

}  // namespace wringer::sim
