#include "reports/transactions/import_calls.h"

#include <map>

#include "reports/history/op_pairing.h"

namespace wringer::reports {

absl::StatusOr<std::vector<ForeignCall>> ImportCalls(Slice text,
                                                     EdnDialect dialect) {
  std::vector<ForeignCall> calls;
  std::map<std::string, std::size_t> open;  // by process
  std::uint64_t time = 0;
  const auto add = [&](const Edn& event, EventType type) {
    const Edn* const process = event.Find("process");
    const Edn* const f = event.Find("f");
    if (f == nullptr || !f->IsName()) {
      return LineError(event.line, "no :f, which names the operation");
    }
    ++time;
    const std::string who = process == nullptr ? "nil" : EdnText(*process);
    const Edn* const value = event.Find("value");
    const auto begun = open.find(who);
    if (type == EventType::kInvoke && begun != open.end()) {
      return LineError(event.line,
                       "this process has called before, and has no answer");
    }
    if (begun == open.end()) {
      open[who] = calls.size();
      calls.push_back({.process = who, .f = f->text, .call = time});
      if (value != nullptr) calls.back().value = *value;
    }
    ForeignCall& call = calls[open[who]];
    call.line = event.line;
    if (type == EventType::kInvoke) return absl::OkStatus();
    open.erase(who);
    if (type == EventType::kInfo) return absl::OkStatus();
    call.ret = time;
    call.outcome = type == EventType::kOk ? Outcome::kOk : Outcome::kFail;
    if (type == EventType::kOk && value != nullptr) call.value = *value;
    return absl::OkStatus();
  };
  const absl::Status read = ForEachClientEvent(text, dialect, add);
  if (!read.ok()) return read;
  return calls;
}

}  // namespace wringer::reports
