// Depth-first search for an order of the operations that explains all
// responses. It visits each search state (Configuration) only once. An
// operation is "pending" if it was called and has not returned yet.
//
// When an operation returns, the search tries the operations in this order:
// 1. pending operations that need the current state,
// 2. the returning operation,
// 3. pending operations that produce the state that the returning one needs,
// 4. the other pending operations,
// 5. operations of unknown outcome.
#ifndef WR_REPORTS_CHECK_SEARCH_DEPTH_FIRST_H_
#define WR_REPORTS_CHECK_SEARCH_DEPTH_FIRST_H_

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
class DepthFirst {
 public:
  using Config = Configuration<kWords>;

  DepthFirst(SequentialModel* model, const Timeline& timeline,
             const SearchBudget& budget, const Lookahead* lookahead = nullptr)
      : space_(model, timeline, budget, lookahead) {}

  SearchResult Run(const std::vector<StateId>& initial) {
    SearchResult result{.verdict = SearchVerdict::kIllegal};
    for (const StateId state : initial) {
      space_.cursor.MoveTo(0);
      const SearchVerdict verdict = SearchFrom(Config{.state = state});
      if (verdict == SearchVerdict::kIllegal) continue;
      result.verdict = verdict;
      break;
    }
    result.steps = space_.steps();
    Finish(&result);
    return result;
  }

 private:
  enum Phase : std::uint32_t {
    kNeedsCurrentState,
    kReturning,
    kPendingEnabler,
    kPending,
    kUnknownEnabler,
    kUnknown,
    kExhausted
  };
  struct Frame {
    Config config;
    std::uint32_t event = 0;  // return of an operation not yet applied
    Phase phase = kNeedsCurrentState;
    // Slot or class to try next in this phase.
    std::uint32_t next_candidate = 0;
  };
  struct Visited {
    std::uint32_t event;
    Config config;
    bool operator==(const Visited&) const = default;
    template <typename H>
    friend H AbslHashValue(H h, const Visited& v) {
      return H::combine(std::move(h), v.event, v.config);
    }
  };

  SearchVerdict SearchFrom(const Config& start) {
    if (Descend(start, 0)) return SearchVerdict::kLegal;
    while (!stack_.empty()) {
      exhausted_budget_ = space_.ExceededBudgetName(MemoryUsage());
      if (exhausted_budget_ != nullptr) return SearchVerdict::kUndecided;
      Frame& frame = stack_.back();
      space_.cursor.MoveTo(frame.event);
      Config next;
      bool returned = false;
      if (!NextMove(&frame, &next, &returned)) {
        stack_.pop_back();
        continue;
      }
      const std::uint32_t at = frame.event;
      if (returned) space_.cursor.Forward();
      if (Descend(next, at)) return SearchVerdict::kLegal;
    }
    return SearchVerdict::kIllegal;
  }

  // Advances `config` from the cursor to the next return that needs a choice.
  // `config` was reached at event `from`. Returns true at the end of the
  // history, which means that a legal order exists.
  bool Descend(Config config, std::uint32_t from) {
    Cursor& cursor = space_.cursor;
    std::uint32_t forgotten_to = from;
    for (; !cursor.AtEnd(); cursor.Forward()) {
      const Timeline::Event& event = cursor.CurrentEvent();
      if (!event.is_return) continue;
      space_.ClearUnobservableClasses(forgotten_to, &config);
      forgotten_to = cursor.event();
      space_.ApplyReadOnlyOps(&config);
      const std::uint32_t slot = space_.timeline.ops()[event.op].slot;
      if (config.IsApplied(slot)) {
        config.ClearApplied(slot);
        continue;
      }
      Push(config, cursor.event() > from);
      return false;
    }
    return true;
  }

  // `arrived`: true if the search has just reached this return and has not yet
  // made a choice at it.
  void Push(const Config& config, bool arrived) {
    const std::uint32_t event = space_.cursor.event();
    if (event > furthest_event_) {
      furthest_event_ = event;
      furthest_states_.clear();
    }
    if (event == furthest_event_ && arrived)
      furthest_states_.insert(config.state);
    if (!visited_.insert({event, config}).second) return;
    stack_.push_back({.config = config, .event = event});
  }

