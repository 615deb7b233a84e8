// The ring of the CLOCK eviction algorithm: a pointer (the "hand") moves around
// the cache and selects one candidate for eviction after another.
//
// The ring's state depends only on which elements were removed, never on the
// order of removal. This matters because destructors remove elements, and
// standard libraries destroy the elements of a vector in different orders.
#ifndef WR_ENGINE_STORAGE_CLOCK_RING_H_
#define WR_ENGINE_STORAGE_CLOCK_RING_H_

#include <cstddef>

namespace wringer::storage {

// Base class of the elements of a ring; holds their links.
class ClockEntry {
  template <class T>
  friend class ClockRing;
  ClockEntry* prev_ = nullptr;
  ClockEntry* next_ = nullptr;
};

template <class T>
class ClockRing {
 public:
  std::size_t size() const { return size_; }
  // The current candidate for eviction. Null if the ring is empty.
  T* hand() const { return static_cast<T*>(hand_); }
  // Moves the hand to the next element. REQUIRES: the ring is not empty.
  void Advance() { hand_ = hand_->next_; }

  // Inserts `added` so that the hand reaches it after all other elements.
  void Add(T* added) {
    ClockEntry* const entry = added;
    if (hand_ == nullptr) hand_ = entry->prev_ = entry;
    entry->next_ = hand_;
    entry->prev_ = hand_->prev_;
    entry->prev_->next_ = entry;
    hand_->prev_ = entry;
    ++size_;
  }
  // If the hand is at `removed`, it moves to the next element. REQUIRES:
  // `removed` is in this ring.
  void Remove(T* removed) {
    ClockEntry* const entry = removed;
    if (hand_ == entry) hand_ = size_ == 1 ? nullptr : entry->next_;
    entry->prev_->next_ = entry->next_;
    entry->next_->prev_ = entry->prev_;
    --size_;
  }

 private:
  ClockEntry* hand_ = nullptr;
  std::size_t size_ = 0;
};

}  // namespace wringer::storage

#endif  // WR_ENGINE_STORAGE_CLOCK_RING_H_
