// Threads for calls that may wait for a disk or a name server, so that a slow
// fdatasync does not delay heartbeats. The process has no other threads, except
// the one of the event loop.
//
// A job uses only memory that was passed to it, and no other code uses that
// memory until the job is done. Results return through a list, protected by a
// mutex, and an eventfd.
#ifndef WR_ENGINE_POSIX_DISK_POOL_H_
#define WR_ENGINE_POSIX_DISK_POOL_H_

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "engine/base/types.h"
#include "engine/env/duration_counts.h"
#include "engine/env/fibers.h"
#include "engine/posix/loop.h"

namespace wringer::posix {

// Totals over all files of the process.
struct DiskStats {
  DurationHistogram sync_durations;  // how long callers waited for file syncs
  std::uint64_t bytes_written = 0;
};

class DiskPool final : private Watcher {
 public:
  // `loop` must outlive the pool.
  static absl::StatusOr<std::unique_ptr<DiskPool>> Create(Loop* loop,
                                                          std::size_t threads);
  ~DiskPool() override;

  // Runs `work` on a disk thread while the calling fiber waits. May yield. If
  // Loop::is_idle(), runs `work` on the loop's thread instead: waking another
  // thread and waiting for it costs twice the CPU time of a sync.
  void Run(absl::FunctionRef<void()> work);
  // Runs `work`, which only copies a few kilobytes to the page cache. That
  // takes microseconds, less than a handoff to a disk thread, so it usually
  // runs on the calling thread. But the kernel blocks writers while there are
  // too many dirty pages. If that happens repeatedly, the next calls use the
  // disk threads for a while. A call that was slow only because other programs
  // had the CPU does not count as blocked. May yield.
  void RunInlineIfFast(absl::FunctionRef<void()> work);
  // Runs `work` later on a disk thread. Does not wait for it and does not
  // yield.
  void RunDetached(absl::AnyInvocable<void()> work);

  // Finishes the running jobs and drops the others. Call it before fibers are
  // unwound, because jobs use the stacks of the waiting fibers.
  void Stop();

  std::size_t waiting_fibers() const {
    return waiting_fibers_;
  }  // fibers in Run

  Nanos Now() const { return loop_->Monotonic(); }

  // Updated by the files. Use it only on the loop's thread.
  DiskStats stats;

 private:
  struct Job {
    absl::AnyInvocable<void()> work;
    env::FiberId fiber;  // 0: no fiber waits, and the job is on the heap
    bool done = false;
  };

  DiskPool(Loop* loop, int event, std::size_t threads);
  void OnReady(std::uint32_t epoll_events) override;
  void Enqueue(Job* job);
  void WorkerLoop();  // the main function of each thread

  Loop* const loop_;
  const int event_fd_;
  std::size_t waiting_fibers_ = 0;
  Nanos slow_until_ = 0;  // until then RunInlineIfFast uses the threads
  // RunInlineIfFast calls left to check for blocking.
  int calls_left_to_monitor_ = 0;
  std::mutex mutex_;  // guards jobs_, finished_jobs_ and stopped_
  std::condition_variable work_available_;
  std::deque<Job*> jobs_;
  std::vector<Job*> finished_jobs_;
  bool stopped_ = false;
  std::vector<std::thread> threads_;  // used only by the loop's thread
};

}  // namespace wringer::posix

#endif  // WR_ENGINE_POSIX_DISK_POOL_H_
