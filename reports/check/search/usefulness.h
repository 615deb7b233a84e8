// Computes until when an operation of unknown outcome can matter.
//
// A write of unknown outcome matters only while an operation can still observe
// its value. An observer is an operation that needs the value and has not
// returned yet, or an operation of unknown outcome that needs the value and
// itself matters. The times are computed backwards from the operations that did
// return, repeating until nothing changes (a least fixed point).
#ifndef WR_REPORTS_CHECK_SEARCH_USEFULNESS_H_
#define WR_REPORTS_CHECK_SEARCH_USEFULNESS_H_

#include <cstdint>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "reports/check/search/model.h"
#include "reports/check/search/search.h"

namespace wringer::reports {

class Usefulness {
 public:
  Usefulness(const SequentialModel& model, const std::vector<SearchOp>& ops);

  // The first moment at which the effect of `action` can no longer be
  // observed; 0 if it never can, SearchOp::kNever if it always can.
  std::uint64_t Until(ActionId action) const;

  // True if the operation of unknown outcome can matter at all. This includes a
  // call exactly when its observer returns, because the two are then
  // concurrent.
  bool Matters(const SearchOp& op) const {
    return !model_.Pure(op.action) && op.call < Until(op.action);
  }

 private:
  const SequentialModel& model_;
  std::uint64_t until_any_ = 0;  // for actions of Guard::kAny
  absl::flat_hash_map<StateId, std::uint64_t> until_;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_SEARCH_USEFULNESS_H_
