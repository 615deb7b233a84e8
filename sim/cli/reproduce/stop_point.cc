#include "sim/cli/reproduce/stop_point.h"

#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "sim/cli/terminal.h"
#include "sim/world/core/node_runtime.h"

namespace wringer::cli {
namespace {

StopPoint* AsStopPoint(void* stop) {
  WR_CHECK(stop != nullptr);
  return static_cast<StopPoint*>(stop);
}

}  // namespace

void StopPoint::Attach(const sim::World* world, const sim::NodeAccess& access) {
  world_ = world;
  access_ = access;
}

void StopPoint::AfterEvent(const sim::EventRecord& event) {
  const Nanos at = event.at - world_->scenario_start();
  // A time means the scenario's clock, which starts after the preload.
  const bool early =
      at < stop_time_ || (has_preload_ && world_->scenario_start() == 0);
  if (event.number < stop_event_ || (stop_event_ == 0 && early)) return;
  current_event_ = event;
  current_event_.at = at;
  // `continue` goes on to the next breakpoint, unless the debugger asks for
  // another event.
  set_event(std::numeric_limits<std::uint64_t>::max());
  WringerStopHere(this);
}

void StopPoint::PrintNodes() const {
  for (const NodeId node : nodes_)
    PrintStdout(absl::StrCat("  ", sim::NodeStateText(node, access_), "\n"));
}

void StopPoint::ListFibers(NodeId only) {
  fibers_.clear();
  fiber_nodes_.clear();
  for (const NodeId node : nodes_) {
    const sim::NodeRuntime* runtime = world_->node(node);
    if (runtime == nullptr || (only != kNoNode && node != only)) continue;
    for (sim::FiberInfo& fiber : runtime->fibers()) {
      fibers_.push_back(std::move(fiber));
      fiber_nodes_.push_back(node);
    }
  }
}

void StopPoint::PrintFiber(std::size_t i) const {
  if (i >= fibers_.size()) return;
  PrintStdout(absl::StrCat("#", i, "  ", NodeName(fiber_nodes_[i]), "  ",
                           fibers_[i].name, "  (", fibers_[i].wait_state,
                           ")\n"));
}

}  // namespace wringer::cli

// NOLINT: the functions below have no namespace.
using wringer::cli::AsStopPoint;

[[gnu::noinline]] void WringerStopHere(void* stop) {
  // Nothing to do; the debugger's breakpoint is here.
  asm volatile("" : : "r"(stop) : "memory");
}

[[gnu::used]] void WringerStopNext(void* stop, std::uint64_t event) {
  AsStopPoint(stop)->set_event(
      event == 0 ? AsStopPoint(stop)->current_event().number + 1 : event);
}

[[gnu::used]] std::uint64_t WringerEventNow(void* stop) {
  return AsStopPoint(stop)->current_event().number;
}

[[gnu::used]] std::int64_t WringerTimeNow(void* stop) {
  return AsStopPoint(stop)->current_event().at;
}

[[gnu::used]] void WringerPrintNodes(void* stop) {
  AsStopPoint(stop)->PrintNodes();
}

[[gnu::used]] std::uint64_t WringerListFibers(void* stop, std::uint32_t node) {
  AsStopPoint(stop)->ListFibers(wringer::NodeId(node));
  return AsStopPoint(stop)->fibers().size();
}

[[gnu::used]] void WringerPrintFiber(void* stop, std::uint64_t i) {
  AsStopPoint(stop)->PrintFiber(i);
}

[[gnu::used]] const void* WringerFiberContext(void* stop, std::uint64_t i) {
  const auto& fibers = AsStopPoint(stop)->fibers();
  return i < fibers.size() ? fibers[i].context : nullptr;
}
