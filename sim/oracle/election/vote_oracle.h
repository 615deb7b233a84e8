// Checks that a new leader was elected by votes that are on disk.
//
//   election  a majority of each voter set of a new leader has stored the term
//             and its vote for that leader, so it cannot vote again in the term
//   election  no node votes for two candidates in one term
//
// Such a bug leads to two leaders in one term only if a node crashes at the
// wrong moment. This oracle needs no crash: in every election it finds a vote
// that was counted too early or not stored durably.
#ifndef WR_SIM_ORACLE_ELECTION_VOTE_ORACLE_H_
#define WR_SIM_ORACLE_ELECTION_VOTE_ORACLE_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "sim/oracle/oracle.h"

namespace wringer::sim {

class VoteOracle final : public Oracle, public StatusWatcher {
 public:
  struct Ballot {
    // The version of the hard state that holds the node's current term and
    // vote.
    MetaVersion hard_state;
    MetaVersion durable;
  };
  // REQUIRES: the node has a status.
  using LookAtBallot = std::function<Ballot(NodeId)>;

  VoteOracle(const OraclePromises& promises, LookAtBallot ballot_of,
             FindingLog* log)
      : holds_(promises.synced), ballot_of_(std::move(ballot_of)), log_(log) {}

  void OnRole(const replica::RoleChanged& role) override;
  void OnDeath(const DeathNotice& death) override;
  void OnDiskDamaged(NodeId node) override { Release(node); }
  void AfterEvent(NodeId node, const replication::Status* status) override {
    if (!holds_ || (status != nullptr && NothingNew(node, *status))) return;
    Check(node, status);
  }

  std::uint64_t elections_checked() const { return checked_; }

 private:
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
    std::vector<Vote> votes;  // its most recent votes
    bool writing = false;     // one of the votes is not durable yet
  };

  Voter& Of(NodeId node) {
    if (node.value() >= voters_.size()) voters_.resize(node.value() + 1);
    return voters_[node.value()];
  }
  // Fast path: most events change neither a vote nor a leader.
  bool NothingNew(NodeId node, const replication::Status& status) const {
    if (elected_.has_value() || node.value() >= voters_.size()) return false;
    const Voter& voter = voters_[node.value()];
    return !voter.writing && voter.term == status.term &&
           voter.candidate == status.voted_for;
  }
  void Check(NodeId node, const replication::Status* status);
  void Note(NodeId node, const replication::Status& status);
  // The node may have lost its votes, so it may vote again. The votes it gave
  // still count for their candidates.
  void Release(NodeId node);
  static void NoteDurable(MetaVersion durable, Voter* voter);
  void CheckElected(NodeId leader, const replication::Status& status);
  bool VotedFor(NodeId voter, Term term, NodeId candidate);

  const bool holds_;
  const LookAtBallot ballot_of_;
  FindingLog* const log_;
  std::vector<Voter> voters_;      // by node number
  std::optional<NodeId> elected_;  // elected in the current event
  std::uint64_t checked_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_ORACLE_ELECTION_VOTE_ORACLE_H_
