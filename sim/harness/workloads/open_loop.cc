#include "sim/harness/workloads/open_loop.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "sim/world/core/node_runtime.h"

namespace wringer::sim {
namespace {

// A slow load would need too long to show that the nodes have recovered.
constexpr Nanos kMaxIntervalAfterLoad = 200 * kMillisecond;

NodeId ClientAt(std::size_t index) {
  return NodeId(kClientNodeBase + std::uint32_t(index) + 1);
}

}  // namespace

OpenLoop::OpenLoop(World* world, const Scenario* scenario,
                   const OperationGenerator* generator, Nanos gap)
    : world_(*world),
      scenario_(*scenario),
      generator_(*generator),
      mean_interval_(gap),
      random_(world->seed(), PurposeId("workload.open_loop")),
      script_(scenario->workload.script),
      slots_(scenario->workload.clients) {
  absl::c_stable_sort(script_,
                      [](const auto& a, const auto& b) { return a.at < b.at; });
}

// After the last operation comes an event at the end of the load, so that the
// clock gets there even if all nodes are idle.
void OpenLoop::ScheduleNext() {
  const Nanos end = scenario_.run.length;
  if (!script_.empty()) {
    running_ =
        script_position_ < script_.size() && script_[script_position_].at < end;
    next_due_at_ = running_ ? script_[script_position_].at : end;
  } else if (mean_interval_ == 0) {
    next_due_at_ = end;
  } else {
    const Nanos gap = next_due_at_ < end
                          ? mean_interval_
                          : std::min(mean_interval_, kMaxIntervalAfterLoad);
    const Nanos latest =
        std::max(next_due_at_, end) + 2 * kMaxIntervalAfterLoad;
    // The first operation comes after half a gap, on average.
    next_due_at_ += random_.Between(0, running_ ? 2 * gap : gap);
    next_due_at_ = std::min(next_due_at_, latest) / kMicrosecond * kMicrosecond;
    running_ = true;
  }
  world_.Schedule(
      {.at = world_.scenario_start() + next_due_at_,
       .kind = EventKind::kWorkload,
       .fn = [](void* self,
                std::uint64_t) { static_cast<OpenLoop*>(self)->Dispatch(); },
       .object = this});
}

void OpenLoop::Dispatch() {
  if (!running_) return;
  Operation op;
  std::size_t client = 0;
  if (script_.empty()) {
    client = random_.Below(slots_.size());
    op = generator_.Next(&random_);
  } else {
    op.scripted = &script_[script_position_++];
    op.kind = op.scripted->kind;
    client = op.scripted->client - 1;
  }
  ScheduleNext();
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    const std::size_t index = (client + i) % slots_.size();
    if (slots_[index].waiting_fiber == env::FiberId{} ||
        world_.node(ClientAt(index))->paused()) {
      continue;
    }
    slots_[index].op = op;
    return Wake(index);
  }
}

void OpenLoop::Wake(std::size_t client) {
  const env::FiberId fiber = std::exchange(slots_[client].waiting_fiber, {});
  if (fiber != env::FiberId{}) world_.node(ClientAt(client))->Unpark(fiber);
}

void OpenLoop::Stop() {
  running_ = false;
  stopped_ = true;
  for (std::size_t i = 0; i < slots_.size(); ++i) Wake(i);
}

std::optional<Operation> OpenLoop::AwaitOperation(NodeId client) {
  if (stopped_) return std::nullopt;
  ClientSlot& slot = slots_[client.value() - kClientNodeBase - 1];
  NodeRuntime& runtime = *world_.node(client);
  slot.waiting_fiber = runtime.self();
  runtime.Park();
  return std::exchange(slot.op, std::nullopt);
}

}  // namespace wringer::sim
