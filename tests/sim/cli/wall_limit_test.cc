// Tests the limit of the real time of a run.
#include "sim/triage/execute.h"

#include <signal.h>
#include <unistd.h>

#include "gtest/gtest.h"
#include "sim/cli/commands.h"

namespace wringer::cli {
namespace {

TEST(WallLimit, ATimerSignalAfterTheRunDoesNotEndTheProcess) {
  sim::RunOptions run;
  KeepWallLimit(sim::Scenario(), &run);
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
TEST(WallLimit, ARunWithoutCpuTimeIsNotBlamed) {
  EXPECT_EXIT(
      {
        sim::Scenario scenario;
        scenario.run.limits.wall = -10 * kSecond;
        sim::RunOptions run;
        KeepWallLimit(scenario, &run);
        ::raise(SIGALRM);
        ::_exit(0);
      },
      testing::ExitedWithCode(0), "");
}

// A pager may stop reading the trace for much longer than the limit.
TEST(WallLimit, TheTimerDoesNotEndARunThatPrints) {
  EXPECT_EXIT(
      {
        sim::Scenario scenario;
        scenario.run.limits.wall = -100 * kSecond;
        sim::RunOptions run;
        run.trace_sink = [](const sim::TraceLine&) { ::raise(SIGALRM); };
        KeepWallLimit(scenario, &run);
        run.trace_sink({});
        ::_exit(0);
      },
      testing::ExitedWithCode(0), "");
}

TEST(WallLimit, AnEventThatNeverEndsEndsTheProcess) {
  EXPECT_EXIT(
      {
        sim::Scenario scenario;
        scenario.run.limits.wall = -10 * kSecond;
        sim::RunOptions run;
        KeepWallLimit(scenario, &run);
        for (volatile int turns = 0;;) turns = turns + 1;
      },
      testing::ExitedWithCode(sim::kInconclusive), "an event hangs");
}

TEST(WallLimit, ARunThatEndsOnABusyMachineSaysSo) {
  EXPECT_EXIT(
      {
        sim::Scenario scenario;
        scenario.run.limits.wall = 1;
        sim::RunOptions run;
        KeepWallLimit(scenario, &run);
        ::usleep(100'000);
        const bool late = run.out_of_time();
        EndWallLimit();
        ::_exit(late ? 0 : 1);
      },
      testing::ExitedWithCode(0), "the machine was busy");
}

}  // namespace
}  // namespace wringer::cli
