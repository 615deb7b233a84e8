// Imports the operations of a Jepsen history with their raw values, for models
// that need no conversion: bank, set, counter, queue.
#ifndef WR_REPORTS_TRANSACTIONS_IMPORT_CALLS_H_
#define WR_REPORTS_TRANSACTIONS_IMPORT_CALLS_H_

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "reports/history/edn_reader.h"
#include "reports/history/foreign.h"
#include "reports/history/history.h"
#include "reports/history/slice.h"

namespace wringer::reports {

struct ForeignCall {
  static constexpr std::uint64_t kNever =
      std::numeric_limits<std::uint64_t>::max();
  std::string process{};
  std::string f{};
  std::string key{};  // "": the file has only one object
  Outcome outcome = Outcome::kUnknown;
  std::uint64_t call_seq = 0;  // positions in the order of events
  std::uint64_t return_seq = kNever;
  std::uint32_t line = 0;  // line of the response, else of the call
  // The result of a read, dequeue or drain. For other operations the argument
  // of the call; the response names it only if the call has nil.
  Edn value{};
};

struct ForeignCalls {
  std::vector<ForeignCall> calls{};  // sorted by key, and then by call
  RealTimeSource real_time_source = RealTimeSource::kLines;
  std::vector<std::string> notes{};  // what the import assumed or left out
};

// The key of an operation is in :key, or in :value [key value] as in
// jepsen.independent. A response without a call counts as an operation that
// took no time. Returns InvalidArgument "line N: ..." if `text` is malformed.
absl::StatusOr<ForeignCalls> ImportCalls(Slice text, EdnDialect dialect,
                                         EventOrder order = EventOrder::kAuto);

}  // namespace wringer::reports

#endif  // WR_REPORTS_TRANSACTIONS_IMPORT_CALLS_H_
