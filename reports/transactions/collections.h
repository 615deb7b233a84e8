// Checks Jepsen's simple models, which do not need the order of versions:
//
//   bank     :read returns all balances: their sum never changes, and none is
//            below 0 or nil. No account appears or vanishes
//   set      :add one element, :read the whole set: the last read has every
//            element whose :add was answered or that an earlier read had, and
//            all reads have only added elements. A note says if another read
//            lacks an element. In a linearizable set, that is a violation
//   set-full like set, but no read has an element twice
//   counter  :add a number, :read the sum: it counts every :add that was
//            answered before the read, and none that began after it. A read of
//            nil is the initial value
//   queue    :enqueue, :dequeue, :drain: every dequeued element was enqueued,
//            and no element is missing after a drain, or after a last dequeue
//            that returns nil
//
// If the history cannot show whether an acknowledged write was lost, the result
// is inconclusive.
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
  kFullSet,
  kLinearizableSet
};
// Parses "bank", "set", "set-full", "counter" or "queue". For any other
// name, returns false and leaves `*out` unchanged.
bool ParseCollection(Slice name, Collection* out);

struct CollectionOptions {
  // The sum of a bank (default: that of a read before all transfers), or the
  // first value of a counter (default: 0).
  std::optional<std::int64_t> initial{};
  bool negative_balances = false;  // a bank allows overdrafts
};

// Checks each key separately. Returns InvalidArgument "line N: ..." if an
// operation does not belong to the model, or has a malformed value.
absl::StatusOr<CheckResult> CheckCollection(
    const ForeignCalls& history, Collection collection,
    const CollectionOptions& options = {});

}  // namespace wringer::reports

#endif  // WR_REPORTS_TRANSACTIONS_COLLECTIONS_H_
