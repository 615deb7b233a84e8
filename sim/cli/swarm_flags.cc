#include "sim/cli/swarm_flags.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/settings/units.h"
#include "sim/cli/load.h"
#include "sim/cli/terminal.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/file/scenario_directory.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/scenario/names.h"

namespace wringer::cli {

std::optional<sim::Scenario> LoadSwarmBase(
    const CommonOptions& common, const std::string& path,
    const std::vector<std::string>& settings) {
  sim::ParseResult base = sim::LoadSwarm(path, settings);
  PrintDiagnostics(common, base.diagnostics);
  return std::move(base.scenario);
}

std::optional<ChosenRun> ChooseRun(const CommonOptions& common, Slice command,
                                   const std::string& path,
                                   const sim::SwarmFlags& swarm,
                                   const std::vector<std::string>& settings,
                                   const std::optional<std::uint64_t>& seed) {
  if (path.empty() && !swarm.enabled) {
    PrintError(absl::StrCat(command, " requires a scenario"),
               "give a scenario; `fuzz` generates one");
    return std::nullopt;
  }
  auto scenario = swarm.enabled ? LoadSwarmBase(common, path, settings)
                                : LoadOrPrintError(common, path, settings);
  if (!scenario) return std::nullopt;
  ChosenRun run;
  run.seed = ChooseSeed(seed, *scenario);
  sim::ParseResult chosen = sim::ScenarioOfSeed(swarm, *scenario, run.seed);
  PrintDiagnostics(common, chosen.diagnostics);
  if (!chosen.ok()) return std::nullopt;
  run.scenario = *std::move(chosen.scenario);
  run.scenario_path = path.empty() ? sim::kSwarmPath : path;
  return run;
}

std::string RerunCommandLine(Slice command, const RunOptionsCli& options,
                             std::uint64_t seed) {
  std::string line = sim::RunCommandLine(
      command, options.swarm, options.scenario, seed, options.settings);
  if (!options.use_expectations) absl::StrAppend(&line, " --no-expect");

  if (options.until) {
    absl::StrAppend(&line, " --until ",
                    settings::FormatQuantity(*options.until,
                                             settings::Dimension::kDuration));
  }
  return line;
}

}  // namespace wringer::cli
