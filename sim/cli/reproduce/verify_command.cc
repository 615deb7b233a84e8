// wringer verify: tells whether a saved failure is fixed.
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/history/json_writer.h"
#include "sim/campaign/report/sweep_messages.h"
#include "sim/campaign/report/sweep_report.h"
#include "sim/campaign/sweep/verification.h"
#include "sim/cli/campaign/parts.h"
#include "sim/cli/campaign/sweep_progress.h"
#include "sim/cli/commands.h"
#include "sim/cli/errors.h"
#include "sim/cli/load.h"
#include "sim/cli/terminal.h"
#include "sim/explain/report/program.h"

namespace wringer::cli {
namespace {

using sim::VerifyResult;

// By VerifyResult::Answer.
constexpr const char* kVerifyAnswerIds[] = {
    "still-fails",  "fails-otherwise", "faults-do-not-fire",
    "too-few-runs", "unknown-origin",  "no-verdict",
    "not-seen"};

std::string NotSeenText(const VerifyResult& result) {
  const std::string runs =
      "not seen in " + sim::Plural(result.fresh_runs, "fresh run");
  if (!result.expected_failures)
    return runs + "; a single run found it, so its rate is unknown";
  return absl::StrCat(runs, ", where about ", *result.expected_failures,
                      *result.expected_failures == 1 ? " was" : " were",
                      " expected");
}

std::string VerifyVerdict(const sim::Verification& plan,
                          const VerifyResult& result,
                          const sim::SweepOutcome& outcome) {
  switch (result.answer) {
    case VerifyResult::kStillFails:
      return "FAIL   still fails: " + sim::HeadlineOf(outcome).reason;
    case VerifyResult::kFailsOtherwise:
      return "FAIL   fails in another way: " + sim::HeadlineOf(outcome).reason;
    case VerifyResult::kFaultsDoNotFire:
      return absl::StrCat(
          "INCONCLUSIVE   the faults no longer fire (",
          plan.saved_path.empty() ? plan.misfit
                                  : absl::StrJoin(result.unfired_faults, ", "),
          ")", result.fresh_runs > 0 ? "; " + NotSeenText(result) : "");
    case VerifyResult::kTooFewRuns:
      return "INCONCLUSIVE   too few runs: " + NotSeenText(result);
    case VerifyResult::kUnknownOrigin:
      return "INCONCLUSIVE   the saved faults pass, but the file does not say "
             "how the failure was found; fuzz its scenario again";
    case VerifyResult::kNoVerdict:
      return sim::SweepVerdict(outcome);
    case VerifyResult::kNotSeen:
      break;
  }
  return "PASS   " + NotSeenText(result);
}

std::string VerifyText(const CommonOptions& common,
                       const sim::Verification& plan,
                       const VerifyResult& result,
                       const sim::SweepOutcome& outcome) {
  const reports::Style style = StyleFor(common, 1);
  std::string text;
  if (result.saved_runs > 0) {
    absl::StrAppend(&text, "  saved faults  ", result.saved_failures, " of ",
                    sim::Plural(result.saved_runs, "run"),
                    " with varied timing failed\n");
  }
  if (result.fresh_runs > 0) {
    absl::StrAppend(&text, "  fresh seeds   ", result.fresh_failures, " of ",
                    sim::Plural(result.fresh_runs, "run"), " failed");
    if (plan.failed_runs > 0)
      absl::StrAppend(&text, "; before, ", plan.failed_runs, " of ", plan.runs);
    text += "\n";
  }
  if (outcome.exit_code() != sim::kHeld)
    text += sim::SweepFindingsText(outcome, style, common.verbose > 0);
  const reports::Color color =
      result.exit_code == sim::kHeld           ? reports::Color::kGood
      : result.exit_code == sim::kInconclusive ? reports::Color::kWarn
                                               : reports::Color::kBad;
  return absl::StrCat(
      text, style.Colorize(color, VerifyVerdict(plan, result, outcome)), "\n");
}

std::string VerifyJson(const VerifyResult& result, const std::string& results) {
  std::string out;
  reports::JsonWriter json(&out);
  json.Object().Field("format", "wringer-verify-1");
  json.Field("answer", kVerifyAnswerIds[result.answer]);
  json.Field("saved_runs", result.saved_runs);
  json.Field("saved_failures", result.saved_failures);
  json.Field("fresh_runs", result.fresh_runs);
  json.Field("fresh_failures", result.fresh_failures).Key("expected_failures");
  result.expected_failures ? json.Uint(*result.expected_failures) : json.Null();
  json.Field("unfired_faults", result.unfired_faults);
  json.Field("results", results).End();
  return out + "\n";
}

int RunVerification(const CommonOptions& common, const sim::Verification& plan,
                    const sim::ResultsDir& results) {
  const sim::SweepOptions& options = plan.options;
  const sim::SeedPlan seeds(plan.scenarios, options.first_seed,
                            options.last_seed.value_or(options.first_seed));
  CatchInterrupts();
  sim::Sweep sweep(&options, &seeds, &results, std::nullopt);
  SweepProgress screen(common, &sweep.campaign().tally(), 0, seeds.size(),
                       options.time_budget_ns);
  const absl::Status ran = sweep.campaign().Run(
      [&sweep](const sim::RunRecord& record, bool) { sweep.OnRecord(record); },
      [&screen] {
        screen.Tick();
        return interrupted == 0;
      });
  screen.Clear();
  if (!ran.ok()) return PrintToolError(ran);
  const absl::StatusOr<sim::SweepOutcome> outcome =
      ConcludeWithProgress(common, {screen.real_ns()}, &sweep);
  if (!outcome.ok()) return PrintToolError(outcome.status());
  const VerifyResult result = sim::JudgeVerification(plan, *outcome);
  PrintStdout(common.json ? VerifyJson(result, results.path())
                          : VerifyText(common, plan, result, *outcome));
  return result.exit_code;
}

}  // namespace

int VerifyFix(const CommonOptions& common, const VerifyOptions& options) {
  if (!AreSafeToSave(options.sweep.settings)) return sim::kUsage;
  const absl::StatusOr<sim::ResultsDir> results = sim::ResultsDir::Create(
      common.output_directory, "verify-" + sim::GetBuildInfo().commit);
  if (!results.ok()) return PrintToolError(results.status());
  // It cannot be resumed.
  results->MarkFinished().IgnoreError();
  std::vector<settings::Diagnostic> diagnostics;
  const absl::StatusOr<sim::Verification> plan = sim::PlanVerification(
      {options.scenario, options.sweep, results->path()}, &diagnostics);
  PrintDiagnostics(common, diagnostics);
  if (absl::IsUnavailable(plan.status())) return PrintToolError(plan.status());
  if (!plan.ok() && plan.status().message().empty()) return sim::kUsage;
  if (!plan.ok()) {
    return PrintError(plan.status().message(),
                      "give the name of a failure, or a file in `kept`");
  }
  if (!common.json) {
    PrintStdout(absl::StrCat(
        plan->failure.rule, plan->fresh_path.empty() ? "" : " of ",
        plan->fresh_path, sim::FormatSetFlags(plan->options.settings), "\n"));
  }
  const int code = RunVerification(common, *plan, *results);
  sim::PruneResults(common.output_directory, "verify", sim::kKeptCampaigns);
  return code;
}

}  // namespace wringer::cli
