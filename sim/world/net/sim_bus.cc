#include "sim/world/net/sim_bus.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace wringer::sim {

SimBus::SimBus(SimNetwork* network, NodeRuntime* runtime)
    : network_(network),
      runtime_(runtime),
      incarnation_(runtime->incarnation()) {
  WR_CHECK(runtime->alive());
  network_->Attach(this);
}

SimBus::~SimBus() { Fence(); }

void SimBus::Fence() {
  if (fenced_) return;
  fenced_ = true;
  receiver_ = nullptr;
  network_->Detach(this);
}

std::string SimBus::AcquireBuffer() { return network_->pool_.AcquireBuffer(); }

void SimBus::Send(NodeId to, std::string bytes) {
  if (fenced_) {
    runtime_->RecordDefect(
        absl::StrCat("bus: sends to ", NodeName(to), " after the crash"));
    return;
  }
  network_->Send(this, to, std::move(bytes));
}

bool SimBus::IsBacklogged(NodeId to) const {
  return !fenced_ && network_->Backlogged(this, to);
}

void SimBus::SendUrgent(NodeId to, std::string bytes) {
  if (fenced_) return Send(to, std::move(bytes));
  network_->Send(this, to, std::move(bytes), /*ahead=*/true);
}

void SimBus::SetReceiver(env::MessageReceiver* receiver) {
  if (!fenced_) receiver_ = receiver;
}

// The node measures the time with its own clock, which may drift.
Nanos SimBus::QueueingDelay() const {
  const Nanos waited = runtime_->world()->now() - arrival_time_;
  return waited + waited / kMicrosecond * runtime_->drift() / 1'000'000;
}

}  // namespace wringer::sim
