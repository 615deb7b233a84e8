// wringer keep: writes a failure as a scenario file, to be committed.
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/history/json_writer.h"
#include "sim/campaign/sweep/kept_failures.h"
#include "sim/cli/commands.h"
#include "sim/cli/load.h"
#include "sim/cli/terminal.h"
#include "sim/triage/files.h"
#include "sim/triage/signature.h"

namespace wringer::cli {
namespace {

void PrintCompanions(const std::string& file) {
  const sim::ParseResult kept = sim::LoadScenarioFile(file, {});
  if (!kept.ok() || !kept.scenario->known) return;
  const std::vector<sim::Signature>& rows = kept.scenario->known->match;
  for (std::size_t i = 1; i < rows.size(); ++i) {
    PrintStdout(absl::StrCat("In runs with this failure, it also accepts ",
                             sim::SignatureText(rows[i]), "\n"));
  }
}

}  // namespace

int KeepFailure(const CommonOptions& common, const KeepOptions& options) {
  auto scenario = LoadOrPrintError(common, options.scenario, options.settings);
  if (!scenario) return sim::kUsage;
  if (scenario->capsule && (options.seed || !options.settings.empty())) {
    return PrintError("a saved failure is kept as it is",
                      "omit --seed and --set, or edit the kept file");
  }
  scenario->seed = ChooseSeed(options.seed, *scenario);
  const auto files =
      sim::KeepFailure({options.scenario, *scenario, options.mark_as_known,
                        options.output, options.settings});
  if (absl::IsUnavailable(files.status()))
    return PrintToolError(files.status());
  if (!files.ok()) return PrintError(files.status().message());
  if (common.json) {
    std::string json;
    reports::JsonWriter(&json)
        .Object()
        .Field("format", "wringer-keep-1")
        .Field("files", *files)
        .Field("known", options.mark_as_known)
        .End();
    PrintStdout(json + "\n");
    return sim::kHeld;
  }
  for (const std::string& file : *files)
    PrintStdout(absl::StrCat("Wrote ", file, "\n"));
  if (!common.quiet) PrintCompanions(files->front());
  if (!options.output.empty() || common.quiet) return sim::kHeld;
  PrintStdout(absl::StrCat(
      "It applies to ",
      absl::StrJoin(sim::ScenariosOf(options.scenario, *scenario), ", "),
      "; to change that, edit regression.scenarios.\n"));
  PrintStdout(options.mark_as_known
                  ? "Fill in known.reason, check known.match, and commit it. "
                    "`fuzz` and `sweep` then accept\nthe runs that match.\n"
                  : "Commit it. `fuzz` and `sweep` then run it first, and "
                    "fail until the bug is fixed.\n");
  return sim::kHeld;
}

}  // namespace wringer::cli
