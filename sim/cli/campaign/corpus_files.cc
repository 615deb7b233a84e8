#include "sim/cli/campaign/corpus_files.h"

#include <filesystem>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/status_macros.h"
#include "sim/campaign/campaign.h"
#include "sim/campaign/sweep/build_id.h"
#include "sim/cli/load.h"
#include "sim/cli/swarm_flags.h"
#include "sim/cli/terminal.h"
#include "sim/campaign/run_and_judge.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/scenario/file/scenario_folder.h"

namespace wringer::cli {
namespace {

namespace fs = std::filesystem;
using sim::CorpusSeed;
using sim::PlannedRun;
using sim::PlannedScenario;

// The seed for a regression that does not specify one.
constexpr std::uint64_t kDefaultSeed = 1;

PlannedScenario Planned(const std::string& path, sim::Scenario scenario) {
  PlannedScenario planned;
  planned.path = path;
  planned.identity = sim::IdentityOf(scenario);
  planned.scenario = std::move(scenario);
  return planned;
}

bool LoadRegressions(const CommonOptions& common, const std::string& folder,
                     Corpus* corpus) {
  std::error_code error;
  if (!fs::exists(folder, error)) return true;
  const auto entries = sim::ListScenarios(folder);
  if (!entries.ok()) {
    PrintError(entries.status().message());
    return false;
  }
  for (const sim::ScenarioEntry& entry : *entries) {
    auto scenario = LoadOrPrintError(common, entry.path, {});
    if (!scenario) return false;
    // Refuse a scenario that expects a violation, because it would pass while
    // the bug exists. Accept it if it has the tag "regression": the tag says
    // that the expected violation is not the bug.
    if (scenario->expect.violation &&
        !absl::c_linear_search(scenario->tags, "regression")) {
      PrintError(
          absl::StrCat(entry.path, " expects ", *scenario->expect.violation,
                       ", so it passes while the bug is present"),
          absl::StrCat("move it out of the directory, then run `",
                       sim::ProgramName(), " corpus add FILE`"));
      return false;
    }
    PlannedScenario planned = Planned(entry.path, std::move(*scenario));
    planned.pinned = planned.scenario.seed.value_or(kDefaultSeed);
    corpus->regressions.push_back(std::move(planned));
  }
  return true;
}

// Returns nullopt if the scenario is missing or has errors, or if the seed's
// flags are invalid.
std::optional<SeedSource> LoadSource(const CorpusSeed& seed) {
  SeedSource source;
  if (!sim::ReadRunWords(seed.flags, &source.swarm, &source.settings)) {
    return std::nullopt;
  }
  sim::ParseResult loaded = source.swarm.on
                                ? sim::LoadSwarm(seed.scenario, source.settings)
                                : sim::Load(seed.scenario, source.settings);
  if (!loaded.ok()) return std::nullopt;
  source.planned = Planned(SourceOf(seed), std::move(*loaded.scenario));
  return source;
}

sim::ParseResult Drawn(const Corpus& corpus, const PlannedScenario& planned,
                       std::uint64_t seed) {
  const auto at = corpus.sources.find(planned.path);
  if (at == corpus.sources.end()) return {planned.scenario, {}};
  return sim::ScenarioOfSeed(at->second.swarm, planned.scenario, seed);
}

bool LoadSeeds(const std::string& path, Corpus* corpus) {
  auto seeds = ReadSeeds(path);
  if (!seeds.ok()) {
    PrintError(seeds.status().message());
    return false;
  }
  corpus->seeds = std::move(*seeds);
  for (const CorpusSeed& seed : corpus->seeds) {
    const std::string name = SourceOf(seed);
    if (corpus->sources.count(name) > 0) continue;
    auto source = LoadSource(seed);
    if (source) corpus->sources.emplace(name, std::move(*source));
  }
  return true;
}

}  // namespace

std::string SourceOf(const CorpusSeed& seed) {
  std::string name = seed.scenario;
  for (const std::string& flag : seed.flags) absl::StrAppend(&name, " ", flag);
  return name;
}

std::optional<Corpus> LoadCorpus(const CommonOptions& common,
                                 const CorpusOptions& options) {
  Corpus corpus;
  if (!LoadRegressions(common, options.folder, &corpus) ||
      !LoadSeeds(options.seeds_file, &corpus)) {
    return std::nullopt;
  }
  return corpus;
}

absl::StatusOr<CorpusRuns> RunCorpus(const Corpus& corpus, bool seeds_only) {
  std::vector<PlannedScenario> scenarios;
  std::vector<PlannedRun> extra;
  if (!seeds_only) scenarios = corpus.regressions;
  std::uint64_t runs = scenarios.size();
  for (const auto& [name, source] : corpus.sources) {
    for (const CorpusSeed& seed : corpus.seeds) {
      if (SourceOf(seed) != name) continue;
      extra.push_back({scenarios.size(), seed.seed});
      ++runs;
    }
    scenarios.push_back(source.planned);
  }
  CorpusRuns records;
  if (runs == 0) return records;
  sim::CampaignOptions limits;
  for (const PlannedScenario& planned : scenarios) {
    limits.pool.job_real_ns = std::max<std::int64_t>(
        limits.pool.job_real_ns, planned.scenario.run.limits.wall);
  }
  const sim::SeedPlan plan(std::move(scenarios), 0, std::nullopt,
                           std::move(extra));
  limits.runs = runs;
  limits.build = sim::BuildId();
  sim::Campaign campaign(
      limits, &plan, nullptr,
      [&](const PlannedScenario& s, std::uint64_t seed) {
        const sim::ParseResult run = Drawn(corpus, s, seed);
        return run.ok() ? sim::RunAndJudge({*run.scenario, seed, ""})
                        : sim::RecordOfNoRun(run.diagnostics[0].message);
      });
  WR_RETURN_IF_ERROR(campaign.Run(
      [&](const sim::RunRecord& record, bool) {
        records[{record.scenario, record.seed}] = record;
      },
      [] { return true; }));
  return records;
}

bool StillShows(const CorpusSeed& seed, const sim::RunRecord& record) {
  constexpr Slice kMark = "mark:";
  if (!absl::StartsWith(seed.why, kMark)) return record.violation == seed.why;
  const std::string mark = seed.why.substr(kMark.size());
  return absl::c_any_of(record.marks,
                        [&](const auto& m) { return m.first == mark; });
}

absl::StatusOr<std::vector<CorpusSeed>> ReadSeeds(const std::string& path) {
  std::error_code error;
  if (!fs::exists(path, error)) return std::vector<CorpusSeed>();
  WR_ASSIGN_OR_RETURN(const std::string text, sim::ReadFile(path));
  return sim::ParseSeedCorpus(text, path);
}

absl::Status WriteSeeds(const std::string& path,
                        std::vector<CorpusSeed> seeds) {
  std::error_code error;
  const fs::path folder = fs::path(path).parent_path();
  if (!folder.empty()) WR_RETURN_IF_ERROR(sim::MakeFolder(folder.string()));
  std::string former;
  if (fs::exists(path, error)) {
    WR_ASSIGN_OR_RETURN(former, sim::ReadFile(path));
  }
  return sim::WriteFile(path, sim::SeedCorpusText(std::move(seeds), former));
}

std::string RegressionText(const sim::Scenario& scenario, std::uint64_t seed,
                           const std::string& violation,
                           const std::string& fixed_in) {
  sim::Scenario regression = scenario;
  regression.expect.violation.reset();
  regression.expect.also.clear();
  regression.mutants.clear();
  sim::RegressionSpec spec =
      scenario.regression.value_or(sim::RegressionSpec{});
  spec.violation = violation;
  if (spec.found.empty()) {
    spec.found =
        absl::StrCat("seed ", sim::SeedText(seed), ", ", sim::Build().commit);
  }
  if (!fixed_in.empty()) spec.fixed_in = fixed_in;
  regression.regression = spec;
  std::string text = absl::StrCat("# ", scenario.name, "\n#\n");
  for (const Slice line : absl::StrSplit(scenario.about, '\n')) {
    absl::StrAppend(&text, line.empty() ? "#" : "# ", line, "\n");
  }
  absl::StrAppend(&text, "# Regression test for ", violation, ".\n");
  return absl::StrCat(text, sim::DumpScenario(regression, seed));
}

}  // namespace wringer::cli
