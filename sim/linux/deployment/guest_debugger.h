// Carries out the DebugOptions of a run: it stops the run for a debugger, and
// writes the syscall trace and the packet capture.
#ifndef WR_SIM_LINUX_DEPLOYMENT_GUEST_DEBUGGER_H_
#define WR_SIM_LINUX_DEPLOYMENT_GUEST_DEBUGGER_H_

#include <optional>

#include "sim/harness/deployment.h"
#include "sim/harness/system/runs_on_host.h"
#include "sim/linux/guests.h"
#include "sim/linux/net/packet_capture.h"

namespace wringer::sim {

class GuestDebugger final : private WorldObserver {
 public:
  // All arguments must outlive this object, and no event may run after it.
  GuestDebugger(const DebugOptions* options, Testbed* testbed,
                const guest::Guests* guests, SimNetwork* network);

  // Call both before the node is killed, and OnCrash first.
  void OnCrash(const guest::ProcessCrash& crash);
  void OnHalt(const Halt& halt);
  // Call it at the end of the run, while the guests still exist. Fails if a
  // file could not be written.
  absl::Status Finish();

 private:
  void AfterEvent(const EventRecord& event) override;
  bool IsChosen(NodeId node) const;
  // `halt` may be null.
  void Stop(const Halt* halt);
  absl::StatusOr<StoppedNode> DumpNode(NodeId node) const;
  absl::Status WriteSyscalls() const;

  const DebugOptions& options_;
  Testbed& testbed_;
  const guest::Guests& guests_;
  std::optional<guest::PacketCapture> capture_;
  std::optional<guest::ProcessDump> crashed_;  // if that stops the run
  bool stopped_ = false;
  absl::Status status_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_LINUX_DEPLOYMENT_GUEST_DEBUGGER_H_
