// Checks that a backup holds every acknowledged write when it joins the in-sync
// set, because it may become the next primary.
//
//   admission  when an epoch keeps the primary and adds a backup to the in-sync
//              set, the backup has held all writes acknowledged until then
//
// Applies to designs in which a write waits for every in-sync backup. A copy
// counts even if a fault has destroyed it since (durable_log_tracker.h).
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_LOG_ADMISSION_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_LOG_ADMISSION_ORACLE_H_

#include <utility>
#include <vector>

#include "sim/systems/kv/oracle/log/durable_log_tracker.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class AdmissionOracle final : public DurableLogTracker {
 public:
  // `replicas` in ascending order.
  AdmissionOracle(std::vector<NodeId> replicas, const ReplicaProbe* probe,
                  FindingLog* log)
      : DurableLogTracker(std::move(replicas), probe), findings_(log) {}

  void OnWriteAcknowledged(const replica::WriteAcknowledged& answer) override;
  // A node has lost synced data and cannot notice it. Now even the primary may
  // lack the writes that were acknowledged so far. So the oracle forgets them.
  void OnSilentLoss(NodeId) override { acknowledged_ = {}; }
  void OnViewInstalled(const replica::ViewInstalled& installed) override;

 private:
  void CheckAdmitted(NodeId backup, Epoch epoch);

  FindingLog* const findings_;
  replication::ClusterView view_;  // of the greatest epoch
  LogPosition acknowledged_;       // the greatest acknowledged position
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_LOG_ADMISSION_ORACLE_H_
