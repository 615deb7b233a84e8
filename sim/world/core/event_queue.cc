// event_queue.h explains the words "slab", "slot" and "level".
#include "sim/world/core/event_queue.h"

#include <bit>
#include <cstdlib>
#include <cstring>

#include "absl/strings/str_cat.h"

namespace wringer::sim {

EventQueue::EventQueue() { Grow(); }

EventQueue::~EventQueue() {
  std::free(slab_);
  std::free(next_);
  std::free(deadlines_);
}

namespace {

template <typename T>
T* ReallocateArray(T* array, std::size_t count) {
  void* grown = std::realloc(array, count * sizeof(T));
  WR_CHECK(grown != nullptr);
  return static_cast<T*>(grown);
}

}  // namespace

void EventQueue::Grow() {
  // A large slab grows by only a twentieth, so that little memory is unused: a
  // pending event then takes at most 80 bytes.
  constexpr EventIndex kFirst = 128;
  constexpr EventIndex kDoubling = 4096;
  EventIndex wanted = kFirst;
  if (capacity_ >= kDoubling) {
    wanted = capacity_ + capacity_ / 20;
  } else if (capacity_ > 0) {
    wanted = capacity_ * 2;
  }
  WR_CHECK(wanted <= kEventsMax);
  // Align the slab: an event that spans two cache lines causes twice as many
  // cache misses. In WebAssembly, its size is no power of two.
  constexpr std::size_t kAlignment = 1U << std::countr_zero(sizeof(Event));
  void* grown = std::aligned_alloc(kAlignment, wanted * sizeof(Event));
  WR_CHECK(grown != nullptr);
  if (slab_ != nullptr) {
    std::memcpy(grown, slab_, std::size_t{slab_end_} * sizeof(Event));
    std::free(slab_);
  }
  slab_ = static_cast<Event*>(grown);
  next_ = ReallocateArray(next_, wanted);
  deadlines_ = ReallocateArray(deadlines_, wanted);
  capacity_ = wanted;
}

// Puts one record that was never used on the free list.
void EventQueue::AddFreeRecord() {
  if (slab_end_ == capacity_) Grow();
  free_list_ = slab_end_++;
  slab_[free_list_].generation = 1;
  next_[free_list_] = 0;
}

void EventQueue::AbortOnPastEvent(Nanos at) const {
  FailCheck(__FILE__, __LINE__, "at >= base",
            absl::StrCat("event at ", at, " before ", base_time_));
}

void EventQueue::Requeue(EventIndex index, Nanos at) {
  Event* event = slab_ + index;
  WR_CHECK(event->state == EventState::kTaken);
  event->at = at;
  event->state = EventState::kQueued;
  InsertIntoSlot(index, event);
}

void EventQueue::RequeueFirst(EventIndex index, Nanos at) {
  Event* event = slab_ + index;
  WR_CHECK(event->state == EventState::kTaken);
  event->at = at;
  event->state = EventState::kQueued;
  const unsigned position = PositionOf(*event);
  MarkSlotUsed(position, event);
  PushFront(&slots_[position], index);
}

// Prefetches the records of a list, a few steps ahead of the iteration.
class EventQueue::WithPrefetch {
 public:
  WithPrefetch(const EventQueue& queue, EventIndex first)
      : slab_(queue.slab_), next_(queue.next_), index_(first) {
    for (int i = 0; i < kSteps; ++i) Step();
  }
  void Step() {
    if (index_ == 0) return;
    __builtin_prefetch(slab_ + index_, 1);
    index_ = next_[index_];
  }

 private:
  static constexpr int kSteps = 8;
  const Event* slab_;
  const EventIndex* next_;
  EventIndex index_;
};

// Like WithPrefetch, but does not prefetch: for a queue that fits into the CPU
// cache.
class EventQueue::WithoutPrefetch {
 public:
  WithoutPrefetch(const EventQueue&, EventIndex) {}
  void Step() {}
};

// Returns the event with the least time, the first one if there are several.
template <typename Fetch>
inline EventIndex EventQueue::EarliestOf(EventIndex first) const {
  EventIndex earliest = first;
  Nanos least = slab_[first].at;
  Fetch fetch(*this, first);
  for (EventIndex index = next_[first]; index != 0; index = next_[index]) {
    fetch.Step();
    if (slab_[index].at >= least) continue;
    least = slab_[index].at;
    earliest = index;
  }
  return earliest;
}

template <typename Fetch>
inline void EventQueue::Cascade(EventIndex first) {
  Fetch fetch(*this, first);
  while (first != 0) {
    fetch.Step();
    Event* event = slab_ + first;
    const EventIndex next = next_[first];
    InsertIntoSlot(first, event);
    first = next;
  }
}

EventIndex EventQueue::CascadeAndPop(unsigned position, Nanos limit) {
  constexpr EventIndex kCached = 8192;  // records
  return slab_end_ <= kCached
             ? CascadeAndPopWith<WithoutPrefetch>(position, limit)
             : CascadeAndPopWith<WithPrefetch>(position, limit);
}

// Pops the earliest event of a slot and distributes the others, in order, over
// the lower levels, which are all empty. Returns 0 and pops nothing if that
// event is later than `limit`.
template <typename Fetch>
EventIndex EventQueue::CascadeAndPopWith(unsigned position, Nanos limit) {
  const EventIndex first = slots_[position].first;
  const EventIndex earliest = EarliestOf<Fetch>(first);
  if (slab_[earliest].at <= limit) {
    RemoveAndMarkTaken(&slots_[position], earliest, slab_ + earliest);
    base_time_ = std::uint64_t(slab_[earliest].at);
    const EventIndex rest = slots_[position].first;
    slots_[position] = EventList{};
    MarkEmpty(position);
    Cascade<Fetch>(rest);
    return earliest;
  }
  // No event is due. If the slot begins at the limit or before, distribute it
  // anyway, so that the next call does not walk over all its events again.
  const unsigned shift = position / kSlots * kDigitBits;
  const std::uint64_t start = (std::uint64_t(slab_[first].at) >> shift)
                              << shift;
  if (start > std::uint64_t(limit)) return 0;
  base_time_ = start;
  slots_[position] = EventList{};
  MarkEmpty(position);
  Cascade<Fetch>(first);
  return 0;
}

void EventQueue::PushBack(EventList* list, EventIndex index) {
  Append(list, index, slab_ + index);
}

void EventQueue::PushFront(EventList* list, EventIndex index) {
  next_[index] = list->first;
  slab_[index].prev = 0;
  if (list->first != 0) {
    slab_[list->first].prev = index;
  } else {
    list->last = index;
  }
  list->first = index;
}

void EventQueue::Remove(EventList* list, EventIndex index) {
  Event* event = slab_ + index;
  WR_CHECK(slab_[index].prev != 0 || list->first == index);
  WR_CHECK(next_[index] != 0 || list->last == index);
  RemoveAndMarkTaken(list, index, event);
}

}  // namespace wringer::sim
