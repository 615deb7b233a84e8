// Advances the simulated time in all phases of a run, and enforces its limits.
#ifndef WR_SIM_HARNESS_RUN_LOOP_H_
#define WR_SIM_HARNESS_RUN_LOOP_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

#include "absl/functional/function_ref.h"
#include "sim/harness/run.h"
#include "sim/world/core/world.h"

namespace wringer::sim {

class RunLoop {
 public:
  // How often a phase checks whether it is over. Such a poll is not an event,
  // so it does not change the digest.
  static constexpr Nanos kDefaultPollInterval = 10 * kMillisecond;

  // All arguments must outlive the loop.
  RunLoop(World* world, const RunOptions* options)
      : world_(world), options_(*options) {}

  // `on_poll` is called at every poll, and must not change the run.
  void set_on_poll(std::function<void()> on_poll) {
    on_poll_ = std::move(on_poll);
  }
  // Call it when the load begins: RunOptions::until counts from now.
  void StartLoad();

  // Runs until `done` returns true or until `deadline`, in the world's time.
  // Returns true if done. Ends early if has_ended_early().
  bool RunUntil(Nanos deadline, absl::FunctionRef<bool()> done,
                Nanos poll_interval = kDefaultPollInterval);
  // Like RunUntil, for at most `time` from now.
  bool RunFor(Nanos time, absl::FunctionRef<bool()> done) {
    return RunUntil(world_->now() + time, done);
  }
  void RunTo(Nanos deadline) {
    RunUntil(deadline, [] { return false; });
  }

  // Ends the run at the next poll, as RunOptions::until does.
  void Stop() { early_end_ = early_end_.value_or(RunEnd::kStopped); }
  // Undoes Stop.
  void Resume() {
    if (early_end_ == RunEnd::kStopped) early_end_.reset();
  }
  // Ends the run after the current event. For an event that has found
  // RunOptions::out_of_time to be true, or has stopped the run for a debugger.
  void StopNow(RunEnd end) {
    early_end_ = early_end_.value_or(end);
    world_->RequestStop();
  }

  // Set once a limit of events, of real time or RunOptions::until has ended the
  // run.
  std::optional<RunEnd> early_end() const { return early_end_; }
  bool has_ended_early() const { return early_end_.has_value(); }
  StopReason stop_reason() const { return stop_reason_; }

 private:
  bool OutOfTime();

  World* const world_;
  const RunOptions& options_;
  std::function<void()> on_poll_;
  std::optional<Nanos> stop_at_;  // in the world's time
  std::optional<RunEnd> early_end_;
  StopReason stop_reason_ = StopReason::kDeadline;
  // The real time is checked at this event number, or after this many polls.
  std::uint64_t next_time_check_event_ = 0;
  int polls_until_time_check_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_RUN_LOOP_H_
