// Checks that a group keeps the locks of a transaction from its vote to its
// decision (strict two-phase locking; Bernstein, Hadzilacos and Goodman 1987,
// section 3.2).
//
//   locks  while a transaction is prepared, no put and no other prepared
//          transaction writes a key that it has read or written
//
// The oracle finds a missing lock at the first conflict. The checker of
// histories finds it only if the conflict also closes a dependency cycle.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_LOG_LOCK_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_LOG_LOCK_ORACLE_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "engine/txn/step.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

// One instance checks the replicas of one group. It looks at each entry once,
// when the first replica executes it.
class LockOracle final : public Oracle {
 public:
  LockOracle(const OracleGuarantees& promises, FindingLog* log)
      : applied_is_final_(promises.applied_is_final), findings_(log) {}

  void OnApplied(const replica::EntryApplied& applied) override;
  void OnDeath(const NodeCrashEvent& death) override {
    applied_is_final_ &= !death.disk_wiped;  // it may have been the only copy
  }
  void OnSilentLoss(NodeId) override { TurnOff(Waiver::kSilentLoss); }
  void OnUnsyncedLoss() override { TurnOff(Waiver::kUnsyncedLoss); }

 private:
  void TurnOff(Waiver why) {
    applied_is_final_ = false;
    findings_->TurnOff({Rule::kLocks}, why);
  }

  void OnPrepared(const replica::EntryApplied& applied, const txn::Step& step);
  void CheckWrite(const replica::EntryApplied& applied, Slice key);

  // False if executed entries may be replaced, or if the oracle has missed one.
  // It then checks nothing.
  bool applied_is_final_;
  FindingLog* const findings_;
  LogIndex max_executed_;  // the greatest index that any replica has executed
  // By prepared transaction.
  std::map<OpId, std::vector<std::string>> locked_keys_;
  std::set<OpId> voted_txns_;  // a repeated vote takes no locks
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_LOG_LOCK_ORACLE_H_
