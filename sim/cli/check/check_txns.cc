#include "sim/cli/check/check_txns.h"

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "engine/base/status_macros.h"
#include "reports/transactions/collections.h"
#include "reports/transactions/import_calls.h"
#include "reports/transactions/import_txns.h"
#include "reports/transactions/judge_imported.h"

namespace wringer::cli {
namespace {

using reports::TxnLevel;

std::string OptionOf(TxnLevel level) {
  return absl::StrReplaceAll(reports::TxnLevelName(level), {{" ", "-"}});
}

}  // namespace

absl::StatusOr<TxnLevel> TxnLevelOf(const CheckOptionsCli& options) {
  const std::string& name = options.isolation;
  if (name.empty()) return TxnLevel::kStrict;
  std::vector<std::string> known;
  for (std::size_t i = 0; i < reports::kTxnLevelCount; ++i) {
    known.push_back(OptionOf(TxnLevel(i)));
    if (name == known.back()) return TxnLevel(i);
  }
  return absl::InvalidArgumentError(
      absl::StrCat("unknown isolation level \"", name,
                   "\"; known: ", absl::StrJoin(known, ", ")));
}

std::string GuessTxnModel(Slice text) {
  const Slice start = text.substr(0, 1 << 16);
  const auto has = [start](Slice edn, Slice json) {
    return absl::StrContains(start, edn) || absl::StrContains(start, json);
  };
  // Require the bracket, because `:f :append` is an operation of the kv model.
  if (has("[:append ", "[\"append\"") || has("[ :append ", "[ \"append\"")) {
    return "list-append";
  }
  const bool registers = has("[:w ", "[\"w\"") || has("[:r ", "[\"r\"");
  return registers ? "rw-register" : "";
}

bool IsTxnModel(Slice model) {
  reports::Collection collection;
  return model == "list-append" || model == "rw-register" ||
         reports::ParseCollection(model, &collection);
}

absl::StatusOr<reports::CheckResult> CheckTxnModel(
    const CheckOptionsCli& options, Slice model, Slice format, Slice text) {
  const auto dialect = format == "jepsen-json" ? reports::EdnDialect::kJson
                                               : reports::EdnDialect::kEdn;
  reports::Collection collection;
  if (reports::ParseCollection(model, &collection)) {
    WR_ASSIGN_OR_RETURN(const reports::ForeignCalls calls,
                        reports::ImportCalls(text, dialect));
    std::optional<std::int64_t> initial;
    if (options.initial &&
        !absl::SimpleAtoi(*options.initial, &initial.emplace())) {
      return absl::InvalidArgumentError("--initial must be a whole number");
    }
    return reports::CheckCollection(calls, collection, initial);
  }
  WR_ASSIGN_OR_RETURN(const TxnLevel level, TxnLevelOf(options));
  WR_ASSIGN_OR_RETURN(
      const reports::ForeignTxns history,
      reports::ImportTxns(text, dialect, /*lists=*/model == "list-append"));
  return reports::CheckForeignTxns(history, level, options.budget);
}

}  // namespace wringer::cli
