#include "sim/cli/check/check_txns.h"

#include <cstdint>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "reports/transactions/check_foreign_txns.h"
#include "reports/transactions/collections.h"
#include "reports/transactions/import_calls.h"
#include "reports/transactions/import_txns.h"

namespace wringer::cli {

using reports::TxnLevel;

reports::EventOrder EventOrderOf(const CheckOptionsCli& options) {
  return options.sort_by.empty()      ? reports::EventOrder::kAuto
         : options.sort_by == "lines" ? reports::EventOrder::kLines
                                      : reports::EventOrder::kTime;
}

absl::StatusOr<TxnLevel> TxnLevelOf(const CheckOptionsCli& options) {
  const std::optional<TxnLevel> level =
      options.isolation.empty() ? TxnLevel::kStrict
                                : reports::ParseTxnLevel(options.isolation);
  if (!level) {
    return absl::InvalidArgumentError(absl::StrCat(
        "unknown isolation level \"", options.isolation,
        "\"; known: read-uncommitted, read-committed, read-atomic, causal, "
        "snapshot-isolation, repeatable-read and serializable, each optionally "
        "prefixed with strong-session- or strong-, and strict-serializable"));
  }
  if (options.order.empty()) return *level;
  constexpr Slice kOrders[] = {"none", "session", "real-time"};
  for (const reports::TxnOrder order : reports::kTxnOrders) {
    if (options.order == kOrders[std::size_t(order)]) {
      return LevelOf(IsolationOf(*level), order);
    }
  }
  return absl::InvalidArgumentError(
      absl::StrCat("unknown order \"", options.order,
                   "\"; known: none, session, real-time"));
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
    WR_ASSIGN_OR_RETURN(
        const reports::ForeignCalls calls,
        reports::ImportCalls(text, dialect, EventOrderOf(options)));
    if (!options.level.empty()) {  // only set-full accepts the option
      collection = reports::Collection::kLinearizableSet;
    }
    std::optional<std::int64_t> initial;
    if (options.initial &&
        !absl::SimpleAtoi(*options.initial, &initial.emplace())) {
      return absl::InvalidArgumentError("--initial must be an integer");
    }
    return reports::CheckCollection(calls, collection,
                                    {initial, options.negative_balances});
  }
  WR_ASSIGN_OR_RETURN(const TxnLevel level, TxnLevelOf(options));
  WR_ASSIGN_OR_RETURN(
      const reports::ForeignTxns history,
      reports::ImportTxns(text, dialect, /*lists=*/model == "list-append",
                          {options.initial, EventOrderOf(options)}));
  return reports::CheckForeignTxns(history, level, options.budget);
}

}  // namespace wringer::cli
