// wringer check: judges a saved history, or one recorded by another tool.
#include <algorithm>
#include <iostream>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/base/suggest.h"
#include "reports/check/check_foreign.h"
#include "reports/check/check_history.h"
#include "reports/exchanges/check_exchanges.h"
#include "reports/history/describe.h"
#include "reports/history/import.h"
#include "reports/history/jepsen_log.h"
#include "reports/history/json_writer.h"
#include "reports/history/jsonl.h"
#include "reports/history/unpack.h"
#include "reports/history/utf8.h"
#include "reports/models/foreign_calls.h"
#include "reports/render/check_lines.h"
#include "reports/render/check_page.h"
#include "reports/render/figures/latency_figure.h"
#include "reports/render/figures/order_figure.h"
#include "reports/render/foreign_timeline.h"
#include "reports/render/html_text.h"
#include "reports/render/result_json.h"
#include "reports/render/story.h"
#include "reports/render/timeline.h"
#include "reports/report/check_labels.h"
#include "reports/report/sequence.h"
#include "reports/transactions/transactions.h"
#include "sim/cli/check/check_txns.h"
#include "sim/cli/check/model_command.h"
#include "sim/cli/commands.h"
#include "sim/cli/load.h"
#include "sim/cli/terminal.h"

namespace wringer::cli {
namespace {

using reports::CheckResult;
using reports::CheckStatus;
using reports::ForeignModel;

int ExitCodeOfCheck(CheckStatus status) {
  switch (status) {
    case CheckStatus::kViolated:
      return sim::kFinding;
    case CheckStatus::kInconclusive:
      return sim::kInconclusive;
    case CheckStatus::kHolds:
    case CheckStatus::kNotApplicable:
      break;
  }
  return sim::kHeld;
}

// Returns the last line of the output. A failure names the first failed check.
std::string VerdictLineText(CheckStatus overall,
                            const std::vector<CheckResult>& results) {
  if (overall == CheckStatus::kInconclusive) return "INCONCLUSIVE\n";
  if (overall != CheckStatus::kViolated) return "PASS\n";
  for (const CheckResult& result : results) {
    if (result.status != CheckStatus::kViolated || !result.guaranteed) continue;
    return absl::StrCat("FAIL   ", reports::CheckLabelsOf(result).violated_text,
                        "\n");
  }
  return "FAIL\n";
}

std::string LinesOf(const std::vector<CheckResult>& results,
                    std::size_t operations, const reports::Style& style) {
  if (operations > 0) return reports::CheckLines(results, style);
  return reports::CheckLine(reports::LineSign::kWarning, "operations",
                            "the history has no operations to check",
                            "INCONCLUSIVE", style);
}

// Formats the notes of the checks, one per line.
std::string NotesOf(const std::vector<CheckResult>& results) {
  std::string text;
  for (const CheckResult& result : results) {
    // The line of an inconclusive check contains its first note already.
    const bool shown = result.status == CheckStatus::kInconclusive;
    for (std::size_t i = shown ? 1 : 0; i < result.notes.size(); ++i) {
      absl::StrAppend(&text, "    note: ", result.notes[i], "\n");
    }
  }
  return text;
}

// Lists the kinds of a check that gives one example of each.
std::string FindingKindsText(const CheckResult& result,
                             const reports::Style& style) {
  if (result.findings.empty() || !result.findings[0].ops.empty()) return "";
  std::string text = "\nFound\n";
  for (const reports::Finding& finding : result.findings) {
    const std::string lines = reports::LinesText(finding);
    const std::string row =
        absl::StrCat(reports::FindingKindName(finding.kind),
                     finding.title.empty() ? "" : ": ", finding.title,
                     "; cases: ", reports::CaseCountText(finding),
                     lines.empty() ? "" : "; see ", lines);
    Slice indent = "  ";
    for (const std::string& line :
         reports::WrapLines(row, style.Columns() - 6)) {
      absl::StrAppend(&text, std::exchange(indent, "      "), line, "\n");
    }
  }
  return text;
}

// The options that choose the check, with their values if they were given.
std::vector<std::pair<Slice, std::optional<std::string>>> CheckOptionValues(
    const CheckOptionsCli& options) {
  const auto given = [](const std::string& value) {
    return value.empty() ? std::nullopt : std::optional(value);
  };
  return {{"--model", given(options.model)},
          {"--model-command", given(options.model_command)},
          {"--level", given(options.level)},
          {"--initial", options.initial},
          {"--nil-reads", given(options.nil_reads)},
          {"--isolation", given(options.isolation)},
          {"--order", given(options.order)},
          {"--sort-by", given(options.sort_by)},
          {"--negative-balances", options.negative_balances
                                      ? std::optional<std::string>("")
                                      : std::nullopt},
          {"--budget",
           given(options.budget > 0 ? absl::StrCat(options.budget) : "")}};
}

// Writes the page, if one is wanted. Returns `code`, unless that fails.
template <typename History>
int WritePageIfRequested(
    int code, const CheckOptionsCli& options, const History& history,
    const std::vector<CheckResult>& results,
    absl::FunctionRef<std::string(const reports::Finding&)> operations_of) {
  if (options.html.empty()) return code;
  std::string command = "wringer check " + ShellQuoted(options.history);
  if (!options.format.empty()) command += " --format " + options.format;
  for (const auto& [name, value] : CheckOptionValues(options)) {
    if (!value) continue;
    absl::StrAppend(&command, " ", name);
    if (name != "--negative-balances")
      absl::StrAppend(&command, " ", ShellQuoted(*value));
  }
  const absl::Status written = sim::WriteFile(
      options.html, reports::CheckPage(options.history, command, results,
                                       reports::LatencyFigure(history, results),
                                       operations_of));
  return written.ok() ? code : PrintToolError(written);
}

// Prints one JSON document. The callback `write` adds the array of checks.
template <typename Write>
int PrintJson(CheckStatus overall, Write write) {
  std::string out;
  reports::JsonWriter json(&out);
  json.Object()
      .Field("format", "wringer-check-1")
      .Field("passed", overall == CheckStatus::kHolds)
      .Key("checks");
  write(&json);
  json.End();
  PrintStdout(out + "\n");
  return ExitCodeOfCheck(overall);
}

// Prints an error and returns true if an option was given that is not in
// `used`. The user would otherwise believe that the option had an effect.
bool HasUnusedOption(const CheckOptionsCli& options, Slice subject,
                     const std::vector<Slice>& used) {
  for (const auto& [name, given] : CheckOptionValues(options)) {
    if (!given || absl::c_linear_search(used, name)) continue;
    PrintError(absl::StrCat("the check of ", subject, " does not use ", name),
               absl::StrCat("omit it; this check uses ", CommaList(used)));
    return true;
  }
  return false;
}

int PrintNativeResults(const CommonOptions& common,
                       const reports::History& history,
                       const std::vector<CheckResult>& results) {
  const CheckStatus overall = reports::OverallStatus(results);
  if (common.json) {
    return PrintJson(overall, [&](reports::JsonWriter* json) {
      reports::WriteResults(history, results, json);
    });
  }
  const reports::Style style = StyleFor(common, 1);
  PrintStdout(LinesOf(
      results, history.call_count() + history.message_log().messages.size(),
      style));
  if (const auto* finding = reports::FirstFinding(results)) {
    PrintStdout("\n" + reports::StoryText(history, *finding, style));
    PrintStdout("\n" + reports::TimelineText(history, *finding, style));
    PrintStdout(reports::SectionsText(
        reports::BuildMessageSequence(history, finding, std::nullopt).sections,
        style));
  }
  PrintStdout(VerdictLineText(overall, results));
  return ExitCodeOfCheck(overall);
}

// Other checks cannot make up for acknowledged writes that were never verified.
void RequireSearchForLoss(CheckResult* result) {
  if (result->id != reports::kLostAcksCheck || result->coverage == 0 ||
      result->status != CheckStatus::kNotApplicable) {
    return;
  }
  result->status = CheckStatus::kInconclusive;
  result->notes.insert(result->notes.begin(), result->summary);
}

constexpr char kModelAdvice[] =
    "docs/reference/clients.md describes models and their protocol";

int CheckApplicationHistory(const CommonOptions& common,
                            const CheckOptionsCli& options,
                            const reports::History& history) {
  if (options.model_command.empty()) {
    return PrintError("only a model can judge the operations of an application",
                      "add --model-command, such as \"python3 model.py\"");
  }
  if (HasUnusedOption(options, "an application's history",
                      {"--model-command", "--budget"}))
    return sim::kUsage;
  const auto judge = [&]() -> absl::StatusOr<reports::ModelVerdict> {
    ModelCommand command(options.model_command);
    WR_ASSIGN_OR_RETURN(const auto model, command.Connect());
    const auto calls = reports::ModelCallsOf(history);
    return reports::JudgeWithModel(
        calls, model.get(),
        options.budget > 0 ? options.budget
                           : reports::DefaultModelSteps(calls.size()));
  };
  const auto verdict = judge();
  if (!verdict.ok())
    return PrintError(verdict.status().message(), kModelAdvice);
  const auto results = reports::CheckExchanges(history, *verdict);
  return WritePageIfRequested(PrintNativeResults(common, history, results),
                              options, history, results,
                              [&](const reports::Finding& finding) {
                                return reports::OrderFigure(history, finding);
                              });
}

int CheckNativeFile(const CommonOptions& common, const CheckOptionsCli& options,
                    Slice text) {
  const auto history = reports::ReadJsonl(text);
  if (!history.ok()) {
    return PrintError(
        absl::StrCat(options.history, ": ",
                     reports::PrintableText(history.status().message())),
        "see docs/reference/history-format.md for the format; histories from "
        "other tools require --format and --model");
  }
  const auto own = std::size_t(
      std::ranges::count(history->exchanges(), reports::DataType::kApplication,
                         &reports::Exchange::type));
  if (own > 0 && own == history->call_count())
    return CheckApplicationHistory(common, options, *history);
  if (const auto key = reports::FindSharedKey(*history)) {
    return PrintError(
        absl::StrCat(options.history, ": the key \"",
                     reports::PrintableText(history->key_name(*key)),
                     "\" is used both inside and outside transactions"),
        "record each operation on this key as a transaction");
  }
  if (HasUnusedOption(options, "a Wringer history",
                      {"--level", "--isolation", "--order", "--budget"})) {
    return sim::kUsage;
  }
  if (history->transactions().empty() &&
      HasUnusedOption(options, "a history without transactions",
                      {"--level", "--budget"})) {
    return sim::kUsage;
  }
  reports::CheckOptions check;
  if (options.budget > 0) check.search.steps = options.budget;
  if (options.level != "all") {
    check.checks = {reports::Check::kLinearizable};
  } else if (!history->scans().empty()) {
    check.checks.push_back(reports::Check::kScans);
    check.guaranteed.push_back(reports::Check::kScans);
  }
  std::vector<CheckResult> results = reports::CheckHistory(*history, check);
  for (CheckResult& result : results) RequireSearchForLoss(&result);
  reports::AddTransactionChecks(*history, *TxnLevelOf(options), &results);
  if (std::vector<CheckResult> more = reports::CheckExchanges(*history);
      !more.empty()) {
    if (history->call_count() == history->exchanges().size()) results.clear();
    absl::c_move(more, std::back_inserter(results));
  }
  return WritePageIfRequested(PrintNativeResults(common, *history, results),
                              options, *history, results,
                              [&](const reports::Finding& finding) {
                                return reports::OrderFigure(*history, finding);
                              });
}

// Prints the results and the first finding; with -v, all findings.
int PrintForeignResults(const CommonOptions& common,
                        const reports::ForeignHistory& history,
                        const std::vector<CheckResult>& results,
                        std::size_t operations) {
  const CheckStatus overall = reports::OverallStatus(results);
  if (common.json) {
    return PrintJson(overall, [&](reports::JsonWriter* json) {
      reports::WriteForeignResults(history, results, json);
    });
  }
  const reports::Style style = StyleFor(common, 1);
  PrintStdout(LinesOf(results, operations, style));
  PrintStdout(NotesOf(results));
  const std::vector<reports::Finding>& findings = results[0].findings;
  PrintStdout(FindingKindsText(results[0], style));
  for (const reports::Finding& finding : findings) {
    PrintStdout("\n" + reports::ForeignStoryText(history, finding, style));
    const std::string lanes =
        reports::ForeignTimelineText(history, finding, style);
    if (!lanes.empty()) PrintStdout("\n" + lanes);
    if (common.verbose > 0 || findings.size() == 1) continue;
    PrintStdout(absl::StrCat(
        "\nUse -v or --html to see ",
        reports::PluralizedCount(findings.size() - 1, "more example"), ".\n"));
    break;
  }
  PrintStdout(VerdictLineText(overall, results));
  return ExitCodeOfCheck(overall);
}

int ReportForeignResult(const CommonOptions& common,
                        const CheckOptionsCli& options,
                        const reports::ForeignHistory& history,
                        const CheckResult& result, std::size_t operations) {
  const auto operations_of = [&](const reports::Finding& finding) {
    std::string html = reports::OrderFigure(history, finding);
    for (const std::string& fault : reports::ForeignFaults(history, finding)) {
      html += reports::InTag("p", "Nemesis operation at that time: " + fault);
    }
    return html;
  };
  return WritePageIfRequested(
      PrintForeignResults(common, history, {result}, operations), options,
      history, {result}, operations_of);
}

// `events` is the history as EDN or JSON.
int CheckTxnFile(const CommonOptions& common, const CheckOptionsCli& options,
                 Slice model, Slice format,
                 const absl::StatusOr<Slice>& events) {
  std::vector<Slice> used = {"--model"};
  CheckOptionsCli effective = options;
  if (format == "jepsen-log") {
    effective.sort_by = "lines";  // one logger wrote all lines
  } else {
    used.push_back("--sort-by");
  }
  if (model == "bank") used.push_back("--negative-balances");
  if (model == "list-append" || model == "rw-register") {
    used.insert(used.end(), {"--isolation", "--order", "--budget"});
  }
  if (model == "bank" || model == "counter" || model == "rw-register") {
    used.push_back("--initial");
  }
  if (model == "set-full") used.push_back("--level");
  if (HasUnusedOption(options, model, used)) return sim::kUsage;
  const auto result = events.ok()
                          ? CheckTxnModel(effective, model, format, *events)
                          : events.status();
  if (!result.ok()) {
    return PrintError(
        absl::StrCat(options.history, ": ",
                     reports::PrintableText(result.status().message())),
        absl::StrCat("check that the file is a ", model, " history in ", format,
                     " format"));
  }
  return ReportForeignResult(common, options, reports::ForeignHistory(),
                             *result, result->coverage);
}

// A read of nil may stand for any value, or for none. Unless the user has said
// which, the history must pass with both meanings. `result` is for the first.
void RequireBothNilMeanings(Slice format, Slice text,
                            reports::ImportOptions import,
                            const reports::SearchBudget& budget,
                            CheckResult* result) {
  import.nil_read_is_absent = true;
  const auto history = reports::ImportForeign(format, text, import);
  const CheckStatus status =
      history.ok() ? reports::CheckForeign(*history, budget).status
                   : CheckStatus::kInconclusive;
  if (status == CheckStatus::kHolds || status == CheckStatus::kNotApplicable)
    return;
  result->status = CheckStatus::kInconclusive;
  result->notes.insert(
      result->notes.begin(),
      absl::StrCat("with --nil-reads absent the history ",
                   status == CheckStatus::kViolated ? "FAILS" : "is undecided",
                   "; pass that option if a read of nil means that there was "
                   "no value, or --nil-reads any if its value is unknown"));
}

// For the models that are checked for linearizability.
int CheckImportedHistory(const CommonOptions& common,
                         const CheckOptionsCli& options, Slice format,
                         Slice text) {
  const bool is_log = format == "jepsen-log";
  ForeignModel model = ForeignModel::kCasRegister;
  if (format == "porcupine-kv") {
    model = ForeignModel::kKv;
    if (!options.model.empty() && options.model != "kv") {
      return PrintError("--format porcupine-kv supports only --model kv");
    }
  } else if (options.model.empty()) {
    return PrintError(
        absl::StrCat("--model is required for a ", format, " history"),
        "add --model: cas-register, multi-register, mutex, kv, "
        "list-append, rw-register, bank, set, set-full, counter or queue");
  } else if (!reports::ParseForeignModel(options.model, &model)) {
    return PrintError(
        absl::StrCat("unknown model \"", options.model, "\""),
        "known: cas-register, multi-register, mutex, kv, "
        "list-append, rw-register, bank, set, set-full, counter, queue");
  }
  std::vector<Slice> used = {"--model", "--level", "--budget"};
  if (!is_log) used.push_back("--sort-by");
  if (model != ForeignModel::kMutex) {
    used.push_back("--initial");
    // In the model kv, a read of nil always means "no value".
    const bool may_be_unknown = model != ForeignModel::kKv;
    if (may_be_unknown || options.nil_reads == "absent")
      used.push_back("--nil-reads");
  }
  const std::string subject =
      absl::StrCat(reports::ForeignModelName(model), " in ", format);
  if (HasUnusedOption(options, subject, used)) return sim::kUsage;
  const reports::ImportOptions import{
      .model = model,
      .initial_value = options.initial,
      .nil_read_is_absent = options.nil_reads.empty()
                                ? std::nullopt
                                : std::optional(options.nil_reads == "absent"),
      .order = EventOrderOf(options)};
  const auto history = reports::ImportForeign(format, text, import);
  if (!history.ok()) {
    return PrintError(
        absl::StrCat(options.history, ": ",
                     reports::PrintableText(history.status().message())),
        absl::StrCat("check that the file is a ",
                     reports::ForeignModelName(model), " history in ", format,
                     " format"));
  }
  reports::SearchBudget budget;
  if (options.budget > 0) budget.steps = options.budget;
  CheckResult result = reports::CheckImportedHistory(*history, budget);
  // All reads of a multi-register history are inside transactions.
  // `skipped_ops` does not count nil reads there, so assume that there are
  // some.
  const bool nil_reads = history->skipped_ops.nil_reads > 0 ||
                         model == ForeignModel::kMultiRegister;
  const bool accepted =
      result.holds() || result.status == CheckStatus::kNotApplicable;
  if (nil_reads && options.nil_reads.empty() && !is_log && accepted) {
    RequireBothNilMeanings(format, text, import, budget, &result);
  }
  return ReportForeignResult(common, options, *history, result,
                             history->ops.size());
}

int CheckForeignFileWithModel(const CommonOptions& common,
                              const CheckOptionsCli& options, Slice format,
                              Slice text) {
  const bool is_log = format == "jepsen-log";
  std::vector<Slice> used = {"--model-command", "--budget"};
  if (!is_log) used.push_back("--sort-by");
  if (HasUnusedOption(options, "your own model", used)) return sim::kUsage;
  const auto check = [&]() -> absl::StatusOr<CheckResult> {
    std::string converted;
    if (is_log) {
      WR_ASSIGN_OR_RETURN(converted, reports::JepsenLogAsEdn(text));
    }
    ModelCommand command(options.model_command);
    WR_ASSIGN_OR_RETURN(const auto model, command.Connect());
    return reports::CheckForeignWithModel(
        is_log ? converted : text,
        format == "jepsen-json" ? reports::EdnDialect::kJson
                                : reports::EdnDialect::kEdn,
        is_log ? reports::EventOrder::kLines : EventOrderOf(options),
        model.get(), options.budget);
  };
  const auto result = check();
  if (!result.ok()) {
    return PrintError(
        absl::StrCat(options.history, ": ",
                     reports::PrintableText(result.status().message())),
        kModelAdvice);
  }
  return ReportForeignResult(common, options, reports::ForeignHistory(),
                             *result, result->coverage);
}

int CheckForeignFile(const CommonOptions& common,
                     const CheckOptionsCli& options, Slice format, Slice text) {
  if (!options.model_command.empty())
    return CheckForeignFileWithModel(common, options, format, text);
  if (format != "porcupine-kv" &&
      (options.model.empty() || IsTxnModel(options.model))) {
    const bool is_log = format == "jepsen-log";
    const absl::StatusOr<std::string> converted =
        is_log ? reports::JepsenLogAsEdn(text) : std::string();
    absl::StatusOr<Slice> events = text;
    if (is_log) events = converted;
    const std::string txns = options.model.empty()
                                 ? GuessTxnModel(events.value_or(text))
                                 : options.model;
    if (IsTxnModel(txns))
      return CheckTxnFile(common, options, txns, format, events);
  }
  return CheckImportedHistory(common, options, format, text);
}

// Reads the history from `path`, or from standard input if `path` is "-".
absl::StatusOr<std::string> ReadHistory(const std::string& path) {
  if (path != "-") return sim::ReadFile(path);
  return std::string(std::istreambuf_iterator<char>(std::cin), {});
}

// Checks the names given as options. Returns 0, or the exit code after an
// error was printed.
int ValidateOptionValues(const CheckOptionsCli& options) {
  const std::vector<Slice> formats = {"wringer", "jepsen-edn", "jepsen-json",
                                      "jepsen-log", "porcupine-kv"};
  const bool known = options.format.empty() ||
                     absl::c_linear_search(formats, Slice(options.format));
  if (!known) {
    return PrintError(
        absl::StrCat("unknown history format \"", options.format, "\""),
        DidYouMean(options.format, formats, "known: " + CommaList(formats)));
  }
  if (!options.level.empty() && options.level != "linearizable" &&
      options.level != "all") {
    return PrintError(absl::StrCat("unknown level \"", options.level, "\""),
                      "known: linearizable, all");
  }
  if (!options.nil_reads.empty() && options.nil_reads != "any" &&
      options.nil_reads != "absent") {
    return PrintError(
        absl::StrCat("invalid --nil-reads value \"", options.nil_reads, "\""),
        "known: any (the value is unknown), absent (there was no value)");
  }
  if (!options.sort_by.empty() && options.sort_by != "lines" &&
      options.sort_by != "time") {
    return PrintError(absl::StrCat("cannot sort by \"", options.sort_by, "\""),
                      "known: lines, time");
  }
  if (const auto level = TxnLevelOf(options); !level.ok()) {
    return PrintError(level.status().message());
  }
  return options.html.empty() || CanWriteTo(options.html, "--html")
             ? 0
             : sim::kUsage;
}

}  // namespace

int CheckHistoryFile(const CommonOptions& common,
                     const CheckOptionsCli& options) {
  if (const int code = ValidateOptionValues(options); code != 0) return code;
  auto bytes = ReadHistory(options.history);
  if (!bytes.ok()) {
    return PrintError(bytes.status().message(),
                      "give the path of a history, or - for standard input");
  }
  const auto text = reports::UnpackHistory(*std::move(bytes));
  if (!text.ok()) {
    return PrintError(
        absl::StrCat(options.history, ": ", text.status().message()));
  }
  const Slice format = options.format.empty() ? reports::GuessFormat(*text)
                                              : Slice(options.format);
  return format == "wringer" ? CheckNativeFile(common, options, *text)
                             : CheckForeignFile(common, options, format, *text);
}

}  // namespace wringer::cli
