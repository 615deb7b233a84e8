// Checks that a new leader was elected by votes that are on disk.
//
//   election  a majority of the voters has stored the term and a vote for the
//             new leader, so these nodes cannot vote again in that term. In a
//             joint configuration, this holds for the old and the new voters
//   election  no node votes for two candidates in one term
//
// Breaking these rules leads to two leaders in one term only if a node crashes
// at the wrong moment. This oracle needs no crash: in every election it finds a
// vote that was counted too early or not stored durably.
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_ELECTION_VOTE_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_ELECTION_VOTE_ORACLE_H_

#include <optional>
#include <vector>

#include "sim/systems/kv/oracle/by_node.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class VoteOracle final : public Oracle {
 public:
  VoteOracle(const ReplicaProbe* probe, FindingLog* log)
      : probe_(probe), findings_(log) {}

  void OnRoleChanged(const replica::RoleChanged& role) override;
  void OnDeath(const NodeCrashEvent& death) override;
  void OnDiskCorrupted(NodeId node) override { ReleaseVotes(node); }
  void OnUnsyncedLoss() override { TurnOff(Waiver::kUnsyncedLoss); }
  void AfterEvent(NodeId node, const replication::Status* status) {
    if (!enabled_ || (status != nullptr && IsUnchanged(node, *status))) return;
    Check(node, status);
  }

 private:
  void TurnOff(Waiver why) {
    enabled_ = false;
    findings_->TurnOff({Rule::kElection}, why);
  }

  struct Vote {
    Term term;
    NodeId candidate;
    MetaVersion version;
    bool durable = false;
    bool binding = true;  // false once a disk fault may have erased it
  };
  struct Voter {
    Term term;  // of the newest vote seen
    NodeId candidate;
    std::vector<Vote> votes;         // its most recent votes
    bool has_unsynced_vote = false;  // one of the votes is not durable yet
  };

  // Fast path: most events change neither a vote nor a leader.
  bool IsUnchanged(NodeId node, const replication::Status& status) const {
    const Voter* const voter = voters_.Find(node);
    if (new_leader_.has_value() || voter == nullptr) return false;
    return !voter->has_unsynced_vote && voter->term == status.term &&
           voter->candidate == status.voted_for;
  }
  void Check(NodeId node, const replication::Status* status);
  void RecordVote(NodeId node, const replication::Status& status);
  // The node may have lost its votes, so it may vote again. The votes it gave
  // still count for their candidates.
  void ReleaseVotes(NodeId node);
  static void NoteDurable(MetaVersion durable, Voter* voter);
  void CheckElected(NodeId leader, const replication::Status& status);
  bool VotedFor(NodeId voter, Term term, NodeId candidate);

  bool enabled_ = true;
  const ReplicaProbe* const probe_;
  FindingLog* const findings_;
  ByNode<Voter> voters_;
  std::optional<NodeId> new_leader_;  // elected in the current event
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_ELECTION_VOTE_ORACLE_H_
