// The pending events in total order: by time, and first in first out at equal
// times.
//
// The queue is a hierarchical timing wheel: events are sorted into lists
// (slots) by the digits of their time, as in a radix sort. Each level has 256
// slots. The events themselves are 64-byte records in one array, the slab.
// `base` is the time that the wheel has reached. An event is stored at the
// level of the highest base-256 digit in which its time differs from the base,
// in the slot of that digit. So every event at a lower level is earlier than
// every event at a higher one, and a slot of level 0 holds events of one
// instant.
//
// When the lower levels are empty, the events of the first slot of the next
// level are distributed over the lower levels, front to back. This keeps events
// of equal time in order without a sequence number. Before that, the base moves
// to the earliest of these events, so that the others go to the lowest possible
// levels. The links between events are in a separate array that fits into the
// CPU cache, so that a walk along a slot can prefetch the records. Schedule and
// cancel are O(1), and a cancelled event is freed at once. Popping is amortised
// O(levels): one pop may distribute a whole slot.
//   Varghese, Lauck: Hashed and Hierarchical Timing Wheels (SOSP 1987),
//   scheme 7, with bitmaps instead of ticking.
//
// Invariants:
//   1. base <= the time of every event in the wheel.
//   2. base moves only on pop, and never beyond the limit of that pop, so the
//      caller can still schedule events at the limit itself.
//   3. An event at level L > 0 differs from base in digit L and in no higher
//      digit; at level 0 it differs in digit 0 at most.
#ifndef WR_SIM_WORLD_CORE_EVENT_QUEUE_H_
#define WR_SIM_WORLD_CORE_EVENT_QUEUE_H_

#include <bit>
#include <cstddef>
#include <cstdint>

#include "engine/base/check.h"
#include "sim/world/core/event.h"

namespace wringer::sim {

class EventQueue {
 public:
  // Limit of pending events. Only a runaway simulation reaches it.
  static constexpr std::size_t kEventsMax = std::size_t{1} << 26;
  // 146 years. An event scheduled at this time or later never runs. For
  // example, a timer is set to kNever while its node's clock is stopped.
  static constexpr Nanos kEndOfTime = Nanos{1} << 62;

  EventQueue();
  ~EventQueue();
  EventQueue(const EventQueue&) = delete;
  EventQueue& operator=(const EventQueue&) = delete;

  // Adds an event behind all others of the same time. O(1), amortised: the slab
  // may grow. Aborts on a time before the last pop, which is a bug of the
  // simulator.
  EventIndex Add(const EventSpec& spec) {
    // Compare as unsigned numbers, so that a negative time fails too.
    if (std::uint64_t(spec.at) - base_time_ >
        std::uint64_t(kNever) - base_time_) [[unlikely]] {
      AbortOnPastEvent(spec.at);
    }
    return AddUnchecked(spec);
  }
  // Like Add, without the check. REQUIRES: spec.at is not in the past.
  [[gnu::always_inline]] EventIndex AddUnchecked(const EventSpec& spec) {
    if (free_list_ == 0) [[unlikely]] {
      AddFreeRecord();
    }
    const EventIndex index = free_list_;
    Event* event = slab_ + index;
    free_list_ = next_[index];
    ++live_count_;
    event->at = spec.at;
    event->fn = spec.fn;
    event->object = spec.object;
    event->arg = spec.arg;
    event->op = spec.op;
    event->is_timer = spec.deadline != 0;
    if (spec.deadline != 0) deadlines_[index] = spec.deadline;
    event->node = spec.node;
    event->incarnation = spec.incarnation;
    event->kind = spec.kind;
    event->state = EventState::kQueued;
    InsertIntoSlot(index, event);
    return index;
  }

  // Removes and returns the earliest event if its time is <= `limit`; otherwise
  // returns 0. The record stays valid until Free, Requeue or RequeueFirst.
  EventIndex PopUntil(Nanos limit) {
    if (used_groups_ == 0) return 0;
    const unsigned group = unsigned(std::countr_zero(used_groups_));
    const unsigned position =
        group * kSlotsPerGroup + unsigned(std::countr_zero(used_slots_[group]));
    const EventList list = slots_[position];
    if (position < kSlots || list.first == list.last) {
      // The slot holds one instant or one event, so its head is the earliest.
      return slab_[list.first].at <= limit ? PopFromSlot(list.first, position)
                                           : 0;
    }
    return CascadeAndPop(position, limit);
  }

