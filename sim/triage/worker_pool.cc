#include "sim/triage/worker_pool.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <string>
#include <string_view>
#include <utility>

namespace wringer::sim {

// Memory that a worker shares with the pool. It is reset for each job.
struct OverdueFlags {
  volatile bool polled = false;  // the job has called JobIsOverdue
  volatile bool overdue = false;
};

namespace {

constexpr std::size_t kMaxErrorText = 64 << 10;
constexpr int kTickMillis = 100;
// After its time limit, a worker counts as hanging if it was almost always
// blocked: it ran or waited for a CPU for at most 1/kMinActiveTimeDivisor of
// the time.
constexpr std::int64_t kMinActiveTimeDivisor = 20;
// A worker that is blocked at least half of the time counts as hanging after
// kBlockedTimeoutFactor times its time limit.
constexpr std::int64_t kBlockedTimeoutFactor = 10;
// If this process did not run for this long, the workers probably did not
// either, so the time does not count against their limits.
constexpr std::int64_t kStallThreshold = 500'000'000;
// An overdue job that polls JobIsOverdue is killed after this much more time.
constexpr std::int64_t kHangExplanationTimeout = 20'000'000'000;
// Precedes the argument of AbandonJob in the worker's stderr.
constexpr std::string_view kExplanationPrefix = "\nwringer: the job hangs: ";

// Set only in a worker.
OverdueFlags* worker_overdue_flags = nullptr;

std::shared_ptr<OverdueFlags> MapOverdueFlags() {
  void* const memory =
      ::mmap(nullptr, sizeof(OverdueFlags), PROT_READ | PROT_WRITE,
             MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) {
    std::perror("wringer: cannot start a worker");
    std::exit(5);
  }
  return {new (memory) OverdueFlags,
          [](OverdueFlags* flags) { ::munmap(flags, sizeof(*flags)); }};
}

// Returns false if the reader has closed the pipe.
bool WriteAll(int fd, const void* data, std::size_t size) {
  const char* at = static_cast<const char*>(data);
  while (size > 0) {
    const ssize_t n = ::write(fd, at, size);
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) return false;
    at += n;
    size -= static_cast<std::size_t>(n);
  }
  return true;
}

bool ReadAll(int fd, void* data, std::size_t size) {
  char* at = static_cast<char*>(data);
  while (size > 0) {
    const ssize_t n = ::read(fd, at, size);
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) return false;
    at += n;
    size -= static_cast<std::size_t>(n);
  }
  return true;
}

void Pipe(int ends[2]) {
  if (::pipe2(ends, O_CLOEXEC) != 0) {
    std::perror("wringer: cannot create a pipe");
    std::exit(5);
  }
}

// Reads the first two numbers of the file /proc/`pid`/`name`.
// Both are 0 if the process has ended or the kernel has no such file.
std::pair<std::int64_t, std::int64_t> ReadCounters(pid_t pid,
                                                   const char* name) {
  char path[64];
  std::snprintf(path, sizeof(path), "/proc/%d/%s", pid, name);
  std::FILE* file = std::fopen(path, "r");
  if (file == nullptr) return {};
  long long first = 0;
  long long second = 0;
  // The kernel's numbers are in range.
  // NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion)
  const int fields = std::fscanf(file, "%lld %lld", &first, &second);
  std::fclose(file);
  if (fields != 2) return {};
  return {first, second};
}

std::uint64_t ResidentBytes(pid_t pid) {
  const std::int64_t pages = ReadCounters(pid, "statm").second;
  return static_cast<std::uint64_t>(pages * ::sysconf(_SC_PAGESIZE));
}

// Sets JobResult::largest_node if the nodes are what exceeds the limit.
bool UsesTooMuchMemory(pid_t worker, std::uint64_t limit, JobResult* result) {
  if (limit == 0) return false;
  const std::uint64_t own = ResidentBytes(worker);
  if (own > limit) return true;
  if (result->real_ns < kTickMillis * 1'000'000) return false;
  const std::optional<NodeMemory> largest =
      LargestNodeIfAbove(worker, limit - own);
  if (largest) result->largest_node = *largest;
  return largest.has_value();
}

