#include "sim/cli/swarm_flags.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/settings/units.h"
#include "sim/black_box/world_swarm.h"
#include "sim/cli/load.h"
#include "sim/cli/terminal.h"
#include "sim/kv/swarm/features.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/scenario/file/scenario_folder.h"
#include "sim/scenario/names.h"
#include "sim/system/system.h"

namespace wringer::cli {
namespace {

sim::ParseResult LoadBase(const std::string& path,
                          const sim::ParseOptions& options) {
  if (!path.empty() && path != kSwarmPath) {
    return WithoutPasswords(sim::LoadScenario(path, options));
  }
  return sim::ParseScenario("format = 1\nname = \"swarm\"\n", kSwarmPath,
                            options);
}

// Applies each setting separately and ignores invalid ones, because a setting
// may name a fault that this seed did not draw.
void Apply(const std::vector<std::string>& settings, sim::Scenario* scenario) {
  sim::ParseOptions options;
  options.across = false;
  for (const std::string& setting : settings) {
    options.settings = {setting};
    sim::ParseResult result =
        sim::ParseScenario(sim::DumpScenario(*scenario), kSwarmPath, options);
    if (result.ok()) *scenario = std::move(*result.scenario);
  }
}

}  // namespace

sim::ParseResult LoadSwarm(const std::string& path,
                           const std::vector<std::string>& settings) {
  sim::ParseOptions options;
  sim::ParseResult base = LoadBase(path, options);
  if (!base.ok() || settings.empty()) return base;
  options.settings = settings;
  options.across = false;
  sim::ParseResult set = LoadBase(path, options);
  return set.ok() ? base : set;
}

std::optional<sim::Scenario> LoadSwarmBase(
    const CommonOptions& common, const std::string& path,
    const std::vector<std::string>& settings) {
  sim::ParseResult base = LoadSwarm(path, settings);
  PrintDiagnostics(common, base.diagnostics);
  return std::move(base.scenario);
}

sim::Scenario ScenarioOfSeed(const SwarmFlags& flags, const sim::Scenario& base,
                             const std::vector<std::string>& settings,
                             std::uint64_t seed) {
  if (!flags.on) return base;
  if (!sim::TraitsOf(base).transparent) {
    sim::Scenario set = base;
    Apply(settings, &set);
    return sim::DrawWorldSwarm(set, seed, flags.beyond);
  }
  sim::SwarmOptions options;
  options.beyond = flags.beyond;
  options.model = settings::FindName<sim::ReplicationModel>(flags.model);
  options.feature = sim::FindFeature(flags.feature);
  if (!settings.empty()) {
    options.adjust = [&settings](sim::Scenario* s) { Apply(settings, s); };
  }
  return sim::DrawSwarm(base, seed, options);
}

std::vector<std::string> ChangedBySwarm(
    const std::vector<std::string>& settings, const sim::Scenario& drawn) {
  // The swarm has kept a setting if applying that setting again changes
  // nothing. The later settings are applied too, because they may replace its
  // value.
  std::vector<std::string> changed;
  sim::Scenario without = drawn;
  for (auto setting = settings.end(); setting != settings.begin();) {
    sim::Scenario with = drawn;
    Apply({--setting, settings.end()}, &with);
    if (sim::DumpScenario(with) != sim::DumpScenario(without)) {
      changed.insert(changed.begin(), *setting);
    }
    without = std::move(with);
  }
  return changed;
}

std::optional<ChosenRun> ChooseRun(const CommonOptions& common, Slice command,
                                   const std::string& path,
                                   const SwarmFlags& swarm,
                                   const std::vector<std::string>& settings,
                                   const std::optional<std::uint64_t>& seed) {
  if (path.empty() && !swarm.on) {
    Complain(absl::StrCat(command, " needs a scenario"),
             "give a scenario, or --swarm");
    return std::nullopt;
  }
  auto scenario = swarm.on ? LoadSwarmBase(common, path, settings)
                           : LoadOrComplain(common, path, settings);
  if (!scenario) return std::nullopt;
  ChosenRun run;
  run.seed = ChooseSeed(seed, *scenario);
  run.scenario = ScenarioOfSeed(swarm, *scenario, settings, run.seed);
  run.subject = path.empty() ? kSwarmPath : path;
  if (!swarm.on) return run;
  for (const std::string& setting : ChangedBySwarm(settings, run.scenario)) {
    Err(absl::StrCat("warning: `--set ", setting,
                     "` does not hold in this run: the swarm changed it to fit "
                     "the drawn design\n"));
  }
  return run;
}

std::string SwarmWords(const SwarmFlags& flags) {
  if (!flags.on) return "";
  return absl::StrCat(" --swarm", flags.beyond ? " --beyond" : "",
                      flags.model.empty() ? "" : " --model ", flags.model,
                      flags.feature.empty() ? "" : " --feature ",
                      flags.feature);
}

std::string RunLine(Slice command, const SwarmFlags& swarm,
                    const std::string& path, std::uint64_t seed,
                    const std::vector<std::string>& settings) {
  return absl::StrCat(ProgramName(), " ", command, SwarmWords(swarm),
                      path.empty() ? "" : " " + ShellQuoted(path), " --seed ",
                      SeedText(seed), SetFlags(settings));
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

std::vector<std::string> RunWords(const SwarmFlags& flags,
                                  const std::vector<std::string>& settings) {
  std::vector<std::string> words =
      absl::StrSplit(SwarmWords(flags), ' ', absl::SkipEmpty());
  AppendSetFlags(settings, &words);
  return words;
}

bool ReadRunWords(const std::vector<std::string>& words, SwarmFlags* flags,
                  std::vector<std::string>* settings) {
  for (std::size_t i = 0; i < words.size(); ++i) {
    const bool more = i + 1 < words.size();
    if (words[i] == "--swarm") {
      flags->on = true;
    } else if (words[i] == "--beyond") {
      flags->beyond = true;
    } else if (words[i] == "--model" && more) {
      flags->model = words[++i];
    } else if (words[i] == "--feature" && more) {
      flags->feature = words[++i];
    } else if (words[i] == "--set" && more) {
      settings->push_back(words[++i]);
    } else {
      return false;
    }
  }
  return true;
}

}  // namespace wringer::cli
