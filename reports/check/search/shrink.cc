#include "reports/check/search/shrink.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/history/sort_by.h"

namespace wringer::reports {
namespace {

using Precondition = SequentialModel::Precondition;

class Shrinker {
 public:
  Shrinker(SequentialModel* model, const SearchBudget& budget,
           Counterexample* shrunk)
      : model_(*model),
        budget_(budget),
        budget_left_(budget.steps),
        out_(*shrunk) {}

  // Keeps the operations called before the failing return: the first answer
  // that no order of the operations explains. So the kept operations are still
  // illegal (not linearizable).
  void Truncate() {
    const std::uint64_t end = out_.failure.failed_time;
    std::vector<SearchOp> kept = PrefixOf(out_.ops, end);
    for (SearchOp& op : kept) {
      if (MustKeep(op)) op.outcome_unknown = false;
    }
    out_.ops = std::move(kept);
  }

  // Replaces the operations before a cut by the states that they may have
  // produced. First tries to cut at the call of the failing operation. Then
  // moves the cut back in steps that double, until the remainder is illegal.
  void RemovePrefix() {
    std::uint64_t failed_call = 0;
    for (const SearchOp& op : out_.ops) {
      if (MustKeep(op)) failed_call = op.call;
    }
    std::vector<std::uint64_t> calls;
    for (const SearchOp& op : out_.ops) {
      if (op.call <= failed_call) calls.push_back(op.call);
    }
    SortUnique(calls);
    for (std::size_t back = 1; back < calls.size(); back *= 2) {
      if (CutAt(calls[calls.size() - back])) return;
      if (budget_left_ == 0) return;
    }
  }

  void DropReadOnlyOps() {
    for (std::size_t chunk = out_.ops.size() / 2 + 1; chunk > 0; chunk /= 2) {
      for (std::size_t at = 0; at < out_.ops.size();) {
        if (!DropReadOnlyOpsIn(at, at + chunk)) at += chunk;
        if (budget_left_ == 0) return;
      }
    }
  }

  void DropValues() {
    for (const SearchOp& op : out_.ops) {
      if (model_.PreconditionOf(op.action) == Precondition::kAny) return;
    }
    std::vector<StateId> values;
    for (const SearchOp& op : out_.ops) {
      const StateId made = model_.ResultingState(op.action);
      if (made != kNoState) values.push_back(made);
    }
    SortUnique(values);
    for (const StateId value : values) {
      if (budget_left_ == 0) return;
      DropValue(value);
    }
  }

  // Computes the possible states just before the failure, from the operations
  // that are left.
  void Explain() {
    SearchBudget share = budget_;
    share.steps = budget_.steps / 4 + 1;
    SearchResult result = Search(&model_, out_.ops, out_.initial_states, share,
                                 SearchEngine::kBreadthFirst);
    if (result.verdict == SearchVerdict::kIllegal) {
      out_.failure = std::move(result);
    }
  }

 private:
  // Replaces the counterexample by `ops` if they are illegal too.
  bool AcceptIfIllegal(std::vector<SearchOp> ops,
                       const std::vector<StateId>& initial) {
    SearchBudget share = budget_;
    share.steps = std::min(budget_left_, budget_.steps / 8 + 1);
    const SearchResult result =
        Search(&model_, ops, initial, share, SearchEngine::kLookahead);
    budget_left_ -= std::min(budget_left_, result.steps + ops.size());
    if (result.verdict != SearchVerdict::kIllegal) return false;
    out_.ops = std::move(ops);
    out_.initial_states = initial;
    return true;
  }

  // Removes the operations that returned before `moment`. A write that was
  // pending then becomes optional, because it may have taken effect before. A
  // read that was pending then is dropped, because it may have seen an earlier
  // state.
  bool CutAt(std::uint64_t moment) {
    std::vector<StateId> states;
    std::vector<std::uint32_t> makers;
    if (!StatesAt(moment, &states, &makers)) return false;
    std::vector<SearchOp> after;
    for (SearchOp op : out_.ops) {
      if (op.call < moment) {
        if (model_.IsReadOnly(op.action) ||
            (!op.outcome_unknown && op.ret < moment)) {
          continue;
        }
        op.outcome_unknown = true;
      }
      after.push_back(op);
    }
    if (after.size() == out_.ops.size()) return false;
    if (!AcceptIfIllegal(std::move(after), states)) return false;
    out_.prefix_removed = true;
    out_.initial_writers = std::move(makers);
    return true;
  }

