// Carries out the DebugOptions of a run: it stops the run for a debugger, and
// writes the syscall trace and the packet capture.
#ifndef WR_SIM_LINUX_DEPLOYMENT_GUEST_DEBUGGER_H_
#define WR_SIM_LINUX_DEPLOYMENT_GUEST_DEBUGGER_H_

#include <map>
#include <optional>

#include "sim/harness/deployment.h"
#include "sim/harness/system/host_system.h"
#include "sim/linux/guests.h"
#include "sim/linux/net/packet_capture.h"

namespace wringer::sim {

class GuestDebugger final : private WorldObserver {
 public:
  // All arguments must outlive this object, and no event may run after it.
  GuestDebugger(const DebugOptions* options, Testbed* testbed,
                guest::Guests* guests, SimNetwork* network);

  // Dumps the process if its death may lead to the halt that stops the run.
  void OnProcessDying(const guest::DyingProcess& process);
  // Call it when the node's program starts again.
  void DiscardDump(NodeId node);
  // Call it before the node is killed.
  void OnHalt(const Halt& halt);
  // Call it at the end of the run, while the guests still exist. Fails if a
  // file could not be written.
  absl::Status Finish();

 private:
  struct DeadProcess {
    Nanos at = 0;  // in the world's time
    bool crashed = false;
    Nanos cpu_time = 0;
    guest::ProcessDump dump;
  };

  void AfterEvent(const EventRecord& event) override;
  bool IsSelectedNode(NodeId node) const;
  // True if a halt of the node at this time of the world would stop the run.
  bool StopsAtHalt(NodeId node, Nanos at) const;
  // `halt` may be null.
  void Stop(const Halt* halt);
  absl::StatusOr<StoppedNode> DumpNode(NodeId node);
  absl::Status WriteSyscalls() const;

  const DebugOptions& options_;
  Testbed& testbed_;
  guest::Guests& guests_;
  std::optional<guest::PacketCapture> capture_;
  std::map<NodeId, DeadProcess> last_dead_process_;
  bool stopped_ = false;
  absl::Status status_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_LINUX_DEPLOYMENT_GUEST_DEBUGGER_H_
