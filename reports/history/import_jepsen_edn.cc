// Imports Jepsen's histories, as EDN or JSON. The rules are those of Knossos
// (Jepsen's checker): failed operations are dropped, operations that end in
// :info may have taken effect or not, and a read of nil may have seen any
// value (unless it has `:found false`, or `nil_read_is_absent` is set).
//
// Events are read one at a time, so that memory holds the operations and never
// the whole file as a tree.
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "reports/history/edn_reader.h"
#include "reports/history/import.h"
#include "reports/history/jepsen_log.h"
#include "reports/history/op_pairing.h"
#include "reports/history/utf8.h"

namespace wringer::reports {
namespace {

// The members of an event that are needed, found in one pass; null if missing.
struct JepsenEvent {
  explicit JepsenEvent(const Edn& map) : line(map.line) {
    for (std::size_t i = 0; i + 1 < map.items.size(); i += 2) {
      const std::string& name = map.items[i].text;
      const Edn* member = &map.items[i + 1];
      if (name == "process") process = member;
      if (name == "type") type = member;
      if (name == "f") f = member;
      if (name == "value" && !member->IsNil()) value = member;
      if (name == "key" && !member->IsNil()) key = member;
      if (name == "found" && !member->IsNil()) found = member;
      if (name == "error") has_error = true;
      if (name == "time") time = member;
    }
  }

  // True if the read says that there was no value.
  bool NotFound() const { return found != nullptr && found->text == "false"; }

  const std::uint32_t line;
  const Edn* process = nullptr;
  const Edn* type = nullptr;
  const Edn* f = nullptr;
  const Edn* value = nullptr;  // null for nil, too
  const Edn* key = nullptr;
  const Edn* time = nullptr;
  const Edn* found = nullptr;
  bool has_error = false;
};

// Where a file names the register (or the lock) of an operation.
enum class KeyLocation : std::uint8_t {
  kNone,    // there is only one
  kMember,  // :key of the event
  kTuple,   // :value [key value], as jepsen.independent writes it
};

// Detects the KeyLocation from the first calls. A pair as :value is ambiguous,
// because a register may hold pairs too. The pair must be [key value] if the
// operation needs no argument (such as a read), or if a cas has the form
// [key [old new]].
KeyLocation FindKeyLocation(Slice text, EdnDialect dialect,
                            ForeignModel model) {
  EdnStream events(text, dialect);
  Edn map;
  KeyLocation so_far = KeyLocation::kTuple;
  while (events.Next(&map)) {
    if (map.type != Edn::Type::kMap) return KeyLocation::kNone;
    const JepsenEvent event(map);
    if (IsNemesis(event.process) || event.type == nullptr ||
        event.f == nullptr || event.type->text != "invoke" || IsSetup(map)) {
      continue;
    }
    if (event.key != nullptr) return KeyLocation::kMember;
    if (model == ForeignModel::kMultiRegister || !IsPair(event.value)) {
      return KeyLocation::kNone;
    }
    if (event.f->text == "write") continue;
    if (event.f->text != "cas") return KeyLocation::kTuple;
    const Edn& first = event.value->items[0];
    if (!IsPair(&event.value->items[1])) return KeyLocation::kNone;
    if (!first.IsSequence() && !first.IsNil()) return KeyLocation::kTuple;
    // [[1 2] [3 4]] is probably [old new] in a register that holds pairs.
    so_far = KeyLocation::kNone;
  }
  return so_far;
}

// A write may be called with nil, and name its value only in the answer.
bool IsResponseTo(const MicroOp& call, const MicroOp& answer) {
  return call.key == answer.key && call.is_write == answer.is_write &&
         (!call.is_write || call.value == kNilValue ||
          call.value == answer.value);
}

class EdnImporter {
 public:
  EdnImporter(const ImportOptions& options, KeyLocation key_place, bool is_log)
      : options_(options), key_location_(key_place), is_log_(is_log) {
    history_.model = options.model;
    const bool strings = options.model == ForeignModel::kKv;
    // The first value stands for "no value" (kNilValue). With strings it is
    // "", because a client may write the string "nil".
    history_.values.Intern(strings ? "" : "nil");
    history_.initial_assumed = !options.initial_value.has_value();
    const std::string initial =
        options.initial_value.value_or(strings ? "" : "nil");
    history_.initial_value = history_.values.Intern(initial);
  }

