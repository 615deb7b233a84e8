#include "reports/transactions/import_calls.h"

#include <utility>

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
      return LineError(event.line,
                       "the response has a different key than the call");
    }
    call->key = EdnText(*key);
  }
  if (value != nullptr && (call->value.IsNil() || !TakesArgument(call->f))) {
    call->value = *value;
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<ForeignCalls> ImportCalls(Slice text, EdnDialect dialect,
                                         EventOrder order) {
  std::vector<ForeignCall> calls;
  Interner processes;
  EventPairing pairing(&processes, /*needs_call=*/false);
  const bool tuples = HasTuples(text, dialect);
  const auto add = [&](const Edn& map, const PairedEvent& event) {
    const Edn* const f = map.Find("f");
    if (f == nullptr || !f->IsName()) {
      return LineError(event.line, "missing :f (the operation name)");
    }
    if (event.is_first_event) {
      const Slice who = processes.Text(event.process);
      calls.push_back({.process = std::string(who.empty() ? "nil" : who),
                       .f = f->text,
                       .call_seq = event.position});
    }
    ForeignCall& call = calls[event.op];
    call.line = event.line;
    const bool ok = event.type == EventType::kOk;
    if (ok || event.type == EventType::kFail) {
      call.return_seq = event.position;
      call.outcome = ok ? Outcome::kOk : Outcome::kFail;
    }
    return event.is_first_event || ok ? ReadValue(map, tuples, &call)
                                      : absl::OkStatus();
  };
  const absl::Status read = pairing.AddAll(text, dialect, add, IsSetup);
  if (!read.ok()) return read;
  const absl::StatusOr<EventOrdering> ordering = pairing.Finish(order);
  if (!ordering.ok()) return ordering.status();
  ordering->Apply(&calls);
  absl::c_stable_sort(calls, [](const ForeignCall& a, const ForeignCall& b) {
    return a.key < b.key;
  });
  if (!calls.empty() && calls.front().key.empty() &&
      !calls.back().key.empty()) {
    return LineError(calls.front().line,
                     "missing :key; other operations in the file have one");
  }
  return ForeignCalls{std::move(calls), ordering->real_time_source,
                      ordering->notes};
}

}  // namespace wringer::reports
