// Turns the command line of a sweep into a list of runs, and stores the
// command line in the results directory.
#ifndef WR_SIM_CAMPAIGN_SWEEP_SWEEP_PLAN_H_
#define WR_SIM_CAMPAIGN_SWEEP_SWEEP_PLAN_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/settings/diagnostic.h"
#include "engine/settings/units.h"
#include "sim/campaign/seed_plan.h"
#include "sim/campaign/sweep/options.h"

namespace wringer::sim {

// Returns the plan. If the arguments are invalid, returns nullopt and sets
// `*error` or adds errors to `diagnostics`. Kept failures come first
// (kept_failures.h).
//
// A scenario given as a file runs with every seed. A scenario from a directory
// that fixes its seed (a gallery example, a regression) runs only once, with
// that seed, because other seeds need not show the same behaviour. Fuzzing
// uses a fixed seed only for the runs of the file as it is written.
std::optional<SeedPlan> PlanSweep(
    const SweepOptions& options, std::vector<settings::Diagnostic>* diagnostics,
    settings::InputError* error);

// The text of invocation.json, from which --resume restores the plan.
std::string InvocationJson(const SweepOptions& options, const SeedPlan& plan);
// Copies scenarios, seeds and settings from the file into `options`. If
// `options` has no budget, copies --for, and --runs unless the sweep had a last
// seed. --runs includes the runs already made; --for starts again. The limits
// of time, memory and reruns, and the paths of --junit and --html are
// copied only if `options` lacks them; `warnings` gets a path that is gone.
// Errors: kNotFound, kInvalidArgument.
absl::Status ReadInvocation(const std::string& path, SweepOptions* options,
                            std::vector<std::string>* warnings);

// --seeds commit: derives the first seed from the current commit.
// Returns kFailedPrecondition outside of a git checkout.
absl::StatusOr<std::uint64_t> SeedOfCommit();

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_SWEEP_SWEEP_PLAN_H_
