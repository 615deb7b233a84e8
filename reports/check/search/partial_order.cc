#include "reports/check/search/partial_order.h"

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_set.h"

namespace wringer::reports {
namespace {

class PartialOrderSearch {
 public:
  PartialOrderSearch(SequentialModel* model, const std::vector<SearchOp>& ops,
                     const SearchOp& failed)
      : model_(model), ops_(ops), failed_(failed) {}

  // Bit i of `placed` is set if `order` has ops_[i].
  bool Extend(std::uint32_t placed, StateId state) {
    constexpr std::size_t kMaxTried = 20'000;
    if (tried_.size() > kMaxTried || !tried_.emplace(placed, state).second) {
      return false;
    }
    std::uint64_t deadline = failed_.ret;  // of the operations that are left
    for (std::size_t i = 0; i < ops_.size(); ++i) {
      if ((placed >> i & 1) == 0 && !ops_[i].outcome_unknown) {
        deadline = std::min(deadline, ops_[i].ret);
      }
    }
    if (deadline == failed_.ret &&
        model_->Step(state, failed_.action) == kNoState) {
      return true;
    }
    for (std::size_t i = 0; i < ops_.size(); ++i) {
      const SearchOp& op = ops_[i];
      if ((placed >> i & 1) != 0 || &op == &failed_ || op.call > deadline) {
        continue;
      }
      const StateId next = model_->Step(state, op.action);
      if (next == kNoState) continue;
      order.emplace_back(op, next);
      if (Extend(placed | 1u << i, next)) return true;
      order.pop_back();
    }
    return false;
  }

  std::vector<std::pair<SearchOp, StateId>> order;

 private:
  SequentialModel* const model_;
  const std::vector<SearchOp>& ops_;
  const SearchOp& failed_;
  absl::flat_hash_set<std::pair<std::uint32_t, StateId>> tried_;
};

}  // namespace

std::vector<std::pair<SearchOp, StateId>> LegalOrderBefore(
    SequentialModel* model, const std::vector<SearchOp>& ops,
    std::uint32_t failed) {
  const auto last = absl::c_find_if(
      ops, [failed](const SearchOp& op) { return op.source_id == failed; });
  if (last == ops.end() || ops.size() > 32) return {};
  PartialOrderSearch search(model, ops, *last);
  if (search.Extend(0, kInitialState)) return search.order;
  for (const SearchOp& op : ops) {
    if (model->PreconditionOf(op.action) ==
            SequentialModel::Precondition::kSingleState &&
        search.Extend(0, model->RequiredState(op.action))) {
      break;
    }
  }
  return search.order;
}

}  // namespace wringer::reports
