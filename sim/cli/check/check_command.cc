// wringer check: judges a saved history, or one recorded by another tool.
#include <iostream>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/suggest.h"
#include "reports/check/check_foreign.h"
#include "reports/check/check_history.h"
#include "reports/history/import.h"
#include "reports/history/json_writer.h"
#include "reports/history/jsonl.h"
#include "reports/history/unpack.h"
#include "reports/history/utf8.h"
#include "reports/render/check_lines.h"
#include "reports/render/foreign_timeline.h"
#include "reports/render/result_json.h"
#include "reports/render/story.h"
#include "reports/render/timeline.h"
#include "reports/transactions/transactions.h"
#include "sim/cli/check/check_txns.h"
#include "sim/cli/commands.h"
#include "sim/cli/load.h"
#include "sim/cli/terminal.h"

namespace wringer::cli {
namespace {

using reports::CheckResult;
using reports::CheckStatus;
using reports::ForeignModel;

int ExitOf(CheckStatus status) {
  switch (status) {
    case CheckStatus::kViolated:
      return kFinding;
    case CheckStatus::kInconclusive:
      return kInconclusive;
    case CheckStatus::kHolds:
    case CheckStatus::kNotApplicable:
      break;
  }
  return kHeld;
}

Slice Word(CheckStatus status) {
  return status == CheckStatus::kViolated       ? "FAIL"
         : status == CheckStatus::kInconclusive ? "INCONCLUSIVE"
                                                : "PASS";
}

std::string LinesOf(const std::vector<CheckResult>& results,
                    std::size_t operations, const reports::Style& style) {
  if (operations > 0) return reports::CheckLines(results, style);
  return reports::CheckLine(reports::LineSign::kWarning, "operations",
                            "none to judge in this file", "INCONCLUSIVE",
                            style);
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
  Out(out + "\n");
  return ExitOf(overall);
}

// Prints an error and returns true if an option was given that is not in
// `used`. The user would otherwise believe that the option had an effect.
bool HasUnusedOption(const CheckOptionsCli& options, Slice subject,
                     const std::vector<Slice>& used) {
  const std::pair<Slice, bool> all[] = {
      {"--model", !options.model.empty()},
      {"--level", !options.level.empty()},
      {"--initial", options.initial.has_value()},
      {"--nil-reads", !options.nil_reads.empty()},
      {"--isolation", !options.isolation.empty()},
      {"--budget", options.budget > 0}};
  for (const auto& [name, given] : all) {
    if (!given || absl::c_linear_search(used, name)) continue;
    Complain(absl::StrCat("the check of ", subject, " does not use ", name),
             absl::StrCat("omit it; this check uses ", Listed(used)));
    return true;
  }
  return false;
}

int JudgeOwn(const CommonOptions& common, const CheckOptionsCli& options,
             Slice text) {
  const auto history = reports::ReadJsonl(text);
  if (!history.ok()) {
    return Complain(
        absl::StrCat(options.history, ": ",
                     reports::PrintableText(history.status().message())),
        "see reports/history/README.md for the format; histories of other "
        "tools need --format and --model");
  }
  if (const auto key = reports::FindSharedKey(*history)) {
    return Complain(
        absl::StrCat(options.history, ": the key \"",
                     reports::PrintableText(history->key_name(*key)),
                     "\" is used both inside and outside transactions"),
        "record each operation on this key as a transaction");
  }
  if (HasUnusedOption(options, "a history of Wringer",
                      {"--level", "--isolation", "--budget"})) {
    return kUsage;
  }
  if (history->transactions().empty() &&
      HasUnusedOption(options, "a history without transactions",
                      {"--level", "--budget"})) {
    return kUsage;
  }
  reports::CheckOptions check;
  if (options.budget > 0) check.search.steps = options.budget;
  if (options.level != "all") {
    check.checks = {reports::Check::kLinearizable};
  } else if (!history->scans().empty()) {
    check.checks.push_back(reports::Check::kScans);
    check.promised.push_back(reports::Check::kScans);
  }
  const auto txn_level = TxnLevelOf(options);
  if (!txn_level.ok()) return Complain(txn_level.status().message());
  std::vector<CheckResult> results = reports::CheckHistory(*history, check);
  reports::AddTransactionChecks(*history, *txn_level, &results);
  const std::size_t operations =
      history->ops().size() + history->transactions().size();
  const CheckStatus overall = reports::Overall(results);
  if (common.json) {
    return PrintJson(overall, [&](reports::JsonWriter* json) {
      reports::WriteResults(*history, results, json);
    });
  }
  const reports::Style style = StyleFor(common, 1);
  Out(LinesOf(results, operations, style));
  if (const auto* finding = reports::FirstFinding(results)) {
    Out("\n" + reports::StoryText(*history, *finding, style));
    Out("\n" + reports::TimelineText(*history, *finding, style));
  }
  Out(absl::StrCat(Word(overall), "\n"));
  return ExitOf(overall);
}

// Prints the results and the first finding.
int PrintForeign(const CommonOptions& common,
                 const reports::ForeignHistory& history,
                 const std::vector<CheckResult>& results,
                 std::size_t operations) {
  const CheckStatus overall = reports::Overall(results);
  if (common.json) {
    return PrintJson(overall, [&](reports::JsonWriter* json) {
      reports::WriteForeignResults(history, results, json);
    });
  }
  const reports::Style style = StyleFor(common, 1);
  Out(LinesOf(results, operations, style));
  Out(NotesOf(results));
  if (const auto* finding = reports::FirstFinding(results)) {
    Out("\n" + reports::ForeignStoryText(history, *finding, style));
    if (!finding->ops.empty()) {
      Out("\n" + reports::ForeignTimelineText(history, *finding, style));
    }
  }
  Out(absl::StrCat(Word(overall), "\n"));
  return ExitOf(overall);
}

int JudgeTxns(const CommonOptions& common, const CheckOptionsCli& options,
              Slice model, Slice format, Slice text) {
  std::vector<Slice> used = {"--model"};
  if (model == "bank" || model == "counter") used.push_back("--initial");
  if (model == "list-append") used = {"--model", "--isolation"};
  if (model == "rw-register") used = {"--model", "--isolation", "--budget"};
  if (HasUnusedOption(options, model, used)) return kUsage;
  const auto result = CheckTxnModel(options, model, format, text);
  if (!result.ok()) {
    return Complain(
        absl::StrCat(options.history, ": ",
                     reports::PrintableText(result.status().message())),
        absl::StrCat("is it really ", format, " of a ", model, "?"));
  }
  return PrintForeign(common, reports::ForeignHistory(), {*result},
                      result->coverage);
}

// Adds a note if the history is accepted only because a read of nil may stand
// for any value.
void HintAtNilReads(Slice format, Slice text, reports::ImportOptions import,
                    CheckResult* result) {
  constexpr reports::SearchBudget kToTry{.steps = 1'000'000};
  import.nil_read_is_absent = true;
  const auto history = reports::ImportForeign(format, text, import);
  if (!history.ok()) return;
  if (reports::CheckForeign(*history, kToTry).findings.empty()) return;
  result->notes.push_back(
      "with --nil-reads absent the history FAILS: use that option if a read of "
      "nil means that there was no value");
}

int JudgeForeign(const CommonOptions& common, const CheckOptionsCli& options,
                 Slice format, Slice text) {
  const std::string txns =
      options.model.empty() ? GuessTxnModel(text) : options.model;
  const bool events = format == "jepsen-edn" || format == "jepsen-json";
  if (events && IsTxnModel(txns)) {
    return JudgeTxns(common, options, txns, format, text);
  }
  ForeignModel model = ForeignModel::kCasRegister;
  if (format == "porcupine-kv") {
    model = ForeignModel::kKv;
    if (!options.model.empty() && options.model != "kv") {
      return Complain("--format porcupine-kv has only the model kv");
    }
  } else if (options.model.empty()) {
    return Complain(absl::StrCat("--format ", format,
                                 " does not name the model of the history"),
                    "add --model: cas-register, multi-register, mutex, kv, "
                    "list-append, rw-register, bank, set, counter or queue");
  } else if (!reports::ParseForeignModel(options.model, &model)) {
    return Complain(absl::StrCat("unknown model \"", options.model, "\""),
                    "known: cas-register, multi-register, mutex, kv, "
                    "list-append, rw-register, bank, set, counter, queue");
  }
  std::vector<Slice> used = {"--model", "--level", "--budget"};
  if (model != ForeignModel::kMutex) {
    used.push_back("--initial");
    // A read of nil can mean "unknown value" only in jepsen-edn and
    // jepsen-json, and not in the model kv. Elsewhere it means "no value".
    const bool may_be_unknown = events && model != ForeignModel::kKv;
    if (may_be_unknown || options.nil_reads == "absent")
      used.push_back("--nil-reads");
  }
  const std::string subject =
      absl::StrCat(reports::ForeignModelName(model), " in ", format);
  if (HasUnusedOption(options, subject, used)) return kUsage;
  const reports::ImportOptions import{
      .model = model,
      .initial = options.initial,
      .nil_read_is_absent = options.nil_reads == "absent"};
  const auto history = reports::ImportForeign(format, text, import);
  if (!history.ok()) {
    return Complain(
        absl::StrCat(options.history, ": ",
                     reports::PrintableText(history.status().message())),
        absl::StrCat("is it really ", format, " of a ", options.model, "?"));
  }
  reports::SearchBudget budget;
  if (options.budget > 0) budget.steps = options.budget;
  CheckResult result = reports::JudgeForeign(*history, budget);
  // All reads of a multi-register history are inside transactions. `left_out`
  // does not count nil reads there, so assume that there are some.
  const bool nil_reads =
      history->left_out.nil_reads > 0 || model == ForeignModel::kMultiRegister;
  if (nil_reads && options.nil_reads.empty() && result.findings.empty()) {
    HintAtNilReads(format, text, import, &result);
  }
  return PrintForeign(common, *history, {result}, history->ops.size());
}

// Reads the history from `path`, or from standard input if `path` is "-".
absl::StatusOr<std::string> ReadHistory(const std::string& path) {
  if (path != "-") return ReadFile(path);
  return std::string(std::istreambuf_iterator<char>(std::cin), {});
}

// Checks the names given as options. Returns 0, or the exit code after an
// error was printed.
int CheckWords(const CheckOptionsCli& options) {
  const std::vector<Slice> formats = {"wringer", "jepsen-edn", "jepsen-json",
                                      "jepsen-log", "porcupine-kv"};
  const bool known = options.format.empty() ||
                     absl::c_linear_search(formats, Slice(options.format));
  if (!known) {
    return Complain(
        absl::StrCat("unknown history format \"", options.format, "\""),
        DidYouMean(options.format, formats, "known: " + Listed(formats)));
  }
  if (!options.level.empty() && options.level != "linearizable" &&
      options.level != "all") {
    return Complain(absl::StrCat("unknown level \"", options.level, "\""),
                    "known: linearizable, all");
  }
  if (!options.nil_reads.empty() && options.nil_reads != "any" &&
      options.nil_reads != "absent") {
    return Complain(
        absl::StrCat("unknown meaning of nil reads \"", options.nil_reads,
                     "\""),
        "known: any (they may have seen anything), absent (they saw nothing)");
  }
  return 0;
}

}  // namespace

int CheckHistoryFile(const CommonOptions& common,
                     const CheckOptionsCli& options) {
  if (const int code = CheckWords(options); code != 0) return code;
  auto bytes = ReadHistory(options.history);
  if (!bytes.ok()) {
    return Complain(bytes.status().message(),
                    "give the path of a history, or - for standard input");
  }
  const auto text = reports::UnpackHistory(*std::move(bytes));
  if (!text.ok()) {
    return Complain(
        absl::StrCat(options.history, ": ", text.status().message()));
  }
  const Slice format = options.format.empty() ? reports::GuessFormat(*text)
                                              : Slice(options.format);
  return format == "wringer" ? JudgeOwn(common, options, *text)
                             : JudgeForeign(common, options, format, *text);
}

}  // namespace wringer::cli
