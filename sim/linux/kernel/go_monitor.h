// Lets the monitor thread of a Go program (sysmon) sleep while it has nothing
// to do. Otherwise it wakes every 20 us after each activity of its process, and
// causes a large part of the ptrace stops.
//
// The monitor takes the processor from a thread that blocks in a syscall or
// computes for long. So its sleep is extended only while no thread does that.
#ifndef WR_SIM_LINUX_KERNEL_GO_MONITOR_H_
#define WR_SIM_LINUX_KERNEL_GO_MONITOR_H_

#include "engine/base/types.h"

namespace wringer::sim::guest {

struct Thread;

// One for each process.
class GoMonitor {
 public:
  // Call it after each turn of a thread of the process.
  void AfterTurn(const Thread& thread);

 private:
  bool LooksLikeMonitorThread(const Thread& thread);

  int monitor_thread_id_ = 0;
  bool is_not_go_program_ = false;
  bool parked_ = false;
  // Of the process, at the monitor's last turn.
  Nanos cpu_time_at_last_turn_ = 0;
};

}  // namespace wringer::sim::guest

#endif  // WR_SIM_LINUX_KERNEL_GO_MONITOR_H_
