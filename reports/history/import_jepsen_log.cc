// Imports the text log of early Jepsen versions, such as those of its etcd
// tests:
//   INFO  jepsen.util - 3<TAB>:invoke<TAB>:cas<TAB>[0 3]
// INFO and WARN lines without "jepsen.util - " are skipped.
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "reports/history/edn_reader.h"
#include "reports/history/import.h"
#include "reports/history/op_pairing.h"

namespace wringer::reports {
namespace {

constexpr Slice kPrefix = "jepsen.util - ";

class LogImporter {
 public:
  explicit LogImporter(const ImportOptions& options) {
    history_.model = ForeignModel::kCasRegister;
    history_.values.Intern("nil");
    history_.initial_assumed = !options.initial_value.has_value();
    history_.initial_value =
        history_.values.Intern(options.initial_value.value_or("nil"));
    history_.keys.Intern("");
  }

  absl::Status ImportLine(Slice text, std::uint32_t line) {
    const std::vector<Slice> fields =
        absl::StrSplit(text, absl::ByAnyChar("\t "), absl::SkipEmpty());
    ForeignOp op;
    if (fields.empty()) return LineError(line, "event has no process");
    // Fault lines: "INFO  jepsen.util - :nemesis :info :start ...".
    if (fields[0] == ":nemesis") {
      ImportNemesisEvent(fields, line);
      return absl::OkStatus();
    }
    std::uint64_t number = 0;
    if (!absl::SimpleAtoi(fields[0], &number)) {
      return LineError(line, "the process is not a number");
    }
    EventType type;
    if (fields.size() < 4 || fields[1][0] != ':' ||
        !ParseEventType(fields[1].substr(1), &type)) {
      return LineError(line, "expected process, :type, :f and value");
    }
    if (!ParseKind(fields[2], &op.kind)) {
      return LineError(line, absl::StrCat("unknown operation ", fields[2]));
    }
    return ImportEvent(type, fields, &op, line);
  }

  // True if `text` is the beginning of a longer value of the file.
  bool BeginsValue(Slice text) const {
    for (ValueId i = 0; i < history_.values.size(); ++i) {
      const Slice value = history_.values.Text(i);
      if (value != text && absl::StartsWith(value, text)) return true;
    }
    return false;
  }

  absl::StatusOr<ForeignHistory> Finish() {
    // One logger wrote all lines, so they are in order.
    const absl::Status ordered = pairing_.Finish(EventOrder::kLines);
    if (!ordered.ok()) return ordered;
    return std::move(history_);
  }

 private:
  void ImportNemesisEvent(const std::vector<Slice>& fields,
                          std::uint32_t line) {
    if (fields.size() < 3) return;
    const std::vector<Slice> rest(fields.begin() + 3, fields.end());
    history_.nemesis.push_back(
        {.name = std::string(absl::StripPrefix(fields[2], ":")),
         .detail = absl::StrJoin(rest, " "),
         .line = line});
  }

  static bool ParseKind(Slice text, ForeignKind* out) {
    if (text == ":read") {
      *out = ForeignKind::kRead;
    } else if (text == ":write") {
      *out = ForeignKind::kWrite;
    } else if (text == ":cas") {
      *out = ForeignKind::kCas;
    } else {
      return false;
    }
    return true;
  }

  absl::Status ImportEvent(EventType type, const std::vector<Slice>& fields,
                           ForeignOp* op, std::uint32_t line) {
    const std::string value =
        absl::StrJoin(fields.begin() + 3, fields.end(), " ");
    const bool read = op->kind == ForeignKind::kRead;
    const bool has_value =
        type == EventType::kInvoke || (type == EventType::kOk && read);
    if (has_value && !ParseArguments(value, op)) {
      return LineError(line, absl::StrCat("invalid value ", value));
    }
    if (type == EventType::kOk && op->kind == ForeignKind::kCas &&
        value == "false") {
      return LineError(line,
                       ":ok means that the cas took effect, but its value is "
                       "false; use :fail if it was refused");
    }
    ForeignOp* call = nullptr;
    const absl::Status added = pairing_.Add(type, fields[0], fields[2],
                                            /*time=*/nullptr, line, *op, &call);
    if (!added.ok() || call == nullptr) return added;
    if (type == EventType::kOk && read) call->value = op->value;
    // A write may be called with nil, and name its value only in the answer.
    if (type == EventType::kOk && op->kind == ForeignKind::kWrite &&
        call->value == kNilValue && ParseArguments(value, op)) {
      call->value = op->value;
    }
    if (type != EventType::kFail) return added;
    // If the line repeats [old new], the cas was refused. If it has an error
    // text instead, the cas compared nothing and is dropped.
    if (op->kind == ForeignKind::kCas && ParseArguments(value, op)) {
      call->kind = ForeignKind::kRefusedCas;
    } else {
      pairing_.Fail(call);
    }
    return added;
  }

  bool ParseArguments(Slice text, ForeignOp* op) {
    const absl::StatusOr<std::vector<Edn>> forms = ParseEdn(text);
    if (!forms.ok() || forms->size() != 1) return false;
    const Edn& value = (*forms)[0];
    if (op->kind != ForeignKind::kCas) return Value(value, &op->value);
    return IsPair(&value) && Value(value.items[0], &op->expected) &&
           Value(value.items[1], &op->value);
  }

  bool Value(const Edn& value, ValueId* out) {
    if (!value.IsNil() && value.type != Edn::Type::kInteger) return false;
    *out = value.IsNil() ? kNilValue : history_.values.Intern(EdnText(value));
    return true;
  }

  ForeignHistory history_;
  OpPairing pairing_{&history_};
};

}  // namespace

absl::StatusOr<ForeignHistory> ImportJepsenLog(Slice text,
                                               const ImportOptions& options) {
  if (options.model != ForeignModel::kCasRegister) {
    return absl::InvalidArgumentError(
        "jepsen-log supports only the model cas-register");
  }
  LogImporter importer(options);
  std::uint32_t number = 0;
  std::uint32_t last_event = 0;  // line number of the last event
  for (Slice line : absl::StrSplit(text, '\n')) {
    ++number;
    const auto at = line.find(kPrefix);
    if (at == Slice::npos) {
      if (absl::StripAsciiWhitespace(line).empty() ||
          absl::StartsWith(line, "INFO") || absl::StartsWith(line, "WARN")) {
        continue;
      }
      return LineError(number, "not a Jepsen log line");
    }
    line.remove_prefix(at + kPrefix.size());
    last_event = number;
    const absl::Status status =
        importer.ImportLine(absl::StripAsciiWhitespace(line), number);
    if (!status.ok()) return status;
  }
  const Slice last_word = text.substr(text.find_last_of(" \t\r\n") + 1);
  if (last_event == number && !last_word.empty() &&
      importer.BeginsValue(last_word)) {
    return LineError(number,
                     "the file may be truncated in its last value; add a "
                     "newline if the line is complete");
  }
  return importer.Finish();
}

}  // namespace wringer::reports
