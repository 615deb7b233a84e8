// Tests the limit of the real time of a run.
#include "sim/triage/wall_limit.h"

#include <signal.h>
#include <unistd.h>

#include "gtest/gtest.h"
#include "sim/verdict/exit_code.h"

namespace wringer::sim {
namespace {

TEST(WallClockLimit, TimerSignalAfterTheRunIsIgnored) {
  RunOptions run;
  StartWallLimit(Scenario(), &run);
  EndWallLimit();
  EXPECT_EXIT(
      {
        ::raise(SIGALRM);
        ::_exit(0);
      },
      testing::ExitedWithCode(0), "");
}

// The time has been over for 10 s, but the run has used no CPU time: the
// machine is busy, so there is nothing to blame an event for.
TEST(WallClockLimit, CpuStarvedRunIsNotReportedAsHung) {
  EXPECT_EXIT(
      {
        Scenario scenario;
        scenario.run.limits.wall = -10 * kSecond;
        RunOptions run;
        StartWallLimit(scenario, &run);
        ::raise(SIGALRM);
        ::_exit(0);
      },
      testing::ExitedWithCode(0), "");
}

// A pager may stop reading the trace for much longer than the limit.
TEST(WallClockLimit, RunBlockedOnTraceOutputIsNotKilled) {
  EXPECT_EXIT(
      {
        Scenario scenario;
        scenario.run.limits.wall = -100 * kSecond;
        RunOptions run;
        run.trace_sink = [](const TraceLine&) { ::raise(SIGALRM); };
        StartWallLimit(scenario, &run);
        run.trace_sink({});
        ::_exit(0);
      },
      testing::ExitedWithCode(0), "");
}

TEST(WallClockLimit, EndlessEventTerminatesTheProcess) {
  EXPECT_EXIT(
      {
        Scenario scenario;
        scenario.run.limits.wall = -10 * kSecond;
        RunOptions run;
        StartWallLimit(scenario, &run);
        for (volatile unsigned turns = 0;;) turns = turns + 1;
      },
      testing::ExitedWithCode(kInconclusive), "an event hangs");
}

TEST(WallClockLimit, TimeoutMessageMentionsABusyMachine) {
  Scenario scenario;
  scenario.run.limits.wall = 1;
  RunOptions run;
  StartWallLimit(scenario, &run);
  ::usleep(100'000);
  EXPECT_TRUE(run.out_of_time());
  EXPECT_TRUE(EndWallLimit().starts_with("the machine was busy"));
}

}  // namespace
}  // namespace wringer::sim
