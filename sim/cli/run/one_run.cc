#include "sim/cli/run/one_run.h"

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "reports/history/jepsen_writer.h"
#include "reports/history/jsonl.h"
#include "reports/render/html.h"
#include "reports/render/perfetto.h"
#include "sim/cli/investigate.h"
#include "sim/cli/load.h"
#include "sim/cli/run/trace_options.h"
#include "sim/triage/execute.h"
#include "sim/cli/swarm_flags.h"
#include "sim/cli/terminal.h"
#include "sim/explain/report/run_report_of.h"
#include "sim/harness/system/system.h"

namespace wringer::cli {
namespace {

// Progress is shown only after a run has taken this much real time.
constexpr std::int64_t kLongRun = 1'000'000'000;

// These two return `code`. If a write fails, they print an error and return
// kToolFailed.
int WriteRunFiles(const RunOptionsCli& options, sim::PrintedRun run, int code) {
  const RunFiles& files = options.files;
  if (files.html.empty() && files.perfetto.empty()) return code;
  sim::Causes causes;
  // An experiment is a whole run, so a run that was stopped gets none.
  const bool whole = run.result.end != sim::RunEnd::kStopped &&
                     run.result.end != sim::RunEnd::kWallLimit;
  if (run.causes == nullptr && !files.html.empty() && whole) {
    causes = Investigate(run.judged(), options.cause_runs);
    run.causes = &causes;
  }
  const reports::RunReport report = sim::RunReportOf(run);
  absl::Status written;
  if (!files.html.empty()) {
    written.Update(sim::WriteFile(files.html, reports::RunPage(report)));
  }
  if (!files.perfetto.empty()) {
    written.Update(
        sim::WriteFile(files.perfetto, reports::PerfettoTrace(report)));
  }
  if (written.ok()) return code;
  PrintError(written.message(), "the verdict is valid, but a file is missing");
  return sim::kToolFailed;
}

// The content of the history file `path`. Warns of what its format leaves out.
std::string HistoryText(const std::string& path, const sim::PrintedRun& run) {
  const reports::History& history = run.result.history;
  const bool edn = absl::EndsWith(path, ".edn");
  const std::size_t txns = history.transactions().size();
  const std::size_t scans = history.scans().size();
  const bool elle = absl::EndsWith(path, ".elle.edn");
  const std::string others = elle ? Counted(history.size(), "operation")
                                  : Counted(txns, "transaction");
  if (edn && (elle ? history.size() : txns) + scans > 0) {
    Err(absl::StrCat(
        "warning: \"", path, "\" omits ", others, " and ",
        Counted(scans, "scan"), "; use .jsonl to include them",
        elle || txns == 0 ? "" : ", or .elle.edn for the transactions", "\n"));
  }
  if (edn && !history.exchanges().empty()) {
    Err(absl::StrCat("warning: \"", path, "\" omits ",
                     Counted(history.exchanges().size(), "operation"),
                     " that only a .jsonl file can hold\n"));
  }
  return elle  ? reports::WriteElleEdn(history)
         : edn ? reports::WriteJepsenEdn(history)
               : reports::WriteJsonl(history);
}

int WriteHistory(const std::string& path, const sim::PrintedRun& run,
                 int code) {
  if (path.empty()) return code;
  const absl::Status written = sim::WriteFile(path, HistoryText(path, run));
  if (written.ok()) return code;
  PrintError(written.message(),
             "the verdict is valid, but the history was not written");
  return sim::kToolFailed;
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
  run.replay_line = AgainLine(command, options, seed);
  if (!AddTraceOptions(common, options, scenario, &run) ||
      !CanWriteTo(options.history, "--history") ||
      !CanWriteTo(options.files.html, "--html") ||
      !CanWriteTo(options.files.perfetto, "--perfetto")) {
    return std::nullopt;
  }
  return run;
}

void OutRunHead(const CommonOptions& common, Slice subject,
                const sim::Scenario& scenario, std::uint64_t seed) {
  if (common.json) return;
  OutHead(common, subject, seed, common.quiet ? "" : sim::DesignLine(scenario));
  if (!common.quiet) Out("\n");
}

absl::StatusOr<sim::RunResult> RunWithProgress(const CommonOptions& common,
                                               const sim::Scenario& scenario,
                                               sim::RunOptions run,
                                               bool in_debugger) {
  StatusLine status(common);
  const auto show = [&status, length = scenario.run.length](Nanos elapsed) {
    if (!status.Due() || status.elapsed_ns() < kLongRun) return;
    status.Show(absl::StrCat(
        "  ", sim::DurationText(elapsed),
        elapsed < length
            ? absl::StrCat(" of ", sim::DurationText(length), " simulated")
            : " simulated: settling"));
  };
  if (!run.trace_sink) run.on_progress = show;
  if (!in_debugger) KeepWallLimit(scenario, &run);
  auto result = sim::Run(scenario, run);
  status.Clear();
  EndWallLimit();
  return result;
}

int ConcludeRun(const CommonOptions& common, const RunOptionsCli& options,
                const sim::PrintedRun& run, Slice remark) {
  if (common.json) {
    Out(sim::RunJson(run) + "\n");
  } else {
    const reports::Style style = StyleFor(common, 1);
    if (!common.quiet || !run.verdict.passed()) Out(sim::RunText(run, style));
    Out(remark);
    Out(sim::RunEnding(run, style));
  }
  const int code = WriteRunFiles(options, run, sim::ExitCodeOf(run.verdict));
  return WriteHistory(options.history, run, code);
}

}  // namespace wringer::cli
