#include "sim/campaign/overdue_run.h"

#include "sim/triage/worker_pool.h"

namespace wringer::sim {
namespace {

constexpr std::int64_t kStandstillOfAHang = 5 * kSecond;

}  // namespace

OverdueRun::OverdueRun(RunOptions* options) {
  options->on_progress = [this](Nanos elapsed) { simulated_ = elapsed; };
  options->out_of_time = [this] { return MustStop(); };
  // The pool waits only for a job that has asked once.
  JobIsOverdue();
}

bool OverdueRun::MustStop() {
  if (state_ != State::kInTime) return true;
  if (!JobIsOverdue()) return false;
  if (!overdue_since_) overdue_since_ = {simulated_, HostNanos()};
  // A rerun starts at an earlier time, which is progress too.
  if (simulated_ != overdue_since_->simulated) {
    state_ = State::kAdvancing;
  } else if (HostNanos() - overdue_since_->host_ns >= kStandstillOfAHang) {
    state_ = State::kHanging;
  }
  return state_ != State::kInTime;
}

}  // namespace wringer::sim
