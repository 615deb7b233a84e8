#include "reports/transactions/import_txns.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "reports/history/op_pairing.h"
#include "reports/history/utf8.h"

namespace wringer::reports {
namespace {

class TxnImporter {
 public:
  explicit TxnImporter(bool lists) {
    history_.lists = lists;
    history_.values.Intern("nil");
  }

  absl::Status Read(Slice text, EdnDialect dialect) {
    EventPairing pairing(&history_.processes, /*needs_call=*/false);
    const absl::Status read = pairing.AddAll(
        text, dialect, [this](const Edn& map, const PairedEvent& event) {
          return Event(map, event);
        });
    history_.notes = pairing.Notes();
    return read;
  }

  ForeignTxns Finish() {
    const bool only_reads = absl::c_all_of(
        history_.steps,
        [](const TxnStep& step) { return step.kind == TxnStep::Kind::kRead; });
    if (!history_.lists && only_reads) AddWriters();
    return std::move(history_);
  }

 private:
  void AddWriters() {
    std::set<std::pair<std::uint32_t, std::uint32_t>> seen;
    for (const TxnStep& step : history_.steps) {
      if (step.value != 0) seen.emplace(step.key, step.value);
    }
    const std::uint32_t process = history_.processes.Intern("");
    for (const auto& [key, value] : seen) {
      history_.txns.push_back(
          {.process = process,
           .first = static_cast<std::uint32_t>(history_.steps.size()),
           .count = 1});
      history_.steps.push_back(
          {.kind = TxnStep::Kind::kWrite, .key = key, .value = value});
    }
  }

  absl::Status Event(const Edn& map, const PairedEvent& event) {
    const Edn* const value = map.Find("value");
    const Edn* const key = map.Find("key");
    const std::string prefix =
        key == nullptr || key->IsNil() ? "" : EdnText(*key) + "/";
    if (event.first) {
      prefixes_.push_back(prefix);
      history_.txns.push_back(
          {.process = event.process, .call = event.position});
    }
    ForeignTxn& txn = history_.txns[event.op];
    txn.line = event.line;
    const bool answered = event.type == EventType::kOk;
    if (answered || event.type == EventType::kFail) {
      txn.ret = event.position;
      txn.outcome = answered ? Outcome::kOk : Outcome::kFail;
    }
    // The :value of :fail and :info may be an error text.
    if (!answered && txn.count > 0) return absl::OkStatus();
    if (value == nullptr || !value->IsSequence()) {
      return LineError(txn.line,
                       "a transaction needs :value [[:r key value] ...]");
    }
    if (!prefix.empty() && prefix != prefixes_[event.op]) {
      return LineError(txn.line,
                       "the call does not have the :key of this answer");
    }
    const std::ptrdiff_t called = WritesOf(txn);
    txn.first = static_cast<std::uint32_t>(history_.steps.size());
    txn.count = static_cast<std::uint32_t>(value->items.size());
    for (const Edn& item : value->items) {
      const Slice problem = Step(item, prefixes_[event.op], answered);
      if (!problem.empty()) return LineError(txn.line, problem);
    }
    if (WritesOf(txn) >= called) return absl::OkStatus();
    return LineError(
        txn.line,
        "the answer lacks a write of its call; list all steps in both");
  }

  std::ptrdiff_t WritesOf(const ForeignTxn& txn) const {
    const auto first = history_.steps.begin() + txn.first;
    return std::count_if(first, first + txn.count, [](const TxnStep& step) {
      return step.kind != TxnStep::Kind::kRead;
    });
  }

  // Returns an error message, or an empty string on success.
  Slice Step(const Edn& item, const std::string& prefix, bool answered) {
    if (!item.IsSequence() || item.items.size() != 3 ||
        !item.items[0].IsName()) {
      return "a step is [:r key value], [:w key value] or [:append key value]";
    }
    const std::string& name = item.items[0].text;
    const Edn& value = item.items[2];
    TxnStep step{.key = history_.keys.Intern(prefix + EdnText(item.items[1]))};
    if (name == "append" && history_.lists) {
      step.kind = TxnStep::Kind::kAppend;
      step.value = Value(value);
    } else if (name == "w" && !history_.lists) {
      step.kind = TxnStep::Kind::kWrite;
      step.value = Value(value);
    } else if (name != "r") {
      return history_.lists ? "a step of list-append is :r or :append"
                            : "a step of rw-register is :r or :w";
    } else if (!answered) {
      step.known = false;
    } else if (!history_.lists) {
      step.value = Value(value);
    } else if (value.IsSequence()) {
      step.first = static_cast<std::uint32_t>(history_.elements.size());
      step.count = static_cast<std::uint32_t>(value.items.size());
      for (const Edn& one : value.items) {
        history_.elements.push_back(Value(one));
      }
    } else if (!value.IsNil()) {
      return "a read of a list returns a vector or nil";
    }
    history_.steps.push_back(step);
    return "";
  }

  std::uint32_t Value(const Edn& value) {
    if (value.IsNil()) return 0;
    return history_.values.Intern(value.IsPlainInteger() ? value.text
                                                         : EdnText(value));
  }

  ForeignTxns history_;
  // For each transaction, its :key and a slash, or "". Transactions with
  // different :key belong to independent tests, and share no data.
  std::vector<std::string> prefixes_;
};

}  // namespace

absl::StatusOr<ForeignTxns> ImportTxns(Slice text, EdnDialect dialect,
                                       bool lists) {
  TxnImporter importer(lists);
  const absl::Status read = importer.Read(text, dialect);
  if (!read.ok()) return read;
  return importer.Finish();
}

std::string ForeignTxnText(const ForeignTxns& history, const ForeignTxn& txn) {
  constexpr std::uint32_t kStepsShown = 8;
  constexpr std::uint32_t kElementsShown = 6;
  const Slice process = history.processes.Text(txn.process);
  std::string text = txn.line == 0 ? "not recorded"
                     : process.empty()
                         ? "a client"
                         : absl::StrCat("process ", PrintableText(process));
  absl::StrAppend(&text, ":");
  for (std::uint32_t i = 0; i < txn.count && i < kStepsShown; ++i) {
    const TxnStep& step = history.steps[txn.first + i];
    const std::string key = PrintableText(history.keys.Text(step.key));
    const std::string value = PrintableText(history.values.Text(step.value));
    absl::StrAppend(&text, i == 0 ? " " : ", ");
    if (step.kind == TxnStep::Kind::kAppend) {
      absl::StrAppend(&text, "append ", value, " to ", key);
    } else if (step.kind == TxnStep::Kind::kWrite) {
      absl::StrAppend(&text, "write ", key, " = ", value);
    } else if (!step.known) {
      absl::StrAppend(&text, "read ", key);
    } else if (!history.lists) {
      absl::StrAppend(&text, "read ", key, " = ", value);
    } else {
      absl::StrAppend(&text, "read ", key, " = [");
      const std::uint32_t skipped =
          step.count > kElementsShown ? step.count - kElementsShown : 0;
      if (skipped > 0) absl::StrAppend(&text, "... ");
      for (std::uint32_t j = skipped; j < step.count; ++j) {
        absl::StrAppend(&text, j == skipped ? "" : " ",
                        PrintableText(history.values.Text(
                            history.elements[step.first + j])));
      }
      absl::StrAppend(&text, "]");
    }
  }
  if (txn.count > kStepsShown) {
    absl::StrAppend(&text, " and ", txn.count - kStepsShown, " more");
  }
  if (txn.line > 0) absl::StrAppend(&text, " (line ", txn.line, ")");
  return text;
}

}  // namespace wringer::reports