// The time of a clock; 0 if it cannot be read.
std::int64_t ReadClockNanos(clockid_t clock) {
  timespec now{};
  // A trace or a signal handler may get here on the fiber of a C++ node, where
  // the C library's function is guarded (sim/systems/library/host_calls.h).
  if (::syscall(SYS_clock_gettime, clock, &now) != 0) return 0;
  return std::int64_t{now.tv_sec} * 1'000'000'000 + now.tv_nsec;
}

// The processor time that a process has used; 0 if it has ended.
std::int64_t CpuNanos(pid_t pid) {
  clockid_t clock{};
  return ::clock_getcpuclockid(pid, &clock) == 0 ? ReadClockNanos(clock) : 0;
}

// The CPU time of the living descendants of a process, such as the guests of a
// run. It misses those that a thread other than the first has started.
std::int64_t DescendantCpuNanos(pid_t pid) {
  const std::string id = std::to_string(pid);
  std::ifstream children("/proc/" + id + "/task/" + id + "/children");
  std::int64_t total = 0;
  for (pid_t child = 0; children >> child;) {
    total += CpuNanos(child) + DescendantCpuNanos(child);
  }
  return total;
}

// How long a process was ready to run but waited for a CPU; 0 if the kernel
// does not count this time.
std::int64_t RunQueueWaitNanos(pid_t pid) {
  return ReadCounters(pid, "schedstat").second;
}

// Appends the available bytes without waiting, and keeps the last `most` bytes
// of `*out`. False at the end of the stream or after an error.
bool Drain(int fd, std::string* out, std::size_t most) {
  char buffer[16 << 10];
  for (;;) {
    const ssize_t n = ::read(fd, buffer, sizeof(buffer));
    if (n < 0) return errno == EAGAIN || errno == EINTR;
    if (n == 0) return false;
    out->append(buffer, static_cast<std::size_t>(n));
    if (out->size() > most) out->erase(0, out->size() - most);
  }
}

}  // namespace

std::int64_t HostNanos() { return ReadClockNanos(CLOCK_MONOTONIC); }

std::int64_t ProcessCpuNanos() {
  return ReadClockNanos(CLOCK_PROCESS_CPUTIME_ID);
}

std::int64_t CpuNanosWithChildren() {
  rusage children{};
  ::getrusage(RUSAGE_CHILDREN, &children);
  std::int64_t total = ProcessCpuNanos();
  for (const timeval& time : {children.ru_utime, children.ru_stime}) {
    total += std::int64_t{time.tv_sec} * 1'000'000'000 + time.tv_usec * 1000;
  }
  return total;
}

bool KilledFromOutside(const JobResult& result) {
  return result.outcome == JobOutcome::kCrashed &&
         (result.signal == SIGKILL || result.signal == SIGTERM);
}

bool JobIsOverdue() {
  if (worker_overdue_flags == nullptr) return false;
  worker_overdue_flags->polled = true;
  return worker_overdue_flags->overdue;
}

void AbandonJob(const std::string& explanation) {
  const std::string line = std::string(kExplanationPrefix) + explanation + "\n";
  WriteAll(STDERR_FILENO, line.data(), line.size());
  ::_exit(0);
}

std::string HangExplanation(const JobResult& result) {
  const std::size_t prefix = result.output.rfind(kExplanationPrefix);
  if (prefix == std::string::npos) return "";
  const std::size_t begin = prefix + kExplanationPrefix.size();
  return result.output.substr(begin, result.output.find('\n', begin) - begin);
}

WorkerPool::WorkerPool(const WorkerPoolOptions& options, JobFunction work,
                       WorkerInit enter)
    : options_(options),
      run_job_(std::move(work)),
      init_worker_(std::move(enter)) {
  ::signal(SIGPIPE, SIG_IGN);
  workers_.resize(static_cast<std::size_t>(std::max(1, options.workers)));
}

WorkerPool::~WorkerPool() {
  for (Worker& worker : workers_) Kill(worker);
}

