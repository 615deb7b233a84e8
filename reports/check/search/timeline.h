// Prepares a history for the search. It sorts the events by time. Every
// operation that returns gets a "slot": a small index that is reused after the
// return. An "action" is an operation with its response, such as "read -> 3".
// Operations of unknown outcome with the same action form a "class".
#ifndef WR_REPORTS_CHECK_SEARCH_TIMELINE_H_
#define WR_REPORTS_CHECK_SEARCH_TIMELINE_H_

#include <cstdint>
#include <limits>
#include <vector>

#include "reports/check/search/model.h"
#include "reports/check/search/search.h"

namespace wringer::reports {

class Timeline {
 public:
  static constexpr std::uint32_t kNone =
      std::numeric_limits<std::uint32_t>::max();

  struct Op {
    ActionId action = 0;
    bool read_only = false;
    // kNone for an operation of unknown outcome.
    std::uint32_t slot = kNone;
    // Operation that had the slot before.
    std::uint32_t previous_in_slot = kNone;
    std::uint32_t unknown_class = kNone;
    // The "twin" of a write is the write with the same action that returns
    // directly before it; kNone for reads. While both are pending, the search
    // lets the twin take effect first. This is safe, because the two writes can
    // be swapped in any legal order.
    std::uint32_t earlier_equal_write = kNone;
    std::uint32_t source_id = 0;
    std::uint64_t ret = 0;
  };
  struct Event {
    std::uint64_t time = 0;
    std::uint32_t op = 0;
    bool is_return = false;
  };
  // Operations of unknown outcome with the same action. From event
  // `unobservable_from` on, no operation can observe their effect.
  struct UnknownOpClass {
    ActionId action = 0;
    std::uint32_t unobservable_from = 0;
  };

  Timeline(const SequentialModel& model, const std::vector<SearchOp>& ops);

  const std::vector<Op>& ops() const { return ops_; }
  const std::vector<Event>& events() const { return events_; }
  const std::vector<UnknownOpClass>& classes() const { return classes_; }
  // Classes ordered by `unobservable_from`.
  const std::vector<std::uint32_t>& classes_by_expiry() const {
    return classes_by_expiry_;
  }
  std::uint32_t slot_count() const { return slot_count_; }

 private:
  void AddOps(const SequentialModel& model, const std::vector<SearchOp>& ops);
  void SortEvents();
  void AssignSlots();
  void FindEqualWrites();

  std::vector<Op> ops_;
  std::vector<Event> events_;
  std::vector<UnknownOpClass> classes_;
  std::vector<std::uint64_t> observable_until_;  // by class
  std::vector<std::uint32_t> classes_by_expiry_;
  std::uint32_t slot_count_ = 0;
};

// The position of the search in the timeline. It moves in both directions and
// tracks which operations are pending there.
class Cursor {
 public:
  explicit Cursor(const Timeline& timeline)
      : timeline_(timeline),
        op_by_slot_(timeline.slot_count(), Timeline::kNone),
        pending_(timeline.slot_count(), false),
        called_count_by_class_(timeline.classes().size(), 0) {}

  std::uint32_t event() const { return event_; }
  bool AtEnd() const { return event_ == timeline_.events().size(); }
  const Timeline::Event& CurrentEvent() const {
    return timeline_.events()[event_];
  }

  void Forward();
  void Back();
  void MoveTo(std::uint32_t event) {
    while (event_ > event) Back();
    while (event_ < event) Forward();
  }

  bool IsSlotPending(std::uint32_t slot) const { return pending_[slot]; }
  // REQUIRES: Pending(slot).
  const Timeline::Op& OpInSlot(std::uint32_t slot) const {
    return timeline_.ops()[op_by_slot_[slot]];
  }
  std::uint32_t OpIndexInSlot(std::uint32_t slot) const {
    return op_by_slot_[slot];
  }
  bool IsOpPending(std::uint32_t op) const {
    const std::uint32_t slot = timeline_.ops()[op].slot;
    return pending_[slot] && op_by_slot_[slot] == op;
  }
  // The number of unknown operations of the class called so far.
  std::uint32_t CalledCount(std::uint32_t unknown_class) const {
    return called_count_by_class_[unknown_class];
  }
  bool IsUnobservable(std::uint32_t unknown_class) const {
    return timeline_.classes()[unknown_class].unobservable_from <= event_;
  }

 private:
  const Timeline& timeline_;
  std::uint32_t event_ = 0;
  std::vector<std::uint32_t> op_by_slot_;
  std::vector<bool> pending_;
  std::vector<std::uint32_t> called_count_by_class_;
};

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_SEARCH_TIMELINE_H_
