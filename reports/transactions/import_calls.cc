#include "reports/transactions/import_calls.h"

#include <map>

#include "absl/algorithm/container.h"
#include "reports/history/op_pairing.h"

namespace wringer::reports {
namespace {

bool TakesArgument(Slice f) {
  return f != "read" && f != "dequeue" && f != "drain";
}

// True if the file writes each :value as [key value]. An argument may be a pair
// itself, so this looks at the first call that takes no argument: its :value
// must be [key nil].
bool HasTuples(Slice text, EdnDialect dialect) {
  EdnStream events(text, dialect);
  for (Edn event; events.Next(&event);) {
    const Edn* const type = event.Find("type");
    const Edn* const f = event.Find("f");
    if (type == nullptr || type->text != "invoke" || f == nullptr ||
        TakesArgument(f->text)) {
      continue;
    }
    const Edn* const value = event.Find("value");
    return IsPair(value) && value->items[1].IsNil();
  }
  return false;
}

// Sets the key and the value of `call` from its first event or its ok answer.
absl::Status ReadValue(const Edn& event, bool tuples, ForeignCall* call) {
  const Edn* key = event.Find("key");
  const Edn* value = event.Find("value");
  if (tuples && IsPair(value)) {
    key = &value->items[0];
    value = &value->items[1];
  } else if (tuples && (call->key.empty() || !TakesArgument(call->f))) {
    return LineError(event.line,
                     "expected :value [key value], as in the rest of the file");
  } else if (tuples) {
    return absl::OkStatus();  // the answer does not repeat the argument
  }
  if (key != nullptr && !key->IsNil()) {
    if (!call->key.empty() && call->key != EdnText(*key)) {
      return LineError(event.line, "the answer has another key than the call");
    }
    call->key = EdnText(*key);
  }
  if (value != nullptr && !(value->IsNil() && TakesArgument(call->f))) {
    call->value = *value;
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<ForeignCall>> ImportCalls(Slice text,
                                                     EdnDialect dialect) {
  std::vector<ForeignCall> calls;
  std::map<std::string, std::size_t> open;  // by process
  std::uint64_t time = 0;
  const bool tuples = HasTuples(text, dialect);
  const auto add = [&](const Edn& event, EventType type) {
    const Edn* const process = event.Find("process");
    const Edn* const f = event.Find("f");
    if (f == nullptr || !f->IsName()) {
      return LineError(event.line, "no :f, which names the operation");
    }
    ++time;
    const std::string who = process == nullptr ? "nil" : EdnText(*process);
    const auto begun = open.find(who);
    if (type == EventType::kInvoke && begun != open.end()) {
      return LineError(event.line,
                       "this process has called before, and has no answer");
    }
    const bool is_new = begun == open.end();
    if (is_new) {
      open[who] = calls.size();
      calls.push_back({.process = who, .f = f->text, .call = time});
    }
    ForeignCall& call = calls[open[who]];
    call.line = event.line;
    if (is_new || type == EventType::kOk) {
      const absl::Status read = ReadValue(event, tuples, &call);
      if (!read.ok()) return read;
    }
    if (type == EventType::kInvoke) return absl::OkStatus();
    open.erase(who);
    if (type == EventType::kInfo) return absl::OkStatus();
    call.ret = time;
    call.outcome = type == EventType::kOk ? Outcome::kOk : Outcome::kFail;
    return absl::OkStatus();
  };
  const absl::Status read = ForEachClientEvent(text, dialect, add);
  if (!read.ok()) return read;
  absl::c_stable_sort(calls, [](const ForeignCall& a, const ForeignCall& b) {
    return a.key < b.key;
  });
  if (!calls.empty() && calls.front().key.empty() &&
      !calls.back().key.empty()) {
    return LineError(calls.front().line,
                     "no :key, which other operations of the file have");
  }
  return calls;
}

}  // namespace wringer::reports
