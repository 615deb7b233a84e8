// wringer replay: repeats a run and compares it with its capsule, or opens it
// in a debugger.
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "reports/history/utf8.h"
#include "sim/triage/capsule.h"
#include "sim/triage/worker_pool.h"
#include "sim/cli/commands.h"
#include "sim/explain/divergence_report.h"
#include "sim/cli/load.h"
#include "sim/cli/reproduce/stop_point.h"
#include "sim/cli/run/guest_debugging.h"
#include "sim/cli/run/one_run.h"
#include "sim/cli/start/embedded_files.h"
#include "sim/cli/swarm_flags.h"
#include "sim/cli/terminal.h"
#include "sim/explain/failure.h"
#include "sim/explain/report/print_run.h"
#include "sim/harness/run.h"
#include "sim/harness/system/runs_on_host.h"
#include "sim/verdict/judge.h"

namespace wringer::cli {
namespace {

constexpr Nanos kBeforeViolation = 200 * kMillisecond;

// By default the debugger stops a little before the violation.
std::string DefaultStop(const sim::Scenario& scenario) {
  if (!scenario.capsule || scenario.capsule->at == 0) return "1";
  return absl::StrCat(
      std::max<Nanos>(1, scenario.capsule->at - kBeforeViolation), "ns");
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
      "--args",    sim::OwnPath().string(),
      "replay",    options.scenario,
      "--seed",    sim::SeedText(seed),
      "--stop-at", stop,
      "--color",   "never"};
  sim::AppendSetFlags(options.settings, &words);
  if (!options.expect) words.push_back("--no-expect");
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
void WarnOfBuild(const sim::CapsuleSpec& capsule) {
  if (capsule.build == sim::BuildLine()) return;
  Err(absl::StrCat("warning: the capsule is from ", capsule.build, ", this is ",
                   sim::BuildLine(), "\n"));
}

// Returns true if the capsule's run has used other files or another machine.
bool WarnOfHost(const sim::Scenario& capsule) {
  const sim::RunsOnHost* const host = sim::HostSystemOf(capsule);
  if (host == nullptr) return false;
  const std::vector<std::string> changes = host->HostChanges(capsule);
  for (const std::string& change : changes) {
    Err(absl::StrCat("warning: ", change, "\n"));
  }
  return !changes.empty();
}

// A capsule may come from anybody, and chooses what its programs can see.
void ListExposedPaths(const sim::Scenario& scenario) {
  const sim::RunsOnHost* const host = sim::HostSystemOf(scenario);
  if (host == nullptr) return;
  std::string paths;
  for (const std::string& path : host->ExposedPaths(scenario)) {
    absl::StrAppend(&paths, " ", ShellQuoted(reports::PrintableText(path)));
  }
  if (paths.empty()) return;
  Err(absl::StrCat("note: the programs can read these host paths:", paths,
                   "\n"));
}

// Returns kHeld if the run is the same as the capsule's run. Otherwise prints
// where the two begin to differ, and returns an error code unless `force` is
// set. `say` is Out or Err, because stdout may be reserved for a JSON document.
int CompareWithCapsule(const sim::Scenario& scenario,
                       const sim::RunResult& result, bool force,
                       bool other_host, void (*say)(Slice text)) {
  const auto trail = sim::TrailOf(*scenario.capsule);
  if (!trail.ok()) {
    return PrintError(trail.status().message(),
                      "use the original capsule, because this one "
                      "was changed by hand");
  }
  const bool partial = result.end == sim::RunEnd::kStopped ||
                       result.end == sim::RunEnd::kWallLimit;
  const auto window = sim::FirstDifference(*trail, result, partial);
  if (!window) {
    const auto passed = static_cast<std::size_t>(
        absl::c_count_if(trail->marks, [&](const sim::DigestMark& m) {
          return m.event_number <= result.events;
        }));
    say(absl::StrCat("  matches the capsule: ", Counted(passed, "checkpoint"),
                     partial ? " so far" : " and the final digest", "\n"));
    return sim::kHeld;
  }
  // Repeat the run with this build, to find out whether this build is
  // nondeterministic or differs from the build of the capsule.
  sim::RunOptions options;
  options.seed = result.seed;
  const auto again = sim::Run(scenario, options);
  const auto own = again.ok()
                       ? sim::FirstDifference(TrailOf(*again), result, partial)
                       : std::nullopt;
  say("FAIL   the run does not match the capsule\n");
  // If files have changed, the first different event explains nothing.
  if (!other_host) say(CapsuleDivergenceReport(scenario, result.seed, *window));
  if (own) {
    say(absl::StrCat("  Two runs of this build differ as well:\n",
                     DivergenceReport(scenario, result.seed, *own)));
  } else if (other_host) {
    say("  The run is deterministic here, so see the warnings above for the "
        "cause.\n");
  } else if (sim::HostSystemOf(scenario) != nullptr &&
             scenario.capsule->build == sim::BuildLine()) {
    say("  Two runs here agree, and no file that the capsule lists has "
        "changed.\n  The times or modes of files may differ; a bundle keeps "
        "them.\n");
  } else {
    say(
        absl::StrCat("  Two runs of this build agree, so the capsule is from a "
                     "different build:\n"
                     "  ",
                     scenario.capsule->build, "\n"));
  }
  if (!force) {
    say("  if you have changed the code, add --force: the same faults then "
        "test "
        "the new code\n");
    return sim::kNotDeterministic;
  }
  return sim::kHeld;
}

// Prints an error and returns false if the file seems to be a truncated
// capsule: faults or operations are missing, or the last table, [capsule], is
// missing and --seed was not given. --force skips the check.
bool IsWhole(const sim::Scenario& scenario, const RunOptionsCli& options) {
  if (options.force) return true;
  if (scenario.capsule) {
    const absl::Status whole = sim::CheckWhole(scenario);
    if (whole.ok()) return true;
    PrintError(whole.message(),
               "use the original file, or `run` for an edited one");
    return false;
  }
  if (options.seed) return true;
  PrintError(absl::StrCat("\"", options.scenario,
                          "\" has no [capsule]: it is incomplete or not a "
                          "capsule"),
             "use `run`, or `replay` with --seed, for other scenarios");
  return false;
}

std::string SameVerdict(const sim::CapsuleSpec& capsule,
                        const sim::Verdict& verdict) {
  const sim::Failure failure = FailureOf(verdict);
  const bool same = failure.id == capsule.violation &&
                    failure.fingerprint == capsule.fingerprint;
  return absl::StrCat(
      same ? "  same verdict: " : "  DIFFERENT verdict; it was ",
      capsule.violation, " ", capsule.fingerprint, "\n");
}

}  // namespace

int ReplayScenario(const CommonOptions& common, const RunOptionsCli& options) {
  auto scenario = LoadOrPrintError(common, options.scenario, options.settings);
  if (!scenario) return sim::kUsage;
  if (!options.expect) scenario->expect = {};
  const std::uint64_t seed = ChooseSeed(options.seed, *scenario);
  // With other settings or another seed the run is expected to differ.
  const bool checked =
      scenario->capsule && options.settings.empty() && scenario->seed == seed;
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
  if (!IsWhole(*scenario, options)) return sim::kUsage;
  OutRunHead(common, options.scenario, *scenario, seed);
  ListExposedPaths(*scenario);
  if (checked) WarnOfBuild(*scenario->capsule);
  const bool other_host = checked && WarnOfHost(*scenario);
  const std::int64_t began = sim::HostNanos();
  const auto result =
      RunWithProgress(common, *scenario, *run,
                      /*in_debugger=*/StopsForDebugging(options));
  if (debugger_failed) return sim::kUsage;
  if (!result.ok()) {
    return PrintError(result.status().message(),
                      "correct the scenario or the options");
  }
  if (has_guests && !options.stop_at.empty() &&
      result->end != sim::RunEnd::kStopped) {
    Err(absl::StrCat("warning: the run ended before --stop-at ",
                     options.stop_at, "\n"));
  }
  const std::int64_t real_ns = sim::HostNanos() - began;
  if (checked) {
    const int code = CompareWithCapsule(*scenario, *result, options.force,
                                        other_host, common.json ? Err : Out);
    if (code != sim::kHeld) return code;
  }
  const sim::Verdict verdict = Judge(*scenario, *result);
  const sim::PrintedRun printed{*scenario,        *result,           verdict,
                                options.scenario, run->replay_line,  real_ns,
                                options.ledger,   common.verbose > 0};
  const bool whole = !options.until && result->end != sim::RunEnd::kStopped &&
                     result->end != sim::RunEnd::kWallLimit;
  const bool compared = checked && whole && options.expect;
  return ConcludeRun(common, options, printed,
                     compared ? SameVerdict(*scenario->capsule, verdict) : "");
}

}  // namespace wringer::cli
