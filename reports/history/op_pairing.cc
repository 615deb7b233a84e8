#include "reports/history/op_pairing.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "reports/history/utf8.h"

namespace wringer::reports {
namespace {

// True for an operation of unknown outcome that cannot have changed anything.
bool UnknownAndPure(const ForeignOp& op) {
  if (!op.unknown) return false;
  if (op.kind == ForeignKind::kRead) return true;
  if (op.kind != ForeignKind::kTxn) return false;
  for (const MicroOp& micro : op.txn) {
    if (micro.write) return false;
  }
  return true;
}

}  // namespace

bool ParseEventType(Slice text, EventType* out) {
  if (text == "invoke") {
    *out = EventType::kInvoke;
  } else if (text == "ok") {
    *out = EventType::kOk;
  } else if (text == "fail") {
    *out = EventType::kFail;
  } else if (text == "info") {
    *out = EventType::kInfo;
  } else {
    return false;
  }
  return true;
}

absl::Status LineError(std::uint32_t line, Slice problem) {
  return absl::InvalidArgumentError(absl::StrCat("line ", line, ": ", problem));
}

absl::Status ReadEventType(const Edn* member, std::uint32_t line,
                           EventType* out) {
  if (member != nullptr && member->IsName() &&
      ParseEventType(member->text, out)) {
    return absl::OkStatus();
  }
  return LineError(line, ":type must be :invoke :ok :fail or :info");
}

bool IsNemesis(const Edn* process) {
  return process != nullptr && process->IsName() && process->text == "nemesis";
}

absl::Status ForEachEvent(Slice text, EdnDialect dialect,
                          absl::FunctionRef<absl::Status(const Edn&)> handle) {
  EdnStream events(text, dialect);
  Edn event;
  while (events.Next(&event)) {
    if (event.type != Edn::Type::kMap) {
      return LineError(event.line, "expected a map {:process ...}");
    }
    if (absl::Status status = handle(event); !status.ok()) return status;
  }
  return events.status();
}

absl::Status ForEachClientEvent(
    Slice text, EdnDialect dialect,
    absl::FunctionRef<absl::Status(const Edn&, EventType)> handle) {
  return ForEachEvent(text, dialect, [&](const Edn& event) {
    if (IsNemesis(event.Find("process"))) return absl::OkStatus();
    EventType type{};
    const absl::Status read =
        ReadEventType(event.Find("type"), event.line, &type);
    return read.ok() ? handle(event, type) : read;
  });
}

absl::Status OpPairing::Add(EventType type, const ForeignOp& op,
                            std::int64_t ns, std::uint32_t line,
                            ForeignOp** finished) {
  *finished = nullptr;
  ++time_;
  if (op.process >= open_.size()) open_.resize(op.process + 1, kNothing);
  std::size_t& open = open_[op.process];
  const auto who = [&] {
    return absl::StrCat("process ",
                        PrintableText(history_->processes.Text(op.process)));
  };
  if (type == EventType::kInvoke) {
    if (open != kNothing) {
      return LineError(
          line, absl::StrCat(who(), " calls again; its call of line ",
                             history_->ops[open].call_line, " is still open"));
    }
    open = history_->ops.size();
    history_->ops.push_back(op);
    ForeignOp& call = history_->ops.back();
    call.unknown = true;
    call.call = time_;
    call.call_ns = ns;
    call.call_line = line;
    return absl::OkStatus();
  }
  if (open == kNothing) {
    return LineError(line,
                     absl::StrCat(who(),
                                  " completes, but nothing is open; every "
                                  "operation needs its :invoke event"));
  }
  ForeignOp& call = history_->ops[open];
  if (call.kind != op.kind) {
    return LineError(line, absl::StrCat("completes another :f than line ",
                                        call.call_line, " called"));
  }
  call.ret_ns = ns;
  call.ret_line = line;
  call.unknown = type == EventType::kInfo;
  call.ret = call.unknown ? ForeignOp::kNever : time_;
  open = kNothing;
  *finished = &call;
  return absl::OkStatus();
}

void OpPairing::Drop(ForeignOp* op, std::size_t* reason) {
  dropped_.push_back(static_cast<std::size_t>(op - history_->ops.data()));
  ++*reason;
}

void OpPairing::Finish() {
  std::vector<ForeignOp>& ops = history_->ops;
  std::vector<bool> drop(ops.size(), false);
  for (const std::size_t i : dropped_) drop[i] = true;
  std::size_t kept = 0;
  for (std::size_t i = 0; i < ops.size(); ++i) {
    if (drop[i]) continue;
    if (UnknownAndPure(ops[i])) {
      ++history_->left_out.unanswered;
      continue;
    }
    if (kept != i) ops[kept] = std::move(ops[i]);
    ++kept;
  }
  ops.erase(ops.begin() + static_cast<std::ptrdiff_t>(kept), ops.end());
}

}  // namespace wringer::reports
