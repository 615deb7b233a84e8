#include "sim/campaign/sweep/sweep_plan.h"

#include <filesystem>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/hash.h"
#include "engine/base/status_macros.h"
#include "reports/history/json_reader.h"
#include "reports/history/json_writer.h"
#include "sim/campaign/reached_sites.h"
#include "sim/campaign/run_record.h"
#include "sim/campaign/sweep/build_id.h"
#include "sim/campaign/sweep/generated_run.h"
#include "sim/campaign/sweep/host.h"
#include "sim/campaign/sweep/kept_failures.h"
#include "sim/campaign/sweep/seed_scenario.h"
#include "sim/campaign/sweep/variations.h"
#include "sim/explain/finding.h"
#include "sim/explain/report/program.h"
#include "sim/scenario/file/scenario_directory.h"
#include "sim/scenario/file/scenario_file.h"
#include "sim/triage/files.h"
#include "sim/triage/signature.h"

namespace wringer::sim {
namespace {

using reports::Json;

constexpr char kPlanFormat[] = "wringer-sweep-invocation-1";
constexpr std::uint64_t kDefaultSeeds = 100;

// Fuzzing also depends on its flags, and on which keys --set has written.
std::string IdentityWithFlags(const Scenario& scenario,
                              const SweepOptions& options) {
  std::string identity = IdentityOf(scenario);
  if (!options.swarm.enabled) return identity;
  absl::StrAppend(&identity, " fuzz", SwarmFlagsText(options.swarm));
  for (const std::string& setting : options.settings) {
    absl::StrAppend(&identity, " --set ", setting);
  }
  return identity;
}

class Planner {
 public:
  Planner(const SweepOptions& options,
          std::vector<settings::Diagnostic>* diagnostics)
      : options_(options), diagnostics_(*diagnostics) {}

  // Adds a file, or the files of a directory. Returns kNotFound if it is
  // neither.
  absl::Status Add(const std::string& place) {
    std::error_code error;
    const bool is_directory = std::filesystem::is_directory(place, error);
    WR_ASSIGN_OR_RETURN(const auto entries, ListScenarios(place));
    for (const ScenarioEntry& entry : entries) {
      // The results of earlier sweeps may be below this directory.
      const std::filesystem::path file(entry.path);
      if (is_directory &&
          (file.filename() == kCapsuleFile ||
           file.filename() == kOriginalFile) &&
          !std::filesystem::equivalent(file.parent_path(), place, error))
        continue;
      const auto known =
          std::ranges::find(scenarios_, entry.path, &PlannedScenario::path);
      if (known == scenarios_.end()) {
        AddFile(entry, is_directory);
      } else if (!is_directory) {
        known->pinned_seed.reset();  // a named file runs with all seeds
      }
    }
    return absl::OkStatus();
  }

  void AddFuzzed(const std::string& path) {
    const std::optional<Scenario> base =
        Take(LoadSwarm(path, options_.settings));
    if (!base || !Take(UnprobedScenarioOfSeed(options_.swarm, *base,
                                              options_.first_seed)))
      return;
    if (NeedsRunAsWritten(*base)) {
      scenarios_.push_back(
          {.path = path + " (as written)",
           .scenario = *base,
           .identity = IdentityOf(*base),
           .pinned_seed =
               HasLimitsToJudge(*base)
                   ? std::nullopt
                   : std::optional(base->seed.value_or(options_.first_seed)),
           .unfuzzed_path = path});
    }
    scenarios_.push_back({.path = path,
                          .scenario = *base,
                          .identity = IdentityWithFlags(*base, options_),
                          .pinned_seed = {},
                          .has_probes = HasProbes(*base)});
  }

  // Puts the kept failures of all scenarios before them.
  std::vector<PlannedScenario> Finish() {
    std::map<std::string, std::vector<KeptFailure>> directories;
    for (PlannedScenario& planned : scenarios_) {
      const std::string directory = KeptDirectoryOf(planned.file());
      if (!directories.contains(directory))
        directories[directory] = LoadKeptFailures(directory, &diagnostics_);
      for (const KeptFailure& kept : directories[directory]) {
        if (kept.BelongsTo(planned.file())) Link(kept, &planned);
      }
    }
    std::vector<PlannedScenario> all;
    for (auto& [path, kept] : kept_) {
      std::erase_if(scenarios_, [&file = path](const PlannedScenario& one) {
        return one.path == file;
      });
      // Its own run may show the other known failures of its scenarios, too.
      for (const PlannedScenario& owner : scenarios_) {
        if (!absl::c_linear_search(kept.parent_scenarios, owner.path)) continue;
        for (const KnownFailure& known : owner.known) AddKnown(known, &kept);
      }
      all.push_back(std::move(kept));
    }
    absl::c_move(scenarios_, std::back_inserter(all));
    return all;
  }

