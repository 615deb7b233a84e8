// wringer crashcheck SCENARIO: prints the result of
// sim/systems/kv/doctor/crash_sweep.h.
#include <unistd.h>

#include <algorithm>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"
#include "engine/base/status_macros.h"
#include "reports/history/json_writer.h"
#include "reports/render/run_text.h"
#include "sim/campaign/run_and_judge.h"
#include "sim/cli/commands.h"
#include "sim/cli/load.h"
#include "sim/cli/run/run_steps.h"
#include "sim/cli/terminal.h"
#include "sim/explain/finding.h"
#include "sim/explain/report/print_run.h"
#include "sim/harness/run.h"
#include "sim/harness/system/host_system.h"
#include "sim/systems/kv/doctor/crash_sweep.h"
#include "sim/triage/worker_pool.h"
#include "sim/verdict/judge.h"
#include "sim/world/disk/crash_states.h"

namespace wringer::cli {
namespace {

using reports::Color;
using reports::Style;
using sim::CrashCounts;

std::string CountLine(const CrashCounts& counts, bool failed) {
  return absl::StrCat(sim::Plural(counts.crash_points, "crash point"), ", ",
                      sim::Plural(counts.distinct_states, "distinct state"),
                      ", ", failed ? "1 violation" : "0 violations");
}

// Says what was not tried or not decided.
std::string ScopeLines(const CrashCounts& counts) {
  std::string text;
  if (counts.recovery_points > 0) {
    absl::StrAppend(&text, "       ",
                    sim::Plural(counts.recovery_points, "more crash point"),
                    " during recovery\n");
  }
  if (counts.crash_points < counts.disk_changes) {
    absl::StrAppend(&text, "       sampled: the disks changed ",
                    sim::Plural(counts.disk_changes, "time"), "\n");
  }
  if (counts.untried_states > 0) {
    absl::StrAppend(&text, "       not tried: ",
                    sim::Plural(counts.untried_states, "more state"),
                    " at these crash points; --runs raises the limit\n");
  }
  if (counts.undecided_runs > 0) {
    absl::StrAppend(
        &text, "       inconclusive: ", sim::CountText(counts.undecided_runs),
        " of ", sim::Plural(counts.runs, "run"), "; ", counts.undecided_reason,
        "\n");
  }
  for (const Mutant mutant : counts.unreached_mutants) {
    absl::StrAppend(&text, "       the planted bug was never executed: ",
                    Info(mutant).name, "\n");
  }
  return text;
}

std::string SweepJson(const CrashcheckOptions& options, std::uint64_t seed,
                      const CrashCounts& counts,
                      const std::optional<sim::FinishedRun>& failed,
                      const std::string& replay) {
  std::string out;
  reports::JsonWriter json(&out);
  json.Object().Field("format", "wringer-crashcheck-1");
  json.Field("scenario", options.scenario);
  json.Field("seed", sim::SeedText(seed));
  json.Field("passed", !failed && counts.conclusive());
  json.Field("disk_changes", counts.disk_changes);
  json.Field("crash_points", counts.crash_points);
  json.Field("recovery_crash_points", counts.recovery_points);
  json.Field("distinct_states", counts.distinct_states);
  json.Field("untried_states", counts.untried_states);
  json.Field("inconclusive_runs", counts.undecided_runs);
  json.Key("unreached_mutants").Array();
  for (const Mutant mutant : counts.unreached_mutants)
    json.String(Info(mutant).name);
  json.End();
  json.Key("violations").Array();
  if (failed) {
    const sim::Violation& violation = *failed->verdict.failing_violation();
    json.Object().Field("id", violation.id);
    json.Field("what", SummaryOf(failed->judged(), violation));
    json.Field("repeat", replay).End();
  }
  json.End().End();
  return out + "\n";
}

}  // namespace

int CrashcheckScenario(const CommonOptions& common,
                       const CrashcheckOptions& options) {
  auto scenario = LoadOrPrintError(common, options.scenario, options.settings);
  if (!scenario) return sim::kUsage;
  if (!sim::TraitsOf(*scenario).white_box) {
    return PrintError(
        "crashcheck takes only scenarios of the built-in database",
        absl::StrCat("`", sim::ProgramName(), " fuzz ",
                     ShellQuoted(options.scenario),
                     "` injects power losses into any system"));
  }
  if (scenario->expect.violation) {
    return PrintError("this scenario expects a violation",
                      "crashcheck requires a scenario that passes");
  }
  const std::uint64_t runs = options.runs.value_or(500);
  if (runs == 0) return PrintError("--runs must be at least 1");
  const std::uint64_t seed = ChooseSeed(options.seed, *scenario);
  const Style style = StyleFor(common, STDOUT_FILENO);
  if (!common.json && !common.quiet) {
    PrintHeader(common, options.scenario, seed);
  }
  const std::vector<Slice> stated = sim::NonDefaultExpectKeys(scenario->expect);
  scenario->expect = sim::GuaranteesOnly(scenario->expect);
  scenario->expect.staleness.reset();
  WarnOfDroppedExpectations(stated, scenario->expect,
                            "crashcheck does not judge");
  StatusLine status(common);
  const auto show = [&status](const CrashCounts& counts) {
    if (status.IsRedrawDue()) status.Show(CountLine(counts, false));
  };
  const auto sweep = sim::SweepCrashPoints(*scenario, {seed, runs, show});
  status.Clear();
  if (!sweep.ok()) return PrintError(sweep.status().message());
  const std::optional<sim::FinishedRun>& failed = sweep->failed_run;
  const int code = failed                       ? sim::kFinding
                   : sweep->counts.conclusive() ? sim::kHeld
                                                : sim::kInconclusive;
  if (common.json) {
    const auto saved = failed
                           ? SaveWithProgress(common, *failed, options.scenario,
                                              RunOptionsCli())
                           : std::nullopt;
    PrintStdout(SweepJson(options, seed, sweep->counts, failed,
                          saved ? saved->report.replay : ""));
    return code;
  }
  if (!failed) {
    if (common.quiet) return code;
    PrintStdout(absl::StrCat(code == sim::kHeld
                                 ? style.Colorize(Color::kGood, "PASS")
                                 : style.Colorize(Color::kWarn, "INCONCLUSIVE"),
                             "   ", CountLine(sweep->counts, false), "\n",
                             ScopeLines(sweep->counts)));
    return code;
  }
  PrintStdout(sweep->counts.crash_points == 0
                  ? "The scenario fails without a power loss.\n"
                  : CountLine(sweep->counts, true) + "\n");
  RunOptionsCli run;
  run.list_all_faults = true;
  return PrintAndSaveRun(
      common, run, *failed,
      {.scenario_path = options.scenario, .replay_command = "", .save = true});
}

}  // namespace wringer::cli
