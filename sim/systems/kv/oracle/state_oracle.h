// Replicas execute the same log and reach the same state.
//
//   log    once a replica has executed an entry at an index, no replica
//          executes another entry there (if the design promises that executed
//          entries are final; otherwise the rule holds within one term)
//   state  replicas that have executed the same log up to an index hold the
//          same data; and no snapshot replaces a newer state (unless the
//          design rebuilds diverged replicas)
//   fence  along a replica's log, terms never decrease; the applied index
//          grows in steps of one
//
// Memory: 32 bytes for each entry ever executed, shared by all replicas.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_STATE_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_STATE_ORACLE_H_

#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "sim/systems/kv/oracle/by_node.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class StateOracle final : public Oracle {
 public:
  StateOracle(const OracleGuarantees& promises, FindingLog* log)
      : guarantees_(promises),
        applied_is_final_(promises.applied_is_final),
        findings_(log) {}

  void OnApplied(const replica::EntryApplied& applied) override;
  void OnSnapshotInstalled(
      const replica::SnapshotInstallFinished& installed) override;
  void OnBoot(NodeId node, Incarnation) override { cursors_[node].reset(); }
  // If the only copy is wiped, there is nothing left to compare with.
  void OnDeath(const NodeCrashEvent& death) override {
    if (death.disk_wiped && guarantees_.is_single_replica)
      applied_entries_.clear();
  }
  void OnDiskCorrupted(NodeId) override {
    applied_is_final_ &= !guarantees_.is_single_replica;
  }
  // The node may have been needed for the majority that committed an entry. A
  // later leader may then lack that entry and replace it.
  void OnSilentLoss(NodeId) override { OnLoss(Waiver::kSilentLoss); }
  void OnUnsyncedLoss() override { OnLoss(Waiver::kUnsyncedLoss); }
  void OnEntriesLost(Term term) override {
    for (AppliedEntry& slot : applied_entries_) {
      if (slot.term == term) slot = {};
    }
  }
  // Replicas cannot tell the old entries of the term from the new ones. So they
  // may differ from now on, even after entries of later terms.
  void OnTermReused(Term term) override {
    reused_terms_.insert(term);
    findings_->TurnOff({Rule::kState}, Waiver::kSilentLoss);
  }

  bool term_reused() const { return !reused_terms_.empty(); }

 private:
  void OnLoss(Waiver why) {
    if (std::exchange(applied_is_final_, false))
      findings_->TurnOff({Rule::kLog}, why);
    // A single replica may also have lost its term, and then writes other
    // entries in the same term.
    if (guarantees_.is_single_replica) applied_entries_.clear();
  }

  struct AppliedEntry {
    Term term;  // 0: not executed yet
    std::uint64_t payload_hash = 0;
    std::uint64_t state_digest = 0;
    NodeId node;  // the first node that executed the entry
  };

  AppliedEntry& AppliedEntryAt(LogIndex index);
  void CheckCursor(const replica::EntryApplied& applied);

  const OracleGuarantees guarantees_;
  bool applied_is_final_;  // executed entries are final
  std::set<Term> reused_terms_;
  FindingLog* const findings_;
  std::vector<AppliedEntry> applied_entries_;   // by index, from 1
  ByNode<std::optional<LogPosition>> cursors_;  // since the last boot
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_STATE_ORACLE_H_
