// Turns the command line of a sweep into a list of runs, and stores the
// command line in the results directory.
#ifndef WR_SIM_CAMPAIGN_SWEEP_SWEEP_PLAN_H_
#define WR_SIM_CAMPAIGN_SWEEP_SWEEP_PLAN_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sim/campaign/seed_plan.h"
#include "sim/cli/commands.h"

namespace wringer::cli {

// Returns the plan. If the arguments are invalid, prints the errors and returns
// nullopt.
//
// A scenario given as a file runs with every seed. A scenario from a directory
// that fixes its seed (a gallery example, a regression) runs only once, with
// that seed, because other seeds need not show the same behaviour. Fuzzing
// uses a fixed seed only for the run of the file as it is written.
std::optional<sim::SeedPlan> PlanSweep(const CommonOptions& common,
                                       const SweepOptions& options);

// The text of invocation.json, from which --resume restores the plan.
std::string InvocationJson(const SweepOptions& options,
                           const sim::SeedPlan& plan);
// Copies scenarios, seeds and settings from the file into `options`. If
// `options` has no budget, copies --for, and --runs unless the sweep had a last
// seed. --runs includes the runs already made; --for starts again. The limits
// of time and memory, the baseline, and the paths of --junit and --html are
// copied only if `options` lacks them. Errors: kNotFound, kInvalidArgument.
absl::Status ReadInvocation(const std::string& path, SweepOptions* options);

// --seeds-from commit: derives the first seed from the current commit.
// Returns kFailedPrecondition outside of a git checkout.
absl::StatusOr<std::uint64_t> SeedOfCommit();

}  // namespace wringer::cli

#endif  // WR_SIM_CAMPAIGN_SWEEP_SWEEP_PLAN_H_
