// WebAssembly has no processes and no signals. There, jobs run in the calling
// process, and a run has no limit of real time.
#include <utility>

#include "sim/triage/wall_limit.h"
#include "sim/triage/worker_pool.h"

namespace wringer::sim {

WorkerPool::WorkerPool(const WorkerPoolOptions& options, JobFunction work,
                       WorkerInit enter)
    : options_(options),
      run_job_(std::move(work)),
      init_worker_(std::move(enter)) {}
WorkerPool::~WorkerPool() = default;

void WorkerPool::Run(const NextJobCallback& next, const DoneCallback& done,
                     const TickCallback& tick) {
  while (tick()) {
    const std::optional<std::uint64_t> job = next();
    if (!job) return;
    done({.job = *job, .output = run_job_(*job)});
  }
}

bool KilledFromOutside(const JobResult&) { return false; }
std::string HangExplanation(const JobResult&) { return ""; }
std::int64_t HostNanos() { return 0; }
void StartWallLimit(const Scenario&, RunOptions*) {}
std::string EndWallLimit() { return ""; }

}  // namespace wringer::sim
