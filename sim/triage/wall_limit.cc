// A timer ends the process if a run does not stop at its limit of real time.
// The cause may be an endless event, but also a busy machine or a stopped
// process. So the error message blames the database only if an event used much
// CPU time.
#include "sim/triage/wall_limit.h"

#include <signal.h>
#include <sys/time.h>
#include <unistd.h>

#include <cstdint>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "reports/history/describe.h"
#include "sim/triage/worker_pool.h"
#include "sim/verdict/exit_code.h"

namespace wringer::sim {
namespace {

// The timer ends the process if the limit passed this long ago, and the run has
// used this much CPU time since it last checked the limit.
constexpr std::int64_t kGraceNanos = 2'000'000'000;
// If the run got less CPU time than kGraceNanos, the machine is probably busy.
// In this case the timer ends the process only this long after the limit.
constexpr std::int64_t kStarvedGraceNanos = 60'000'000'000;

// The end of the allowed time, by the host's clock.
volatile std::int64_t wall_deadline = 0;
// The CPU time of the process when the run last checked the time limit.
volatile std::int64_t cpu_at_last_check = 0;
// True while a line of the trace is printed, which may wait for its reader.
volatile bool is_printing_trace = false;

// The real time of the last run if it exceeded its limit; else 0.
std::int64_t overdue_run_real_ns = 0;
// When it began. The time of guests counts only once they have ended.
std::int64_t cpu_with_children_before = 0;

void SetTimer(long seconds) {
  itimerval timer{};
  timer.it_value.tv_sec = seconds;
  timer.it_interval.tv_sec = seconds;
  ::setitimer(ITIMER_REAL, &timer, nullptr);
}

// A signal handler: calls only async-signal-safe functions.
void OnWallTimer(int) {
  const std::int64_t late = HostNanos() - wall_deadline;
  if (late < kGraceNanos || is_printing_trace) return;
  constexpr char kEndless[] =
      "INCONCLUSIVE   run.limits.wall exceeded: an event hangs or is very "
      "slow, which is a bug in the database or the simulator\n";
  constexpr char kStarved[] =
      "INCONCLUSIVE   run.limits.wall exceeded, but the run got almost no CPU "
      "time: the machine was busy, or the process was stopped\n";
  ssize_t written = 0;
  if (ProcessCpuNanos() - cpu_at_last_check >= kGraceNanos) {
    written = ::write(STDERR_FILENO, kEndless, sizeof(kEndless) - 1);
  } else if (late >= kStarvedGraceNanos) {
    written = ::write(STDERR_FILENO, kStarved, sizeof(kStarved) - 1);
  } else {
    return;
  }
  ::_exit(written < 0 ? kToolFailed : kInconclusive);
}

}  // namespace

void StartWallLimit(const Scenario& scenario, RunOptions* run) {
  const std::int64_t limit = scenario.run.limits.wall;
  cpu_with_children_before = CpuNanosWithChildren();
  wall_deadline = HostNanos() + limit;
  cpu_at_last_check = ProcessCpuNanos();
  run->out_of_time = [limit] {
    const std::int64_t now = HostNanos();
    cpu_at_last_check = ProcessCpuNanos();
    if (now <= wall_deadline) return false;
    overdue_run_real_ns = limit + (now - wall_deadline);
    return true;
  };
  ::signal(SIGALRM, OnWallTimer);
  SetTimer(1);
  if (!run->trace_sink) return;
  // Do not count the time for printing the trace: with `--log all | less` it
  // depends on the reader.
  run->trace_sink = [print =
                         std::move(run->trace_sink)](const TraceLine& line) {
    const std::int64_t began = HostNanos();
    is_printing_trace = true;
    print(line);
    wall_deadline = wall_deadline + (HostNanos() - began);
    is_printing_trace = false;
  };
}

std::string EndWallLimit() {
  SetTimer(0);
  // Keep the handler installed, because a last SIGALRM may still arrive and
  // would otherwise kill the process.
  wall_deadline = std::numeric_limits<std::int64_t>::max() - kGraceNanos;
  // Warn if the run exceeded its limit and got less than half of one CPU core.
  const std::int64_t real_ns = std::exchange(overdue_run_real_ns, 0);
  const std::int64_t late_cpu_ns =
      CpuNanosWithChildren() - cpu_with_children_before;
  if (late_cpu_ns >= real_ns / 2) return "";
  return absl::StrCat(
      "the machine was busy, or the process was stopped: the run got ",
      reports::DurationText(late_cpu_ns), " of CPU time in ",
      reports::DurationText(real_ns));
}

}  // namespace wringer::sim