  absl::Status ImportEvent(const Edn& map) {
    const JepsenEvent event(map);
    if (event.process == nullptr) {
      return LineError(event.line, "missing :process (the client ID)");
    }
    if (IsNemesis(event.process)) {
      ImportNemesisEvent(event);
      return absl::OkStatus();
    }
    if (IsSetup(map)) {
      pairing_.NoteSkippedFunction(event.f->text);
      return absl::OkStatus();
    }
    EventType type{};
    const absl::Status read = ReadEventType(event.type, event.line, &type);
    return read.ok() ? ImportClientEvent(event, type) : read;
  }

  absl::StatusOr<ForeignHistory> Finish() {
    const absl::Status ordered = pairing_.Finish(options_.order);
    if (!ordered.ok()) return ordered;
    if (history_.keys.size() == 0) history_.keys.Intern("");
    return std::move(history_);
  }

 private:
  void ImportNemesisEvent(const JepsenEvent& event) {
    constexpr std::size_t kMaxDetail = 200;
    NemesisEvent added{.line = event.line};
    if (event.f != nullptr) added.name = event.f->text;
    if (event.value != nullptr) {
      added.detail = EdnText(*event.value).substr(0, kMaxDetail);
    }
    history_.nemesis.push_back(std::move(added));
  }

  absl::Status ImportClientEvent(const JepsenEvent& event, EventType type) {
    ForeignOp op;
    if (event.f == nullptr || !ParseKind(*event.f, &op.kind)) {
      return LineError(event.line, UnknownKindError(event.f));
    }
    if (event.found != nullptr && event.found->type != Edn::Type::kBool) {
      return LineError(event.line, ":found must be true or false");
    }
    const bool asks = type == EventType::kInvoke;
    const bool answers = type == EventType::kOk && ResponseHasResult(op.kind);
    bool known = true;
    // Ignore the :value of :fail and :info, because it may be an error text.
    if (asks || answers) {
      if (Slice problem = ParseArguments(event, asks, &op, &known);
          !problem.empty()) {
        return LineError(event.line, problem);
      }
    }
    if (type == EventType::kOk && HasFalseResult(event, op.kind)) {
      return LineError(
          event.line,
          ":type :ok means that the operation took effect, but its :value is "
          "false; use :type :fail if it was refused");
    }
    return Record(event, type, &op, known);
  }

  // True if an operation that can be refused has the result `false`.
  bool HasFalseResult(const JepsenEvent& event, ForeignKind kind) const {
    const Edn* value = event.value;
    if (key_location_ == KeyLocation::kTuple && IsPair(value))
      value = &value->items[1];
    return (kind == ForeignKind::kCas ||
            options_.model == ForeignModel::kMutex) &&
           value != nullptr && value->type == Edn::Type::kBool &&
           value->text == "false";
  }

  std::string UnknownKindError(const Edn* f) const {
    if (f == nullptr) return "missing :f (the operation name)";
    return absl::StrCat(":f ", PrintableText(EdnText(*f)),
                        " is not an operation of model ",
                        ForeignModelName(options_.model));
  }

