// Checks that a replica uses the voters of the last membership entry in its own
// log. A change takes effect as soon as it is appended, and is undone when its
// entry is truncated (Ongaro, Consensus: Bridging Theory and Practice, 2014,
// section 4.1).
//
//   voters     after each event, the voters that a replica counts for
//              elections and commits match its log
//   change     a leader appends a membership only after it has committed an
//              entry of its own term, and the previous membership (Ongaro's
//              correction of single-server changes, raft-dev, 10 July 2015)
//   departure  a node deletes its replica only after the group has committed
//              a membership without that node
//
// The oracle records the membership entries that any replica appended, and
// searches the replica's log for the last of them. In the part of the log that
// a snapshot has replaced, only executed entries count.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_ELECTION_MEMBERSHIP_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_ELECTION_MEMBERSHIP_ORACLE_H_

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "sim/systems/kv/oracle/by_node.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class MembershipOracle final : public Oracle {
 public:
  // `nodes`: the initial voters, ascending.
  MembershipOracle(std::vector<NodeId> nodes, const ReplicaProbe* probe,
                   FindingLog* log)
      : initial_voters_{std::move(nodes), {}, true},
        probe_(probe),
        findings_(log) {}

  void OnAppended(const replica::EntriesAppended& appended) override;
  void OnApplied(const replica::EntryApplied& applied) override;
  void OnDeleted(const replica::ReplicaDeleted& deleted) override;
  void OnUnsyncedLoss() override { TurnOff(Waiver::kUnsyncedLoss); }
  // After a loss of entries, the oracle cannot tell which snapshots contain a
  // membership change. So it stops checking if there has been such a change.
  void OnEntriesLost(Term) override {
    if (!changes_.empty()) TurnOff(Waiver::kSilentLoss);
  }
  void OnTermReused(Term) override { TurnOff(Waiver::kSilentLoss); }
  void AfterEvent(NodeId node, const replication::Status* status);

 private:
  void TurnOff(Waiver why) {
    enabled_ = false;
    findings_->TurnOff({Rule::kChange, Rule::kDeparture, Rule::kVoters}, why);
  }

  struct Voters {
    std::vector<NodeId> current;
    std::vector<NodeId> next;  // empty unless in a joint configuration
    bool executed = false;
  };
  // The state of a replica at its last check.
  struct CheckedState {
    LogPosition last;
    std::uint64_t voters_version = 0;
  };

  const Voters& VotersInLog(const replication::LogView& log) const;
  void CheckChange(NodeId node, const replication::Status& status);
  // False if a membership without `node` may have been committed.
  bool IsCommittedMember(NodeId node) const;

  bool enabled_ = true;
  const Voters initial_voters_;
  const ReplicaProbe* const probe_;
  FindingLog* const findings_;
  std::map<std::pair<LogIndex, Term>, Voters> changes_;
  ByNode<CheckedState> last_checked_;
  std::set<NodeId> deleted_replicas_;  // nodes that deleted a replica
  LogIndex committed_;  // the greatest commit index of any replica
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_ELECTION_MEMBERSHIP_ORACLE_H_
