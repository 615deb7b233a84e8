// A first-in, first-out queue in one vector, for queues that are usually short.
//
// A short std::deque moves through its blocks and allocates new ones, so it
// keeps touching memory that is not in the CPU cache. This queue returns to the
// start of its vector whenever it is empty. Unlike with std::deque, any change
// invalidates all references and iterators.
#ifndef WR_ENGINE_BASE_CONTAINERS_FLAT_QUEUE_H_
#define WR_ENGINE_BASE_CONTAINERS_FLAT_QUEUE_H_

#include <cstddef>
#include <utility>
#include <vector>

namespace wringer {

template <typename T>
class FlatQueue {
 public:
  bool empty() const { return front_index_ == items_.size(); }
  std::size_t size() const { return items_.size() - front_index_; }

  auto begin() { return items_.begin() + std::ptrdiff_t(front_index_); }
  auto begin() const { return items_.begin() + std::ptrdiff_t(front_index_); }
  auto end() { return items_.end(); }
  auto end() const { return items_.end(); }
  // REQUIRES: the element exists.
  T& front() { return items_[front_index_]; }
  const T& front() const { return items_[front_index_]; }
  T& back() { return items_.back(); }
  T& operator[](std::size_t i) { return items_[front_index_ + i]; }

  void push_back(T item) { items_.push_back(std::move(item)); }
  template <typename... Args>
  T& emplace_back(Args&&... args) {
    return items_.emplace_back(std::forward<Args>(args)...);
  }
  // Like std::vector::insert: moves all elements after `place`.
  template <typename... Args>
  void insert(typename std::vector<T>::iterator place, Args&&... args) {
    items_.insert(place, std::forward<Args>(args)...);
  }

  // Takes constant time on average. The element may be destroyed only by a
  // later call, so move from it first if it owns much memory.
  // REQUIRES: !empty().
  void pop_front() {
    if (++front_index_ == items_.size()) return clear();
    if (front_index_ < kMinPoppedToCompact || front_index_ < size()) return;
    items_.erase(items_.begin(), begin());
    front_index_ = 0;
  }
  // REQUIRES: !empty().
  void pop_back() { items_.pop_back(); }
  void clear() {
    items_.clear();
    front_index_ = 0;
  }

 private:
  static constexpr std::size_t kMinPoppedToCompact = 8;

  std::vector<T> items_;
  std::size_t front_index_ = 0;  // the elements before it were popped
};

}  // namespace wringer

#endif  // WR_ENGINE_BASE_CONTAINERS_FLAT_QUEUE_H_
