#include "reports/history/op_pairing.h"

#include <algorithm>
#include <numeric>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "reports/history/utf8.h"

namespace wringer::reports {
namespace {

// True for an operation of unknown outcome that cannot have changed anything.
bool IsUnknownReadOnly(const ForeignOp& op) {
  if (!op.outcome_unknown) return false;
  if (op.kind == ForeignKind::kRead) return true;
  if (op.kind != ForeignKind::kTxn) return false;
  for (const MicroOp& micro : op.txn) {
    if (micro.is_write) return false;
  }
  return true;
}

// Of two values for one field, the readers would ignore one.
absl::Status CheckEventFields(const Edn& event) {
  constexpr Slice kFields[] = {"process", "type", "f",    "value",
                               "time",    "key",  "found"};
  bool seen[std::size(kFields)] = {};
  for (std::size_t i = 0; i < event.items.size(); i += 2) {
    const Slice* const field = std::ranges::find(kFields, event.items[i].text);
    if (field == std::end(kFields)) continue;
    if (std::exchange(seen[field - kFields], true)) {
      return LineError(event.line, absl::StrCat("duplicate field :", *field));
    }
  }
  const Edn* const f = event.Find("f");
  if (f == nullptr || f->IsName() || f->IsNil() ||
      f->type == Edn::Type::kSymbol || IsNemesis(event.Find("process"))) {
    return absl::OkStatus();
  }
  return LineError(event.line, absl::StrCat(":f ", PrintableText(EdnText(*f)),
                                            " is not an operation name"));
}

// The times of :fail and :info do not order operations.
bool OrdersOperations(EventType type) {
  return type == EventType::kInvoke || type == EventType::kOk;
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
  return LineError(line, ":type must be :invoke, :ok, :fail or :info");
}

bool IsNemesis(const Edn* process) {
  return process != nullptr && process->IsName() && process->text == "nemesis";
}

bool IsSetup(const Edn& event) {
  const Edn* const f = event.Find("f");
  return f != nullptr &&
         (f->text == "init" || f->text == "setup" || f->text == "teardown");
}

bool IsKeyedTransaction(const Edn* value) {
  if (!IsPair(value) || !value->items[1].IsSequence()) return false;
  const std::vector<Edn>& steps = value->items[1].items;
  return steps.empty() || steps[0].IsSequence();
}

absl::Status ForEachEvent(Slice text, EdnDialect dialect,
                          absl::FunctionRef<absl::Status(const Edn&)> handle) {
  EdnStream events(text, dialect);
  Edn event;
  while (events.Next(&event)) {
    if (event.type != Edn::Type::kMap) {
      return LineError(event.line, "expected a map {:process ...}");
    }
    if (absl::Status status = CheckEventFields(event); !status.ok())
      return status;
    if (absl::Status status = handle(event); !status.ok()) return status;
  }
  return events.status();
}

absl::StatusOr<PairedEvent> EventPairing::Add(EventType type, Slice process,
                                              Slice f, const Edn* time,
                                              std::uint32_t line) {
  const std::uint32_t id = processes_->Intern(process);
  if (id >= open_op_by_process_.size()) open_op_by_process_.resize(id + 1);
  OpenOperation& open = open_op_by_process_[id];
  const bool call = type == EventType::kInvoke;
  const bool first = open.line == 0;
  const auto error = [&](const auto&... what) {
    return LineError(
        line, absl::StrCat("process ",
                           process.empty() ? "nil" : PrintableText(process),
                           what...));
  };
  if (call && !first) {
    return error(" invokes an operation while its call at line ", open.line,
                 " is still pending");
  }
  if (!call && first && requires_invoke_) {
    return error(
        " has a completion without an invocation; every operation requires an "
        ":invoke event");
  }
  if (!first && f != open.function_name && !f.empty() &&
      !open.function_name.empty()) {
    return error(" completes with a different :f than its call at line ",
                 open.line);
  }
  if (first)
    open = {.line = line, .op = op_count_++, .function_name = std::string(f)};
  if (!call) open.line = 0;
  ops_without_invoke_ += !call && first;
  const absl::StatusOr<std::optional<EventTime>> read = TimeOf(time, line);
  if (!read.ok()) return read.status();
  const std::optional<EventTime>& now = *read;
  events_.push_back({type, id, line, now});
  if (now && OrdersOperations(type)) CheckTimeOrder(call, *now, line);
  const bool is_ns = now && (time->type == Edn::Type::kInteger ||
                             now->scale != EventTime::Scale::kNumber);
  return PairedEvent{
      type, line, id, events_.size(), open.op, first, is_ns ? now->whole : -1};
}

absl::StatusOr<std::optional<EventTime>> EventPairing::TimeOf(
    const Edn* time, std::uint32_t line) {
  if (time == nullptr || time->IsNil()) return std::optional<EventTime>();
  const std::optional<EventTime> read = ReadEventTime(*time);
  if (!read) {
    return LineError(line,
                     absl::StrCat("invalid :time ",
                                  PrintableText(EdnText(*time).substr(0, 60)),
                                  "; write a number, or a date such as "
                                  "\"2026-05-01T10:00:05.25Z\""));
  }
  if (first_time_.line == 0) first_time_ = {line, *read};
  if (read->scale == first_time_.time.scale) return read;
  return LineError(
      line,
      absl::StrCat("this :time cannot be compared with that of line ",
                   first_time_.line,
                   "; write all as numbers, or all as dates with a zone"));
}

// Only the order of a call and a return matters, not that of two calls or of
// two returns.
void EventPairing::CheckTimeOrder(bool call, EventTime now,
                                  std::uint32_t line) {
  TimedLine& same = call ? latest_call_ : latest_return_;
  const TimedLine& other = call ? latest_return_ : latest_call_;
  if (same.line == 0 || now > same.time) same = {line, now};
  if (other.line == 0 || now >= other.time || !contradiction_.empty()) return;
  contradiction_ = absl::StrCat("line ", line,
                                " has an earlier :time than line ", other.line);
}

absl::Status EventPairing::AddAll(
    Slice text, EdnDialect dialect,
    absl::FunctionRef<absl::Status(const Edn&, const PairedEvent&)> handle,
    absl::FunctionRef<bool(const Edn&)> leave_out) {
  return ForEachEvent(text, dialect, [&](const Edn& event) {
    const Edn* const process = event.Find("process");
    const Edn* const f = event.Find("f");
    if (IsNemesis(process)) return absl::OkStatus();
    if (f != nullptr && leave_out(event)) {
      NoteSkippedFunction(f->text);
      return absl::OkStatus();
    }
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

absl::StatusOr<std::vector<EventTime>> EventPairing::Times() const {
  std::vector<EventTime> times;
  std::vector<std::optional<EventTime>> last(
      open_op_by_process_.size());  // by process
  for (const Event& event : events_) {
    std::optional<EventTime>& before = last[event.process];
    if (OrdersOperations(event.type)) {
      if (!event.time || event.time < before) {
        return LineError(
            event.line,
            absl::StrCat(event.time ? "the :time of this process decreases"
                                    : "missing :time",
                         ", so the events cannot be sorted",
                         contradiction_.empty() ? "" : ", although ",
                         contradiction_,
                         "; if the lines are in order, pass --sort-by lines"));
      }
      before = event.time;
    }
    times.push_back(before.value_or(EventTime()));
  }
  return times;
}

std::vector<EventTime> EventPairing::RelativeProgress() const {
  std::vector<double> all(open_op_by_process_.size());
  std::vector<double> done(open_op_by_process_.size());
  for (const Event& event : events_) ++all[event.process];
  std::vector<EventTime> shares;
  for (const Event& event : events_) {
    shares.push_back({.fraction = ++done[event.process] / all[event.process]});
  }
  return shares;
}

// A short example that someone wrote by hand has this form too, and means its
// lines as they are. So does a test with one client, which gets a new process
// after each :info.
bool EventPairing::ListedByProcess() const {
  constexpr std::size_t kLongRun = 16;  // events
  std::vector<std::size_t> counts(open_op_by_process_.size());
  std::size_t long_runs = 0;
  bool only_after_info = true;
  for (std::size_t i = 0; i < events_.size(); ++i) {
    const Event& event = events_[i];
    const bool changes = i > 0 && events_[i - 1].process != event.process;
    if (event.time || (changes && counts[event.process] > 0)) return false;
    if (changes) only_after_info &= events_[i - 1].type == EventType::kInfo;
    long_runs += ++counts[event.process] == kLongRun;
  }
  return long_runs >= 2 && !only_after_info;
}

// At equal times, calls come first, so that the operations overlap.
std::vector<std::uint64_t> EventPairing::Positions(
    const std::vector<EventTime>& times) const {
  std::vector<std::size_t> sorted(events_.size());
  std::iota(sorted.begin(), sorted.end(), 0);
  SortBy(sorted, [&](std::size_t i) {
    return std::tuple(times[i], events_[i].type != EventType::kInvoke, i);
  });
  std::vector<std::uint64_t> positions(events_.size() + 1);
  for (std::size_t i = 0; i < sorted.size(); ++i) {
    positions[sorted[i] + 1] = i + 1;
  }
  return positions;
}

absl::StatusOr<EventOrdering> EventPairing::Finish(EventOrder order) const {
  EventOrdering ordering;
  std::vector<std::string>& notes = ordering.notes;
  const bool choose = order == EventOrder::kAuto;
  if (order == EventOrder::kTime || (choose && !contradiction_.empty())) {
    const absl::StatusOr<std::vector<EventTime>> times = Times();
    if (!times.ok()) return times.status();
    ordering.real_time_source = RealTimeSource::kTimes;
    ordering.positions = Positions(*times);
    if (choose) {
      notes.push_back(absl::StrCat(
          contradiction_,
          ", so the check orders the events by :time; if the clocks of the "
          "clients differ and the lines are in order, pass --sort-by lines"));
    }
  } else if (choose && ListedByProcess()) {
    ordering.real_time_source = RealTimeSource::kUnknown;
    ordering.positions = Positions(RelativeProgress());
    notes.push_back(
        "the real-time order is unknown, because the file lists one process "
        "after another and has no :time; if they ran sequentially, pass "
        "--sort-by lines");
  }
  for (std::uint32_t i = 0;
       i < std::min<std::size_t>(skipped_functions_.size(), 8); ++i) {
    notes.push_back(absl::StrCat(
        "the operations with :f :", PrintableText(skipped_functions_.Text(i)),
        " were skipped"));
  }
  if (ops_without_invoke_ > 0) {
    notes.push_back(absl::StrCat(
        "operations without an :invoke event: ", ops_without_invoke_,
        "; the check assumes that they took no time, so add these events if "
        "operations overlapped"));
  }
  return ordering;
}

absl::Status OpPairing::Add(EventType type, Slice process, Slice f,
                            const Edn* time, std::uint32_t line,
                            const ForeignOp& op, ForeignOp** finished) {
  *finished = nullptr;
  const auto event = events_.Add(type, process, f, time, line);
  if (!event.ok()) return event.status();
  if (event->is_first_event) history_->ops.push_back(op);
  ForeignOp& call = history_->ops[event->op];
  call.outcome_unknown = type == EventType::kInvoke || type == EventType::kInfo;
  if (event->is_first_event) {
    call.process = event->process;
    call.call_seq = event->position;
    call.call_ns = event->ns;
    call.call_line = line;
    return absl::OkStatus();
  }
  call.ret_ns = event->ns;
  call.ret_line = line;
  call.return_seq = call.outcome_unknown ? ForeignOp::kNever : event->position;
  *finished = &call;
  return absl::OkStatus();
}

void OpPairing::Drop(ForeignOp* op, std::size_t* reason) {
  dropped_ops_.push_back(static_cast<std::size_t>(op - history_->ops.data()));
  ++*reason;
}

void OpPairing::Fail(ForeignOp* op) {
  history_->failed_ops.push_back(*op);
  Drop(op, &history_->skipped_ops.failed);
}

absl::Status OpPairing::Finish(EventOrder order) {
  const absl::StatusOr<EventOrdering> ordering = events_.Finish(order);
  if (!ordering.ok()) return ordering.status();
  history_->notes = ordering->notes;
  history_->real_time_source = ordering->real_time_source;
  std::vector<ForeignOp>& ops = history_->ops;
  std::vector<bool> drop(ops.size(), false);
  for (const std::size_t i : dropped_ops_) drop[i] = true;
  std::size_t kept = 0;
  for (std::size_t i = 0; i < ops.size(); ++i) {
    if (drop[i]) continue;
    if (IsUnknownReadOnly(ops[i])) {
      ++history_->skipped_ops.unanswered;
      continue;
    }
    if (kept != i) ops[kept] = std::move(ops[i]);
    ++kept;
  }
  ops.erase(ops.begin() + static_cast<std::ptrdiff_t>(kept), ops.end());
  ordering->Apply(&ops);
  ordering->Apply(&history_->failed_ops);
  return absl::OkStatus();
}

}  // namespace wringer::reports
