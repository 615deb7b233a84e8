#include "sim/world/core/node_runtime.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/debugging/stacktrace.h"
#include "absl/debugging/symbolize.h"
#include "absl/strings/str_cat.h"

namespace wringer::sim {
namespace {

// Names of the callers, nearest first: " < F < G". For messages only: no
// decision may depend on this text.
std::string StackText() {
  std::array<void*, 12> frames;
  constexpr int kSkip = 2;  // this function and RecordDefect
  const int depth =
      absl::GetStackTrace(frames.data(), int(frames.size()), kSkip);
  std::string text;
  for (int i = 0; i < depth; ++i) {
    std::array<char, 128> name;
    if (!absl::Symbolize(frames[std::size_t(i)], name.data(),
                         int(name.size()))) {
      continue;
    }
    absl::StrAppend(&text, " < ", name.data());
  }
  return text;
}

}  // namespace

NodeRuntime::NodeRuntime(World* world, NodeId id)
    : world_(world), id_(id), timers_(this), fibers_(this, &world->fibers_) {
  world->nodes_.Set(id, this);
}

NodeRuntime::~NodeRuntime() {
  if (world_ != nullptr) Detach();
}

void NodeRuntime::Detach() {
  const WorldScope scope(world_, id_);
  if (alive()) Fence();
  UnwindFibers();
  world_destroyed_at_ = world_->now_;
  world_->nodes_.Set(id_, nullptr);
  world_ = nullptr;
}

void NodeRuntime::Boot() {
  WR_CHECK(!alive());
  WR_CHECK(fibers_.live_count() == 0);
  gate_.Open(TrueNow());
  clock_.Boot(TrueNow());
  refused_waits_ = 0;
}

void NodeRuntime::Fence() {
  WR_CHECK(alive());
  WR_CHECK(fibers_.current() == nullptr);
  gate_.Close();
  world_->DropEventsOf(this);
}

void NodeRuntime::UnwindFibers() {
  WR_CHECK(!alive());
  const WorldScope scope(world_, id_);
  fibers_.UnwindAll();
}

void NodeRuntime::CheckNothingLeft() {
  WR_CHECK(!alive());
  WR_CHECK(fibers_.live_count() == 0);
  WR_CHECK(world_->CountEventsOf(*this) == 0);
}

void NodeRuntime::Pause() { gate_.Pause(TrueNow()); }

void NodeRuntime::Resume() { gate_.Resume(&world_->queue_, TrueNow()); }

void NodeRuntime::SetWallOffset(Nanos offset) {
  clock_.SetWallOffset(offset);
  if (on_wall_clock_set_) on_wall_clock_set_();
}

void NodeRuntime::StepWall(Nanos by) {
  SetWallOffset(clock_.wall_offset() + by);
}

void NodeRuntime::SetDrift(std::int64_t ppb) {
  clock_.SetDrift(ppb, TrueNow());
  timers_.Reschedule();
}

void NodeRuntime::Freeze() {
  clock_.Freeze(TrueNow());
  timers_.Reschedule();
}

void NodeRuntime::Unfreeze() {
  clock_.Unfreeze();
  timers_.Reschedule();
}

Nanos NodeRuntime::Monotonic() const { return clock_.MonotonicAt(TrueNow()); }

Nanos NodeRuntime::Wall() const { return clock_.WallAt(TrueNow()); }

env::Instant NodeRuntime::Now() const { return clock_.At(TrueNow()); }

env::FiberId NodeRuntime::Spawn(Slice name, absl::AnyInvocable<void()> body) {
  if (!alive()) [[unlikely]] {
    RecordDefect(absl::StrCat("Spawn(", name, ")"));
    return env::FiberId{};
  }
  return fibers_.Spawn(name, std::move(body));
}

bool NodeRuntime::RefuseToWait(const char* what) {
  fiber::Fiber* fiber = world_ != nullptr ? fibers_.current() : nullptr;
  WR_CHECK_MSG(!alive(),
               absl::StrCat(what, " in a handler: only fibers may wait"));
  RecordDefect(what);
  WR_CHECK_MSG(++refused_waits_ < kRefusedWaitsMax,
               "a destructor waits in a loop after its node has died");
  if (fiber != nullptr && fiber->can_exit()) fiber->Leave();
  return false;
}

void NodeRuntime::Sleep(Nanos d) {
  if (!MayWait("Sleep")) return;
  timers_.ArmWakeUp(d, fibers_.current());
  fibers_.Sleep();
}

void NodeRuntime::Park() {
  if (!MayWait("Park")) return;
  fibers_.Park();
}

void NodeRuntime::BlockUntil(Nanos at, EventKind kind, std::uint64_t op) {
  if (!MayWait("BlockUntil")) return;
  fibers_.BlockUntil(at, kind, op);
}

// A call on a dead node is not a defect: a fiber that is being unwound may
// release a lock, which unparks the next waiting fiber.
void NodeRuntime::Unpark(env::FiberId fiber) {
  if (!alive()) return;
  fibers_.Unpark(fiber);
}

env::FiberId NodeRuntime::self() const {
  return world_ != nullptr ? fibers_.self() : env::FiberId{};
}

void NodeRuntime::Exit() {
  fiber::Fiber* const fiber = fibers_.current();
  WR_CHECK(fiber != nullptr);
  fiber->Leave();
}

env::TimerId NodeRuntime::ArmTimer(Nanos d, env::TimerTarget* target,
                                   std::uint64_t cookie) {
  if (!alive()) [[unlikely]] {
    RecordDefect("ArmTimer");
    return env::TimerId{};
  }
  return timers_.Arm(d, target, cookie);
}

bool NodeRuntime::CancelTimer(env::TimerId timer) {
  return alive() && timers_.Cancel(timer);
}

void NodeRuntime::Charge(Nanos cost) {
  WR_CHECK(cost >= 0);
  if (!alive()) return;
  if (cpu_percent_ == 100) [[likely]] {
    gate_.Charge(cost, TrueNow());
    return;
  }
  const __int128 scaled = static_cast<__int128>(cost) * cpu_percent_ / 100;
  WR_CHECK(scaled < kNever / 2);
  cpu_slowdown_time_ += static_cast<Nanos>(scaled) - cost;
  gate_.Charge(static_cast<Nanos>(scaled), TrueNow());
}

void NodeRuntime::SetCpuFactor(std::uint32_t percent) {
  WR_CHECK(percent > 0);
  cpu_percent_ = percent;
}

void NodeRuntime::RecordDefect(Slice what) {
  if (defects_.size() >= kDefectsMax) return;
  std::string text =
      absl::StrCat(NodeName(id_), "#", incarnation().value(), " at ",
                   TimeText(TrueNow()), " s, after it was killed: ", what);
  const Slice fiber = fibers_.NameOf(self());
  if (!fiber.empty()) absl::StrAppend(&text, " in fiber '", fiber, "'");
  absl::StrAppend(&text, StackText());
  defects_.push_back(std::move(text));
}

}  // namespace wringer::sim