  absl::Status Record(const JepsenEvent& event, EventType type, ForeignOp* op,
                      bool known) {
    ForeignOp* call = nullptr;
    const absl::Status added =
        pairing_.Add(type, Text(*event.process), event.f->text, event.time,
                     event.line, *op, &call);
    if (!added.ok() || call == nullptr) return added;
    if (type == EventType::kOk && event.key != nullptr &&
        key_location_ == KeyLocation::kMember &&
        op->kind != ForeignKind::kTxn &&
        Text(*event.key) != history_.keys.Text(call->key)) {
      return LineError(event.line,
                       "the response has a different :key than the call");
    }
    if (type == EventType::kFail && IsRefusedCas(event, op)) {
      call->kind = ForeignKind::kRefusedCas;
    } else if (type == EventType::kFail) {
      pairing_.Fail(call);
    } else if (type == EventType::kOk && !known) {
      pairing_.Drop(call, &history_.skipped_ops.nil_reads);
    } else if (type == EventType::kOk && ResponseHasResult(op->kind)) {
      if (call->key != op->key ||
          !absl::c_equal(call->txn, op->txn, IsResponseTo)) {
        return LineError(
            event.line,
            "the response does not match the operation that was called");
      }
      call->value = op->value;
      call->txn = std::move(op->txn);
    } else if (type == EventType::kOk && op->kind == ForeignKind::kWrite &&
               call->value == kNilValue &&
               options_.model == ForeignModel::kCasRegister) {
      // Knossos allows a write to be called with nil and to name its value only
      // in the answer. `true`, `:ok` and "ok" are a status, not a value.
      const bool named = ParseArguments(event, false, op, &known).empty();
      const Slice text = history_.values.Text(op->value);
      const bool status = text == "true" || text == ":ok" || text == "\"ok\"";
      if (named && !status && op->key == call->key) call->value = op->value;
    } else if (type == EventType::kOk && options_.model == ForeignModel::kKv &&
               call->value == kNilValue && ParseKvOp(event, op).empty() &&
               op->value != kNilValue) {
      // The string may be the new value, the old value, or a status like "OK".
      return LineError(
          event.line,
          "the call has no :value, but its response has one; put the written "
          "value in the call, and the same value or nil in the response");
    }
    return added;
  }

  // In a log, a failed cas that repeats [old new] was refused. With an error
  // text, it has compared nothing.
  bool IsRefusedCas(const JepsenEvent& event, ForeignOp* op) {
    bool known = true;
    return is_log_ && op->kind == ForeignKind::kCas && !event.has_error &&
           ParseArguments(event, /*asks=*/false, op, &known).empty();
  }

  // True if the answer to this kind of operation carries a result.
  static bool ResponseHasResult(ForeignKind kind) {
    return kind == ForeignKind::kRead || kind == ForeignKind::kTxn;
  }

  bool ParseKind(const Edn& f, ForeignKind* out) const {
    if (!f.IsName()) return false;
    struct Name {
      ForeignModel model;
      const char* name;
      ForeignKind kind;
    };
    using enum ForeignModel;
    static constexpr Name kNames[] = {
        {kCasRegister, "read", ForeignKind::kRead},
        {kCasRegister, "write", ForeignKind::kWrite},
        {kCasRegister, "cas", ForeignKind::kCas},
        {kMultiRegister, "txn", ForeignKind::kTxn},
        {kMutex, "acquire", ForeignKind::kAcquire},
        {kMutex, "release", ForeignKind::kRelease},
        {kKv, "get", ForeignKind::kRead},
        {kKv, "put", ForeignKind::kWrite},
        {kKv, "append", ForeignKind::kAppend},
    };
    for (const Name& name : kNames) {
      if (name.model != options_.model || f.text != name.name) continue;
      *out = name.kind;
      return true;
    }
    return false;
  }

  // Returns an error message, or an empty string on success.
  Slice ParseArguments(const JepsenEvent& event, bool asks, ForeignOp* op,
                       bool* known) {
    if (options_.model == ForeignModel::kKv) return ParseKvOp(event, op);
    if ((event.key != nullptr) != (key_location_ == KeyLocation::kMember)) {
      return event.key == nullptr
                 ? "missing :key; other operations in the file have one"
                 : "unexpected :key; other operations in the file have none";
    }
    if (options_.model == ForeignModel::kMultiRegister) {
      return ParseTxnOp(event, asks, op, known);
    }
    const Edn* value = event.value;
    if (key_location_ == KeyLocation::kTuple) {
      if (!IsPair(value)) {
        return "expected :value [key value], as in the rest of the file";
      }
      op->key = history_.keys.Intern(Text(value->items[0]));
      value = &value->items[1];
      if (options_.model == ForeignModel::kMutex && !value->IsNil()) {
        return "this pair may name a lock or its holder; name the lock in "
               ":key, or write :value [key nil]";
      }
    } else {
      op->key =
          history_.keys.Intern(event.key == nullptr ? "" : Text(*event.key));
    }
    if (options_.model == ForeignModel::kMutex) return "";
    return ParseRegisterOp(value, !event.NotFound(), op, known);
  }

