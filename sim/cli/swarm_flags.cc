#include "sim/cli/swarm_flags.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/settings/units.h"
#include "sim/cli/load.h"
#include "sim/cli/terminal.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/scenario/file/scenario_folder.h"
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
  if (path.empty() && !swarm.on) {
    Complain(absl::StrCat(command, " requires a scenario"),
             "give a scenario, or --swarm");
    return std::nullopt;
  }
  auto scenario = swarm.on ? LoadSwarmBase(common, path, settings)
                           : LoadOrComplain(common, path, settings);
  if (!scenario) return std::nullopt;
  ChosenRun run;
  run.seed = ChooseSeed(seed, *scenario);
  run.scenario = sim::ScenarioOfSeed(swarm, *scenario, settings, run.seed);
  run.subject = path.empty() ? sim::kSwarmPath : path;
  if (!swarm.on) return run;
  for (const std::string& setting :
       sim::ChangedBySwarm(settings, run.scenario)) {
    Err(absl::StrCat(
        "warning: `--set ", setting,
        "` does not apply to this run: the swarm changed it to fit "
        "the generated design\n"));
  }
  return run;
}

std::string RunLine(Slice command, const sim::SwarmFlags& swarm,
                    const std::string& path, std::uint64_t seed,
                    const std::vector<std::string>& settings) {
  return absl::StrCat(sim::ProgramName(), " ", command, sim::SwarmWords(swarm),
                      path.empty() ? "" : " " + ShellQuoted(path), " --seed ",
                      sim::SeedText(seed), sim::SetFlags(settings));
}

std::string AgainLine(Slice command, const RunOptionsCli& options,
                      std::uint64_t seed) {
  std::string line =
      RunLine(command, options.swarm, options.scenario, seed, options.settings);
  if (!options.expect) absl::StrAppend(&line, " --no-expect");

  if (options.until) {
    absl::StrAppend(&line, " --until ",
                    settings::FormatQuantity(*options.until,
                                             settings::Dimension::kDuration));
  }
  return line;
}

}  // namespace wringer::cli
