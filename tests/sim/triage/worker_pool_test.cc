#include "sim/triage/worker_pool.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <cstdio>

#include "gtest/gtest.h"

namespace wringer::sim {
namespace {

const WorkerPool::TickCallback kKeepWorking = [] { return true; };

// The worker is killed while it is idle, as may happen between two phases of a
// campaign.
TEST(WorkerPool, AnIdleWorkerThatWasKilledIsReplaced) {
  WorkerPool pool({.workers = 1},
                  [](std::uint64_t) { return std::to_string(::getpid()); });
  int left = 1;
  const WorkerPool::NextJobCallback next =
      [&]() -> std::optional<std::uint64_t> {
    return left-- > 0 ? std::optional<std::uint64_t>(1) : std::nullopt;
  };
  std::string first;
  std::string second;
  pool.Run(next, [&](const JobResult& r) { first = r.output; }, kKeepWorking);
  ASSERT_EQ(::kill(std::stoi(first), SIGKILL), 0);
  ::usleep(50'000);
  left = 1;
  pool.Run(
      next,
      [&](const JobResult& r) {
        EXPECT_EQ(r.outcome, JobOutcome::kCompleted);
        second = r.output;
      },
      kKeepWorking);
  EXPECT_FALSE(second.empty());
  EXPECT_NE(first, second);
}

// The processor time of this process, which runs only one job.
std::int64_t OwnCpuNanos() {
  timespec used{};
  ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
  return std::int64_t{used.tv_sec} * 1'000'000'000 + used.tv_nsec;
}

void Spin(std::int64_t cpu_ns) {
  const std::int64_t until = OwnCpuNanos() + cpu_ns;
  while (OwnCpuNanos() < until) {
  }
}

JobOutcome FateOf(const WorkerPool::JobFunction& work) {
  constexpr std::int64_t kLimit = 400'000'000;
  WorkerPool pool({.workers = 1, .job_timeout_ns = kLimit}, work);
  int left = 1;
  JobOutcome fate = JobOutcome::kCrashed;
  pool.Run(
      [&]() -> std::optional<std::uint64_t> {
        return left-- > 0 ? std::optional<std::uint64_t>(1) : std::nullopt;
      },
      [&](const JobResult& r) { fate = r.outcome; }, kKeepWorking);
  return fate;
}

// Simulates a machine that rarely gives the worker a processor.
TEST(WorkerPool, CpuStarvedJobIsNotReportedAsHung) {
  EXPECT_EQ(FateOf([](std::uint64_t) -> std::string {
              for (int i = 0; i < 12; ++i) {
                Spin(20'000'000);
                ::usleep(60'000);
              }
              return "late";
            }),
            JobOutcome::kCompleted);
}

TEST(WorkerPool, JobThatSpinsOrSleepsForeverIsReportedAsHung) {
  EXPECT_EQ(FateOf([](std::uint64_t) -> std::string {
              for (;;) Spin(1'000'000);
            }),
            JobOutcome::kHung);
  EXPECT_EQ(FateOf([](std::uint64_t) -> std::string {
              for (;;) ::pause();
            }),
            JobOutcome::kHung);
}

// The worker is awake too often to count as blocked, like a supervisor. It ends
// by itself once its child has used three times the limit.
TEST(WorkerPool, ChildProcessCpuTimeCountsTowardTheLimit) {
  EXPECT_EQ(FateOf([](std::uint64_t) -> std::string {
              const pid_t child = ::fork();
              if (child == 0) {
                ::prctl(PR_SET_PDEATHSIG, SIGKILL);
                Spin(1'200'000'000);
                ::_exit(0);
              }
              while (::waitpid(child, nullptr, WNOHANG) == 0) {
                Spin(1'000'000);
                ::usleep(9'000);
              }
              return "late";
            }),
            JobOutcome::kHung);
}

// The second job shows that the flags of the first do not remain set.
TEST(WorkerPool, TimedOutJobCanReportWhyItHung) {
  WorkerPool pool({.job_timeout_ns = 200'000'000}, [](std::uint64_t job) {
    if (job == 1) return std::string(JobIsOverdue() ? "overdue" : "in time");
    std::fputs("other output without a line break", stderr);
    while (!JobIsOverdue()) Spin(1'000'000);
    Spin(200'000'000);  // longer than a tick of the pool
    AbandonJob("it spins");
  });
  std::uint64_t next = 0;
  std::vector<JobResult> results;
  pool.Run([&] { return next < 2 ? std::optional(next++) : std::nullopt; },
           [&](const JobResult& result) { results.push_back(result); },
           kKeepWorking);
  ASSERT_EQ(results.size(), 2u);
  EXPECT_EQ(results[0].outcome, JobOutcome::kHung);
  EXPECT_EQ(HangExplanation(results[0]), "it spins");
  EXPECT_GT(results[0].cpu_ns, 0);
  EXPECT_EQ(results[1].output, "in time");
  EXPECT_EQ(HangExplanation(results[1]), "");
  EXPECT_FALSE(JobIsOverdue());
}

}  // namespace
}  // namespace wringer::sim