void WorkerPool::Start(Worker& worker) {
  int jobs[2];
  int responses[2];
  int errors[2];
  Pipe(jobs);
  Pipe(responses);
  Pipe(errors);
  std::shared_ptr<OverdueFlags> flags = MapOverdueFlags();
  std::fflush(nullptr);
  const pid_t parent = ::getpid();
  const pid_t pid = ::fork();
  if (pid < 0) {
    std::perror("wringer: cannot start a worker");
    std::exit(5);
  }
  if (pid == 0) {
    // The worker dies with its parent, and closes the pipes of other workers.
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent) ::_exit(3);
    ::signal(SIGINT, SIG_IGN);
    for (const Worker& other : workers_) {
      for (int fd : {other.job_fd, other.response_fd, other.stderr_fd}) {
        if (fd >= 0) ::close(fd);
      }
    }
    ::close(jobs[1]);
    ::close(responses[0]);
    ::dup2(errors[1], STDERR_FILENO);
    worker_overdue_flags = flags.get();
    if (init_worker_) init_worker_(static_cast<int>(&worker - workers_.data()));
    Serve(jobs[0], responses[1]);
  }
  ::close(jobs[0]);
  ::close(responses[1]);
  ::close(errors[1]);
  ::fcntl(responses[0], F_SETFL, O_NONBLOCK);
  ::fcntl(errors[0], F_SETFL, O_NONBLOCK);
  worker = Worker{};
  worker.pid = pid;
  worker.job_fd = jobs[1];
  worker.response_fd = responses[0];
  worker.stderr_fd = errors[0];
  worker.overdue_flags = std::move(flags);
}

void WorkerPool::Serve(int jobs, int responses) {
  std::uint64_t job = 0;
  while (ReadAll(jobs, &job, sizeof(job))) {
    // The length comes first, so that the parent recognises a partial answer.
    const std::string response = run_job_(job);
    const std::uint64_t size = response.size();
    if (!WriteAll(responses, &size, sizeof(size)) ||
        !WriteAll(responses, response.data(), response.size())) {
      ::_exit(3);  // the parent is gone
    }
  }
  ::_exit(0);
}

void WorkerPool::AssignJob(Worker& worker, std::uint64_t job) {
  for (;;) {
    if (worker.pid < 0) Start(worker);
    worker.job = job;
    worker.started_ns = HostNanos();
    worker.started_cpu_ns = CpuNanos(worker.pid);
    worker.started_queued_ns = RunQueueWaitNanos(worker.pid);
    worker.response.clear();
    worker.stderr_text.clear();
    worker.overdue_ns.reset();
    worker.overdue_flags->polled = false;
    worker.overdue_flags->overdue = false;
    if (WriteAll(worker.job_fd, &job, sizeof(job))) return;
    Kill(worker);  // the worker died while it was idle
  }
}

void WorkerPool::Kill(Worker& worker) {
  if (worker.pid < 0) return;
  ::kill(worker.pid, SIGKILL);
  ::waitpid(worker.pid, nullptr, 0);
  for (int fd : {worker.job_fd, worker.response_fd, worker.stderr_fd})
    ::close(fd);
  worker = Worker{};
}

void WorkerPool::ReadErrors(Worker& worker) {
  Drain(worker.stderr_fd, &worker.stderr_text, kMaxErrorText);
}

bool WorkerPool::TakeResponse(Worker& worker, JobResult* result) {
  std::uint64_t size = 0;
  if (worker.response.size() < sizeof(size)) return false;
  std::memcpy(&size, worker.response.data(), sizeof(size));
  if (worker.response.size() < sizeof(size) + size) return false;
  result->outcome = JobOutcome::kCompleted;
  result->output = worker.response.substr(sizeof(size), size);
  worker.job.reset();
  return true;
}

std::int64_t WorkerPool::Worker::JobCpuNanos() const {
  return CpuNanos(pid) - started_cpu_ns + DescendantCpuNanos(pid);
}

