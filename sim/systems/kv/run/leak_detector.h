// Checks the rule liveness/leak: once the replicas have converged and the
// clients have stopped, what a node holds is bounded by its live data and its
// settings.
//
// Background work and the final reads hold things for a moment, so only an
// amount that exceeds its limit at every poll is a leak. Polling does not
// change the run. The run is prolonged only if an amount is still too high at
// its end.
#ifndef WR_SIM_SYSTEMS_KV_RUN_LEAK_DETECTOR_H_
#define WR_SIM_SYSTEMS_KV_RUN_LEAK_DETECTOR_H_

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "sim/harness/run.h"
#include "sim/harness/run_loop.h"
#include "sim/systems/kv/cluster/cluster.h"
#include "sim/systems/kv/run/recoverability.h"

namespace wringer::sim {

class LeakDetector {
 public:
  // All arguments must outlive the detector.
  LeakDetector(const Scenario* scenario, Cluster* cluster,
               const Recoverability* core, RunResult* result)
      : scenario_(*scenario),
        cluster_(*cluster),
        recoverability_(*core),
        result_(*result) {}

  // Call it whenever the run loop polls.
  void Poll();
  // Waits until the nodes' timeouts have expired, and sets KvResult::leaks.
  // Does nothing unless the cluster has converged and serves.
  void Finish(RunLoop* loop);

 private:
  void Measure();
  // The amounts that exceed their limits now.
  std::vector<Leak> ResourcesOverLimit();
  // Runs the world while the engines count them.
  std::vector<Leak> FindUnusedBytes(RunLoop* loop);
  // True if the group lacks a replica that a request may wait for.
  bool LacksReplica(const replica::Replica& leader) const;

  const Scenario& scenario_;
  Cluster& cluster_;
  const Recoverability& recoverability_;
  RunResult& result_;
  // Unset before the first poll.
  std::optional<std::vector<Leak>> suspected_leaks_;
  // ResourceUsage::oldest_request of each replica at the first poll.
  std::map<std::pair<NodeId, GroupId>, std::uint64_t> initial_oldest_request_;
  Nanos first_poll_ = 0;
  Nanos next_poll_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RUN_LEAK_DETECTOR_H_
