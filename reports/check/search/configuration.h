// A configuration is the search state between two events: the object's state,
// which pending operations have taken effect, and how many operations of
// unknown outcome have taken effect. SearchSpace computes the steps between
// configurations, for both depth-first and breadth-first search.
#ifndef WR_REPORTS_CHECK_SEARCH_CONFIGURATION_H_
#define WR_REPORTS_CHECK_SEARCH_CONFIGURATION_H_

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "reports/check/search/lookahead.h"
#include "reports/check/search/model.h"
#include "reports/check/search/search.h"
#include "reports/check/search/timeline.h"
#include "reports/check/search/unknown_counts.h"

namespace wringer::reports {

// `applied_slots` has one bit for each slot (timeline.h), so up to 64 * kWords
// operations may be pending at once.
template <std::size_t kWords>
struct Configuration {
  StateId state = kInitialState;
  CountsId unknown_counts_id = 0;
  std::array<std::uint64_t, kWords> applied_slots{};

  bool IsApplied(std::uint32_t slot) const {
    return ((applied_slots[slot / 64] >> (slot % 64)) & 1) != 0;
  }
  void SetApplied(std::uint32_t slot) {
    applied_slots[slot / 64] |= std::uint64_t{1} << (slot % 64);
  }
  void ClearApplied(std::uint32_t slot) {
    applied_slots[slot / 64] &= ~(std::uint64_t{1} << (slot % 64));
  }

  bool operator==(const Configuration&) const = default;
  template <typename H>
  friend H AbslHashValue(H h, const Configuration& c) {
    return H::combine(std::move(h), c.state, c.unknown_counts_id,
                      c.applied_slots);
  }
};

// The model, timeline and cursor of one search, and its step and memory limits.
template <std::size_t kWords>
class SearchSpace {
 public:
  using Config = Configuration<kWords>;

  // If `lookahead` is null, the search does not prune dead ends.
  SearchSpace(SequentialModel* the_model, const Timeline& the_timeline,
              const SearchBudget& budget, const Lookahead* lookahead = nullptr)
      : model(*the_model),
        timeline(the_timeline),
        cursor(the_timeline),
        unknown_counts(the_timeline.classes().size()),
        budget_(budget),
        lookahead_(lookahead) {}

  StateId Step(StateId state, ActionId action) {
    ++steps_;
    return model.Step(state, action);
  }

  // Applies every pending pure (read-only) operation that is possible in
  // `config->state`. This excludes no legal order, because a pure operation
  // does not change the state.
  void ApplyReadOnlyOps(Config* config) {
    for (std::uint32_t slot = 0; slot < timeline.slot_count(); ++slot) {
      if (!cursor.IsSlotPending(slot) || config->IsApplied(slot)) continue;
      const Timeline::Op& op = cursor.OpInSlot(slot);
      if (op.read_only && Step(config->state, op.action) != kNoState) {
        config->SetApplied(slot);
      }
    }
  }

  // Sets `*next` to `config` after the operation pending in `slot` has taken
  // effect. Returns false if the operation cannot take effect, or already has.
  // Also returns false if its twin (timeline.h) must go first, or if `*next` is
  // a dead end (lookahead.h).
  bool ApplyPending(const Config& config, std::uint32_t slot, Config* next) {
    if (!cursor.IsSlotPending(slot) || config.IsApplied(slot)) return false;
    if (MustWaitForEqualWrite(config, cursor.OpInSlot(slot))) return false;
    const StateId state = Step(config.state, cursor.OpInSlot(slot).action);
    if (state == kNoState) return false;
    *next = config;
    next->state = state;
    next->SetApplied(slot);
    return !IsDeadEnd(config.state, *next);
  }

  // Like ApplyPending, for one more operation of the class `unknown`. A class
  // is all operations of unknown outcome that have the same action. Also
  // returns false if the operation would not change the state: it is better to
  // keep it for a later step.
  bool ApplyUnknown(const Config& config, std::uint32_t unknown, Config* next) {
    if (cursor.IsUnobservable(unknown) ||
        unknown_counts.Count(config.unknown_counts_id, unknown) >=
            cursor.CalledCount(unknown)) {
      return false;
    }
    const ActionId action = timeline.classes()[unknown].action;
    const StateId state = Step(config.state, action);
    if (state == kNoState || state == config.state) return false;
    *next = config;
    next->state = state;
    next->unknown_counts_id =
        unknown_counts.WithIncremented(config.unknown_counts_id, unknown);
    return !IsDeadEnd(config.state, *next);
  }