 private:
  std::optional<Scenario> Take(ParseResult parsed) {
    absl::c_move(parsed.diagnostics, std::back_inserter(diagnostics_));
    return std::move(parsed.scenario);
  }

  void AddFile(const ScenarioEntry& entry, bool of_directory) {
    if (of_directory && entry.regression) {
      const ParseResult loaded = LoadScenarioFile(entry.path, {});
      if (loaded.ok() && IsKept(entry.path, *loaded.scenario)) {
        Planned({entry.path, *loaded.scenario}).parent_scenarios =
            ScenariosOf(entry.path, *loaded.scenario);
        return;
      }
    }
    if (options_.swarm.enabled) return AddFuzzed(entry.path);
    const std::optional<Scenario> scenario =
        Take(LoadScenarioFile(entry.path, options_.settings));
    if (!scenario) return;
    scenarios_.push_back({entry.path, *scenario,
                          IdentityWithFlags(*scenario, options_),
                          of_directory ? scenario->seed : std::nullopt});
    if (scenario->known)
      AddKnown({entry.path, *scenario->known}, &scenarios_.back());
  }

  // The records say which runs are known, so the patterns are part of the
  // identity.
  static void AddKnown(const KnownFailure& known, PlannedScenario* planned) {
    if (std::ranges::count(planned->known, known.path, &KnownFailure::path) > 0)
      return;
    planned->known.push_back(known);
    for (const Signature& pattern : known.spec.match)
      absl::StrAppend(&planned->identity, " ", FingerprintOf(pattern));
  }

  PlannedScenario& Planned(const KeptFailure& kept) {
    const Scenario& scenario = kept.scenario;
    const auto [place, is_new] = kept_.try_emplace(
        kept.path, PlannedScenario{kept.path, scenario, IdentityOf(scenario),
                                   scenario.seed.value_or(1)});
    if (is_new && scenario.known)
      AddKnown({kept.path, *scenario.known}, &place->second);
    if (!scenario.known) place->second.variations = kKeptVariations;
    return place->second;
  }

  void Link(const KeptFailure& kept, PlannedScenario* owner) {
    std::vector<std::string>& owners = Planned(kept).parent_scenarios;
    if (!absl::c_linear_search(owners, owner->file()))
      owners.push_back(owner->file());
    if (kept.scenario.known) AddKnown({kept.path, *kept.scenario.known}, owner);
  }

