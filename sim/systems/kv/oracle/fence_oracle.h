// Rules for epochs that the config service grants: only the primary that was
// granted an epoch acknowledges writes in it, and a replica that has adopted
// an epoch accepts nothing from an older one.
//
//   fence  the epoch in which a replica acts never decreases while it is up
//   fence  all replies to writes of one epoch come from one replica
//   grant  the leader of an epoch is the primary that the config service named
//
// The last two rules are not checked in designs where a replica may take an
// epoch without a grant.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_FENCE_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_FENCE_ORACLE_H_

#include <map>
#include <utility>

#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class FenceOracle final : public Oracle {
 public:
  FenceOracle(const OracleGuarantees& promises, FindingLog* log)
      : guarantees_(promises), findings_(log) {}

  void OnPromise(const replica::PromiseSent& promise) override;
  void OnRoleChanged(const replica::RoleChanged& role) override;
  // Reset at every boot. Incarnation numbers cannot identify a boot, because
  // they start again after a wipe.
  void OnBoot(NodeId node, Incarnation) override {
    current_epochs_.erase(node);
  }
  void OnViewInstalled(const replica::ViewInstalled& installed) override;

 private:
  const OracleGuarantees guarantees_;
  FindingLog* const findings_;
  std::map<Term, NodeId> acknowledged_by_;
  std::map<NodeId, Term> current_epochs_;  // latest epoch since the last boot
  std::map<Term, NodeId> primary_by_epoch_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_FENCE_ORACLE_H_
