// Decides which of a node's events may run now.
//
// An event is dropped if the node is down, or if the event belongs to an
// earlier incarnation. While the node is paused, or its CPU is busy, events
// wait in a line, in the order of their arrival. The first event in line goes
// back into the world's queue for the moment when the CPU is free; the others
// follow one at a time, so a saturated node costs O(1) per event. An event in
// line is checked again when its turn comes.
//
// Invariant: if the line is not empty, its head is in the queue, unless the
// node is paused or runs an event at this moment (then AdvanceLine() follows).
#ifndef WR_SIM_WORLD_CORE_GATE_H_
#define WR_SIM_WORLD_CORE_GATE_H_

#include <algorithm>
#include <cstdint>

#include "engine/base/check.h"
#include "engine/base/types.h"
#include "sim/world/core/event.h"
#include "sim/world/core/event_queue.h"

namespace wringer::sim {

class Gate {
 public:
  enum class Verdict : std::uint8_t { kRun, kWait, kDrop };

  // Decides whether a popped event of this node may run. On kWait, the event
  // has been put into the line.
  Verdict Admit(EventQueue* queue, EventIndex index, Nanos now) {
    const Event& event = queue->at(index);
    if (!open_ || (event.incarnation != Incarnation{} &&
                   event.incarnation != incarnation_)) {
      WR_CHECK(index != head_);
      return Verdict::kDrop;
    }
    if (head_ == 0 && !paused_ && busy_until_ <= now) [[likely]] {
      return Verdict::kRun;
    }
    return AdmitSlowPath(queue, index, now);
  }

  // Puts the next event in line into the queue. Called after an event of the
  // node has run, and when the reason for waiting is over.
  void AdvanceLine(EventQueue* queue, Nanos now) {
    if (!wait_queue_.empty()) [[unlikely]] {
      PromoteNextWaiter(queue, now);
    }
  }

  // Takes a waiting event (kHead or kHeld) out of the line.
  void RemoveFromLine(EventQueue* queue, EventIndex index, Nanos now);

  // Open starts a new incarnation of the node; Close ends it.
  void Open(Nanos now);
  void Close();
  // Takes the first event that is still in line after Close; 0 if there is
  // none.
  EventIndex TakeFirst(EventQueue* queue);

  void Pause(Nanos now);
  void Resume(EventQueue* queue, Nanos now);

  void Charge(Nanos cost, Nanos now) {
    busy_until_ = std::max(busy_until_, now) + cost;
    cpu_charged_ += cost;
  }

  bool open() const { return open_; }
  bool paused() const { return paused_; }
  Incarnation incarnation() const { return incarnation_; }
  Nanos busy_until() const { return busy_until_; }
  Nanos cpu_charged() const { return cpu_charged_; }  // by all incarnations

 private:
  Verdict AdmitSlowPath(EventQueue* queue, EventIndex index, Nanos now);
  void PromoteNextWaiter(EventQueue* queue, Nanos now);
  void EnqueueHead(EventQueue* queue, EventIndex index, Nanos now);
  void Hold(EventQueue* queue, EventIndex index, bool first);

  bool open_ = false;
  bool paused_ = false;
  Incarnation incarnation_;
  // The event first in line, if it is in the queue; otherwise 0.
  EventIndex head_ = 0;
  EventList wait_queue_;  // the events that wait behind head_
  Nanos busy_until_ = 0;
  Nanos cpu_charged_ = 0;
  Nanos paused_since_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_CORE_GATE_H_