  // Put a taken event back at time `at`: Requeue behind the events of the same
  // time, RequeueFirst before them.
  void Requeue(EventIndex index, Nanos at);
  void RequeueFirst(EventIndex index, Nanos at);
  // Takes an event out of the wheel. REQUIRES: kQueued or kHead.
  void Unlink(EventIndex index) {
    Event* event = slab_ + index;
    WR_CHECK(event->state == EventState::kQueued ||
             event->state == EventState::kHead);
    EventList* list = &slots_[event->slot];
    RemoveAndMarkTaken(list, index, event);
    if (list->empty()) MarkEmpty(event->slot);
  }
  // Frees the record; its id becomes stale. REQUIRES: kTaken.
  void Free(EventIndex index) {
    WR_CHECK(slab_[index].state == EventState::kTaken);
    Release(index);
  }
  // Unlink and Free in one call. REQUIRES: kQueued.
  void Discard(EventIndex index) {
    const unsigned position = slab_[index].slot;
    EventList* list = &slots_[position];
    Detach(list, index);
    if (list->empty()) MarkEmpty(position);
    Release(index);
  }

  // The event with this id, or 0 if it has run or was cancelled.
  EventIndex Find(EventId id) const {
    const EventIndex index = EventIndex(id.value() & 0xffffffffu);
    if (index == 0 || index >= slab_end_) return 0;
    // Freeing a record increases its generation.
    return slab_[index].generation == std::uint32_t(id.value() >> 32) ? index
                                                                      : 0;
  }
  EventId IdOf(EventIndex index) const {
    return EventId{(std::uint64_t{slab_[index].generation} << 32) | index};
  }

  // The reference is valid until the next Add.
  Event& at(EventIndex index) { return slab_[index]; }
  const Event& at(EventIndex index) const { return slab_[index]; }
  // REQUIRES: the event is a timer.
  Nanos deadline(EventIndex index) const { return deadlines_[index]; }
  // Records 1..slab_end()-1 have been used at least once.
  EventIndex slab_end() const { return slab_end_; }

  // Lists of events outside the wheel, such as those that wait because their
  // node is paused or busy (gate.h).
  void PushBack(EventList* list, EventIndex index);
  void PushFront(EventList* list, EventIndex index);
  void Remove(EventList* list, EventIndex index);

  // Visits every event in the wheel. Events of equal time are visited in queue
  // order.
  template <typename Visit>
  void ForEach(Visit visit) const {
    for (const EventList& slot : slots_) {
      for (EventIndex i = slot.first; i != 0; i = next_[i]) visit(i);
    }
  }

  // True if the queue has no event before kEndOfTime.
  bool idle() const { return (used_groups_ & kFiniteTimeGroupMask) == 0; }
  std::size_t size() const { return live_count_; }  // events not yet freed

 private:
  static constexpr int kDigitBits = 8;
  static constexpr unsigned kSlots = 1u << kDigitBits;  // per level
  static constexpr unsigned kLevels = 8;
  // A group is the 64 slots that share one word of the bitmap `used_slots_`.
  static constexpr unsigned kSlotsPerGroup = 64;
  static constexpr unsigned kGroups = kLevels * kSlots / kSlotsPerGroup;
  // The bits of `used_groups_` whose slots are for times before kEndOfTime.
  static constexpr std::uint32_t kFiniteTimeGroupMask = (1u << 29) - 1;
  static_assert(kEndOfTime >> (7 * kDigitBits) ==
                29 * kSlotsPerGroup - 7 * kSlots);

