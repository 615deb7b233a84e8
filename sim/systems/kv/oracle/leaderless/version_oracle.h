// Checks the hybrid clock of last-writer-wins versions (Kulkarni et al.,
// Logical Physical Clocks, OPODIS 2014). A coordinator must give every write a
// version that is greater than all versions that it has assigned or stored
// before, even if its wall clock goes back.
//
// Otherwise an acknowledged write loses to an earlier one. A check of the
// history cannot find this, because for concurrent writes the design lets the
// clock decide which one wins.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_LEADERLESS_VERSION_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_LEADERLESS_VERSION_ORACLE_H_

#include <cstdint>
#include <vector>

#include "sim/systems/kv/oracle/by_node.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class VersionOracle final : public Oracle {
 public:
  VersionOracle(const OracleGuarantees& promises, FindingLog* log)
      : guarantees_(promises), findings_(log) {}

  void OnStoreChanged(const replica::StoreChanged& change) override;
  void OnDeath(const NodeCrashEvent& death) override;
  void OnDiskCorrupted(NodeId node) override { clocks_[node] = Clock(); }
  void AfterEvent(NodeId node, const replication::Status* status);

 private:
  struct Clock {
    // Greatest version that the node stored or assigned before this event.
    std::uint64_t max_before_event = 0;
    // Like `max_before_event`, including the current event.
    std::uint64_t max_seen = 0;
    std::uint64_t last_issued_time = 0;  // last version assigned since the boot
  };

  const OracleGuarantees guarantees_;
  FindingLog* const findings_;
  ByNode<Clock> clocks_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_LEADERLESS_VERSION_ORACLE_H_
