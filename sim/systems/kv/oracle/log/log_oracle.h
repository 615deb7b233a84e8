// Log matching: two entries with the same index and term are equal, and so are
// all entries before them (Ongaro and Ousterhout, In Search of an
// Understandable Consensus Algorithm, ATC 2014, section 5.3).
//
// Whenever a replica appends an entry, the oracle compares it with the entries
// that other replicas appended with the same index and term. The contents and
// the term of the previous entry must match. By induction over the index this
// covers the whole log. Valid in every design with one leader per term or
// epoch.
//
// When a leader dies, the oracle forgets the entries that only this leader
// held: a primary that had not stored its epoch yet may lead the same epoch
// again and append other entries.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_LOG_LOG_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_LOG_LOG_ORACLE_H_

#include <cstdint>
#include <set>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class LogOracle final : public Oracle {
 public:
  LogOracle(const OracleGuarantees& promises, FindingLog* log)
      : enabled_(promises.one_leader),
        witness_(promises.witness),
        findings_(log) {}

  void OnAppended(const replica::EntriesAppended& appended) override;
  void OnDeath(const NodeCrashEvent& death) override;
  void OnUnsyncedLoss() override { TurnOff(Waiver::kUnsyncedLoss); }
  void OnEntriesLost(Term term) override;
  void OnTermReused(Term term) override { reused_terms_.insert(term); }

 private:
  void TurnOff(Waiver why) {
    enabled_ = false;
    findings_->TurnOff({Rule::kLogMatching}, why);
  }

  struct SeenEntry {
    Term term;
    Term previous_term;  // term of the previous entry; 0: not known
    std::uint64_t hash = 0;
    NodeId node;              // the first node that appended the entry
    bool replicated = false;  // another replica appended it, too
  };

  void Check(NodeId node, const replication::LogEntry& entry, Term before);

  bool enabled_;  // false: the rule does not apply, so nothing is checked
  std::set<Term> reused_terms_;  // the entries of these terms may differ
  const NodeId witness_;
  FindingLog* const findings_;
  // By index, from 1: one item for each term that had an entry there.
  std::vector<absl::InlinedVector<SeenEntry, 1>> entries_by_index_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_LOG_LOG_ORACLE_H_
