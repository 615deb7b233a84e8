// Simulation::FirstFailure: the sweep of `fuzz`, stopped at its first failure.
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "sim/campaign/report/sweep_report.h"
#include "sim/campaign/sweep/sweep.h"
#include "sim/campaign/sweep/sweep_plan.h"
#include "sim/explain/report/program.h"
#include "sim/systems/library/simulated.h"
#include "sim/systems/library/wringer.h"
#include "sim/triage/files.h"

namespace wringer {

// Parts of GoogleTest. They are null if the program does not link it.
[[gnu::weak]] extern bool gtest_throws_on_failure __asm__(
    "_ZN7testing28FLAGS_gtest_throw_on_failureE");
[[gnu::weak]] bool GtestHasFatalFailure() __asm__(
    "_ZN7testing4Test15HasFatalFailureEv");
[[gnu::weak]] bool GtestHasNonfatalFailure() __asm__(
    "_ZN7testing4Test18HasNonfatalFailureEv");

namespace {

// Returns InvalidArgument if the variable is set to anything but a number.
absl::StatusOr<std::optional<std::uint64_t>> NumberInEnvironment(
    const char* name) {
  const char* const text = std::getenv(name);
  if (text == nullptr || *text == '\0') return std::optional<std::uint64_t>();
  if (const auto number = sim::ParseSeed(text)) return number;
  return absl::InvalidArgumentError(
      absl::StrCat(name, " must be a number, not \"", text, "\""));
}

absl::StatusOr<std::string> MakeUnitTestDirectory() {
  const char* const chosen = std::getenv("WRINGER_OUT");
  std::error_code error;
  const std::filesystem::path parent =
      chosen != nullptr && *chosen != '\0'
          ? std::filesystem::absolute(chosen, error)
          : std::filesystem::temp_directory_path(error);
  std::filesystem::create_directories(parent, error);
  std::string path = (parent / "wringer-test-XXXXXX").string();
  if (::mkdtemp(path.data()) != nullptr) return path;
  return absl::UnavailableError(
      absl::StrCat("cannot create a directory in \"", parent.string(),
                   "\"; set WRINGER_OUT to a writable directory"));
}

// Returns "" if the sweep passes. With `is_one_seed`, the user repeats a seed.
absl::StatusOr<std::string> SweepUntilFailure(const sim::SweepOptions& options,
                                              const std::string& directory,
                                              bool is_one_seed) {
  std::vector<settings::Diagnostic> diagnostics;
  settings::InputError error;
  const std::optional<sim::SeedPlan> plan =
      sim::PlanSweep(options, &diagnostics, &error);
  if (!plan) {
    return absl::InvalidArgumentError(
        absl::StrCat(settings::Render(diagnostics), error.message));
  }
  WR_ASSIGN_OR_RETURN(const sim::ResultsDir results,
                      sim::ResultsDir::Create(directory, "sweep"));
  sim::Sweep sweep(&options, &*plan, &results, std::nullopt);
  std::optional<sim::RunRecord> failed;
  const std::int64_t began = sim::HostNanos();
  WR_RETURN_IF_ERROR(sweep.campaign().Run(
      [&](const sim::RunRecord& record, bool) {
        sweep.OnRecord(record);
        if (record.verdict == sim::RunVerdict::kFailed) failed = record;
      },
      [&failed] { return !failed; }));
  WR_ASSIGN_OR_RETURN(
      sim::SweepOutcome outcome,
      sweep.Conclude(
          {.real_ns = sim::HostNanos() - began,
           .reference =
               [](const std::string&, const std::string& finding) {
                 return ShellQuoted(finding);
               },
           .tick = [](const std::string&, std::uint64_t) { return true; }}));
  // The seeds that did not run might have reached these.
  if (failed || is_one_seed) outcome.marks_missed.clear();
  if (failed) outcome.missed_steps.clear();
  if (outcome.exit_code() == sim::kHeld) {
    // The caller may check what the nodes have written to captured variables,
    // or have assertions that only count their failures.
    sweep.RepeatInThisProcess();
    return "";
  }
  // A unit test has no command line.
  outcome.replay_command_of = [](const sim::RunKey& run) {
    return absl::StrCat("WRINGER_SEED=", run.first);
  };
  std::string headline;
  if (failed) {
    headline = absl::StrCat(
        plan->Find(failed->scenario)->unfuzzed_path.empty() ? ""
                                                            : "as written, ",
        "seed ", failed->seed, ": ", failed->signature.rule, "\n");
    for (sim::SweepFailure& failure : outcome.failures) {
      failure.replay_command = absl::StrCat("WRINGER_SEED=", failed->seed);
      failure.keep_command.clear();
    }
  }
  return headline + sim::SweepText(outcome, {}, /*verbose=*/false);
}

absl::StatusOr<std::string> FirstFailureOfParts(Simulation::Parts parts,
                                                bool fuzzes,
                                                std::uint64_t seeds,
                                                Slice scenario) {
  if (parts.servers == 0) return "call Servers() first";
  WR_ASSIGN_OR_RETURN(const auto only, NumberInEnvironment("WRINGER_SEED"));
  if (seeds == 0 && !only) return "nothing was tested: no seed was run";
  sim::SweepOptions options;
  options.swarm.enabled = fuzzes;
  options.first_seed = only.value_or(1);
  options.last_seed = only.value_or(seeds);
  options.workers = 1;  // so the first failure is always the same
  options.settings = {"format=1", "name=test"};
  WR_ASSIGN_OR_RETURN(options.reruns, NumberInEnvironment("WRINGER_RERUNS"));

  // GoogleTest would record a failed EXPECT_* only in the worker process. As an
  // exception, it fails the run.
  const bool has_gtest = &gtest_throws_on_failure != nullptr;
  const bool threw = has_gtest && std::exchange(gtest_throws_on_failure, true);
  const absl::Cleanup restore = [has_gtest, threw] {
    if (has_gtest) gtest_throws_on_failure = threw;
  };
  if (has_gtest) {
    parts.test_has_failed = [] {
      return GtestHasFatalFailure() || GtestHasNonfatalFailure();
    };
  }
  const sim::LibrarySystem system(&parts);
  const sim::SystemRegistration known(&system,
                                      sim::SystemRegistration::kDefault);

  WR_ASSIGN_OR_RETURN(const std::string directory, MakeUnitTestDirectory());
  options.scenarios = {directory + "/scenario.toml"};
  const absl::Status written = sim::WriteFile(options.scenarios[0], scenario);
  absl::StatusOr<std::string> failure =
      written.ok() ? SweepUntilFailure(options, directory, only.has_value())
                   : written;
  if (!failure.ok() || failure->empty()) {
    std::error_code ignored;
    std::filesystem::remove_all(directory, ignored);
  }
  return failure;
}

std::string TextOrErrorMessage(absl::StatusOr<std::string> text) {
  return text.ok() ? *std::move(text) : std::string(text.status().message());
}

}  // namespace

std::string Simulation::FirstFailure(std::uint64_t seeds,
                                     Slice scenario) const {
  return TextOrErrorMessage(
      FirstFailureOfParts(parts_, /*fuzzes=*/true, seeds, scenario));
}

std::string Simulation::FirstFailureAsWritten(std::uint64_t seeds,
                                              Slice scenario) const {
  return TextOrErrorMessage(
      FirstFailureOfParts(parts_, /*fuzzes=*/false, seeds, scenario));
}

}  // namespace wringer
