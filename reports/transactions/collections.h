// Checks Jepsen's simple models, which do not need the order of versions:
//
//   bank     :read returns all balances: their sum never changes, and none is
//            below 0 or nil. No account appears or vanishes
//   set      :add one element, :read the whole set: the last read has every
//            element whose :add was answered or that an earlier read had, and
//            all reads have only added elements. A note says if another read
//            lacks an element. In a linearizable set, that is a violation
//   counter  :add a number, :read the sum: it counts every :add that was
//            answered before the read, and none that began after it
//   queue    :enqueue, :dequeue, :drain: every dequeued element was enqueued,
//            and after a drain no element is missing
#ifndef WR_REPORTS_TRANSACTIONS_COLLECTIONS_H_
#define WR_REPORTS_TRANSACTIONS_COLLECTIONS_H_

#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "reports/check/check_result.h"
#include "reports/history/slice.h"
#include "reports/transactions/import_calls.h"

namespace wringer::reports {

enum class Collection : std::uint8_t {
  kBank,
  kSet,
  kCounter,
  kQueue,
  kLinearizableSet
};
// Parses "bank", "set" (or "set-full"), "counter" or "queue". For any other
// name, returns false and leaves `*out` unchanged.
bool ParseCollection(Slice name, Collection* out);

// Checks each key separately. Returns InvalidArgument "line N: ..." if an
// operation does not belong to the model. `initial` is the sum of a bank
// (default: that of its first read), or the first value of a counter (default:
// 0).
absl::StatusOr<CheckResult> CheckCollection(
    const ForeignCalls& history, Collection collection,
    std::optional<std::int64_t> initial = std::nullopt);

}  // namespace wringer::reports

#endif  // WR_REPORTS_TRANSACTIONS_COLLECTIONS_H_