bool WorkerPool::IsHung(const Worker& worker, std::int64_t real_ns) const {
  const std::int64_t limit = options_.job_timeout_ns;
  if (real_ns <= limit) return false;
  if (worker.JobCpuNanos() >= limit) return true;
  const std::int64_t cpu_ns = CpuNanos(worker.pid) - worker.started_cpu_ns;
  const std::int64_t ready_ns =
      cpu_ns + RunQueueWaitNanos(worker.pid) - worker.started_queued_ns;
  // The worker mostly runs or waits for a CPU. If it is in an endless loop, its
  // CPU time will reach the limit later.
  if (ready_ns > real_ns / 2) return false;
  return ready_ns <= real_ns / kMinActiveTimeDivisor ||
         real_ns / kBlockedTimeoutFactor > limit;
}

bool WorkerPool::KillIfOverLimit(Worker& worker, JobResult* result) {
  if (!worker.overdue_ns && IsHung(worker, result->real_ns)) {
    worker.overdue_ns = result->real_ns;
    worker.overdue_cpu_ns = worker.JobCpuNanos();
    worker.overdue_flags->overdue = true;
  }
  const bool hung = worker.overdue_ns.has_value();
  const bool explains =
      hung && worker.overdue_flags->polled &&
      result->real_ns < *worker.overdue_ns + kHangExplanationTimeout;
  const bool fat =
      UsesTooMuchMemory(worker.pid, options_.max_worker_bytes, result);
  if ((!hung || explains) && !fat) return false;
  ReadErrors(worker);
  result->outcome = hung ? JobOutcome::kHung : JobOutcome::kOutOfMemory;
  result->cpu_ns = hung ? worker.overdue_cpu_ns : worker.JobCpuNanos();
  result->output = std::move(worker.stderr_text);
  Kill(worker);
  return true;
}

void WorkerPool::CollectExit(Worker& worker, JobResult* result) {
  ReadErrors(worker);
  int status = 0;
  ::waitpid(worker.pid, &status, 0);
  result->outcome =
      worker.overdue_ns ? JobOutcome::kHung : JobOutcome::kCrashed;
  result->cpu_ns = worker.overdue_cpu_ns;
  result->signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
  result->exit_code = WIFEXITED(status) ? WEXITSTATUS(status) : 0;
  result->output = std::move(worker.stderr_text);
  for (int fd : {worker.job_fd, worker.response_fd, worker.stderr_fd})
    ::close(fd);
  worker = Worker{};
}

bool WorkerPool::CollectResult(Worker& worker, JobResult* result) {
  result->job = *worker.job;
  result->worker = static_cast<int>(&worker - workers_.data());
  result->real_ns = HostNanos() - worker.started_ns;
  ReadErrors(worker);
  const bool open =
      Drain(worker.response_fd, &worker.response, ~std::size_t{0});
  if (TakeResponse(worker, result)) return true;
  if (!open) {
    CollectExit(worker, result);
    return true;
  }
  return KillIfOverLimit(worker, result);
}

void WorkerPool::ExtendDeadlines(std::int64_t stalled_ns) {
  if (stalled_ns < kStallThreshold) return;
  for (Worker& worker : workers_) worker.started_ns += stalled_ns;
}

void WorkerPool::Run(const NextJobCallback& next, const DoneCallback& done,
                     const TickCallback& tick) {
  bool more = true;
  for (;;) {
    std::vector<pollfd> waiting;
    for (Worker& worker : workers_) {
      if (!worker.job && more) {
        const std::optional<std::uint64_t> job = next();
        more = job.has_value();
        if (job) AssignJob(worker, *job);
      }
      if (worker.job) waiting.push_back({worker.response_fd, POLLIN, 0});
    }
    if (waiting.empty()) return;
    const std::int64_t began = HostNanos();
    ::poll(waiting.data(), waiting.size(), kTickMillis);
    ExtendDeadlines(HostNanos() - began - kTickMillis * 1'000'000);
    for (Worker& worker : workers_) {
      JobResult result;
      if (worker.job && CollectResult(worker, &result)) done(result);
    }
    if (!tick()) return;
  }
}

}  // namespace wringer::sim
