// Checks that a term or epoch has at most one leader, if the design promises
// this. Also checks that a replica never leads in an older term than before,
// even after a restart, unless its disk may have lost that term.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_LEADER_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_LEADER_ORACLE_H_

#include <map>
#include <vector>

#include "sim/systems/kv/oracle/by_node.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class LeaderOracle final : public Oracle {
 public:
  LeaderOracle(const OracleGuarantees& promises, FindingLog* log)
      : guarantees_(promises), findings_(log) {}

  void OnRoleChanged(const replica::RoleChanged& role) override;
  void OnPromise(const replica::PromiseSent& sent) override;
  void OnDeath(const NodeCrashEvent& death) override;
  void OnDiskCorrupted(NodeId node) override {
    replicas_[node].max_led_term = replicas_[node].max_promised_term = Term();
  }
  void OnEntriesLost(Term term) override { leaders_.erase(term); }

 private:
  struct Replica {
    Term max_led_term;       // highest term in which it acted as leader
    Term max_promised_term;  // highest term in which it led and sent a promise
    Term term;               // its current term; valid while `leads`
    MetaVersion meta_version;  // the hard state version that made it leader
    bool leads = false;
  };

  const OracleGuarantees guarantees_;
  FindingLog* const findings_;
  std::map<Term, NodeId> leaders_;
  ByNode<Replica> replicas_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_LEADER_ORACLE_H_
