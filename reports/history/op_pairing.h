// Pairs the events of a Jepsen-like file into operations.
//
// A process has at most one open operation; its next event that is not an
// invocation completes it. :info means that no answer arrived: the outcome is
// unknown, and the operation never returns.
#ifndef WR_REPORTS_HISTORY_OP_PAIRING_H_
#define WR_REPORTS_HISTORY_OP_PAIRING_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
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
// Like ForEachEvent, but skips the events of the nemesis, and reads the :type.
absl::Status ForEachClientEvent(
    Slice text, EdnDialect dialect,
    absl::FunctionRef<absl::Status(const Edn&, EventType)> handle);

class OpPairing {
 public:
  explicit OpPairing(ForeignHistory* history) : history_(history) {}

  // Adds one event, in file order. `op` holds only the fields of this event:
  // kind, key, values, process. If the event completes an operation,
  // `*finished` points to that operation, so that the caller can fill in the
  // result. Otherwise `*finished` is null.
  absl::Status Add(EventType type, const ForeignOp& op, std::int64_t ns,
                   std::uint32_t line, ForeignOp** finished);

  // Marks `op` for removal by Finish(), because it says nothing about the
  // state. Increments the counter `*reason`.
  void Drop(ForeignOp* op, std::size_t* reason);

  // Call at the end of the file. Erases the operations passed to Drop(), and
  // reads without an answer. The outcome of open writes stays unknown.
  void Finish();

 private:
  ForeignHistory* history_;
  std::uint64_t time_ = 0;
  static constexpr std::size_t kNothing = ~std::size_t{0};
  std::vector<std::size_t> open_;  // by process: index of its open operation
  std::vector<std::size_t> dropped_;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_HISTORY_OP_PAIRING_H_
