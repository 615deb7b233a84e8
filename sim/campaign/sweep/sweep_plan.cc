#include "sim/campaign/sweep/sweep_plan.h"

#include <filesystem>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/hash.h"
#include "reports/history/json_reader.h"
#include "reports/history/json_writer.h"
#include "sim/campaign/run_record.h"
#include "sim/campaign/seed_corpus.h"
#include "sim/campaign/sweep/build_id.h"
#include "sim/campaign/sweep/generated_run.h"
#include "sim/campaign/sweep/host.h"
#include "sim/cli/campaign/corpus_files.h"
#include "sim/cli/errors.h"
#include "sim/cli/load.h"
#include "sim/cli/swarm_flags.h"
#include "sim/cli/terminal.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/scenario/file/scenario_folder.h"

namespace wringer::cli {
namespace {

using reports::Json;
using sim::PlannedRun;
using sim::PlannedScenario;

constexpr char kPlanFormat[] = "wringer-sweep-invocation-1";
constexpr std::uint64_t kDefaultSeeds = 100;

// Fuzzing also depends on its flags, and on which keys --set has written.
std::string IdentityOf(const sim::Scenario& scenario,
                       const SweepOptions& options) {
  std::string identity = sim::IdentityOf(scenario);
  if (!options.swarm.on) return identity;
  absl::StrAppend(&identity, " --swarm", sim::SwarmWords(options.swarm));
  for (const std::string& setting : options.settings) {
    absl::StrAppend(&identity, " --set ", setting);
  }
  return identity;
}

// Returns false, with an error, if no run can be generated from `base`.
bool AddFuzzed(const CommonOptions& common, const SweepOptions& options,
               const std::string& path,
               std::vector<PlannedScenario>* scenarios) {
  const auto base = LoadSwarmBase(common, path, options.settings);
  if (!base) return false;
  const sim::ParseResult first =
      sim::UnprobedScenarioOfSeed(options.swarm, *base, options.first_seed);
  PrintDiagnostics(common, first.diagnostics);
  if (!first.ok()) return false;
  if (sim::NeedsRunAsWritten(*base)) {
    const bool every_seed = sim::NeedsEverySeedAsWritten(*base);
    scenarios->push_back(
        {.path = path + " (as written)",
         .scenario = *base,
         .identity = sim::IdentityOf(*base),
         .pinned = every_seed
                       ? std::nullopt
                       : std::optional(base->seed.value_or(options.first_seed)),
         .as_written = path});
  }
  scenarios->push_back({path, *base, IdentityOf(*base, options), {}});
  return true;
}

bool AddScenarios(const CommonOptions& common, const SweepOptions& options,
                  const std::string& place,
                  std::vector<PlannedScenario>* scenarios) {
  std::error_code error;
  const bool folder = std::filesystem::is_directory(place, error);
  const auto entries = sim::ListScenarios(place);
  if (!entries.ok()) {
    PrintError(entries.status().message(), sim::kWhereScenariosAre);
    return false;
  }
  for (const sim::ScenarioEntry& entry : *entries) {
    const auto known =
        std::ranges::find(*scenarios, entry.path, &PlannedScenario::path);
    if (known != scenarios->end()) {
      if (!folder) known->pinned.reset();  // a named file runs with all seeds
      continue;
    }
    if (options.swarm.on) {
      if (!AddFuzzed(common, options, entry.path, scenarios)) return false;
      continue;
    }
    auto scenario = LoadOrPrintError(common, entry.path, options.settings);
    if (!scenario) return false;
    const auto pinned = folder ? scenario->seed : std::nullopt;
    scenarios->push_back(
        {entry.path, *scenario, IdentityOf(*scenario, options), pinned});
  }
  return true;
}

// Adds the seeds of the corpus that were found with the same swarm flags as
// this sweep uses.
bool AddCorpus(const SweepOptions& options,
               const std::vector<PlannedScenario>& scenarios,
               std::vector<PlannedRun>* extra) {
  const auto seeds = ReadSeeds(options.corpus);
  if (!seeds.ok()) {
    PrintError(seeds.status().message(), "correct the line, or omit --corpus");
    return false;
  }
  for (const sim::CorpusSeed& seed : *seeds) {
    sim::SwarmFlags swarm;
    std::vector<std::string> settings;  // ignored
    if (!sim::ReadRunWords(seed.flags, &swarm, &settings)) continue;
    if (swarm != options.swarm) continue;
    for (std::size_t i = 0; i < scenarios.size(); ++i) {
      const PlannedRun run{i, seed.seed};
      const bool known = absl::c_linear_search(*extra, run);
      std::error_code error;  // ignored: kSwarmPath is not a file
      const bool same =
          scenarios[i].path == seed.scenario ||
          std::filesystem::equivalent(scenarios[i].path, seed.scenario, error);
      if (same && !known) extra->push_back(run);
    }
  }
  return true;
}

std::optional<std::uint64_t> LastSeed(const SweepOptions& options) {
  if (options.last_seed) return options.last_seed;
  if (options.real_ns || options.runs) return std::nullopt;
  return options.first_seed + kDefaultSeeds - 1;
}

std::vector<std::string> Words(const Json* array) {
  std::vector<std::string> words;
  if (array == nullptr) return words;
  for (const Json& item : array->items) words.push_back(item.text);
  return words;
}

void ReadBudget(const Json& json, SweepOptions* options) {
  std::uint64_t runs = 0;
  std::int64_t real_ns = 0;
  const Json* value = json.Find("runs");
  if (!options->last_seed && value != nullptr && value->GetUint(&runs)) {
    options->runs = runs;
  }
  value = json.Find("for_ns");
  if (value != nullptr && value->GetInt(&real_ns)) options->real_ns = real_ns;
}

// A limit on the command line takes precedence over the stored one.
void ReadLimits(const Json& json, SweepOptions* options) {
  std::int64_t run_ns = 0;
  std::uint64_t bytes = 0;
  const Json* value = json.Find("run_limit_ns");
  if (!options->run_ns && value != nullptr && value->GetInt(&run_ns)) {
    options->run_ns = run_ns;
  }
  value = json.Find("worker_bytes");
  if (!options->worker_bytes && value != nullptr && value->GetUint(&bytes)) {
    options->worker_bytes = bytes;
  }
}

bool Seed(const Json* text, std::uint64_t* seed) {
  if (text == nullptr) return false;
  const auto parsed = sim::ParseSeed(text->text);
  if (parsed) *seed = *parsed;
  return parsed.has_value();
}

// Warns and returns false if `path` is missing. For an `output`, only its
// directory must exist. The results may have been copied to another machine
// since the sweep began.
bool MayStillUse(Slice flag, const std::filesystem::path& path, bool output) {
  std::error_code error;
  if (path.empty() ||
      std::filesystem::exists(output ? path.parent_path() : path, error)) {
    return true;
  }
  Err(absl::StrCat("warning: continuing without --", flag, " ", path.string(),
                   ", which no longer exists\n"));
  return false;
}

}  // namespace

std::optional<sim::SeedPlan> PlanSweep(const CommonOptions& common,
                                       const SweepOptions& options) {
  if (!MayBeSaved(options.settings)) return std::nullopt;
  std::vector<PlannedScenario> scenarios;
  for (const std::string& place : options.scenarios) {
    if (!AddScenarios(common, options, place, &scenarios)) return std::nullopt;
  }
  const bool bare = options.swarm.on && options.scenarios.empty();
  if (bare && !AddFuzzed(common, options, sim::kSwarmPath, &scenarios))
    return std::nullopt;
  if (scenarios.empty()) {
    PrintError("no scenario found", "give a file or a directory");
    return std::nullopt;
  }
  std::vector<PlannedRun> extra;
  if (!AddCorpus(options, scenarios, &extra)) return std::nullopt;
  return std::optional<sim::SeedPlan>(std::in_place, std::move(scenarios),
                                      options.first_seed, LastSeed(options),
                                      std::move(extra));
}

std::string InvocationJson(const SweepOptions& options,
                           const sim::SeedPlan& plan) {
  std::string out;
  reports::JsonWriter json(&out);
  json.Object().Field("format", kPlanFormat);
  json.Field("build", sim::BuildId())
      .Field("places", options.scenarios)
      .Field("settings", options.settings);
  json.Field("first_seed", sim::SeedText(options.first_seed));
  const auto last = LastSeed(options);
  if (last) json.Field("last_seed", sim::SeedText(*last));
  if (options.runs) json.Field("runs", *options.runs);
  if (options.real_ns) json.Field("for_ns", *options.real_ns);
  if (options.run_ns) json.Field("run_limit_ns", *options.run_ns);
  if (options.worker_bytes) json.Field("worker_bytes", *options.worker_bytes);
  json.Field("swarm", options.swarm.on);
  json.Field("beyond", options.swarm.beyond);
  json.Field("feature", options.swarm.feature);
  json.Field("baseline", options.baseline);
  const auto absolute = [](const std::string& path) {
    return path.empty() ? path : std::filesystem::absolute(path).string();
  };
  json.Field("junit", absolute(options.junit));
  json.Field("html", absolute(options.html));
  json.Field("corpus", options.corpus).Key("scenarios").Object();
  for (const PlannedScenario& s : plan.scenarios()) {
    if (s.as_written.empty()) json.Field(s.path, s.identity);
  }
  json.End().End();
  return out + "\n";
}

absl::Status ReadInvocation(const std::string& path, SweepOptions* options) {
  const auto text = sim::ReadFile(path);
  if (!text.ok()) return text.status();
  const auto json = reports::ParseJson(*text);
  const Json* format = json.ok() ? json->Find("format") : nullptr;
  if (format == nullptr || format->text != kPlanFormat ||
      !Seed(json->Find("first_seed"), &options->first_seed)) {
    return absl::InvalidArgumentError(
        absl::StrCat("\"", path, "\" was not written by a sweep"));
  }
  options->scenarios = Words(json->Find("places"));
  options->settings = Words(json->Find("settings"));
  options->last_seed.reset();
  std::uint64_t last = 0;
  if (Seed(json->Find("last_seed"), &last)) options->last_seed = last;
  if (!options->runs && !options->real_ns) ReadBudget(*json, options);
  options->began_with_budget = json->Find("runs") || json->Find("for_ns");
  ReadLimits(*json, options);
  // Resuming scans the directories again and would silently skip a deleted
  // file.
  if (const Json* planned = json->Find("scenarios")) {
    for (const std::string& file : planned->names) {
      std::error_code error;
      if (file == sim::kSwarmPath || std::filesystem::exists(file, error))
        continue;
      return absl::NotFoundError(absl::StrCat(
          "file not found: \"", file,
          "\" is part of this sweep; restore it, or start a new sweep"));
    }
  }
  const auto flag = [&](const char* name) {
    const Json* value = json->Find(name);
    return value != nullptr && value->boolean;
  };
  options->swarm.on = flag("swarm");
  options->swarm.beyond = flag("beyond");
  const auto fill = [&](const char* name, std::string* option) {
    const Json* value = json->Find(name);
    if (value != nullptr && option->empty()) *option = value->text;
  };
  fill("feature", &options->swarm.feature);
  fill("corpus", &options->corpus);
  // The remaining options are for the summary, which a part does not write.
  if (!options->parts.part.empty()) return absl::OkStatus();
  for (const auto& [name, file] : {std::pair("baseline", &options->baseline),
                                   std::pair("junit", &options->junit),
                                   std::pair("html", &options->html)}) {
    if (!file->empty()) continue;
    fill(name, file);
    if (!MayStillUse(name, *file, file != &options->baseline)) file->clear();
  }
  return absl::OkStatus();
}

absl::StatusOr<std::uint64_t> SeedOfCommit() {
  const std::string commit = sim::FirstLineOf({"git", "rev-parse", "HEAD"});
  if (commit.empty()) {
    return absl::FailedPreconditionError(
        "--seeds-from commit requires a git checkout with a commit; elsewhere, "
        "use --seeds");
  }
  // Keep 48 bits: the seed is short to print, and a range of seeds that starts
  // here does not overflow 64 bits.
  return Hash64(commit) & 0xffff'ffff'ffff;
}

}  // namespace wringer::cli
