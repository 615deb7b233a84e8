// Computes until when an operation of unknown outcome can matter.
//
// A write of unknown outcome matters only while an operation can still observe
// its value. There are two kinds of observers, and both need the value: an
// operation that has not returned yet, and an operation of unknown outcome that
// matters itself. The computation starts from the operations that returned, and
// repeats until no time changes (a least fixed point).
#ifndef WR_REPORTS_CHECK_SEARCH_WRITE_VISIBILITY_H_
#define WR_REPORTS_CHECK_SEARCH_WRITE_VISIBILITY_H_

#include <cstdint>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "reports/check/search/model.h"
#include "reports/check/search/search.h"

namespace wringer::reports {

class WriteVisibility {
 public:
  WriteVisibility(const SequentialModel& model,
                  const std::vector<SearchOp>& ops);

  // The first moment at which the effect of `action` can no longer be
  // observed; 0 if it never can, SearchOp::kNever if it always can.
  std::uint64_t ObservableUntil(ActionId action) const;

  // True if the operation of unknown outcome can matter at all. It may be
  // called exactly when its observer returns, because the two operations are
  // then concurrent. ObservableUntil() is one greater than that time, so `<`
  // allows it.
  bool IsObservable(const SearchOp& op) const {
    return !model_.IsReadOnly(op.action) &&
           op.call < ObservableUntil(op.action);
  }

 private:
  const SequentialModel& model_;
  std::uint64_t any_observable_until_ = 0;  // for actions of Precondition::kAny
  absl::flat_hash_map<StateId, std::uint64_t> observable_until_;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_SEARCH_WRITE_VISIBILITY_H_
