#include "reports/transactions/import_txns.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "reports/history/import.h"
#include "reports/history/op_pairing.h"

namespace wringer::reports {
namespace {

// Jepsen's long-fork test calls its transactions :read and :write.
bool IsNotTransaction(const Edn& event) {
  const std::string& f = event.Find("f")->text;
  if (f == "txn" || f == "read" || f == "write") return false;
  const Edn* const value = event.Find("value");
  if (value == nullptr || value->items.empty()) return true;
  // Any other collection may be data that was read or written, so it must be a
  // valid transaction.
  return IsSetup(event) && !IsKeyedTransaction(value) &&
         !(value->IsSequence() && value->items[0].IsSequence());
}

class TxnImporter {
 public:
  explicit TxnImporter(bool lists) {
    history_.is_list_append = lists;
    history_.values.Intern("nil");
  }

  absl::Status Read(Slice text, EdnDialect dialect,
                    const TxnImportOptions& options) {
    if (options.initial_value) {
      const auto initial = InitialValueText(*options.initial_value, dialect);
      if (!initial.ok()) return initial.status();
      history_.initial_value = history_.values.Intern(*initial);
    }
    EventPairing pairing(&history_.processes, /*needs_call=*/false);
    const auto add = [this](const Edn& map, const PairedEvent& event) {
      return ImportEvent(map, event);
    };
    const absl::Status read =
        pairing.AddAll(text, dialect, add, IsNotTransaction);
    if (!read.ok()) return read;
    const absl::StatusOr<EventOrdering> ordering =
        pairing.Finish(options.order);
    if (!ordering.ok()) return ordering.status();
    ordering->Apply(&history_.txns);
    history_.real_time_source = ordering->real_time_source;
    history_.notes = ordering->notes;
    return absl::OkStatus();
  }

  ForeignTxns Finish() {
    const bool only_reads = absl::c_all_of(
        history_.steps,
        [](const TxnStep& step) { return step.kind == TxnStep::Kind::kRead; });
    if (!history_.is_list_append && only_reads) AddWriters();
    return std::move(history_);
  }

 private:
  void AddWriters() {
    std::set<std::pair<std::uint32_t, std::uint32_t>> seen;
    for (const TxnStep& step : history_.steps) {
      if (step.value_known &&
          step.value != history_.initial_value.value_or(0)) {
        seen.emplace(step.key, step.value);
      }
    }
    const std::uint32_t process = history_.processes.Intern("");
    for (const auto& [key, value] : seen) {
      history_.txns.push_back(
          {.process = process,
           .first_step = static_cast<std::uint32_t>(history_.steps.size()),
           .step_count = 1});
      history_.steps.push_back(
          {.kind = TxnStep::Kind::kWrite, .key = key, .value = value});
    }
  }

  absl::Status ImportEvent(const Edn& map, const PairedEvent& event) {
    const Edn* value = map.Find("value");
    const Edn* key = map.Find("key");
    if (IsKeyedTransaction(value)) {
      key = &value->items[0];
      value = &value->items[1];
    }
    const std::string prefix =
        key == nullptr || key->IsNil() ? "" : EdnText(*key) + "/";
    if (event.is_first_event) {
      prefixes_.push_back(prefix);
      history_.txns.push_back(
          {.process = event.process, .call_seq = event.position});
    }
    ForeignTxn& txn = history_.txns[event.op];
    txn.line = event.line;
    const bool answered = event.type == EventType::kOk;
    if (answered || event.type == EventType::kFail) {
      txn.return_seq = event.position;
      txn.outcome = answered ? Outcome::kOk : Outcome::kFail;
    }
    // The :value of :fail and :info may be an error text.
    if (!answered && txn.step_count > 0) return absl::OkStatus();
    if (value == nullptr || !value->IsSequence()) {
      return LineError(txn.line,
                       "a transaction requires :value [[:r key value] ...]");
    }
    if (!prefix.empty() && prefix != prefixes_[event.op]) {
      return LineError(txn.line,
                       "the response has a different :key than the call");
    }
    const std::ptrdiff_t called = WritesOf(txn);
    txn.first_step = static_cast<std::uint32_t>(history_.steps.size());
    txn.step_count = static_cast<std::uint32_t>(value->items.size());
    for (const Edn& item : value->items) {
      const Slice problem = Step(item, prefixes_[event.op], answered);
      if (!problem.empty()) return LineError(txn.line, problem);
    }
    if (WritesOf(txn) >= called) return absl::OkStatus();
    return LineError(txn.line,
                     "the response is missing a write from its call; list all "
                     "steps in both");
  }

  std::ptrdiff_t WritesOf(const ForeignTxn& txn) const {
    const auto first = history_.steps.begin() + txn.first_step;
    return std::count_if(
        first, first + txn.step_count,
        [](const TxnStep& step) { return step.kind != TxnStep::Kind::kRead; });
  }

  // Returns an error message, or an empty string on success.
  Slice Step(const Edn& item, const std::string& prefix, bool answered) {
    const bool short_read = IsPair(&item) && item.items[0].text == "r";
    if (!item.IsSequence() || (item.items.size() != 3 && !short_read) ||
        !item.items[0].IsName()) {
      return "a step must be [:r key value], [:w key value] or [:append key "
             "value]";
    }
    const std::string& name = item.items[0].text;
    const Edn& value = short_read ? nil_ : item.items[2];
    TxnStep step{.key = history_.keys.Intern(prefix + EdnText(item.items[1]))};
    if (name == "append" && history_.is_list_append) {
      step.kind = TxnStep::Kind::kAppend;
      step.value = Value(value);
    } else if (name == "w" && !history_.is_list_append) {
      step.kind = TxnStep::Kind::kWrite;
      step.value = Value(value);
    } else if (name != "r") {
      return history_.is_list_append
                 ? "a list-append step must be :r or :append"
                 : "an rw-register step must be :r or :w";
    } else if (!answered) {
      step.value_known = false;
    } else if (!history_.is_list_append) {
      step.value = Value(value);
    } else if (value.IsSequence()) {
      step.first_element = static_cast<std::uint32_t>(history_.elements.size());
      step.element_count = static_cast<std::uint32_t>(value.items.size());
      for (const Edn& one : value.items) {
        history_.elements.push_back(Value(one));
      }
    } else if (!value.IsNil()) {
      return "a list read must return a vector or nil";
    }
    history_.steps.push_back(step);
    return "";
  }

  std::uint32_t Value(const Edn& value) {
    if (value.IsNil()) return 0;
    return history_.values.Intern(value.IsPlainInteger() ? value.text
                                                         : EdnText(value));
  }

  const Edn nil_{};
  ForeignTxns history_;
  // For each transaction, its :key and a slash, or "". Transactions with
  // different :key belong to independent tests, and share no data.
  std::vector<std::string> prefixes_;
};

}  // namespace

absl::StatusOr<ForeignTxns> ImportTxns(Slice text, EdnDialect dialect,
                                       bool lists,
                                       const TxnImportOptions& options) {
  TxnImporter importer(lists);
  const absl::Status read = importer.Read(text, dialect, options);
  if (!read.ok()) return read;
  return importer.Finish();
}

}  // namespace wringer::reports
