// The point of a run at which a debugger takes over: an event number or a
// simulated time.
//
// StopPoint calls WringerStopHere() after every event from that point on. gdb
// has a breakpoint on that function. It reads the state of the run through the
// C functions at the end of this file, and moves the point with
// WringerStopNext(). These functions take only pointers and numbers, so that
// gdb can call them in a build that has line tables but no type information.
// Only scripts/gdb/wringer.py calls them.
#ifndef WR_SIM_CLI_REPRODUCE_STOP_POINT_H_
#define WR_SIM_CLI_REPRODUCE_STOP_POINT_H_

#include <cstdint>
#include <vector>

#include "sim/cli/run/stop_at.h"
#include "sim/explain/report/node_details.h"
#include "sim/harness/run_observer.h"
#include "sim/scenario/scenario.h"
#include "sim/world/core/node_fibers.h"
#include "sim/world/core/world.h"

namespace wringer::cli {

class StopPoint final : public sim::RunObserver {
 public:
  StopPoint(const StopAt& stop, const sim::Scenario& scenario)
      : nodes_(sim::DescribedNodes(scenario)),
        has_preload_(scenario.workload.preload),
        stop_event_(stop.event),
        stop_time_(stop.time) {}

  void Attach(const sim::World* world, const sim::NodeAccess& access) override;
  void AfterEvent(const sim::EventRecord& event) override;

  // ---- for the debugger ----
  void set_event(std::uint64_t event) {
    stop_event_ = event;
    stop_time_ = sim::kNever;
  }
  const sim::EventRecord& current_event() const { return current_event_; }
  void PrintNodes() const;
  void ListFibers(NodeId only);
  const std::vector<sim::FiberInfo>& fibers() const { return fibers_; }
  void PrintFiber(std::size_t i) const;

 private:
  std::vector<NodeId> nodes_;
  bool has_preload_;
  std::uint64_t stop_event_ = 0;  // 0: stop by time
  Nanos stop_time_ = sim::kNever;
  const sim::World* world_ = nullptr;
  sim::NodeAccess access_;
  sim::EventRecord current_event_;
  std::vector<sim::FiberInfo> fibers_;
  std::vector<NodeId> fiber_nodes_;
};

}  // namespace wringer::cli

// `stop` is a StopPoint. gdb takes it from the first argument of
// WringerStopHere.
extern "C" {
void WringerStopHere(void* stop);
// Stop after this event; 0: after the next one.
void WringerStopNext(void* stop, std::uint64_t event);
std::uint64_t WringerEventNow(void* stop);
std::int64_t WringerTimeNow(void* stop);
void WringerPrintNodes(void* stop);
// Lists the fibers of `node` (0: of all nodes) and returns their number. The
// functions below use this list.
std::uint64_t WringerListFibers(void* stop, std::uint32_t node);
void WringerPrintFiber(void* stop, std::uint64_t i);
// The address where the fiber's registers are saved; null if `i` is not in the
// list, or if the fibers of this build do not expose their registers.
const void* WringerFiberContext(void* stop, std::uint64_t i);
}

#endif  // WR_SIM_CLI_REPRODUCE_STOP_POINT_H_
