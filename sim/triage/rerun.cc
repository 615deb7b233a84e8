#include "sim/triage/rerun.h"

#include <utility>

#include "engine/base/status_macros.h"
#include "sim/triage/signature.h"
#include "sim/triage/wall_limit.h"
#include "sim/triage/worker_pool.h"
#include "sim/verdict/judge.h"

namespace wringer::sim {

absl::StatusOr<FinishedRun> RunOnce(Scenario scenario, RunOptions options,
                                    WallLimit limit) {
  const std::int64_t began = HostNanos();
  if (limit == WallLimit::kOfScenario) StartWallLimit(scenario, &options);
  absl::StatusOr<RunResult> result = Run(scenario, options);
  std::string warning = EndWallLimit();
  if (!result.ok()) return result.status();
  Verdict verdict = Judge(scenario, *result);
  if (scenario.capsule && scenario.capsule->signature)
    MakePrincipal(*scenario.capsule->signature, &verdict);
  return FinishedRun{std::move(scenario), *std::move(result),
                     std::move(verdict), HostNanos() - began,
                     std::move(warning)};
}

absl::StatusOr<FinishedRun> RunOnce(Scenario scenario, std::uint64_t seed) {
  RunOptions options;
  options.seed = seed;
  return RunOnce(std::move(scenario), std::move(options));
}

absl::StatusOr<bool> RepeatRun(const JudgedRun& run, RunOptions options) {
  options.seed = run.result.seed;
  WR_ASSIGN_OR_RETURN(const RunResult again, Run(run.scenario, options));
  return again.digest == run.result.digest;
}

}  // namespace wringer::sim