  // Puts an event, whose time is set, into its slot, behind the others.
  void InsertIntoSlot(EventIndex index, Event* event) {
    const unsigned position = PositionOf(*event);
    // Ask the bitmap, because the slot is often not in the CPU cache.
    if (MarkSlotUsed(position, event))
      return Append(&slots_[position], index, event);
    next_[index] = 0;
    event->prev = 0;
    slots_[position] = {index, index};
  }
  // The slot of an event, relative to the base.
  unsigned PositionOf(const Event& event) const {
    const std::uint64_t time = std::uint64_t(event.at);
    const unsigned bit =
        63u - unsigned(std::countl_zero((time ^ base_time_) | 1));
    const unsigned level = bit / kDigitBits;
    const unsigned digit =
        unsigned(time >> (level * kDigitBits)) & (kSlots - 1);
    return level * kSlots + digit;
  }
  // Marks the event's slot as used. Returns whether it was used before.
  bool MarkSlotUsed(unsigned position, Event* event) {
    const std::uint64_t bit = std::uint64_t{1} << (position % kSlotsPerGroup);
    const bool was_used = (used_slots_[position / kSlotsPerGroup] & bit) != 0;
    used_slots_[position / kSlotsPerGroup] |= bit;
    used_groups_ |= 1u << (position / kSlotsPerGroup);
    event->slot = std::uint16_t(position);
    return was_used;
  }
  void Append(EventList* list, EventIndex index, Event* event) {
    next_[index] = 0;
    event->prev = list->last;
    if (list->last != 0) {
      next_[list->last] = index;
    } else {
      list->first = index;
    }
    list->last = index;
  }
  void RemoveAndMarkTaken(EventList* list, EventIndex index, Event* event) {
    Detach(list, index);
    event->state = EventState::kTaken;
  }
  void Release(EventIndex index) {
    Event* event = slab_ + index;
    event->state = EventState::kFree;
    ++event->generation;
    next_[index] = free_list_;
    free_list_ = index;
    --live_count_;
  }
  void Detach(EventList* list, EventIndex index) {
    const EventIndex next = next_[index];
    const EventIndex prev = slab_[index].prev;
    if (prev != 0) {
      next_[prev] = next;
    } else {
      list->first = next;
    }
    if (next != 0) {
      slab_[next].prev = prev;
    } else {
      list->last = prev;
    }
  }
  void MarkEmpty(unsigned position) {
    const unsigned group = position / kSlotsPerGroup;
    used_slots_[group] &= ~(std::uint64_t{1} << (position % kSlotsPerGroup));
    if (used_slots_[group] == 0) used_groups_ &= ~(1u << group);
  }
  // Removes the first event of a level-0 slot, or of a slot with one event.
  EventIndex PopFromSlot(EventIndex index, unsigned position) {
    EventList* list = &slots_[position];
    Event* event = slab_ + index;
    const EventIndex next = next_[index];
    list->first = next;
    if (next != 0) {
      slab_[next].prev = 0;
    } else {
      list->last = 0;
      MarkEmpty(position);
    }
    event->state = EventState::kTaken;
    base_time_ = std::uint64_t(event->at);
    return index;
  }
  EventIndex CascadeAndPop(unsigned position, Nanos limit);
  class WithPrefetch;
  class WithoutPrefetch;
  template <typename Fetch>
  EventIndex CascadeAndPopWith(unsigned position, Nanos limit);
  template <typename Fetch>
  EventIndex EarliestOf(EventIndex first) const;
  // Distributes a slot's events, from `first` on, relative to the new base.
  template <typename Fetch>
  void Cascade(EventIndex first);
  void AddFreeRecord();
  void Grow();
  [[noreturn, gnu::cold, gnu::noinline]] void AbortOnPastEvent(Nanos at) const;

  std::uint64_t base_time_ = 0;
  std::uint32_t used_groups_ = 0;  // bit G: a slot of group G has events
  EventIndex free_list_ = 0;
  Event* slab_ = nullptr;
  EventIndex* next_ = nullptr;  // for each event, the next one in its list
  Nanos* deadlines_ = nullptr;  // valid only for timers
  EventIndex slab_end_ = 1;
  EventIndex capacity_ = 0;
  std::size_t live_count_ = 0;
  // Plain arrays, because they are indexed on every event and always in bounds.
  // Arrays with bounds checks make the queue a tenth slower.
  std::uint64_t used_slots_[kGroups] = {};  // one bit per slot
  EventList slots_[kLevels * kSlots] = {};
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_CORE_EVENT_QUEUE_H_
