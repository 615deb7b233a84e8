#include "engine/posix/disk_pool.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "engine/base/check.h"
#include "engine/posix/errors.h"

namespace wringer::posix {
namespace {

constexpr Nanos kSlowCallTime = 1 * kMillisecond;
constexpr Nanos kSlowModeDuration = 1 * kSecond;
// After a slow call, this many calls are checked for blocking in the kernel.
constexpr int kMonitoredCalls = 100;

// Returns the number of voluntary context switches of this thread.
long VoluntaryContextSwitches() {
  rusage used{};
  ::getrusage(RUSAGE_THREAD, &used);
  return used.ru_nvcsw;
}

}  // namespace

absl::StatusOr<std::unique_ptr<DiskPool>> DiskPool::Create(
    Loop* loop, std::size_t threads) {
  const int event = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  if (event < 0) return StatusFromErrno(errno, "eventfd");
  return std::unique_ptr<DiskPool>(new DiskPool(loop, event, threads));
}

DiskPool::DiskPool(Loop* loop, int event, std::size_t threads)
    : loop_(loop), event_fd_(event) {
  // Edge-triggered, so each write causes an event and we need not read the
  // eventfd's counter.
  loop_->Watch(event_fd_, EPOLLIN | EPOLLET, this);
  threads_.reserve(threads);
  for (std::size_t i = 0; i < threads; ++i) {
    threads_.emplace_back([this] { WorkerLoop(); });
  }
}

DiskPool::~DiskPool() {
  Stop();
  loop_->Unwatch(event_fd_);
  ::close(event_fd_);
}

void DiskPool::Stop() {
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    stopped_ = true;
  }
  work_available_.notify_all();
  for (std::thread& thread : threads_) thread.join();
  threads_.clear();
  for (Job* job : jobs_) {
    if (job->fiber.value() == 0) delete job;
  }
  jobs_.clear();
  OnReady(0);
}

void DiskPool::Run(absl::FunctionRef<void()> work) {
  Job job{.work = [&work] { work(); }, .fiber = loop_->self()};
  WR_CHECK_MSG(job.fiber.value() != 0, "disk calls must run on a fiber");
  if (loop_->is_idle()) return work();
  ++waiting_fibers_;
  Enqueue(&job);
  while (!job.done) loop_->Park();
  --waiting_fibers_;
}

void DiskPool::RunInlineIfFast(absl::FunctionRef<void()> work) {
  const Nanos began = loop_->Monotonic();
  if (began < slow_until_) return Run(work);
  const long waits =
      calls_left_to_monitor_ > 0 ? VoluntaryContextSwitches() : 0;
  work();
  const Nanos ended = loop_->Monotonic();
  const bool slow = ended - began > kSlowCallTime;
  if (calls_left_to_monitor_ > 0) {
    --calls_left_to_monitor_;
    if (slow && VoluntaryContextSwitches() > waits)
      slow_until_ = ended + kSlowModeDuration;
  } else if (slow) {
    calls_left_to_monitor_ = kMonitoredCalls;
  }
}

void DiskPool::RunDetached(absl::AnyInvocable<void()> work) {
  Enqueue(new Job{.work = std::move(work), .fiber = env::FiberId{}});
}

void DiskPool::Enqueue(Job* job) {
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    jobs_.push_back(job);
  }
  work_available_.notify_one();
}

void DiskPool::WorkerLoop() {
  std::unique_lock<std::mutex> lock(mutex_);
  for (;;) {
    work_available_.wait(lock, [this] { return stopped_ || !jobs_.empty(); });
    if (stopped_) return;
    Job* const job = jobs_.front();
    jobs_.pop_front();
    lock.unlock();
    job->work();
    lock.lock();
    finished_jobs_.push_back(job);
    // If the list was not empty, the loop was notified before.
    if (finished_jobs_.size() > 1) continue;
    const std::uint64_t one = 1;
    // The write fails only if the counter would exceed 2^64 - 2.
    [[maybe_unused]] const ssize_t said = ::write(event_fd_, &one, sizeof one);
  }
}

void DiskPool::OnReady(std::uint32_t) {
  std::vector<Job*> done;
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    done.swap(finished_jobs_);
  }
  for (Job* job : done) {
    if (job->fiber.value() == 0) {
      delete job;
      continue;
    }
    job->done = true;
    loop_->Unpark(job->fiber);
  }
}

}  // namespace wringer::posix
