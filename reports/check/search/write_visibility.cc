#include "reports/check/search/write_visibility.h"

#include <algorithm>

#include "absl/algorithm/container.h"

namespace wringer::reports {
namespace {

using Precondition = SequentialModel::Precondition;

}  // namespace

WriteVisibility::WriteVisibility(const SequentialModel& model,
                                 const std::vector<SearchOp>& ops)
    : model_(model) {
  std::vector<const SearchOp*> unknown;
  for (const SearchOp& op : ops) {
    const Precondition guard = model.PreconditionOf(op.action);
    if (guard == Precondition::kUnconditional) continue;
    if (op.outcome_unknown && model.IsReadOnly(op.action)) continue;
    // An action with Precondition::kAny may observe every state, for as long as
    // it can still take effect.
    const std::uint64_t until =
        op.outcome_unknown ? SearchOp::kNever : op.ret + 1;
    if (guard == Precondition::kAny) {
      any_observable_until_ = std::max(any_observable_until_, until);
    } else if (op.outcome_unknown) {
      unknown.push_back(&op);
    } else {
      std::uint64_t& last = observable_until_[model.RequiredState(op.action)];
      last = std::max(last, until);
    }
  }
  // Process the last operation first, so that a chain of compare-and-sets of
  // unknown outcome needs only a few passes.
  absl::c_reverse(unknown);
  for (bool changed = true; changed;) {
    changed = false;
    for (const SearchOp* op : unknown) {
      if (!IsObservable(*op)) continue;
      const std::uint64_t until = ObservableUntil(op->action);
      std::uint64_t& last = observable_until_[model.RequiredState(op->action)];
      changed = changed || until > last;
      last = std::max(last, until);
    }
  }
}

std::uint64_t WriteVisibility::ObservableUntil(ActionId action) const {
  const StateId makes = model_.ResultingState(action);
  if (makes == kNoState) return SearchOp::kNever;
  const auto it = observable_until_.find(makes);
  return std::max(any_observable_until_,
                  it == observable_until_.end() ? 0 : it->second);
}

}  // namespace wringer::reports
