#include "sim/cli/run/run_steps.h"

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "engine/base/status_macros.h"
#include "reports/history/jepsen_writer.h"
#include "reports/history/jsonl.h"
#include "reports/render/html.h"
#include "reports/render/perfetto.h"
#include "reports/render/run_text.h"
#include "sim/campaign/results_dir.h"
#include "sim/campaign/sweep/host.h"
#include "sim/campaign/sweep/kept_failures.h"
#include "sim/campaign/sweep/seed_scenario.h"
#include "sim/cli/failure_reference.h"
#include "sim/cli/load.h"
#include "sim/cli/run/trace_options.h"
#include "sim/cli/swarm_flags.h"
#include "sim/cli/terminal.h"
#include "sim/explain/divergence_report.h"
#include "sim/explain/report/run_report_of.h"
#include "sim/harness/system/host_system.h"
#include "sim/harness/system/system.h"
#include "sim/triage/capsule.h"
#include "sim/triage/signature.h"

namespace wringer::cli {
namespace {

// Progress is shown only after a run has taken this much real time.
constexpr std::int64_t kProgressDelayNs = 1'000'000'000;

// The content of the history file `path`. Warns of what its format leaves out.
std::string HistoryText(const std::string& path,
                        const reports::History& history) {
  const bool edn = absl::EndsWith(path, ".edn");
  const std::size_t txns = history.transactions().size();
  const std::size_t scans = history.scans().size();
  const bool elle = absl::EndsWith(path, ".elle.edn");
  const std::string others = elle ? Pluralize(history.size(), "operation")
                                  : Pluralize(txns, "transaction");
  if (edn && (elle ? history.size() : txns) + scans > 0) {
    PrintStderr(absl::StrCat(
        "warning: \"", path, "\" omits ", others, " and ",
        Pluralize(scans, "scan"), "; use .jsonl to include them",
        elle || txns == 0 ? "" : ", or .elle.edn for the transactions", "\n"));
  }
  if (edn && !history.exchanges().empty()) {
    PrintStderr(absl::StrCat("warning: \"", path, "\" omits ",
                             Pluralize(history.exchanges().size(), "operation"),
                             " that only a .jsonl file can hold\n"));
  }
  return elle  ? reports::WriteElleEdn(history)
         : edn ? reports::WriteJepsenEdn(history)
               : reports::WriteJsonl(history);
}

sim::RerunOptions RerunsWithProgress(StatusLine* status, std::string what,
                                     std::optional<std::uint64_t> reruns) {
  return {reruns, sim::Cores(),
          [status, what = std::move(what)](std::uint64_t runs) {
            if (status->IsRedrawDue())
              status->Show(
                  absl::StrCat("  ", what, ": ", sim::Plural(runs, "rerun")));
            return true;
          }};
}

// The report of a run that is not saved.
reports::RunReport ReportOf(const CommonOptions& common,
                            const RunOptionsCli& options, sim::RunToReport run,
                            bool find_causes) {
  const bool has_page = !options.files.html.empty();
  sim::Causes causes;
  // An experiment is a whole run, so a run that was stopped gets none.
  const bool whole = run.result.end_reason != sim::RunEnd::kStopped &&
                     run.result.end_reason != sim::RunEnd::kWallLimit;
  if ((find_causes || has_page) && whole && options.reruns != 0u &&
      sim::HasTargetFailure(run.verdict)) {
    StatusLine status(common);
    causes = FindCauses(
        run.judged(), sim::SettingTrialsFor(run.scenario),
        RerunsWithProgress(&status, "finding the causes", options.reruns));
    status.Clear();
    run.causes = &causes;
  }
  const bool explains = whole && run.verdict.principal_violation() != nullptr &&
                        (find_causes || common.verbose > 0);
  return has_page || explains ? sim::RunReportOf(run) : sim::BriefReportOf(run);
}

// `explained` may be of a shrunk run. The other files are about `run` itself.
absl::Status WriteRunFiles(const RunOptionsCli& options,
                           const sim::RunToReport& run,
                           const reports::RunReport& explained) {
  const RunFiles& files = options.files;
  absl::Status written;
  if (!files.html.empty())
    written.Update(sim::WriteFile(files.html, reports::RunPage(explained)));
  if (!files.perfetto.empty())
    written.Update(sim::WriteFile(
        files.perfetto, reports::PerfettoTrace(sim::RunReportOf(run))));
  if (!options.history.empty())
    written.Update(sim::WriteFile(
        options.history, HistoryText(options.history, run.result.history)));
  return written;
}

}  // namespace

std::optional<sim::RunOptions> PrepareRun(const CommonOptions& common,
                                          Slice command,
                                          const RunOptionsCli& options,
                                          const sim::Scenario& scenario,
                                          std::uint64_t seed) {
  sim::RunOptions run;
  run.seed = seed;
  run.until = options.until;
  run.replay_line = RerunCommandLine(command, options, seed);
  if (!AddTraceOptions(common, options, scenario, &run) ||
      !CanWriteTo(options.history, "--history") ||
      !CanWriteTo(options.files.html, "--html") ||
      !CanWriteTo(options.files.perfetto, "--perfetto")) {
    return std::nullopt;
  }
  return run;
}

void PrintRunHeader(const CommonOptions& common, Slice subject,
                    const sim::Scenario& scenario, std::uint64_t seed) {
  if (!common.json)
    PrintHeader(common, subject, seed,
                common.quiet ? "" : sim::DesignLine(scenario));
}

std::optional<sim::FinishedRun> RunWithProgress(const CommonOptions& common,
                                                const sim::Scenario& scenario,
                                                sim::RunOptions run,
                                                sim::WallLimit limit) {
  StatusLine status(common);
  const auto show = [&status, length = scenario.run.length](Nanos elapsed) {
    if (!status.IsRedrawDue() || status.elapsed_ns() < kProgressDelayNs) return;
    status.Show(absl::StrCat(
        "  ", sim::DurationText(elapsed),
        elapsed < length
            ? absl::StrCat(" of ", sim::DurationText(length), " simulated")
            : " simulated: settling"));
  };
  if (!run.trace_sink) run.on_progress = show;
  absl::StatusOr<sim::FinishedRun> finished =
      sim::RunOnce(scenario, std::move(run), limit);
  status.Clear();
  if (!finished.ok()) {
    PrintError(finished.status().message());
    return std::nullopt;
  }
  if (!finished->warning.empty()) PrintWarning(finished->warning);
  return *std::move(finished);
}

int CompareTwoRuns(const CommonOptions& common, const std::string& subject,
                   const sim::Scenario& scenario, std::uint64_t seed) {
  PrintRunHeader(common, subject, scenario, seed);
  sim::RunOptions options;
  options.seed = seed;
  const absl::StatusOr<sim::RunComparison> both =
      sim::RunTwice(scenario, options);
  if (!both.ok()) return PrintError(both.status().message());
  PrintStdout(common.json ? RunComparisonJson(subject, seed, *both)
                          : RunComparisonText(scenario, seed, *both));
  return both->exit_code();
}

std::optional<sim::SavedFinding> SaveWithProgress(
    const CommonOptions& common, const sim::FinishedRun& run,
    const std::string& subject, const RunOptionsCli& options) {
  const std::string name = sim::FailureName(sim::SignatureToSave(run.judged()));
  StatusLine status(common, StatusLine::kEveryHalfMinute);
  const auto save = [&]() -> absl::StatusOr<sim::SavedFinding> {
    WR_ASSIGN_OR_RETURN(
        const std::string results,
        sim::MakeDatedDirectory(common.output_directory,
                                "run-" + sim::GetBuildInfo().commit));
    const std::string directory = absl::StrCat(results, "/findings/", name);
    sim::FindingLocation place{directory, subject,
                               ReplayCommandLine(common, name, directory)};
    place.origin = sim::OriginOfRun(
        run.scenario,
        {run.scenario.source.generated, options.swarm.beyond_fault_tolerance,
         options.swarm.feature, options.settings});
    place.origin.scenarios = sim::ScenariosOf(subject, run.scenario);
    const char* const work = sim::HasGeneratedFaults(run.scenario)
                                 ? "shrinking "
                                 : "finding the causes of ";
    return sim::SaveFinding(
        run, place, RerunsWithProgress(&status, work + name, options.reruns));
  };
  absl::StatusOr<sim::SavedFinding> saved = save();
  status.Clear();
  if (saved.ok()) return *std::move(saved);
  PrintWarning(saved.status().message());
  return std::nullopt;
}

int PrintAndSaveRun(const CommonOptions& common, const RunOptionsCli& options,
                    const sim::FinishedRun& run,
                    const RunOutputOptions& conclusion) {
  const reports::Style style = StyleFor(common, 1);
  const reports::RunTextOptions text{options.list_all_faults,
                                     common.verbose > 0};
  const sim::RunToReport printed{run.scenario,
                                 run.result,
                                 run.verdict,
                                 conclusion.scenario_path,
                                 conclusion.replay_command,
                                 run.real_ns,
                                 nullptr,
                                 conclusion.saved_directory};
  reports::RunReport brief = sim::BriefReportOf(printed);
  const bool has_text =
      !common.json && (!common.quiet || !run.verdict.passed());
  // The reruns take seconds, so the checks are printed first.
  if (has_text) PrintStdout(reports::RunSummaryText(brief, text, style));
  std::optional<sim::SavedFinding> saved;
  if (conclusion.save && run.verdict.failed() && run.ran_to_end())
    saved = SaveWithProgress(common, run, conclusion.scenario_path, options);
  const reports::RunReport explained =
      saved ? std::move(saved->report)
            : ReportOf(common, options, printed, conclusion.find_causes);
  // The verdict is that of the run itself, even if a shrunk one explains it.
  brief.replay = explained.replay;
  if (brief.failure && explained.failure)
    brief.failure->directory = explained.failure->directory;
  if (common.json) {
    PrintStdout(reports::RunJson(brief, &explained) + "\n");
  } else {
    if (has_text) PrintStdout(reports::ExplanationText(explained, text, style));
    if (saved && !saved->divergence.empty())
      PrintStdout(style.Colorize(reports::Color::kBad, saved->divergence));
    PrintStdout(reports::RunFooterText(brief, style));
  }
  const absl::Status written = WriteRunFiles(options, printed, explained);
  if (written.ok()) return sim::ExitCodeOf(run.verdict);
  PrintError(written.message(), "the verdict is valid, but a file is missing");
  return sim::kToolFailed;
}

}  // namespace wringer::cli