  // Sets `*next` to the next untried move of `frame`. False if none is left.
  bool NextMove(Frame* frame, Config* next, bool* returned) {
    const Timeline::Event& event = space_.cursor.CurrentEvent();
    const Timeline::Op& op = space_.timeline.ops()[event.op];
    const StateId wanted = space_.model.PreconditionOf(op.action) ==
                                   SequentialModel::Precondition::kSingleState
                               ? space_.model.RequiredState(op.action)
                               : kNoState;
    while (frame->phase != kExhausted) {
      if (frame->phase == kNeedsCurrentState) {
        if (wanted != frame->config.state && NextMatchingCas(frame, next)) {
          return true;
        }
        frame->phase = kReturning;
        frame->next_candidate = 0;
      }
      if (frame->phase == kReturning) {
        frame->phase = kPendingEnabler;
        if (!space_.ApplyPending(frame->config, op.slot, next)) continue;
        next->ClearApplied(op.slot);
        *returned = true;
        return true;
      }
      const bool pending = frame->phase <= kPending;
      const std::size_t limit = pending ? space_.timeline.slot_count()
                                        : space_.timeline.classes().size();
      const bool helper =
          frame->phase == kPendingEnabler || frame->phase == kUnknownEnabler;
      while (frame->next_candidate < limit && !(helper && wanted == kNoState)) {
        const std::uint32_t i = frame->next_candidate++;
        if (pending && i == op.slot) continue;
        const bool moved = pending
                               ? space_.ApplyPending(frame->config, i, next)
                               : space_.ApplyUnknown(frame->config, i, next);
        const bool helps = wanted != kNoState && moved && next->state == wanted;
        if (moved && helps == helper) return true;
      }
      frame->phase = static_cast<Phase>(frame->phase + 1);
      frame->next_candidate = 0;
    }
    return false;
  }

  // Applies the next pending compare-and-set that expects the current state.
  bool NextMatchingCas(Frame* frame, Config* next) {
    while (frame->next_candidate < space_.timeline.slot_count()) {
      const std::uint32_t slot = frame->next_candidate++;
      if (!space_.cursor.IsSlotPending(slot) || frame->config.IsApplied(slot))
        continue;
      const Timeline::Op& op = space_.cursor.OpInSlot(slot);
      const bool fits =
          !op.read_only &&
          space_.model.PreconditionOf(op.action) ==
              SequentialModel::Precondition::kSingleState &&
          space_.model.RequiredState(op.action) == frame->config.state;
      if (fits && space_.ApplyPending(frame->config, slot, next)) return true;
    }
    return false;
  }

  std::size_t MemoryUsage() const {
    return visited_.capacity() * (sizeof(Visited) + 1) +
           stack_.capacity() * sizeof(Frame);
  }

  void Finish(SearchResult* result) {
    if (result->verdict == SearchVerdict::kLegal ||
        space_.timeline.events().empty()) {
      return;
    }
    const Timeline::Event& event = space_.timeline.events()[furthest_event_];
    result->failed_source_id = space_.timeline.ops()[event.op].source_id;
    result->failed_time = event.time;
    auto& states = result->states;
    states.assign(furthest_states_.begin(), furthest_states_.end());
    std::sort(states.begin(), states.end());
    states.resize(std::min(states.size(), SearchResult::kMaxStates));
    if (exhausted_budget_ == nullptr) return;
    result->stop_reason = absl::StrCat(
        "the budget of ", exhausted_budget_, " was exhausted after ",
        space_.steps(), " steps and ", visited_.size(),
        " configurations; event ", furthest_event_, " of ",
        space_.timeline.events().size(), " was reached");
  }

  SearchSpace<kWords> space_;
  std::vector<Frame> stack_;
  absl::flat_hash_set<Visited> visited_;
  std::uint32_t furthest_event_ = 0;
  absl::flat_hash_set<StateId> furthest_states_;  // at event furthest_event_
  const char* exhausted_budget_ = nullptr;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_SEARCH_DEPTH_FIRST_H_
