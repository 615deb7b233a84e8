// Makes one run in this process and judges it, or repeats it.
#ifndef WR_SIM_TRIAGE_RERUN_H_
#define WR_SIM_TRIAGE_RERUN_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "sim/verdict/judged_run.h"

namespace wringer::sim {

// Owns what a JudgedRun refers to.
struct FinishedRun {
  Scenario scenario;
  RunResult result;
  Verdict verdict;
  std::int64_t real_ns = 0;
  // Set if the run exceeded its time limit because the machine was busy.
  std::string warning{};

  JudgedRun judged() const { return {scenario, result, verdict}; }
  // False if an option or the time limit has stopped it.
  bool ran_to_end() const {
    return result.end_reason != RunEnd::kStopped &&
           result.end_reason != RunEnd::kWallLimit;
  }
};

// A debugger needs kNone, because stepping takes long.
enum class WallLimit : std::uint8_t { kOfScenario, kNone };

// If the scenario is a capsule, the violation that it records is the principal
// one. Fails like Run.
absl::StatusOr<FinishedRun> RunOnce(Scenario scenario, RunOptions options,
                                    WallLimit limit = WallLimit::kOfScenario);
// The same with only a seed as option.
absl::StatusOr<FinishedRun> RunOnce(Scenario scenario, std::uint64_t seed);

// Repeats the run for the observers in `options`, whose seed is ignored.
// Returns whether the digest is the same.
absl::StatusOr<bool> RepeatRun(const JudgedRun& run, RunOptions options);

}  // namespace wringer::sim

#endif  // WR_SIM_TRIAGE_RERUN_H_
