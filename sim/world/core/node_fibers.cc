#include "sim/world/core/node_fibers.h"

#include <algorithm>
#include <utility>

#include "engine/base/check.h"
#include "sim/world/core/node_runtime.h"

namespace wringer::sim {

std::uint32_t NodeFibers::Find(env::FiberId id) const {
  const std::uint32_t slot = SlotOf(id);
  if (slot == 0 || slot >= slot_count_) return 0;
  const Slot& entry = slots_.data()[slot];
  const bool same = entry.fiber != nullptr && entry.ordinal == OrdinalOf(id);
  return same ? slot : 0;
}

env::FiberId NodeFibers::Spawn(Slice name, fiber::FiberBody body) {
  std::uint32_t slot = free_list_;
  if (slot != 0) {
    free_list_ = slots_[slot].next_free;
  } else {
    slot = slot_count_++;
    WR_CHECK(slot < kFibersMax);
    slots_.emplace_back();
  }
  const std::uint64_t ordinal = ++last_ordinal_;
  const env::FiberId id{(ordinal << kSlotBits) | slot};
  Slot& entry = slots_[slot];
  WR_CHECK(entry.fiber == nullptr);
  entry.fiber = pool_->Create(std::move(body), this, id.value());
  entry.ordinal = ordinal;
  entry.name.assign(name.data(), name.size());
  ++live_count_;
  SetWaitState(entry.fiber, WaitState::kRunnable);
  ScheduleWake(entry.fiber, node_->world()->now(), EventKind::kFiber, ordinal);
  return id;
}

void NodeFibers::ScheduleWake(fiber::Fiber* fiber, Nanos at, EventKind kind,
                              std::uint64_t op) {
  node_->world()->Schedule({.at = at,
                            .kind = kind,
                            .node = node_->id(),
                            .incarnation = node_->incarnation(),
                            .op = op,
                            .fn = &OnWake,
                            .object = fiber});
}

void NodeFibers::OnWake(void* fiber, std::uint64_t) {
  Resume(static_cast<fiber::Fiber*>(fiber));
}

void NodeFibers::Destroy(fiber::Fiber* fiber) {
  const std::uint32_t slot = SlotOf(env::FiberId{fiber->tag()});
  Slot& entry = slots_[slot];
  entry.fiber = nullptr;
  entry.next_free = free_list_;
  free_list_ = slot;
  --live_count_;
  pool_->Destroy(fiber);
}

void NodeFibers::Unpark(env::FiberId id) {
  const std::uint32_t slot = Find(id);
  if (slot == 0) return;
  fiber::Fiber* fiber = slots_[slot].fiber;
  if (WaitStateOf(*fiber) != WaitState::kParked) return;
  SetWaitState(fiber, WaitState::kRunnable);
  ScheduleWake(fiber, node_->world()->now(), EventKind::kFiber, OrdinalOf(id));
}

// NodeRuntime::Fence() has already dropped the fibers' wake-up events.
void NodeFibers::UnwindAll() {
  WR_CHECK(pool_->current() == nullptr);
  std::vector<fiber::Fiber*> fibers;
  fibers.reserve(live_count_);
  for (const Slot& entry : slots_) {
    if (entry.fiber != nullptr) fibers.push_back(entry.fiber);
  }
  // Oldest first: tag() is the FiberId, whose upper bits grow with each Spawn.
  std::sort(fibers.begin(), fibers.end(),
            [](const fiber::Fiber* a, const fiber::Fiber* b) {
              return a->tag() < b->tag();
            });
  for (fiber::Fiber* fiber : fibers) {
    fiber->Unwind();
    Destroy(fiber);
  }
  WR_CHECK(live_count_ == 0);
}

Slice NodeFibers::NameOf(env::FiberId id) const {
  const std::uint32_t slot = Find(id);
  return slot != 0 ? Slice(slots_[slot].name) : Slice();
}

Slice NodeFibers::WaitText(const fiber::Fiber& fiber) const {
  if (&fiber == pool_->current()) return "running";
  switch (WaitStateOf(fiber)) {
    case WaitState::kRunnable:
      break;
    case WaitState::kParked:
      return "parked";
    case WaitState::kAsleep:
      return "asleep";
    case WaitState::kBlocked:
      return "blocked";
  }
  return "runnable";
}

std::vector<FiberInfo> NodeFibers::List() const {
  std::vector<FiberInfo> list;
  list.reserve(live_count_);
  for (const Slot& entry : slots_) {
    const fiber::Fiber* fiber = entry.fiber;
    if (fiber == nullptr) continue;
    list.push_back({.id = env::FiberId{fiber->tag()},
                    .name = entry.name,
                    .parked = WaitStateOf(*fiber) == WaitState::kParked,
                    .wait_state = WaitText(*fiber),
                    .context = fiber->context()});
  }
  std::sort(list.begin(), list.end(),
            [](const FiberInfo& a, const FiberInfo& b) { return a.id < b.id; });
  return list;
}

}  // namespace wringer::sim