  // Computes the possible states just before `moment` from the writes alone. A
  // state is possible unless a later write has certainly replaced it. Returns
  // false unless every write leads to one known state.
  bool StatesAt(std::uint64_t moment, std::vector<StateId>* states,
                std::vector<std::uint32_t>* makers) const {
    // Of the writes that returned before `moment`, the one called last.
    const SearchOp* newest = nullptr;
    for (const SearchOp& op : out_.ops) {
      if (model_.IsReadOnly(op.action)) continue;
      if (model_.ResultingState(op.action) == kNoState) return false;
      if (op.outcome_unknown || op.ret >= moment) continue;
      if (newest == nullptr || op.call > newest->call) newest = &op;
    }
    std::vector<const SearchOp*> last;
    for (const SearchOp& op : out_.ops) {
      if (model_.IsReadOnly(op.action) || op.call >= moment) continue;
      const bool replaced =
          newest != nullptr && !op.outcome_unknown && op.ret < newest->call;
      if (!replaced) last.push_back(&op);
    }
    if (newest == nullptr) *states = out_.initial_states;
    for (const SearchOp* op : last)
      states->push_back(model_.ResultingState(op->action));
    SortUnique(*states);
    // CutAt removes the writes that had returned. Put the last two of them into
    // `makers`, so that the report can show where the states came from.
    std::erase_if(last, [moment](const SearchOp* op) {
      return op->outcome_unknown || op->ret >= moment;
    });
    absl::c_sort(last, [](const SearchOp* a, const SearchOp* b) {
      return std::tie(b->ret, a->source_id) < std::tie(a->ret, b->source_id);
    });
    for (std::size_t i = 0; i < last.size() && i < 2; ++i) {
      makers->push_back(last[i]->source_id);
    }
    return true;
  }

  bool MustKeep(const SearchOp& op) const {
    return op.source_id == out_.failure.failed_source_id;
  }

  bool DropReadOnlyOpsIn(std::size_t first, std::size_t last) {
    std::vector<SearchOp> kept;
    for (std::size_t i = 0; i < out_.ops.size(); ++i) {
      const SearchOp& op = out_.ops[i];
      const bool inside = i >= first && i < last;
      if (!inside || MustKeep(op) || !model_.IsReadOnly(op.action))
        kept.push_back(op);
    }
    return kept.size() < out_.ops.size() &&
           AcceptIfIllegal(std::move(kept), out_.initial_states);
  }

  bool DropValue(StateId value) {
    std::vector<SearchOp> kept;
    for (const SearchOp& op : out_.ops) {
      const bool pure = model_.IsReadOnly(op.action);
      const bool sees =
          model_.PreconditionOf(op.action) == Precondition::kSingleState &&
          model_.RequiredState(op.action) == value;
      const bool makes = model_.ResultingState(op.action) == value;
      if (!sees && !makes) {
        kept.push_back(op);
      } else if (MustKeep(op) || (sees && !pure)) {
        return false;  // another operation depends on the value
      }
    }
    return AcceptIfIllegal(std::move(kept), out_.initial_states);
  }

  SequentialModel& model_;
  const SearchBudget budget_;
  std::uint64_t budget_left_;
  Counterexample& out_;
};

void KeepProof(const SearchResult& failure, Counterexample* shrunk) {
  const absl::flat_hash_set<std::uint32_t> proof(failure.proof.begin(),
                                                 failure.proof.end());
  std::erase_if(shrunk->ops, [&proof](const SearchOp& op) {
    return !proof.contains(op.source_id);
  });
}

}  // namespace

SearchBudget BudgetToExplain(const SearchResult& found) {
  constexpr std::uint64_t kMin = 100'000;
  constexpr std::uint64_t kMax = 4'000'000;
  return {.steps = std::clamp(found.steps, kMin, kMax)};
}

Counterexample ShrinkFailure(SequentialModel* model,
                             const std::vector<SearchOp>& ops,
                             const std::vector<StateId>& initial,
                             const SearchResult& failure,
                             const SearchBudget& budget) {
  Counterexample shrunk{
      .ops = ops, .initial_states = initial, .failure = failure};
  SortBy(shrunk.ops,
         [](const SearchOp& a) { return std::tie(a.call, a.source_id); });
  if (failure.refutation != Refutation::kNone) {
    KeepProof(failure, &shrunk);
    return shrunk;
  }
  Shrinker shrinker(model, budget, &shrunk);
  shrinker.Truncate();
  shrinker.RemovePrefix();
  shrinker.DropReadOnlyOps();
  shrinker.DropValues();
  shrinker.Explain();
  return shrunk;
}

std::string StatesText(const SequentialModel& model,
                       const std::vector<StateId>& states) {
  constexpr std::size_t kShown = 6;
  std::vector<std::string> texts;
  for (const StateId state : states) texts.push_back(model.StateText(state));
  absl::c_sort(texts);
  if (texts.size() > kShown) {
    const std::size_t more = texts.size() - kShown;
    texts.resize(kShown);
    texts.push_back(absl::StrCat(more, " more"));
  }
  return absl::StrJoin(texts, " or ");
}

}  // namespace wringer::reports