  const SweepOptions& options_;
  std::vector<settings::Diagnostic>& diagnostics_;
  std::vector<PlannedScenario> scenarios_;
  std::map<std::string, PlannedScenario> kept_;  // by path
};

std::optional<std::uint64_t> LastSeed(const SweepOptions& options) {
  if (options.last_seed) return options.last_seed;
  if (options.time_budget_ns || options.runs) return std::nullopt;
  return options.first_seed + kDefaultSeeds - 1;
}

std::vector<std::string> StringsOf(const Json* array) {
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
  if (value != nullptr && value->GetInt(&real_ns))
    options->time_budget_ns = real_ns;
}

// A limit on the command line takes precedence over the stored one.
void ReadLimits(const Json& json, SweepOptions* options) {
  std::int64_t run_ns = 0;
  std::uint64_t bytes = 0;
  const Json* value = json.Find("run_limit_ns");
  if (!options->run_limit_ns && value != nullptr && value->GetInt(&run_ns)) {
    options->run_limit_ns = run_ns;
  }
  value = json.Find("worker_bytes");
  if (!options->worker_bytes && value != nullptr && value->GetUint(&bytes)) {
    options->worker_bytes = bytes;
  }
  std::uint64_t reruns = 0;
  value = json.Find("reruns");
  if (!options->reruns && value != nullptr && value->GetUint(&reruns))
    options->reruns = reruns;
}

bool ParseStoredSeed(const Json* text, std::uint64_t* seed) {
  if (text == nullptr) return false;
  const auto parsed = ParseSeed(text->text);
  if (parsed) *seed = *parsed;
  UseSeedNotationOf(text->text);
  return parsed.has_value();
}

}  // namespace

std::optional<SeedPlan> PlanSweep(
    const SweepOptions& options, std::vector<settings::Diagnostic>* diagnostics,
    settings::InputError* error) {
  Planner planner(options, diagnostics);
  for (const std::string& place : options.scenarios) {
    const absl::Status added = planner.Add(place);
    if (added.ok()) continue;
    *error = {std::string(added.message()), std::string(kMissingScenarioHelp)};
    return std::nullopt;
  }
  if (options.swarm.enabled && options.scenarios.empty())
    planner.AddFuzzed(kSwarmPath);
  std::vector<PlannedScenario> scenarios = planner.Finish();
  if (settings::HasErrors(*diagnostics)) return std::nullopt;
  if (scenarios.empty()) {
    *error = {"no scenario found", "give a file or a directory"};
    return std::nullopt;
  }
  return SeedPlan(std::move(scenarios), options.first_seed, LastSeed(options));
}

std::string InvocationJson(const SweepOptions& options, const SeedPlan& plan) {
  std::string out;
  reports::JsonWriter json(&out);
  json.Object().Field("format", kPlanFormat);
  json.Field("build", BuildId())
      .Field("places", options.scenarios)
      .Field("settings", options.settings);
  json.Field("first_seed", SeedText(options.first_seed));
  const auto last = LastSeed(options);
  if (last) json.Field("last_seed", SeedText(*last));
  if (options.runs) json.Field("runs", *options.runs);
  if (options.time_budget_ns) json.Field("for_ns", *options.time_budget_ns);
  if (options.run_limit_ns) json.Field("run_limit_ns", *options.run_limit_ns);
  if (options.worker_bytes) json.Field("worker_bytes", *options.worker_bytes);
  json.Field("swarm", options.swarm.enabled);
  json.Field("beyond", options.swarm.beyond_fault_tolerance);
  json.Field("feature", options.swarm.feature);
  if (options.reruns) json.Field("reruns", *options.reruns);
  const auto absolute = [](const std::string& path) {
    return path.empty() ? path : std::filesystem::absolute(path).string();
  };
  json.Field("junit", absolute(options.junit));
  json.Field("html", absolute(options.html));
  json.Key("scenarios").Object();
  for (const PlannedScenario& s : plan.scenarios()) {
    if (s.unfuzzed_path.empty()) json.Field(s.path, s.identity);
  }
  json.End().End();
  return out + "\n";
}

absl::Status ReadInvocation(const std::string& path, SweepOptions* options,
                            std::vector<std::string>* warnings) {
  const auto text = ReadFile(path);
  if (!text.ok()) return text.status();
  const auto json = reports::ParseJson(*text);
  const Json* format = json.ok() ? json->Find("format") : nullptr;
  if (format == nullptr || format->text != kPlanFormat ||
      !ParseStoredSeed(json->Find("first_seed"), &options->first_seed)) {
    return absl::InvalidArgumentError(
        absl::StrCat("\"", path, "\" was not written by a sweep"));
  }
  options->scenarios = StringsOf(json->Find("places"));
  options->settings = StringsOf(json->Find("settings"));
  options->last_seed.reset();
  std::uint64_t last = 0;
  if (ParseStoredSeed(json->Find("last_seed"), &last))
    options->last_seed = last;
  if (!options->runs && !options->time_budget_ns) ReadBudget(*json, options);
  options->began_with_budget = json->Find("runs") || json->Find("for_ns");
  ReadLimits(*json, options);
  // Resuming scans the directories again and would silently skip a deleted
  // file.
  if (const Json* planned = json->Find("scenarios")) {
    for (const std::string& file : planned->names) {
      std::error_code error;
      if (file == kSwarmPath || std::filesystem::exists(file, error)) continue;
      return absl::NotFoundError(absl::StrCat(
          "file not found: \"", file,
          "\" is part of this sweep; restore it, or start a new sweep"));
    }
  }
  const auto flag = [&](const char* name) {
    const Json* value = json->Find(name);
    return value != nullptr && value->boolean;
  };
  options->swarm.enabled = flag("swarm");
  options->swarm.beyond_fault_tolerance = flag("beyond");
  const auto fill = [&](const char* name, std::string* option) {
    const Json* value = json->Find(name);
    if (value != nullptr && option->empty()) *option = value->text;
  };
  fill("feature", &options->swarm.feature);
  // The remaining options are for the summary, which a part does not write.
  if (!options->parts.part.empty()) return absl::OkStatus();
  for (const auto& [name, file] : {std::pair("junit", &options->junit),
                                   std::pair("html", &options->html)}) {
    if (!file->empty()) continue;
    fill(name, file);
    // The results may have been copied to another machine since the sweep
    // began.
    std::error_code error;
    if (file->empty() || std::filesystem::exists(
                             std::filesystem::path(*file).parent_path(), error))
      continue;
    warnings->push_back(absl::StrCat("continuing without --", name, " ", *file,
                                     ", which no longer exists"));
    file->clear();
  }
  return absl::OkStatus();
}

absl::StatusOr<std::uint64_t> SeedOfCommit() {
  const std::string commit = FirstOutputLineOf({"git", "rev-parse", "HEAD"});
  if (commit.empty()) {
    return absl::FailedPreconditionError(
        "--seeds commit requires a git checkout with a commit; elsewhere, "
        "give a range such as --seeds 1..100");
  }
  // Keep 48 bits: the seed is short to print, and a range of seeds that starts
  // here does not overflow 64 bits.
  return Hash64(commit) & 0xffff'ffff'ffff;
}

}  // namespace wringer::sim
