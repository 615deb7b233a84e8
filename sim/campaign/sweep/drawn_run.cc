#include "sim/campaign/sweep/drawn_run.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "sim/campaign/sweep/files.h"
#include "sim/explain/report/program.h"
#include "sim/harness/system/system.h"
#include "sim/scenario/file/scenario_folder.h"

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

sim::Scenario ScenarioOfSeed(const SwarmFlags& flags, const sim::Scenario& base,
                             const std::vector<std::string>& settings,
                             std::uint64_t seed) {
  if (!flags.on) return base;
  sim::SwarmChoice options{flags.beyond, flags.model, flags.feature};
  if (!settings.empty()) {
    options.adjust = [&settings](sim::Scenario* s) { Apply(settings, s); };
  }
  return sim::SystemOf(base).DrawSwarm(base, seed, options);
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

std::string SwarmWords(const SwarmFlags& flags) {
  if (!flags.on) return "";
  return absl::StrCat(" --swarm", flags.beyond ? " --beyond" : "",
                      flags.model.empty() ? "" : " --replication ", flags.model,
                      flags.feature.empty() ? "" : " --feature ",
                      flags.feature);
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
    } else if ((words[i] == "--replication" || words[i] == "--model") && more) {
      // A corpus from before 0.2.0 says --model.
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
