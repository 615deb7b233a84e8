// In simulated time, at most one replica may answer reads under a lease.
//
// A replica holds a lease if it considers itself leader and the lease has not
// expired by its own clock. Clocks run at different rates, so the oracle does
// not compare intervals: it reads the clocks of both holders at one instant. A
// primary that moves to a new epoch keeps its lease. No replica may be
// appointed primary while another one has a valid lease, even if that holder
// cannot be reached.
//
// The check is valid only while every clock's drift is within the bound that
// leases assume.
#ifndef WR_SIM_ORACLE_LEASE_ORACLE_H_
#define WR_SIM_ORACLE_LEASE_ORACLE_H_

#include <set>

#include "sim/oracle/oracle.h"

namespace wringer::sim {

class LeaseOracle final : public Oracle, public WorldObserver {
 public:
  // `shared`: every in-sync member may hold a lease, and a holder must not
  // leave the in-sync set.
  LeaseOracle(bool shared, const ReplicaProbe* probe, FindingLog* log)
      : shared_(shared), probe_(probe), log_(log) {}

  void OnView(const replica::ViewInstalled& installed) override;
  void AfterEvent(const EventRecord& event) override;

 private:
  const bool shared_;
  const ReplicaProbe* const probe_;
  FindingLog* const log_;
  // The newest epoch seen. Members report older epochs again after a boot.
  Epoch newest_;
  // Nodes that held a lease at their last event; it may have expired since.
  std::set<NodeId> holders_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_ORACLE_LEASE_ORACLE_H_
