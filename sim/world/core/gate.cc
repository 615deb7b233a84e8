#include "sim/world/core/gate.h"

namespace wringer::sim {

Gate::Verdict Gate::AdmitSlowPath(EventQueue* queue, EventIndex index,
                                  Nanos now) {
  const bool is_head = index == head_;
  if (is_head) head_ = 0;
  if (paused_) {
    Hold(queue, index, /*first=*/is_head);
    return Verdict::kWait;
  }
  if (head_ != 0) {
    Hold(queue, index, /*first=*/false);
    return Verdict::kWait;
  }
  WR_CHECK(is_head || wait_queue_.empty());
  if (busy_until_ > now) {
    EnqueueHead(queue, index, now);
    return Verdict::kWait;
  }
  return Verdict::kRun;
}

void Gate::Hold(EventQueue* queue, EventIndex index, bool first) {
  if (first) {
    queue->PushFront(&wait_queue_, index);
  } else {
    queue->PushBack(&wait_queue_, index);
  }
  queue->at(index).state = EventState::kHeld;
}

void Gate::EnqueueHead(EventQueue* queue, EventIndex index, Nanos now) {
  WR_CHECK(head_ == 0);
  if (busy_until_ > now) {
    queue->Requeue(index, busy_until_);
  } else {
    queue->RequeueFirst(index, now);
  }
  queue->at(index).state = EventState::kHead;
  head_ = index;
}

void Gate::PromoteNextWaiter(EventQueue* queue, Nanos now) {
  if (paused_ || head_ != 0) return;
  const EventIndex index = wait_queue_.first;
  queue->Remove(&wait_queue_, index);
  EnqueueHead(queue, index, now);
}

void Gate::RemoveFromLine(EventQueue* queue, EventIndex index, Nanos now) {
  if (index == head_) {
    queue->Unlink(index);
    head_ = 0;
    AdvanceLine(queue, now);
    return;
  }
  WR_CHECK(queue->at(index).state == EventState::kHeld);
  queue->Remove(&wait_queue_, index);
}

void Gate::Open(Nanos now) {
  WR_CHECK(!open_);
  WR_CHECK(head_ == 0);
  WR_CHECK(wait_queue_.empty());
  ++incarnation_;
  open_ = true;
  paused_ = false;
  busy_until_ = now;
}

void Gate::Close() {
  WR_CHECK(open_);
  open_ = false;
  paused_ = false;
}

EventIndex Gate::TakeFirst(EventQueue* queue) {
  WR_CHECK(!open_);
  if (head_ != 0) {
    const EventIndex index = head_;
    queue->Unlink(index);
    head_ = 0;
    return index;
  }
  const EventIndex index = wait_queue_.first;
  if (index != 0) queue->Remove(&wait_queue_, index);
  return index;
}

void Gate::Pause(Nanos now) {
  WR_CHECK(open_);
  if (paused_) return;
  paused_ = true;
  paused_since_ = now;
}

void Gate::Resume(EventQueue* queue, Nanos now) {
  WR_CHECK(open_);
  if (!paused_) return;
  paused_ = false;
  // The pause interrupted the CPU's work, so this work ends later.
  if (busy_until_ > paused_since_) busy_until_ += now - paused_since_;
  AdvanceLine(queue, now);
}

}  // namespace wringer::sim
