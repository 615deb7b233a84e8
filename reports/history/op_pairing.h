// Pairs the events of a Jepsen-like file into operations.
//
// A process has at most one open operation; its next event that is not an
// invocation completes it. :info means that no answer arrived: the outcome is
// unknown, and the operation never returns.
#ifndef WR_REPORTS_HISTORY_OP_PAIRING_H_
#define WR_REPORTS_HISTORY_OP_PAIRING_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "reports/history/edn_reader.h"
#include "reports/history/foreign.h"
#include "reports/history/slice.h"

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

// Calls `handle` for each event of a file. Stops at the first error; an event
// that is not a map is an error.
absl::Status ForEachEvent(Slice text, EdnDialect dialect,
                          absl::FunctionRef<absl::Status(const Edn&)> handle);

// An event of a client, and the operation that it belongs to.
struct PairedEvent {
  EventType type{};
  std::uint32_t line = 0;
  std::uint32_t process = 0;
  std::uint64_t position = 0;  // among the events of clients, from 1
  std::size_t op = 0;          // operations are numbered from 0
  bool first = false;          // the first event of its operation
};

class EventPairing {
 public:
  // Without `needs_call`, a completion may be the only event of its operation.
  EventPairing(Interner* processes, bool needs_call)
      : processes_(processes), needs_call_(needs_call) {}

  // Adds one event, in file order. If the event does not have them, `process`
  // and `f` are empty, and `time` is null.
  absl::StatusOr<PairedEvent> Add(EventType type, Slice process, Slice f,
                                  const Edn* time, std::uint32_t line);
  // Reads a file, and calls `handle` for each event of a client.
  absl::Status AddAll(
      Slice text, EdnDialect dialect,
      absl::FunctionRef<absl::Status(const Edn&, const PairedEvent&)> handle);

  // Says why the order of the lines may not be the real order, if there is a
  // sign of that. Each check shows these notes with its result.
  std::vector<std::string> Notes() const;

 private:
  struct Open {
    std::uint32_t line = 0;  // 0: the process has no open operation
    std::size_t op = 0;
    std::string f{};
  };
  struct Latest {
    std::uint32_t line = 0;  // 0: no event with a :time yet
    double time = 0;
  };

  void CompareTime(bool call, const Edn& time, std::uint32_t line);

  Interner* processes_;
  bool needs_call_;
  std::vector<Open> open_;  // by process
  std::uint64_t events_ = 0;
  std::size_t ops_ = 0;
  std::size_t without_call_ = 0;
  Latest latest_call_;
  Latest latest_return_;
  std::string time_note_;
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

  // Call at the end of the file. Erases the operations passed to Drop(), and
  // reads without an answer. The outcome of open writes stays unknown.
  void Finish();

 private:
  ForeignHistory* history_;
  EventPairing events_;
  std::vector<std::size_t> dropped_;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_HISTORY_OP_PAIRING_H_