  Slice ParseRegisterOp(const Edn* value, bool found, ForeignOp* op,
                        bool* known) {
    if (op->kind == ForeignKind::kCas) {
      if (!IsPair(value)) return "cas requires :value [old new]";
      op->expected = Value(&value->items[0]);
      op->value = Value(&value->items[1]);
      return "";
    }
    // A client may log the zero of its language together with `:found false`.
    op->value =
        op->kind == ForeignKind::kRead && !found ? kNilValue : Value(value);
    *known = op->kind != ForeignKind::kRead || op->value != kNilValue ||
             !found || nil_is_absent_;
    return "";
  }

  // Sets `*known` to false if the txn has only reads and none has a known
  // result. A read of nil is known only with `nil_read_is_absent`.
  Slice ParseTxnOp(const JepsenEvent& event, bool asks, ForeignOp* op,
                   bool* known) {
    const Edn* value = event.value;
    const Edn* key = event.key;
    if (IsKeyedTransaction(value)) {
      key = &value->items[0];
      value = &value->items[1];
    }
    // Each key has its own registers, so the key becomes part of their names.
    const std::string group =
        key == nullptr ? "" : absl::StrCat(EdnText(*key), " ");
    if (value == nullptr || !value->IsSequence()) {
      return "txn requires a vector of micro-operations";
    }
    bool says_something = value->items.empty();
    for (const Edn& item : value->items) {
      if (!item.IsSequence() || item.items.size() != 3 ||
          !item.items[0].IsName()) {
        return "a micro-operation must be [:read key value] or [:write key "
               "value]";
      }
      const std::string& f = item.items[0].text;
      MicroOp micro;
      micro.is_write = f == "write" || f == "w";
      if (!micro.is_write && f != "read" && f != "r") {
        return "a micro-operation must be :read or :write";
      }
      micro.key =
          history_.keys.Intern(absl::StrCat(group, Text(item.items[1])));
      micro.value = Value(&item.items[2]);
      micro.value_known = !asks && (micro.value != kNilValue || nil_is_absent_);
      says_something = says_something || micro.is_write || micro.value_known;
      op->txn.push_back(micro);
    }
    *known = says_something;
    return "";
  }

  Slice ParseKvOp(const JepsenEvent& event, ForeignOp* op) {
    if (event.key == nullptr) return "missing :key";
    op->key = history_.keys.Intern(Text(*event.key));
    if (event.value == nullptr ||
        (op->kind == ForeignKind::kRead && event.NotFound())) {
      return "";
    }
    if (event.value->type != Edn::Type::kString) {
      return ":value must be a string";
    }
    op->value = history_.values.Intern(event.value->text);
    return "";
  }

  // Like EdnText, but makes no copy of a plain positive integer. The next call
  // may invalidate the result.
  Slice Text(const Edn& value) {
    if (value.IsPlainInteger()) return value.text;
    text_buffer_ = EdnText(value);
    return text_buffer_;
  }

  ValueId Value(const Edn* value) {
    if (value == nullptr || value->IsNil()) return kNilValue;
    return history_.values.Intern(Text(*value));
  }

