#include "reports/check/search/search.h"

#include <algorithm>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "reports/check/search/breadth_first.h"
#include "reports/check/search/depth_first.h"
#include "reports/check/search/lookahead.h"
#include "reports/check/search/refute.h"
#include "reports/check/search/timeline.h"

namespace wringer::reports {
namespace {

// The order in which kCombined runs the engines, and their shares of the step
// budget in sixteenths. Depth-first search runs first, because it is faster if
// a legal order exists. It runs again at the end, from the start and with more
// steps.
struct EngineSlice {
  SearchEngine engine;
  std::uint64_t budget_sixteenths;
};
constexpr EngineSlice kEngineSchedule[] = {{SearchEngine::kLookahead, 1},
                                           {SearchEngine::kBreadthFirst, 6},
                                           {SearchEngine::kLookahead, 9}};

template <std::size_t kWords>
SearchResult RunEngine(SequentialModel* model, const Timeline& timeline,
                       const std::vector<StateId>& initial,
                       const SearchBudget& budget, SearchEngine engine) {
  if (engine == SearchEngine::kBreadthFirst) {
    return BreadthFirst<kWords>(model, timeline, budget).Run(initial);
  }
  if (engine == SearchEngine::kLookahead) {
    const Lookahead lookahead(*model, timeline);
    SearchResult result =
        DepthFirst<kWords>(model, timeline, budget, &lookahead).Run(initial);
    result.states.clear();  // incomplete: the lookahead skips some states
    result.by_lookahead = true;
    return result;
  }
  return DepthFirst<kWords>(model, timeline, budget).Run(initial);
}

template <std::size_t kWords>
SearchResult RunEngines(SequentialModel* model, const Timeline& timeline,
                        const std::vector<StateId>& initial,
                        const SearchBudget& budget, SearchEngine engine) {
  if (engine != SearchEngine::kCombined) {
    return RunEngine<kWords>(model, timeline, initial, budget, engine);
  }
  SearchResult result;
  std::uint64_t steps = 0;
  for (const EngineSlice& turn : kEngineSchedule) {
    SearchBudget share = budget;
    share.steps = budget.steps / 16 * turn.budget_sixteenths;
    result = RunEngine<kWords>(model, timeline, initial, share, turn.engine);
    steps += result.steps;
    if (result.verdict != SearchVerdict::kUndecided) break;
  }
  result.steps = steps;
  return result;
}

SearchResult SearchForLegalOrder(SequentialModel* model,
                                 const std::vector<SearchOp>& ops,
                                 const std::vector<StateId>& initial,
                                 const SearchBudget& budget,
                                 SearchEngine engine) {
  const Timeline timeline(*model, ops);
  const std::uint32_t slots = timeline.slot_count();
  if (slots <= 64)
    return RunEngines<1>(model, timeline, initial, budget, engine);
  if (slots <= 256)
    return RunEngines<4>(model, timeline, initial, budget, engine);
  if (slots <= 2048)
    return RunEngines<32>(model, timeline, initial, budget, engine);
  SearchResult result{.verdict = SearchVerdict::kUndecided};
  result.stop_reason = absl::StrCat(slots, " operations were pending at once; ",
                                    "the search supports at most 2048");
  return result;
}

// Finds the first return (the end of an operation) at which the history so far
// has no legal order. The search that looks ahead (lookahead.h) may report an
// earlier place. If a prefix of the history cannot be decided, it counts as
// legal. So the prefix that is found is certainly illegal.
void FindFirstIllegalReturn(SequentialModel* model,
                            const std::vector<SearchOp>& ops,
                            const std::vector<StateId>& initial,
                            const SearchBudget& budget, SearchResult* result) {
  std::vector<const SearchOp*> returns;
  for (const SearchOp& op : ops) {
    if (!op.outcome_unknown) returns.push_back(&op);
  }
  absl::c_sort(returns, [](const SearchOp* a, const SearchOp* b) {
    return std::tie(a->ret, a->source_id) < std::tie(b->ret, b->source_id);
  });
  const auto illegal = [&](std::size_t last) {
    const SearchResult found =
        SearchForLegalOrder(model, PrefixOf(ops, returns[last]->ret), initial,
                            budget, SearchEngine::kLookahead);
    result->steps += found.steps;
    return found.verdict == SearchVerdict::kIllegal;
  };
  // The wanted return usually comes soon after the place where the search
  // stopped. So go forward in steps that double, and then search by bisection.
  std::size_t low = 0;  // the first candidate
  for (; low < returns.size(); ++low) {
    if (returns[low]->ret >= result->failed_time) break;
  }
  std::size_t high = low;
  for (std::size_t stride = 1; high + 1 < returns.size(); stride *= 2) {
    if (illegal(high)) break;
    low = high + 1;
    high = std::min(high + stride, returns.size() - 1);
  }
  while (low < high) {
    const std::size_t middle = low + (high - low) / 2;
    if (illegal(middle)) {
      high = middle;
    } else {
      low = middle + 1;
    }
  }
  result->failed_source_id = returns[high]->source_id;
  result->failed_time = returns[high]->ret;
}

}  // namespace

std::vector<SearchOp> PrefixOf(const std::vector<SearchOp>& ops,
                               std::uint64_t end) {
  std::vector<SearchOp> prefix;
  for (SearchOp op : ops) {
    if (op.call > end) continue;
    op.outcome_unknown = op.outcome_unknown || op.ret > end;
    prefix.push_back(op);
  }
  return prefix;
}

SearchResult Search(SequentialModel* model, const std::vector<SearchOp>& ops,
                    const std::vector<StateId>& initial,
                    const SearchBudget& budget, SearchEngine engine) {
  SearchResult refuted;
  if (engine == SearchEngine::kCombined &&
      RefuteWithoutSearch(*model, ops, initial, &refuted)) {
    return refuted;
  }
  SearchResult result =
      SearchForLegalOrder(model, ops, initial, budget, engine);
  const bool early =
      result.verdict == SearchVerdict::kIllegal && result.by_lookahead;
  if (engine == SearchEngine::kCombined && early) {
    FindFirstIllegalReturn(model, ops, initial, budget, &result);
  }
  return result;
}

}  // namespace wringer::reports
