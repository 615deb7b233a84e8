// wringer run: executes one run, prints its verdict and the reasons, and saves
// failing runs.
#include <string>

#include "absl/strings/str_cat.h"
#include "sim/triage/worker_pool.h"
#include "sim/cli/commands.h"
#include "sim/explain/finding.h"
#include "sim/cli/investigate.h"
#include "sim/cli/run/guest_debugging.h"
#include "sim/cli/run/one_run.h"
#include "sim/cli/swarm_flags.h"
#include "sim/cli/terminal.h"
#include "sim/explain/failure.h"
#include "sim/explain/report/print_run.h"
#include "sim/harness/run.h"
#include "sim/harness/system/runs_on_host.h"
#include "sim/verdict/judge.h"

namespace wringer::cli {

int RunScenario(const CommonOptions& common, const RunOptionsCli& options) {
  auto chosen = ChooseRun(common, "run", options.scenario, options.swarm,
                          options.settings, options.seed);
  if (!chosen) return sim::kUsage;
  if (!options.expect) {
    chosen->scenario.expect = {};
    chosen->scenario.source = {};
  }
  const auto& [scenario, seed, subject] = *chosen;
  auto run = PrepareRun(common, "run", options, scenario, seed);
  if (!run || !AddGuestDebugging(common, options, scenario, &*run, nullptr)) {
    return sim::kUsage;
  }
  OutRunHead(common, subject, scenario, seed);
  const std::int64_t began = sim::HostNanos();
  const auto result = RunWithProgress(common, scenario, *run);
  if (!result.ok()) return PrintError(result.status().message());
  const sim::Verdict verdict = Judge(scenario, *result);
  const std::int64_t real_ns = sim::HostNanos() - began;
  std::string replay = run->replay_line;
  std::string saved;
  std::optional<sim::Causes> causes;
  const bool failed = !verdict.passed() && FailureOf(verdict).happened() &&
                      !options.until && result->end != sim::RunEnd::kWallLimit;
  if (failed && options.keep) {
    const sim::JudgedRun judged{scenario, *result, verdict};
    causes = Investigate(judged, options.cause_runs);
    const absl::Status kept =
        KeepRun(common, judged, *causes, StyleFor(common, 1), &replay, &saved);
    // If the run cannot be saved, still report its failure.
    if (!kept.ok()) Err(absl::StrCat("warning: ", kept.message(), "\n"));
  } else if (failed && !common.json && sim::HostSystemOf(scenario) != nullptr) {
    sim::RunOptions plain;
    plain.seed = seed;
    const auto again = sim::Run(scenario, plain);
    const bool same = again.ok() && again->digest == result->digest;
    saved = "\n" + ReplayText(scenario, seed, same, StyleFor(common, 1));
  }
  const sim::PrintedRun printed{scenario,
                                *result,
                                verdict,
                                subject,
                                replay,
                                real_ns,
                                options.ledger,
                                common.verbose > 0,
                                causes ? &*causes : nullptr};
  return ConcludeRun(common, options, printed, saved);
}

}  // namespace wringer::cli
