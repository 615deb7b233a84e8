// Breadth-first search: follows all configurations (configuration.h) at once,
// event by event, and keeps only the current ones (the frontier) in memory. If
// no configuration is left after an event, the history up to that event is the
// shortest illegal prefix.
#ifndef WR_REPORTS_CHECK_SEARCH_BREADTH_FIRST_H_
#define WR_REPORTS_CHECK_SEARCH_BREADTH_FIRST_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "reports/check/search/configuration.h"

namespace wringer::reports {

template <std::size_t kWords>
class BreadthFirst {
 public:
  using Config = Configuration<kWords>;

  BreadthFirst(SequentialModel* model, const Timeline& timeline,
               const SearchBudget& budget)
      : space_(model, timeline, budget) {}

  SearchResult Run(const std::vector<StateId>& initial) {
    SearchResult result;
    for (const StateId state : initial) {
      frontier_.push_back(Config{.state = state});
    }
    Cursor& cursor = space_.cursor;
    for (; !cursor.AtEnd(); cursor.Forward()) {
      if (!cursor.CurrentEvent().is_return) continue;
      result.verdict = ProcessReturn();
      if (result.verdict != SearchVerdict::kLegal) {
        Fail(&result);
        break;
      }
    }
    if (result.verdict == SearchVerdict::kLegal) ListStates(&result);
    result.steps = space_.steps();
    return result;
  }

 private:
  // Replaces frontier_ with all configurations in which the returning operation
  // has taken effect, and clears its bit in Configuration::applied_slots. If
  // there are no such configurations, frontier_ is unchanged.
  SearchVerdict ProcessReturn() {
    const Timeline::Event& event = space_.cursor.CurrentEvent();
    const std::uint32_t slot = space_.timeline.ops()[event.op].slot;
    seen_.clear();
    worklist_.clear();
    next_frontier_.clear();
    for (Config config : frontier_) {
      space_.ClearUnobservableClasses(last_pruned_event_, &config);
      AddConfiguration(config);
    }
    last_pruned_event_ = space_.cursor.event();
    for (std::size_t i = 0; i < worklist_.size(); ++i) {
      const Config config = worklist_[i];
      if (config.IsApplied(slot)) {
        next_frontier_.push_back(config);
        next_frontier_.back().ClearApplied(slot);
      } else {
        Expand(config);
      }
      if ((i & 255) == 0)
        exhausted_budget_ = space_.ExceededBudgetName(MemoryUsage());
      if (exhausted_budget_ != nullptr) return SearchVerdict::kUndecided;
    }
    // `next_frontier_` has no duplicates: the configurations were distinct, and
    // the same bit was cleared in all of them.
    if (next_frontier_.empty()) return SearchVerdict::kIllegal;
    frontier_.swap(next_frontier_);
    return SearchVerdict::kLegal;
  }

  void AddConfiguration(Config config) {
    space_.ApplyReadOnlyOps(&config);
    if (seen_.insert(config).second) worklist_.push_back(config);
  }

  void Expand(const Config& config) {
    Config next;
    for (std::uint32_t slot = 0; slot < space_.timeline.slot_count(); ++slot) {
      if (space_.ApplyPending(config, slot, &next)) AddConfiguration(next);
    }
    const std::size_t classes = space_.timeline.classes().size();
    for (std::uint32_t unknown = 0; unknown < classes; ++unknown) {
      if (space_.ApplyUnknown(config, unknown, &next)) AddConfiguration(next);
    }
  }

  std::size_t MemoryUsage() const {
    return seen_.capacity() * (sizeof(Config) + 1) +
           (worklist_.capacity() + next_frontier_.capacity() +
            frontier_.capacity()) *
               sizeof(Config);
  }

  void Fail(SearchResult* result) {
    const Timeline::Event& event = space_.cursor.CurrentEvent();
    result->failed_source_id = space_.timeline.ops()[event.op].source_id;
    result->failed_time = event.time;
    ListStates(result);
    if (exhausted_budget_ == nullptr) return;
    result->stop_reason = absl::StrCat(
        "the budget of ", exhausted_budget_, " was exhausted after ",
        space_.steps(), " steps at event ", space_.cursor.event(), " of ",
        space_.timeline.events().size(), ", with ", seen_.size(),
        " configurations pending");
  }

  void ListStates(SearchResult* result) const {
    auto& states = result->states;
    for (const Config& config : frontier_) states.push_back(config.state);
    std::sort(states.begin(), states.end());
    states.erase(std::unique(states.begin(), states.end()), states.end());
    states.resize(std::min(states.size(), SearchResult::kMaxStates));
  }

  SearchSpace<kWords> space_;
  std::vector<Config> frontier_;       // before the current event
  std::vector<Config> worklist_;       // reached at the current event, in order
  std::vector<Config> next_frontier_;  // after the current event
  absl::flat_hash_set<Config> seen_;
  std::uint32_t last_pruned_event_ = 0;
  const char* exhausted_budget_ = nullptr;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_SEARCH_BREADTH_FIRST_H_
