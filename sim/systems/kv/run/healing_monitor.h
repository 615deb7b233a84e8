// Checks the rule liveness/degraded: under load, no replica stays in a degraded
// mode (engine/base/degraded_mode.h) while the cluster is calm.
//
// The cluster is calm if no fault is active, all nodes serve, no CPU or disk
// has a queue, and every replica has the entries that its leader had a moment
// ago. All of this is seen from outside, so a bug cannot excuse itself.
#ifndef WR_SIM_SYSTEMS_KV_RUN_HEALING_MONITOR_H_
#define WR_SIM_SYSTEMS_KV_RUN_HEALING_MONITOR_H_

#include <cstdint>
#include <map>
#include <tuple>

#include "engine/base/degraded_mode.h"
#include "sim/harness/run.h"
#include "sim/systems/kv/cluster/cluster.h"

namespace wringer::sim {

class HealingMonitor {
 public:
  // All arguments must outlive the monitor.
  HealingMonitor(const Scenario* scenario, const Cluster* cluster,
                 RunResult* result);

  // Call it whenever the run loop polls during the load. `faults_act`: a fault
  // is active, or may still have an effect. Adds to KvResult::lasting_modes,
  // and does not change the run.
  void Poll(Nanos now, bool faults_act);
  // True while a mode lasts in a calm cluster, but not yet long enough to be a
  // violation. Only more load can show whether it ends. After the first call,
  // it is true for a limited time.
  bool NeedsLoad(Nanos now);

 private:
  using Key = std::tuple<NodeId, GroupId, DegradedMode>;

  // Whether the cluster has been calm since the last call.
  bool IsCalm();
  bool KeepsUp(const client::GroupNodes& group);
  // True if the mode has a cause that IsCalm does not see.
  bool HasOwnCause(const Key& key);
  // How long the mode may outlast its cause.
  Nanos PatienceFor(DegradedMode::Kind kind) const;

  const Scenario& scenario_;
  const Cluster& cluster_;
  RunResult& result_;
  const Nanos interval_;  // between two looks; also the longest calm delay
  Nanos next_look_ = 0;
  Nanos load_needed_until_ = 0;           // 0 before NeedsLoad
  std::map<Key, Nanos> calm_since_;       // for the modes at the last look
  bool was_calm_ = false;                 // at the last look
  std::map<GroupId, LogIndex> log_ends_;  // of the leaders, at the last look
  std::map<NodeId, std::uint64_t> overdue_work_;  // likewise
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RUN_HEALING_MONITOR_H_
