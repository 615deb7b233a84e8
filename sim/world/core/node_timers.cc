#include "sim/world/core/node_timers.h"

#include <algorithm>
#include <vector>

#include "sim/world/core/node_runtime.h"

namespace wringer::sim {

env::TimerId NodeTimers::Arm(Nanos d, env::TimerTarget* target,
                             std::uint64_t cookie) {
  WR_CHECK(target != nullptr);
  World* world = node_->world_;
  const NodeClock::TimerDeadline when =
      node_->clock_.DeadlineAfter(d, world->now());
  const EventId event = world->Schedule({.at = when.at,
                                         .kind = EventKind::kTimer,
                                         .node = node_->id_,
                                         .incarnation = node_->incarnation(),
                                         .op = ++last_ordinal_,
                                         .fn = &Fire,
                                         .object = target,
                                         .arg = cookie,
                                         .deadline = when.deadline});
  return env::TimerId{event.value()};
}

void NodeTimers::ArmWakeUp(Nanos d, fiber::Fiber* fiber) {
  World* world = node_->world_;
  const NodeClock::TimerDeadline when =
      node_->clock_.DeadlineAfter(d, world->now());
  ++last_ordinal_;
  world->Schedule({.at = when.at,
                   .kind = EventKind::kFiber,
                   .node = node_->id_,
                   .incarnation = node_->incarnation(),
                   .op = NodeFibers::OrdinalOf(env::FiberId{fiber->tag()}),
                   .fn = &NodeFibers::OnWake,
                   .object = fiber,
                   .deadline = when.deadline});
}

bool NodeTimers::Cancel(env::TimerId id) {
  return node_->world_->Cancel(EventId{id.value()});
}

void NodeTimers::Fire(void* target, std::uint64_t cookie) {
  static_cast<env::TimerTarget*>(target)->OnTimer(cookie);
}

void NodeTimers::Reschedule() {
  if (!node_->alive()) return;
  EventQueue* queue = &node_->world_->queue_;
  std::vector<EventIndex> armed;
  queue->ForEach([&](EventIndex index) {
    const Event& event = queue->at(index);
    // Do not move a timer that is already due and only waits because the node
    // is paused or busy (gate.h).
    if (event.is_timer && event.node == node_->id_ &&
        event.state == EventState::kQueued) {
      armed.push_back(index);
    }
  });
  // Timers with equal deadlines have equal times, so ForEach found them in the
  // order of arming. A stable sort keeps that order.
  std::stable_sort(armed.begin(), armed.end(),
                   [queue](EventIndex a, EventIndex b) {
                     return queue->deadline(a) < queue->deadline(b);
                   });
  for (EventIndex index : armed) {
    const Nanos at = node_->TrueTimeOf(queue->deadline(index));
    queue->Unlink(index);
    queue->Requeue(index, at);
  }
}

}  // namespace wringer::sim
