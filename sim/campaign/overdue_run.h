// Ends a run of a worker that has exceeded its limit of real time, and tells a
// run that is only long from one that hangs.
#ifndef WR_SIM_CAMPAIGN_OVERDUE_RUN_H_
#define WR_SIM_CAMPAIGN_OVERDUE_RUN_H_

#include <cstdint>
#include <optional>

#include "sim/harness/run.h"

namespace wringer::sim {

// After the limit, the run goes on until simulated time advances. It hangs if
// that takes five more seconds of real time. Has no effect outside a worker.
class OverdueRun {
 public:
  enum class State : std::uint8_t { kInTime, kAdvancing, kHanging };

  // Sets `out_of_time` and `on_progress`. It must outlive the run.
  explicit OverdueRun(RunOptions* options);
  OverdueRun(const OverdueRun&) = delete;
  OverdueRun& operator=(const OverdueRun&) = delete;

  State state() const { return state_; }

 private:
  bool MustStop();

  struct Moment {
    Nanos simulated = 0;
    std::int64_t host_ns = 0;
  };

  State state_ = State::kInTime;
  Nanos simulated_ = 0;
  std::optional<Moment> overdue_since_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_OVERDUE_RUN_H_
