// Runs jobs in worker processes, so that a crash, a hang or excessive memory
// use of the engine affects one job and not the whole campaign.
//
// Each worker is a fork of this process. It reads jobs from a pipe, one at a
// time, and responds to each with one block of bytes. The parent never runs a
// job itself. A worker that dies, takes too long or uses too much memory is
// killed and replaced, and its job is reported with the reason. An idle worker
// that dies is replaced without a report.
//
// This code runs on the host and may use wall clocks and processes. They never
// affect the simulation.
#ifndef WR_SIM_TRIAGE_WORKER_POOL_H_
#define WR_SIM_TRIAGE_WORKER_POOL_H_

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/triage/worker_memory.h"

namespace wringer::sim {

// How a job ended.
enum class JobOutcome : std::uint8_t {
  kCompleted,  // `output` is the worker's response
  kCrashed,    // the worker died of a signal or exited
  kHung,       // no response within the time limit
  kOutOfMemory,
};

struct JobResult {
  std::uint64_t job = 0;
  JobOutcome outcome = JobOutcome::kCompleted;
  std::string output;  // the response, or the worker's stderr
  int signal = 0;      // if kCrashed by a signal
  int exit_code = 0;   // if kCrashed by an exit
  int worker = 0;      // workers are numbered from 0
  std::int64_t real_ns = 0;
  // If kHung or kOutOfMemory: the CPU time that the worker and its living
  // descendants had used when the job exceeded the limit.
  std::int64_t cpu_ns = 0;
  NodeMemory largest_node{};  // if kOutOfMemory because of programs as nodes
};

// True if the worker died of a SIGKILL or SIGTERM that the pool did not send.
// This is not a failure of the job.
bool KilledFromOutside(const JobResult& result);

struct WorkerPoolOptions {
  int workers = 1;
  // The time limit of a job. A worker that is ready to run is measured by its
  // CPU time, so that slow runs on a busy machine are not reported. A blocked
  // worker is measured by real time.
  std::int64_t job_timeout_ns = 120'000'000'000;
  // Resident memory, with that of programs as nodes; 0: no limit.
  std::uint64_t max_worker_bytes = kWorkerBytesWithPrograms;
};

// A job that can explain its own hang calls this regularly. Returns true once
// the pool has decided that the job hangs. The job then has a few seconds to
// call AbandonJob. Always false outside a worker.
bool JobIsOverdue();
// Ends the worker. Its job is reported as kHung, and HangExplanation returns
// `explanation`, which is one line. REQUIRES: JobIsOverdue().
[[noreturn]] void AbandonJob(const std::string& explanation);
// Returns "" if the job gave none.
std::string HangExplanation(const JobResult& result);

struct OverdueFlags;  // worker_pool.cc

class WorkerPool {
 public:
  // Runs one job in the worker and returns the response. May crash.
  using JobFunction = std::function<std::string(std::uint64_t job)>;
  // Called in each new worker process before its first job.
  using WorkerInit = std::function<void(int worker)>;
  // Called in the parent. Returns the next job, or nullopt if none is left.
  using NextJobCallback = std::function<std::optional<std::uint64_t>()>;
  using DoneCallback = std::function<void(const JobResult& result)>;
  // Called at least ten times a second while jobs run; false stops the pool.
  // Running jobs are then abandoned and not reported.
  using TickCallback = std::function<bool()>;

  WorkerPool(const WorkerPoolOptions& options, JobFunction work,
             WorkerInit enter = {});
  ~WorkerPool();
  WorkerPool(const WorkerPool&) = delete;
  WorkerPool& operator=(const WorkerPool&) = delete;

  // Returns when every job has ended or `tick` returned false. `done` gets
  // the results in order of completion.
  void Run(const NextJobCallback& next, const DoneCallback& done,
           const TickCallback& tick);

 private:
  struct Worker {
    pid_t pid = -1;
    int job_fd = -1;       // jobs
    int response_fd = -1;  // answers
    int stderr_fd = -1;    // its stderr
    std::optional<std::uint64_t> job;
    std::int64_t started_ns = 0;
    std::int64_t started_cpu_ns = 0;
    std::int64_t started_queued_ns = 0;
    std::string response;  // the part that has arrived
    std::string stderr_text;
    std::shared_ptr<OverdueFlags> overdue_flags;
    // The real time of the job when it was told that it is overdue.
    std::optional<std::int64_t> overdue_ns;
    std::int64_t overdue_cpu_ns = 0;  // its CPU time at that moment

    // The CPU time of the current job, with that of living descendants.
    std::int64_t JobCpuNanos() const;
  };

  void Start(Worker& worker);
  // Runs in the child process; does not return.
  [[noreturn]] void Serve(int jobs, int responses);
  void AssignJob(Worker& worker, std::uint64_t job);
  void Kill(Worker& worker);
  void ReadErrors(Worker& worker);
  // Reads what has arrived. If the job is finished, fills in `*result` and
  // returns true.
  bool CollectResult(Worker& worker, JobResult* result);
  bool TakeResponse(Worker& worker, JobResult* result);
  bool IsHung(const Worker& worker, std::int64_t real_ns) const;
  // Extends the jobs' time limits by the time this process was not running.
  void ExtendDeadlines(std::int64_t stalled_ns);
  bool KillIfOverLimit(Worker& worker, JobResult* result);
  void CollectExit(Worker& worker, JobResult* result);

  const WorkerPoolOptions options_;
  const JobFunction run_job_;
  const WorkerInit init_worker_;
  std::vector<Worker> workers_;
};

// The host's monotonic clock.
std::int64_t HostNanos();
// The CPU time that this process has used. A signal handler may call it.
std::int64_t ProcessCpuNanos();
// The same, plus the time of all descendants that have ended, such as the
// guests of finished runs.
std::int64_t CpuNanosWithChildren();

}  // namespace wringer::sim

#endif  // WR_SIM_TRIAGE_WORKER_POOL_H_
