// Pairs the events of a Jepsen-like file into operations.
//
// A process has at most one open operation; its next event that is not an
// invocation completes it. :info means that no response arrived: the outcome is
// unknown, and the operation never returns.
#ifndef WR_REPORTS_HISTORY_OP_PAIRING_H_
#define WR_REPORTS_HISTORY_OP_PAIRING_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "reports/history/edn_reader.h"
#include "reports/history/event_time.h"
#include "reports/history/foreign.h"
#include "reports/history/slice.h"
#include "reports/history/sort_by.h"

namespace wringer::reports {

enum class EventType : std::uint8_t { kInvoke, kOk, kFail, kInfo };

// False if `text` (without a colon) is none of invoke, ok, fail, info.
bool ParseEventType(Slice text, EventType* out);

// InvalidArgument "line N: ...".
absl::Status LineError(std::uint32_t line, Slice problem);

// Reads the :type of an event; `member` is null if it is missing.
absl::Status ReadEventType(const Edn* member, std::uint32_t line,
                           EventType* out);
// `process` is the :process of an event, or null.
bool IsNemesis(const Edn* process);
// True if the :f of `event` is :init, :setup or :teardown.
bool IsSetup(const Edn& event);
// True if `value` is [key [step ...]], which is how jepsen.independent writes a
// transaction. A transaction of two steps differs: a step starts with a name.
bool IsKeyedTransaction(const Edn* value);

// Calls `handle` for each event of a file. Stops at the first error; an event
// is an error if it is not a map, repeats a field, or has an :f that is no
// name.
absl::Status ForEachEvent(Slice text, EdnDialect dialect,
                          absl::FunctionRef<absl::Status(const Edn&)> handle);

// An event of a client, and the operation that it belongs to.
struct PairedEvent {
  EventType type{};
  std::uint32_t line = 0;
  std::uint32_t process = 0;
  std::uint64_t position = 0;   // among the events of clients, from 1
  std::size_t op = 0;           // operations are numbered from 0
  bool is_first_event = false;  // the first event of its operation
  std::int64_t ns = -1;         // its :time, if that is an integer or a date
};

// The order of a file's events in real time.
struct EventOrdering {
  RealTimeSource real_time_source = RealTimeSource::kLines;
  // The new position of each event, by its PairedEvent::position. Empty for
  // kLines. For kUnknown, the processes advance evenly, which is only a hint.
  std::vector<std::uint64_t> positions{};
  std::vector<std::string> notes{};  // what was assumed or left out

  // Gives the operations their new positions, and sorts them by call.
  template <typename Op>
  void Apply(std::vector<Op>* ops) const {
    if (positions.empty()) return;
    for (Op& op : *ops) {
      op.call_seq = positions[op.call_seq];
      if (op.return_seq != Op::kNever) op.return_seq = positions[op.return_seq];
    }
    StableSortBy(*ops, &Op::call_seq);
  }
};

class EventPairing {
 public:
  // Without `needs_call`, a completion may be the only event of its operation.
  EventPairing(Interner* processes, bool needs_call)
      : processes_(processes), requires_invoke_(needs_call) {}

  // Adds one event, in file order. If the event does not have them, `process`
  // and `function_name` are empty, and `time` is null. A time that cannot be
  // read, or compared with the earlier ones, is an error.
  absl::StatusOr<PairedEvent> Add(EventType type, Slice process, Slice f,
                                  const Edn* time, std::uint32_t line);
  // Reads a file, and calls `handle` for each event of a client, except for
  // those that `leave_out` chooses. It may choose only events that have an :f.
  absl::Status AddAll(
      Slice text, EdnDialect dialect,
      absl::FunctionRef<absl::Status(const Edn&, const PairedEvent&)> handle,
      absl::FunctionRef<bool(const Edn&)> leave_out);
  // Notes that the events with this :f are not checked.
  void NoteSkippedFunction(Slice f) { skipped_functions_.Intern(f); }

  // Call at the end of the file. Returns InvalidArgument if the events must be
  // sorted by :time, and one has none, or the time of a process goes back.
  absl::StatusOr<EventOrdering> Finish(EventOrder order) const;

 private:
  struct OpenOperation {
    std::uint32_t line = 0;  // 0: the process has no open operation
    std::size_t op = 0;
    std::string function_name{};
  };
  struct TimedLine {
    std::uint32_t line = 0;  // 0: no event with a :time yet
    EventTime time{};
  };

  struct Event {
    EventType type{};
    std::uint32_t process = 0;
    std::uint32_t line = 0;
    std::optional<EventTime> time{};
  };

  absl::StatusOr<std::optional<EventTime>> TimeOf(const Edn* time,
                                                  std::uint32_t line);
  void CheckTimeOrder(bool call, EventTime now, std::uint32_t line);
  // Both return a time for each event.
  absl::StatusOr<std::vector<EventTime>> Times() const;
  std::vector<EventTime> RelativeProgress() const;
  bool ListedByProcess() const;
  std::vector<std::uint64_t> Positions(
      const std::vector<EventTime>& times) const;

  Interner* processes_;
  bool requires_invoke_;
  std::vector<OpenOperation> open_op_by_process_;  // by process
  std::vector<Event> events_;
  std::size_t op_count_ = 0;
  std::size_t ops_without_invoke_ = 0;
  TimedLine first_time_;
  TimedLine latest_call_;
  TimedLine latest_return_;
  std::string contradiction_;  // the first one between :time and the lines
  Interner skipped_functions_;
};

// Collects the operations of a ForeignHistory.
class OpPairing {
 public:
  explicit OpPairing(ForeignHistory* history)
      : history_(history), events_(&history->processes, /*needs_call=*/true) {}

  // Adds one event, in file order. `op` holds only the fields of this event:
  // kind, key, values. If the event completes an operation,
  // `*finished` points to that operation, so that the caller can fill in the
  // result. Otherwise `*finished` is null.
  absl::Status Add(EventType type, Slice process, Slice f, const Edn* time,
                   std::uint32_t line, const ForeignOp& op,
                   ForeignOp** finished);

  // Marks `op` for removal by Finish(), because it says nothing about the
  // state. Increments the counter `*reason`.
  void Drop(ForeignOp* op, std::size_t* reason);
  // Drops `op`, and keeps a copy in ForeignHistory::failed_ops.
  void Fail(ForeignOp* op);
  void NoteSkippedFunction(Slice f) { events_.NoteSkippedFunction(f); }

  // Call at the end of the file. Erases the operations passed to Drop(), and
  // reads without a response. The outcome of open writes stays unknown. Returns
  // the errors of EventPairing::Finish.
  absl::Status Finish(EventOrder order);

 private:
  ForeignHistory* history_;
  EventPairing events_;
  std::vector<std::size_t> dropped_ops_;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_HISTORY_OP_PAIRING_H_