  const ImportOptions options_;
  const KeyLocation key_location_;
  const bool is_log_;
  const bool nil_is_absent_ = options_.nil_read_is_absent.value_or(is_log_);
  std::string text_buffer_;
  ForeignHistory history_;
  OpPairing pairing_{&history_};
};

absl::StatusOr<ForeignHistory> ImportEvents(Slice text, EdnDialect dialect,
                                            ImportOptions options,
                                            bool is_log = false) {
  if (options.initial_value && options.model != ForeignModel::kKv) {
    const auto initial = InitialValueText(*options.initial_value, dialect);
    if (!initial.ok()) return initial.status();
    options.initial_value = *initial;
  }
  EdnImporter importer(options, FindKeyLocation(text, dialect, options.model),
                       is_log);
  const absl::Status read = ForEachEvent(
      text, dialect, [&](const Edn& map) { return importer.ImportEvent(map); });
  if (!read.ok()) return read;
  return importer.Finish();
}

}  // namespace

absl::StatusOr<std::string> InitialValueText(Slice text, EdnDialect dialect) {
  if (dialect == EdnDialect::kJson && text == "null") return "nil";
  const absl::StatusOr<std::vector<Edn>> forms = ParseEdn(text);
  if (!forms.ok() || forms->size() != 1) {
    return absl::InvalidArgumentError(
        "the initial value must be a single value");
  }
  Edn value = (*forms)[0];
  if (dialect == EdnDialect::kJson) {
    const std::string list = absl::StrCat("[", text, "]");
    if (Edn json; EdnStream(list, dialect).Next(&json)) value = json;
    MakeIntegerIfWhole(&value);
  }
  return value.type == Edn::Type::kSymbol ? absl::StrCat("\"", value.text, "\"")
                                          : EdnText(value);
}

absl::StatusOr<ForeignHistory> ImportJepsenEdn(Slice text,
                                               const ImportOptions& options) {
  return ImportEvents(text, EdnDialect::kEdn, options);
}

absl::StatusOr<ForeignHistory> ImportJepsenJson(Slice text,
                                                const ImportOptions& options) {
  return ImportEvents(text, EdnDialect::kJson, options);
}

absl::StatusOr<ForeignHistory> ImportJepsenLog(Slice text,
                                               const ImportOptions& options) {
  const absl::StatusOr<std::string> events = JepsenLogAsEdn(text);
  if (!events.ok()) return events.status();
  ImportOptions in_order = options;
  in_order.order = EventOrder::kLines;  // one logger wrote all lines
  return ImportEvents(*events, EdnDialect::kEdn, in_order, /*is_log=*/true);
}

// Porcupine's key-value histories: the EDN of Jepsen with a :key, strings as
// values, and no failures. An absent key reads as "".
absl::StatusOr<ForeignHistory> ImportPorcupineKv(
    Slice text, std::optional<std::string> initial, EventOrder order) {
  return ImportJepsenEdn(text, {.model = ForeignModel::kKv,
                                .initial_value = std::move(initial),
                                .nil_read_is_absent = true,
                                .order = order});
}

absl::StatusOr<ForeignHistory> ImportForeign(Slice format, Slice text,
                                             const ImportOptions& options) {
  if (format == "jepsen-edn") return ImportJepsenEdn(text, options);
  if (format == "jepsen-json") return ImportJepsenJson(text, options);
  if (format == "jepsen-log") return ImportJepsenLog(text, options);
  return ImportPorcupineKv(text, options.initial_value, options.order);
}

Slice GuessFormat(Slice text) {
  constexpr std::size_t kLooked = 4096;
  const Slice start =
      absl::StripLeadingAsciiWhitespace(text.substr(0, kLooked));
  const Slice event = start.substr(0, start.find('\n'));
  if (absl::StartsWith(event, "{\"format\":\"wringer-history"))
    return "wringer";
  if (IsJepsenLog(start)) return "jepsen-log";
  Slice opened = start;
  absl::ConsumePrefix(&opened, "[");
  opened = absl::StripLeadingAsciiWhitespace(opened);
  if (!absl::ConsumePrefix(&opened, "{")) {
    return absl::StrContains(start, ":process") ? "jepsen-edn" : "wringer";
  }
  opened = absl::StripLeadingAsciiWhitespace(opened);
  if (absl::StartsWith(opened, "\"")) {
    return absl::StrContains(start, "\"process\"") ? "jepsen-json" : "wringer";
  }
  // A string key alone does not prove the kv model, so also check :f.
  const bool strings = absl::StrContains(event, ":key \"") &&
                       (absl::StrContains(event, ":f :get") ||
                        absl::StrContains(event, ":f :put") ||
                        absl::StrContains(event, ":f :append"));
  return strings ? "porcupine-kv" : "jepsen-edn";
}

}  // namespace wringer::reports
