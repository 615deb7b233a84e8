#include "sim/campaign/sweep/kept_failures.h"

#include <filesystem>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "engine/base/status_macros.h"
#include "engine/settings/codecs.h"
#include "sim/campaign/known_failures.h"
#include "sim/campaign/sweep/seed_scenario.h"
#include "sim/explain/finding.h"
#include "sim/explain/report/print_run.h"
#include "sim/explain/report/program.h"
#include "sim/harness/system/host_system.h"
#include "sim/scenario/file/scenario_directory.h"
#include "sim/triage/capsule.h"
#include "sim/triage/files.h"
#include "sim/triage/signature.h"

namespace wringer::sim {
namespace {

namespace fs = std::filesystem;

// The request's failure as a capsule, which has a signature and a summary.
// `match` gets the signatures of all of its violations.
absl::StatusOr<Scenario> CapsuleToKeep(const KeepRequest& request,
                                       std::vector<Signature>* match) {
  const Scenario& scenario = request.scenario;
  const bool is_saved = scenario.capsule && scenario.capsule->signature;
  if (is_saved) *match = {ExactPattern(*scenario.capsule->signature)};
  // The bug of a regression may be fixed already. One that kills a worker would
  // kill this process too.
  if (is_saved &&
      (!request.mark_as_known || match->front().rule.starts_with("engine/")))
    return scenario;
  WR_ASSIGN_OR_RETURN(const FinishedRun run, RunOnce(scenario, *scenario.seed));
  if (run.verdict.failing_violation() == nullptr) {
    return absl::FailedPreconditionError(
        absl::StrCat("there is nothing to keep: seed ",
                     SeedText(*scenario.seed), " of ", request.path,
                     " has no violation as written; to keep a failure that "
                     "`fuzz` has found, give its name"));
  }
  if (!is_saved) *match = {ExactPattern(*SignatureOf(run.verdict))};
  std::vector<Verdict> verdicts = {run.verdict};
  const ParseResult original = LoadScenarioFile(
      (fs::path(request.path).parent_path() / kOriginalFile).string(), {});
  if (is_saved && original.ok() && original.scenario->seed) {
    WR_ASSIGN_OR_RETURN(FinishedRun found,
                        RunOnce(*original.scenario, *original.scenario->seed));
    verdicts.push_back(std::move(found.verdict));
  }
  for (const Verdict& verdict : verdicts) {
    for (const Violation& violation : verdict.violations) {
      const auto matches = [&](const Signature& pattern) {
        return Matches(pattern, violation);
      };
      if (!violation.waived && absl::c_none_of(*match, matches))
        match->push_back(ExactPattern(SignatureOf(violation)));
    }
  }
  if (is_saved) return scenario;
  CapsuleSpec about = OriginOfRun(scenario, {.settings = request.settings});
  about.summary =
      BriefReportOf({run.scenario, run.result, run.verdict, request.path, ""})
          .headline;
  about.scenarios = ScenariosOf(request.path, scenario);
  return MakeCapsule(run.judged(), std::move(about));
}

std::string KnownTableToml(const CapsuleSpec& saved,
                           const std::vector<Signature>& match) {
  std::string text =
      "# The first row of known.match is the known failure. The others are "
      "accepted only in\n"
      "# runs that have it, too. An omitted key matches anything, and \"\" "
      "only its absence.\n"
      "# Delete these keys when the bug is fixed.\n"
      "known.reason = \"\"  # such as \"issue 123\"\n";
  if (saved.failed_runs > 0 && saved.failed_runs <= saved.runs) {
    absl::StrAppend(
        &text, "known.max_rate = ",
        *settings::ShareCodec::Write(MaxRateOf(saved.failed_runs, saved.runs)),
        "  # the highest rate that ", saved.failed_runs, " of ",
        Plural(saved.runs, "run"), " leaves plausible\n");
  }
  text += "known.match = [\n";
  for (const Signature& signature : match)
    absl::StrAppend(&text, "  ", SignatureText(signature), ",\n");
  return text + "]\n\n";
}

std::string KeptFailureToml(Scenario kept, std::vector<std::string> scenarios,
                            const std::string& known) {
  const CapsuleSpec saved = *std::exchange(kept.capsule, std::nullopt);
  if (const HostSystem* host = HostSystemOf(kept)) host->RemoveHostInfo(&kept);
  kept.name = FailureName(*saved.signature);
  kept.about = saved.summary;
  kept.tags = {"regression"};
  kept.fuzz.reset();
  // A regression cannot require a violation, but it can permit one.
  if (auto expected = std::exchange(kept.expect.violation, std::nullopt))
    kept.expect.also.push_back(*expected);
  const std::uint64_t seed =
      saved.shrunk_from ? saved.shrunk_from->seed : *kept.seed;
  kept.regression = RegressionSpec{
      saved.signature->rule,
      absl::StrCat("seed ", SeedText(seed), ", ", GetBuildInfo().commit),
      "",
      std::move(scenarios),
      saved.found_by,
      saved.runs,
      saved.failed_runs};
  return absl::StrCat("# Kept by `wringer keep`. Its signature: ",
                      SignatureText(*saved.signature), "\n\n", known,
                      DumpDifferences(kept));
}

// Two scenarios in one directory may have failures with the same name.
std::string KeptPathOf(const Signature& signature,
                       const std::string& scenario_path) {
  const std::string stem =
      absl::StrCat(KeptDirectoryOf(scenario_path), "/", FailureName(signature));
  const std::string path = stem + ".toml";
  const ParseResult other = LoadScenarioFile(path, {});
  const bool is_taken =
      other.ok() && IsKept(path, *other.scenario) &&
      !KeptFailure{path, *other.scenario}.BelongsTo(scenario_path);
  return is_taken
             ? absl::StrCat(stem, "-", fs::path(scenario_path).stem().string(),
                            ".toml")
             : path;
}

// A kept failure belongs to scenarios next to its directory, so only their file
// names count. A shrunk file that was moved there lists paths.
std::vector<std::string> ScenarioNamesIn(const Scenario& kept) {
  std::vector<std::string> names;
  for (const std::string& path : kept.regression->scenarios)
    names.push_back(fs::path(path).filename().string());
  return names;
}

}  // namespace

bool KeptFailure::BelongsTo(const std::string& scenario_path) const {
  return absl::c_linear_search(ScenarioNamesIn(scenario),
                               fs::path(scenario_path).filename().string());
}

std::string KeptDirectoryOf(const std::string& scenario_path) {
  return (fs::path(scenario_path).parent_path() / kKeptDirectory)
      .lexically_normal()
      .string();
}

bool IsKept(const std::string& path, const Scenario& scenario) {
  std::error_code error;
  return scenario.regression && !scenario.regression->scenarios.empty() &&
         fs::absolute(path, error)
                 .lexically_normal()
                 .parent_path()
                 .filename() == kKeptDirectory;
}

std::vector<std::string> ScenariosOf(const std::string& path,
                                     const Scenario& scenario) {
  if (scenario.capsule && !scenario.capsule->scenarios.empty())
    return scenario.capsule->scenarios;
  if (!scenario.regression || scenario.regression->scenarios.empty())
    return {path};
  if (!IsKept(path, scenario)) return scenario.regression->scenarios;
  std::vector<std::string> paths;
  for (const std::string& name : ScenarioNamesIn(scenario)) {
    paths.push_back((fs::path(path).parent_path() / ".." / name)
                        .lexically_normal()
                        .string());
  }
  return paths;
}

std::vector<KeptFailure> LoadKeptFailures(
    const std::string& directory,
    std::vector<settings::Diagnostic>* diagnostics) {
  std::vector<KeptFailure> all;
  for (const ScenarioEntry& entry :
       ListScenarios(directory).value_or(std::vector<ScenarioEntry>())) {
    ParseResult loaded = LoadScenarioFile(entry.path, {});
    absl::c_move(loaded.diagnostics, std::back_inserter(*diagnostics));
    if (!loaded.ok() || !IsKept(entry.path, *loaded.scenario)) continue;
    for (const std::string& name : ScenarioNamesIn(*loaded.scenario)) {
      std::error_code error;
      if (name == kSwarmPath ||
          fs::exists(fs::path(directory).parent_path() / name, error))
        continue;
      diagnostics->push_back(loaded.scenario->source.ErrorAt(
          "regression.scenarios",
          absl::StrCat("there is no \"", name, "\" next to ", directory, "/"),
          "write the scenario's new name, or delete this file"));
    }
    all.push_back({entry.path, *std::move(loaded.scenario)});
  }
  return all;
}

absl::StatusOr<std::vector<std::string>> KeepFailure(
    const KeepRequest& request) {
  std::vector<Signature> match;
  WR_ASSIGN_OR_RETURN(const Scenario capsule, CapsuleToKeep(request, &match));
  const CapsuleSpec& saved = *capsule.capsule;
  if (saved.signature->rule == kViolationNotSeen)
    return absl::FailedPreconditionError(
        "a violation can be kept, not its absence");
  // The names of the scenarios, by the file that is kept for them.
  std::map<std::string, std::vector<std::string>> files;
  for (const std::string& path : saved.scenarios) {
    const std::string own = KeptPathOf(*saved.signature, path);
    std::error_code error;
    if (request.output.empty() && path != kSwarmPath &&
        !fs::exists(path, error)) {
      return absl::FailedPreconditionError(
          absl::StrCat("its scenario \"", path,
                       "\" is not here; run `keep` in the directory in which "
                       "the failure was found, or choose a file in the "
                       "scenario's `kept` directory with -o"));
    }
    // The capsule may come from anybody, together with its scenario.
    for (const std::string& part : {KeptDirectoryOf(path), own}) {
      if (!request.output.empty() || !fs::is_symlink(part, error)) continue;
      return absl::FailedPreconditionError(absl::StrCat(
          "\"", part, "\" is a symbolic link; choose a file with -o"));
    }
    files[request.output.empty() ? own : request.output].push_back(
        fs::path(path).filename().string());
  }
  for (const auto& [file, names] : files) {
    std::error_code error;
    if (fs::exists(file, error))
      return absl::AlreadyExistsError(
          absl::StrCat("\"", file, "\" exists; edit it, or delete it first"));
  }
  std::vector<std::string> written;
  for (const auto& [file, names] : files) {
    if (fs::path(file).has_parent_path())
      WR_RETURN_IF_ERROR(
          CreateDirectories(fs::path(file).parent_path().string()));
    WR_RETURN_IF_ERROR(WriteFile(
        file, KeptFailureToml(
                  capsule, names,
                  request.mark_as_known ? KnownTableToml(saved, match) : "")));
    written.push_back(file);
  }
  if (written.empty())
    return absl::FailedPreconditionError(
        "the capsule names no scenario; keep the failure of a new run");
  return written;
}

}  // namespace wringer::sim
