#include <unistd.h>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/types/span.h"
#include "engine/base/marks.h"
#include "reports/history/json_writer.h"
#include "sim/cli/commands.h"
#include "sim/cli/terminal.h"
#include "sim/crashcheck/storage_check.h"
#include "sim/crashcheck/storage_workload.h"

namespace wringer::cli {
namespace {

using reports::Color;
using reports::Style;

// Options that apply only to a program, a scenario, or a storage engine.
constexpr Slice kProgramOnlyOptions[] = {
    "--ack", "--also",    "--html",         "--junit",     "--real",
    "--for", "--network", "--verify-limit", "--run-limit", "--score"};
constexpr Slice kScenarioOnlyOptions[] = {"--set", "--runs"};
constexpr Slice kEngineOnlyOptions[] = {"--engine",      "--ops",  "--states",
                                        "--file-system", "--case", "--mutant"};

// True if every option that was given applies. Otherwise prints an error.
bool AllOptionsApply(const CrashcheckOptions& options) {
  const bool scenario = !options.scenario.empty();
  const auto others = scenario ? absl::MakeConstSpan(kEngineOnlyOptions)
                               : absl::MakeConstSpan(kScenarioOnlyOptions);
  for (const std::string& given : options.given_options) {
    if (absl::c_linear_search(kProgramOnlyOptions, given)) {
      PrintError(absl::StrCat(given, " applies only to a program"),
                 "a program is tested with --run COMMAND --verify COMMAND");
      return false;
    }
    if (!absl::c_linear_search(others, given)) continue;
    if (given == "--mutant") {
      PrintError("--mutant does not apply to a scenario",
                 "plant a bug with --set 'mutants=[\"NAME\"]'");
    } else if (scenario) {
      PrintError(absl::StrCat(given, " does not apply to a scenario"),
                 "omit the scenario to check a storage engine alone");
    } else {
      PrintError(
          absl::StrCat(given, " does not apply to a storage engine"),
          "specify a scenario: crashcheck scenarios/smoke/three_nodes.toml");
    }
    return false;
  }
  return true;
}

// Converts the options for sim::CheckStorage. If an option is invalid, prints
// an error and returns nullopt.
std::optional<sim::StorageCheckOptions> ToStorageCheckOptions(
    const CrashcheckOptions& options) {
  sim::StorageCheckOptions check;
  if (options.operations == 0) {
    PrintError("--ops must be at least 1");
    return std::nullopt;
  }
  if (options.states == 0) {
    PrintError("--states must be at least 1");
    return std::nullopt;
  }
  check.engine = sim::TinyEngineOptions(options.engine, /*journal=*/true);
  check.file_system = options.file_system;
  check.seed = options.seed.value_or(check.seed);
  check.operations = options.operations;
  check.states_per_point = options.states;
  for (const std::string& name : options.mutants) {
    const std::optional<Mutant> mutant = FindMutant(name);
    if (!mutant) {
      PrintError(absl::StrCat("unknown mutant \"", name, "\""),
                 "`wringer mutants` lists them");
      return std::nullopt;
    }
    check.mutants.push_back(*mutant);
  }
  if (options.only_case.empty()) return check;
  const auto path = sim::ParseCrashPath(options.only_case);
  if (!path) {
    PrintError(absl::StrCat("invalid case \"", options.only_case, "\""),
               "give POINT.STATE, such as 17.5, or 17.5/3.1 for a crash during "
               "recovery");
    return std::nullopt;
  }
  check.only_case = *path;
  return check;
}

// The command that repeats a single case.
std::string ReplayCaseCommand(const CrashcheckOptions& options,
                              const sim::StorageCheckOptions& check,
                              const sim::CrashPath& path) {
  std::string line = absl::StrCat(
      ShellQuoted(sim::ProgramName()), " crashcheck --engine ", options.engine,
      " --file-system ", options.file_system, " --ops ", check.operations,
      " --states ", check.states_per_point, " --seed ",
      sim::SeedText(check.seed));
  for (const std::string& mutant : options.mutants) {
    absl::StrAppend(&line, " --mutant ", mutant);
  }
  return absl::StrCat(line, " --case ", sim::ToText(path));
}

std::string CountLine(const sim::StorageCheckResult& result) {
  return absl::StrCat(sim::Plural(result.count.crash_points, "crash point"),
                      ", ", sim::Plural(result.count.states, "distinct state"),
                      ", ", result.violation ? 1 : 0,
                      result.violation ? " violation" : " violations");
}

// Reports the crashes during recoveries, and crash points that were sampled.
std::string ScopeLines(const sim::StorageCheckOptions& check,
                       const sim::StorageCheckCount& count) {
  std::string text;
  if (count.recovery_points > 0) {
    absl::StrAppend(&text, "       ",
                    sim::Plural(count.recovery_points, "more crash point"),
                    " during recovery\n");
  }
  if (count.sampled_crash_points > 0) {
    absl::StrAppend(
        &text, "       sampled: ", sim::CountText(count.sampled_crash_points),
        " of ",
        sim::Plural(count.crash_points + count.recovery_points, "crash point"),
        " had more than ", sim::Plural(check.states_per_point, "state"),
        "; --states raises the limit\n");
  }
  return text;
}

std::string MutantNames(const std::vector<Mutant>& mutants) {
  return absl::StrJoin(mutants, ", ", [](std::string* out, Mutant mutant) {
    absl::StrAppend(out, Info(mutant).name);
  });
}

// The last line of a check that found nothing.
std::string PassText(const Style& style, const sim::StorageCheckOptions& check,
                     const sim::StorageCheckResult& result) {
  std::string text =
      absl::StrCat(CountLine(result), "\n", ScopeLines(check, result.count));
  if (result.unreached_mutants.empty()) {
    return absl::StrCat(style.Colorize(Color::kGood, "PASS"), "   ", text);
  }
  return absl::StrCat(style.Colorize(Color::kWarn, "INCONCLUSIVE"), "   ", text,
                      "       the planted bug was never executed: ",
                      MutantNames(result.unreached_mutants), "\n");
}

void AppendChangeList(Slice title, const std::vector<std::string>& pieces,
                      std::string* out) {
  absl::StrAppend(out, "    ", title, pieces.empty() ? " nothing\n" : "\n");
  for (const std::string& piece : pieces) {
    absl::StrAppend(out, "      ", piece, "\n");
  }
}

std::string ViolationText(const Style& style,
                          const sim::StorageViolation& violation) {
  std::string out =
      absl::StrCat("\n", style.Colorize(Color::kBad, violation.what), "\n\n");
  absl::StrAppend(&out, "  operations\n");
  for (std::size_t i = 0; i < violation.operations.size(); ++i) {
    absl::StrAppend(&out, "    ", i + 1, ". ", violation.operations[i], "\n");
  }
  for (std::size_t i = 0; i < violation.crashes.size(); ++i) {
    const sim::CrashDescription& crash = violation.crashes[i];
    absl::StrAppend(&out, "\n  power loss ", crash.when, " (crash point ",
                    violation.path[i].point, ")\n");
    AppendChangeList("unsynced, lost:", crash.lost, &out);
    AppendChangeList("unsynced, survived:", crash.survived, &out);
  }
  return out;
}

std::string CheckJson(const CrashcheckOptions& options,
                      const sim::StorageCheckOptions& check,
                      const sim::StorageCheckResult& result) {
  std::string out;
  reports::JsonWriter json(&out);
  json.Object().Field("format", "wringer-crashcheck-1");
  json.Field("engine", options.engine);
  json.Field("journal", check.engine.journal);
  json.Field("file_system", check.file_system);
  json.Field("seed", sim::SeedText(check.seed));
  json.Field("passed", !result.violation && result.unreached_mutants.empty());
  json.Field("crash_points", result.count.crash_points);
  json.Field("recovery_crash_points", result.count.recovery_points);
  json.Field("distinct_states", result.count.states);
  json.Field("sampled_crash_points", result.count.sampled_crash_points);
  json.Key("unreached_mutants").Array();
  for (const Mutant mutant : result.unreached_mutants)
    json.String(Info(mutant).name);
  json.End();
  json.Key("violations").Array();
  if (result.violation) {
    const sim::StorageViolation& violation = *result.violation;
    json.Object().Field("what", violation.what);
    json.Field("case", sim::ToText(violation.path));
    json.Field("operations", violation.operations);
    json.Key("power_losses").Array();
    for (const sim::CrashDescription& crash : violation.crashes) {
      json.Object().Field("when", crash.when);
      json.Field("lost", crash.lost);
      json.Field("survived", crash.survived);
      json.End();
    }
    json.End();
    json.Field("repeat", ReplayCaseCommand(options, check, violation.path));
    json.End();
  }
  json.End().End();
  return out + "\n";
}

}  // namespace

int Crashcheck(const CommonOptions& common, const CrashcheckOptions& options) {
  if (!AllOptionsApply(options)) return sim::kUsage;
  if (!options.scenario.empty()) return CrashcheckScenario(common, options);
  const auto check = ToStorageCheckOptions(options);
  if (!check) return sim::kUsage;
  StatusLine status(common);
  const auto progress = [&](const sim::StorageCheckCount& count) {
    if (!status.IsRedrawDue()) return;
    status.Show(absl::StrCat(sim::Plural(count.crash_points, "crash point"),
                             ", ",
                             sim::Plural(count.states, "distinct state")));
  };
  const auto result = sim::CheckStorage(*check, progress);
  status.Clear();
  if (!result.ok()) return PrintError(result.status().message());
  const int code = result->violation                   ? sim::kFinding
                   : result->unreached_mutants.empty() ? sim::kHeld
                                                       : sim::kInconclusive;
  if (common.json) {
    PrintStdout(CheckJson(options, *check, *result));
    return code;
  }
  const Style style = StyleFor(common, STDOUT_FILENO);
  if (!common.quiet) {
    PrintStdout(absl::StrCat(sim::BuildLine(), "   ", options.engine, ", ",
                             options.file_system, "   seed ",
                             sim::SeedText(check->seed), "\n"));
  }
  if (!result->violation) {
    if (!common.quiet) PrintStdout(PassText(style, *check, *result));
    return code;
  }
  PrintStdout(absl::StrCat(
      style.Colorize(Color::kBad, "FAIL"), "   ", CountLine(*result), "\n",
      ViolationText(style, *result->violation), "\n  to reproduce:\n    ",
      ReplayCaseCommand(options, *check, result->violation->path), "\n"));
  return code;
}

}  // namespace wringer::cli
