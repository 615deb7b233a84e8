// wringer replay: repeats a failure and explains it, or opens it in a debugger.
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "engine/base/counted.h"
#include "reports/history/utf8.h"
#include "sim/cli/commands.h"
#include "sim/cli/failure_reference.h"
#include "sim/cli/load.h"
#include "sim/cli/reproduce/stop_point.h"
#include "sim/cli/run/guest_debugging.h"
#include "sim/cli/run/run_steps.h"
#include "sim/cli/start/embedded_files.h"
#include "sim/cli/swarm_flags.h"
#include "sim/cli/terminal.h"
#include "sim/explain/divergence_report.h"
#include "sim/explain/report/print_run.h"
#include "sim/harness/run.h"
#include "sim/harness/system/host_system.h"
#include "sim/triage/capsule.h"
#include "sim/triage/signature.h"
#include "sim/triage/worker_pool.h"
#include "sim/verdict/judge.h"

namespace wringer::cli {
namespace {

constexpr Nanos kStopBeforeViolation = 200 * kMillisecond;

// By default the debugger stops a little before the violation.
std::string DefaultStop(const sim::Scenario& scenario) {
  if (!scenario.capsule || scenario.capsule->at == 0) return "1";
  return absl::StrCat(
      std::max<Nanos>(1, scenario.capsule->at - kStopBeforeViolation), "ns");
}

// Replaces this process by gdb, which runs this program. Returns only if gdb
// could not be started.
int StartDebugger(const sim::Scenario& scenario, const RunOptionsCli& options,
                  std::uint64_t seed) {
  const std::string stop =
      options.stop_at.empty() ? DefaultStop(scenario) : options.stop_at;

  // The environment carries the script, so that no file is left behind.
  ::setenv("WRINGER_GDB", std::string(EmbeddedGdbScript()[0].text).c_str(), 1);
  std::vector<std::string> words = {
      "gdb",       "-q",
      "-ex",       "python import os; exec(os.environ['WRINGER_GDB'])",
      "--args",    sim::ExecutablePath().string(),
      "replay",    options.scenario,
      "--seed",    sim::SeedText(seed),
      "--stop-at", stop,
      "--color",   "never"};
  sim::AppendSetFlags(options.settings, &words);
  if (!options.use_expectations) words.push_back("--no-expect");
  std::vector<char*> args;
  for (std::string& word : words) args.push_back(word.data());
  args.push_back(nullptr);
  ::execvp("gdb", args.data());
  return PrintError("cannot start gdb",
                    "apt-get install gdb, or replay with "
                    "--log all --trace-window FROM..TO");
}

// A capsule from a different build gives only a warning, because the digest
// decides whether the run is the same.
void WarnIfBuildDiffers(const sim::CapsuleSpec& capsule) {
  if (capsule.build == sim::BuildLine()) return;
  PrintStderr(absl::StrCat("warning: the capsule is from ", capsule.build,
                           ", this is ", sim::BuildLine(), "\n"));
}

// Returns true if the capsule's run has used other files or another machine.
bool WarnIfHostDiffers(const sim::Scenario& capsule) {
  const sim::HostSystem* const host = sim::HostSystemOf(capsule);
  if (host == nullptr) return false;
  const std::vector<std::string> changes = host->HostChanges(capsule);
  for (const std::string& change : changes) {
    PrintStderr(absl::StrCat("warning: ", change, "\n"));
  }
  return !changes.empty();
}

// A capsule may come from anybody, and chooses what its programs can see.
void ListExposedPaths(const sim::Scenario& scenario) {
  const sim::HostSystem* const host = sim::HostSystemOf(scenario);
  if (host == nullptr) return;
  std::string paths;
  for (const std::string& path : host->ExposedPaths(scenario)) {
    absl::StrAppend(&paths, " ", ShellQuoted(reports::PrintableText(path)));
  }
  if (paths.empty()) return;
  PrintStderr(absl::StrCat(
      "note: the programs can read these host paths:", paths, "\n"));
}

// Returns kHeld if the run is the same as the capsule's run. Otherwise prints
// where the two begin to differ, and returns an error code unless `force` is
// set.
int CompareWithCapsule(const CommonOptions& common, const sim::FinishedRun& run,
                       bool force, bool other_host) {
  const absl::StatusOr<std::string> difference =
      sim::DifferenceFromCapsule(run, other_host);
  if (!difference.ok()) {
    return PrintError(
        difference.status().message(),
        "use the original capsule, because this one was changed by hand");
  }
  // With --json, stdout is reserved for the document.
  const auto say = common.json ? PrintStderr : PrintStdout;
  if (difference->empty()) {
    if (common.verbose > 0) say("  the run matches its capsule\n");
    return sim::kHeld;
  }
  if (force) {
    say("  the run differs from the saved one\n");
    if (common.verbose > 0) say(*difference);
    return sim::kHeld;
  }
  say(absl::StrCat(
      "FAIL   the run does not match the capsule\n", *difference,
      "  if you have changed the code, use `verify` to test the fix, "
      "or add --force\n"));
  return sim::kNotDeterministic;
}

// Prints an error and returns false if the file seems to be a truncated
// capsule: faults or operations are missing, or the last table, [capsule], is
// missing and --seed was not given. --force skips the check.
bool CheckNotTruncated(const sim::Scenario& scenario,
                       const RunOptionsCli& options) {
  if (options.force) return true;
  if (scenario.capsule) {
    const absl::Status whole = sim::CheckCapsuleIsComplete(scenario);
    if (whole.ok()) return true;
    PrintError(whole.message(),
               "use the original file, or `run` for an edited one");
    return false;
  }
  const std::filesystem::path name =
      std::filesystem::path(options.scenario).filename();
  if (options.seed || (name != sim::kCapsuleFile && name != sim::kOriginalFile))
    return true;
  PrintError(absl::StrCat("\"", options.scenario,
                          "\" has no [capsule]: it is incomplete or not a "
                          "capsule"),
             "use the original file, or `run` for an edited one");
  return false;
}

// The directory of the saved report, if this run is the one that it describes.
std::string DirectoryOfReport(const std::string& path) {
  const std::filesystem::path file(path);
  std::error_code error;
  const bool has_report =
      file.filename() == sim::kCapsuleFile &&
      std::filesystem::exists(file.parent_path() / "report.html", error);
  return !has_report              ? ""
         : file.has_parent_path() ? file.parent_path().string()
                                  : ".";
}

}  // namespace

int ReplayScenario(const CommonOptions& common, const RunOptionsCli& options) {
  auto scenario = LoadOrPrintError(common, options.scenario, options.settings);
  if (!scenario) return sim::kUsage;
  if (!options.use_expectations) IgnoreExpectations(&*scenario);
  const std::uint64_t seed = ChooseSeed(options.seed, *scenario);
  if (options.compare_two_runs) {
    ListExposedPaths(*scenario);
    return CompareTwoRuns(common, options.scenario, *scenario, seed);
  }
  // With other settings or another seed the run is expected to differ.
  const bool checked = scenario->capsule &&
                       !scenario->capsule->digest.empty() &&
                       options.settings.empty() && scenario->seed == seed;
  // With programs as nodes, the debugger is for them and not for the simulator.
  const bool has_guests = sim::HostSystemOf(*scenario) != nullptr;
  auto run = PrepareRun(common, "replay", options, *scenario, seed);
  bool debugger_failed = false;
  if (!run ||
      !AddGuestDebugging(common, options, *scenario, &*run, &debugger_failed)) {
    return sim::kUsage;
  }
  if (options.gdb && !has_guests)
    return StartDebugger(*scenario, options, seed);
  std::optional<StopPoint> stop;
  if (!options.stop_at.empty() && !has_guests) {
    const std::optional<StopAt> at = ParseStopAt(options.stop_at);
    if (!at) return sim::kUsage;
    run->run_observers.push_back(&stop.emplace(*at, *scenario));
  }
  if (!CheckNotTruncated(*scenario, options)) return sim::kUsage;
  PrintRunHeader(common, options.scenario, *scenario, seed);
  ListExposedPaths(*scenario);
  if (checked) WarnIfBuildDiffers(*scenario->capsule);
  const bool other_host = checked && WarnIfHostDiffers(*scenario);
  const bool debugs = StopsForDebugging(options);
  const std::optional<sim::FinishedRun> finished = RunWithProgress(
      common, *scenario, *run,
      debugs ? sim::WallLimit::kNone : sim::WallLimit::kOfScenario);
  if (!finished || debugger_failed) return sim::kUsage;
  if (has_guests && !options.stop_at.empty() &&
      finished->result.end_reason != sim::RunEnd::kStopped) {
    PrintWarning("the run ended before --stop-at " + options.stop_at);
  }
  if (checked) {
    const int code =
        CompareWithCapsule(common, *finished, options.force, other_host);
    if (code != sim::kHeld) return code;
  }
  const bool is_saved_run = checked && options.use_expectations &&
                            finished->ran_to_end() &&
                            absl::StrFormat("%016x", finished->result.digest) ==
                                scenario->capsule->digest;
  if (is_saved_run &&
      !finished->verdict.HasViolation(scenario->capsule->violation) &&
      scenario->capsule->violation != sim::kViolationNotSeen) {
    PrintWarning(absl::StrCat("the same run no longer shows ",
                              scenario->capsule->violation));
  }
  // A trace is read for one run, so experiments would only make the user wait.
  return PrintAndSaveRun(
      common, options, *finished,
      {.scenario_path = options.scenario,
       .replay_command = run->replay_line,
       .find_causes = !debugs && !run->trace_sink,
       .saved_directory =
           is_saved_run ? DirectoryOfReport(options.scenario) : ""});
}

}  // namespace wringer::cli
