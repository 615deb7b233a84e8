#include "reports/history/op_pairing.h"

#include <utility>

#include "absl/strings/numbers.h"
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

absl::StatusOr<PairedEvent> EventPairing::Add(EventType type, Slice process,
                                              Slice f, const Edn* time,
                                              std::uint32_t line) {
  const std::uint32_t id = processes_->Intern(process);
  if (id >= open_.size()) open_.resize(id + 1);
  Open& open = open_[id];
  const bool call = type == EventType::kInvoke;
  const bool first = open.line == 0;
  const auto error = [&](const auto&... what) {
    return LineError(
        line, absl::StrCat("process ",
                           process.empty() ? "nil" : PrintableText(process),
                           what...));
  };
  if (call && !first) {
    return error(" calls again; its call of line ", open.line,
                 " is still open");
  }
  if (!call && first && needs_call_) {
    return error(
        " completes, but nothing is open; every operation needs its :invoke "
        "event");
  }
  if (!first && f != open.f && !f.empty() && !open.f.empty()) {
    return error(" completes another :f than line ", open.line, " called");
  }
  if (first) open = {.line = line, .op = ops_++, .f = std::string(f)};
  if (!call) open.line = 0;
  without_call_ += !call && first;
  // The times of :fail and :info do not order operations.
  if (time != nullptr && (call || type == EventType::kOk)) {
    CompareTime(call, *time, line);
  }
  return PairedEvent{type, line, id, ++events_, open.op, first};
}

// Only the order of a call and a return matters, not that of two calls or of
// two returns.
void EventPairing::CompareTime(bool call, const Edn& time, std::uint32_t line) {
  auto now = static_cast<double>(time.integer);
  if (time.type != Edn::Type::kInteger && !absl::SimpleAtod(time.text, &now))
    return;
  Latest& same = call ? latest_call_ : latest_return_;
  const Latest& other = call ? latest_return_ : latest_call_;
  if (same.line == 0 || now > same.time) same = {line, now};
  if (other.line == 0 || now >= other.time || !time_note_.empty()) return;
  time_note_ = absl::StrCat(
      "line ", line, " has an earlier :time than line ", other.line,
      "; the check uses the order of the lines, so sort them by :time if "
      "that is the real order");
}

absl::Status EventPairing::AddAll(
    Slice text, EdnDialect dialect,
    absl::FunctionRef<absl::Status(const Edn&, const PairedEvent&)> handle) {
  return ForEachEvent(text, dialect, [&](const Edn& event) {
    const Edn* const process = event.Find("process");
    const Edn* const f = event.Find("f");
    if (IsNemesis(process)) return absl::OkStatus();
    EventType type{};
    const absl::Status read =
        ReadEventType(event.Find("type"), event.line, &type);
    if (!read.ok()) return read;
    const absl::StatusOr<PairedEvent> paired =
        Add(type, process == nullptr ? "" : EdnText(*process),
            f == nullptr ? Slice() : Slice(f->text), event.Find("time"),
            event.line);
    return paired.ok() ? handle(event, *paired) : paired.status();
  });
}

std::vector<std::string> EventPairing::Notes() const {
  std::vector<std::string> notes;
  if (!time_note_.empty()) notes.push_back(time_note_);
  if (without_call_ > 0) {
    notes.push_back(absl::StrCat(
        "operations without an :invoke event: ", without_call_,
        "; the check assumes that they took no time, so add these events if "
        "operations overlapped"));
  }
  return notes;
}

absl::Status OpPairing::Add(EventType type, Slice process, Slice f,
                            const Edn* time, std::uint32_t line,
                            const ForeignOp& op, ForeignOp** finished) {
  *finished = nullptr;
  const auto event = events_.Add(type, process, f, time, line);
  if (!event.ok()) return event.status();
  const bool timed = time != nullptr && time->type == Edn::Type::kInteger;
  const std::int64_t ns = timed ? time->integer : -1;
  if (event->first) history_->ops.push_back(op);
  ForeignOp& call = history_->ops[event->op];
  call.unknown = type == EventType::kInvoke || type == EventType::kInfo;
  if (event->first) {
    call.process = event->process;
    call.call = event->position;
    call.call_ns = ns;
    call.call_line = line;
    return absl::OkStatus();
  }
  call.ret_ns = ns;
  call.ret_line = line;
  call.ret = call.unknown ? ForeignOp::kNever : event->position;
  *finished = &call;
  return absl::OkStatus();
}

void OpPairing::Drop(ForeignOp* op, std::size_t* reason) {
  dropped_.push_back(static_cast<std::size_t>(op - history_->ops.data()));
  ++*reason;
}

void OpPairing::Finish() {
  history_->notes = events_.Notes();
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
