// Messages in flight and their buffers. Both are reused: a free message keeps
// its buffer for the next message.
//
// A message never moves in memory, so its bytes are read in place. The messages
// on one link form a doubly linked list, oldest first.
#ifndef WR_SIM_WORLD_NET_MESSAGE_POOL_H_
#define WR_SIM_WORLD_NET_MESSAGE_POOL_H_

#include <cstdint>
#include <deque>
#include <string>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/types.h"
#include "sim/world/core/world.h"

namespace wringer::sim {

class SimNetwork;

struct Message {
  std::string bytes;
  std::uint64_t id = 0;  // sequence number in the run, from 1
  // When the message leaves the sender, and when it reaches the receiver. While
  // a fault holds it back, `arrives_at - departs` is the remaining travel time.
  Nanos departs_at = 0;
  Nanos arrives_at = 0;
  // When the link has sent the last byte of the message. Later than
  // `departs_at` if the link's bandwidth is limited.
  Nanos transmit_end = 0;
  EventId event;                // 0 while a fault holds it back
  Message* previous = nullptr;  // on its link
  Message* next = nullptr;      // on its link, or in the free list
  std::uint32_t link = 0;
  bool urgent = false;  // see env::MessageBus::SendUrgent
  SimNetwork* network = nullptr;
};

class MessageList {
 public:
  bool empty() const { return head_ == nullptr; }
  Message* head() const { return head_; }

  void Append(Message* message) {
    message->previous = tail_;
    message->next = nullptr;
    (tail_ == nullptr ? head_ : tail_->next) = message;
    tail_ = message;
  }
  // REQUIRES: the message is on this list.
  void Remove(Message* message) {
    (message->previous == nullptr ? head_ : message->previous->next) =
        message->next;
    (message->next == nullptr ? tail_ : message->next->previous) =
        message->previous;
  }

 private:
  Message* head_ = nullptr;
  Message* tail_ = nullptr;
};

class MessagePool {
 public:
  MessagePool() = default;
  MessagePool(const MessagePool&) = delete;
  MessagePool& operator=(const MessagePool&) = delete;

  // Returns a message that holds `bytes` and is not on any list.
  Message* New(std::string&& bytes) {
    if (free_ == nullptr) [[unlikely]] {
      free_ = &messages_.emplace_back();
    }
    Message* const message = free_;
    free_ = message->next;
    ++live_;
    message->bytes = std::move(bytes);
    return message;
  }

  // REQUIRES: the message is on no list.
  void Free(Message* message) {
    WR_CHECK(live_ > 0);
    --live_;
    // Do not keep the large buffer of a replica snapshot.
    if (message->bytes.capacity() > kMaxCapacity) [[unlikely]] {
      std::string().swap(message->bytes);
    }
    message->bytes.clear();
    message->next = free_;
    free_ = message;
  }

  std::string AcquireBuffer() {
    return free_ == nullptr ? std::string() : std::move(free_->bytes);
  }

  std::uint64_t live() const { return live_; }

 private:
  static constexpr std::size_t kMaxCapacity = 64 << 10;

  std::deque<Message> messages_;  // a deque never moves its elements
  Message* free_ = nullptr;
  std::uint64_t live_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_NET_MESSAGE_POOL_H_
