// Checks that at any moment at most one replica holds a lease. (Designs with
// `shared_leases` have another rule; see the constructor.)
//
// A replica holds a lease if it considers itself leader and the lease has not
// expired by its own clock. Clocks run at different rates, so the oracle does
// not compare intervals: it reads the clocks of both holders at one instant. A
// primary that moves to a new epoch keeps its lease. No replica may be
// appointed primary while another one has a valid lease, even if that holder
// cannot be reached.
//
// The check is valid only while every clock's drift is within the bound that
// leases assume. So it ends when a fault exceeds that bound.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_LEASE_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_LEASE_ORACLE_H_

#include <cstdint>
#include <set>

#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class LeaseOracle final : public Oracle, public WorldObserver {
 public:
  // With `shared_leases`, every in-sync member may hold a lease, and a new view
  // must not remove a holder from the in-sync set.
  LeaseOracle(const OracleGuarantees& promises, const ReplicaProbe* probe,
              FindingLog* log)
      : leases_are_shared_(promises.shared_leases),
        drift_bound_(promises.drift_bound),
        probe_(probe),
        findings_(log) {}

  void OnViewInstalled(const replica::ViewInstalled& installed) override;
  void OnClockDrift(std::int64_t ppm) override;
  void AfterEvent(const EventRecord& event) override;

 private:
  const bool leases_are_shared_;
  const std::int64_t drift_bound_;
  bool clocks_within_bound_ = true;
  const ReplicaProbe* const probe_;
  FindingLog* const findings_;
  // The newest epoch seen. Members report older epochs again after a boot.
  Epoch newest_epoch_;
  // Nodes that held a lease at their last event; it may have expired since.
  std::set<NodeId> holders_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_LEASE_ORACLE_H_
