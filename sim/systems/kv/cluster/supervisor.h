// Restarts halted nodes, as the service manager of a real machine does
// (cluster.restart_halted).
//
// A node halts after an error of its disk or its data: its process still runs,
// but refuses every request. The restarted process recovers from its disk. If
// the corruption is still there, the node halts again, and is started again.
#ifndef WR_SIM_SYSTEMS_KV_CLUSTER_SUPERVISOR_H_
#define WR_SIM_SYSTEMS_KV_CLUSTER_SUPERVISOR_H_

#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "engine/base/types.h"
#include "sim/world/core/world.h"
#include "sim/world/fault/fault_target.h"

namespace wringer::sim {

class Supervisor {
 public:
  // Waits for `after` before each restart. If `after` is 0, never restarts a
  // node. `halted` tells whether a node is up and has halted. `cluster` must
  // outlive the supervisor.
  Supervisor(Nanos after, FaultTarget* cluster,
             std::function<bool(NodeId node)> halted)
      : restart_delay_(after),
        cluster_(cluster),
        is_halted_(std::move(halted)) {}
  ~Supervisor() { Stop(); }
  Supervisor(const Supervisor&) = delete;
  Supervisor& operator=(const Supervisor&) = delete;

  // May be called from inside an event of the node.
  void OnHalted(NodeId node);
  void Stop();

 private:
  static void OnRestartTimer(void* supervisor, std::uint64_t node);
  void Schedule(NodeId node);
  void Restart(NodeId node);

  const Nanos restart_delay_;
  FaultTarget* const cluster_;
  const std::function<bool(NodeId node)> is_halted_;
  bool stopped_ = false;
  std::map<NodeId, EventId> pending_restarts_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_CLUSTER_SUPERVISOR_H_