  // Clears the count of each class that became dead at an event in (from,
  // cursor.event()]. Dead means that no operation can observe its effect any
  // more.
  void ClearUnobservableClasses(std::uint32_t from, Config* config) {
    if (config->unknown_counts_id == 0) return;
    const auto& classes_by_expiry = timeline.classes_by_expiry();
    auto it = std::upper_bound(
        classes_by_expiry.begin(), classes_by_expiry.end(), from,
        [this](std::uint32_t event, std::uint32_t c) {
          return event < timeline.classes()[c].unobservable_from;
        });
    for (; it != classes_by_expiry.end() && cursor.IsUnobservable(*it); ++it) {
      config->unknown_counts_id =
          unknown_counts.WithCleared(config->unknown_counts_id, *it);
    }
  }

  std::uint64_t steps() const { return steps_; }
  // The name of the budget that is exceeded, or null. `held` is the memory of
  // the search engine itself.
  const char* ExceededBudgetName(std::size_t held) const {
    if (steps_ > budget_.steps) return "steps";
    const bool over =
        held + unknown_counts.bytes() + model.bytes() > budget_.bytes;
    return over ? "bytes" : nullptr;
  }

  SequentialModel& model;
  const Timeline& timeline;
  Cursor cursor;
  UnknownCounts unknown_counts;

 private:
  bool MustWaitForEqualWrite(const Config& config,
                             const Timeline::Op& op) const {
    return op.earlier_equal_write != Timeline::kNone &&
           cursor.IsOpPending(op.earlier_equal_write) &&
           !config.IsApplied(timeline.ops()[op.earlier_equal_write].slot);
  }

  // True if `next` is a dead end: the search has left the state `left`, but a
  // later operation needs that state and no operation can restore it.
  bool IsDeadEnd(StateId left, const Config& next) {
    if (lookahead_ == nullptr || next.state == left) return false;
    if (lookahead_->IsString()) return IsStringDeadEnd(next);
    return lookahead_->IsRegister() &&
           lookahead_->IsStateNeededLater(left, cursor.event()) &&
           !AnyPendingWrite(next, [this, left](ActionId a) {
             return model.ResultingState(a) == left;
           });
  }

  // True if some pending write matches `wanted` and has not yet taken effect.
  template <typename Wanted>
  bool AnyPendingWrite(const Config& config, Wanted wanted) {
    ++steps_;
    for (std::uint32_t slot = 0; slot < timeline.slot_count(); ++slot) {
      if (!cursor.IsSlotPending(slot) || config.IsApplied(slot)) continue;
      const Timeline::Op& op = cursor.OpInSlot(slot);
      if (!op.read_only && wanted(op.action)) return true;
    }
    const auto& classes = timeline.classes();
    for (std::uint32_t i = 0; i < classes.size(); ++i) {
      if (!cursor.IsUnobservable(i) && wanted(classes[i].action) &&
          unknown_counts.Count(config.unknown_counts_id, i) <
              cursor.CalledCount(i)) {
        return true;
      }
    }
    return false;
  }

  bool IsStringDeadEnd(const Config& next) {
    const auto lost = [this, &next](StateId wanted, std::uint32_t ret) {
      return !model.CanAppendTo(next.state, wanted) &&
             !lookahead_->RestoredBetween(cursor.event(), ret, wanted) &&
             !AnyPendingWrite(next, [this, wanted](ActionId a) {
               const StateId made = model.ResultingState(a);
               return made != kNoState && model.CanAppendTo(made, wanted);
             });
    };
    const Lookahead::StateReader* later =
        lookahead_->NextReader(cursor.event());
    if (later != nullptr && lost(later->state, later->ret)) return true;
    for (std::uint32_t slot = 0; slot < timeline.slot_count(); ++slot) {
      if (!cursor.IsSlotPending(slot) || next.IsApplied(slot)) continue;
      const Timeline::Op& op = cursor.OpInSlot(slot);
      if (op.read_only &&
          lost(model.RequiredState(op.action),
               lookahead_->ReturnOf(cursor.OpIndexInSlot(slot)))) {
        return true;
      }
    }
    return false;
  }

  const SearchBudget budget_;
  const Lookahead* const lookahead_;
  std::uint64_t steps_ = 0;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_SEARCH_CONFIGURATION_H_
