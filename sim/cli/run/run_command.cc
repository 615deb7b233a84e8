// wringer run: executes one run, prints its verdict and the reasons, and saves
// failing runs.
#include "sim/cli/commands.h"
#include "sim/cli/run/guest_debugging.h"
#include "sim/cli/run/run_steps.h"
#include "sim/cli/swarm_flags.h"

namespace wringer::cli {

int RunScenario(const CommonOptions& common, const RunOptionsCli& options) {
  auto chosen = ChooseRun(common, "run", options.scenario, options.swarm,
                          options.settings, options.seed);
  if (!chosen) return sim::kUsage;
  if (!options.use_expectations) {
    IgnoreExpectations(&chosen->scenario);
    const bool generated = chosen->scenario.source.generated;
    chosen->scenario.source = {};
    chosen->scenario.source.generated = generated;
  }
  const auto& [scenario, seed, subject] = *chosen;
  if (options.compare_two_runs)
    return CompareTwoRuns(common, subject, scenario, seed);
  auto run = PrepareRun(common, "run", options, scenario, seed);
  if (!run || !AddGuestDebugging(common, options, scenario, &*run, nullptr)) {
    return sim::kUsage;
  }
  PrintRunHeader(common, subject, scenario, seed);
  const std::optional<sim::FinishedRun> finished =
      RunWithProgress(common, scenario, *run);
  if (!finished) return sim::kUsage;
  return PrintAndSaveRun(common, options, *finished,
                         {.scenario_path = subject,
                          .replay_command = run->replay_line,
                          .save = options.save_findings && !options.until});
}

}  // namespace wringer::cli
