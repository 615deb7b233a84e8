// Committed entries survive every election that the rules allow (Leader
// Completeness, Ongaro and Ousterhout 2014, section 5.4.3).
//
// The oracle checks this before such an election happens. Whenever an entry
// commits, a replica restarts or a leader is elected, it examines each possible
// candidate that lacks a committed entry: would a majority of its voters, with
// their current logs, vote for it? This finds entries that commit too early,
// logs that were truncated too far, and configurations that do not overlap.
//
// It also looks at pairs of possible candidates that know different voters:
// could both win the same term, although each voter votes once? If so, a
// membership change began before the previous one was committed (Ongaro's
// correction of single-server changes, raft-dev, 10 July 2015).
//
// Replicas that are down count neither as candidates nor as voters, because
// their state after the restart is not known. A vote does not count if it is
// given only because a corrupted disk has silently lost entries
// (silent_losses.h).
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_ELECTION_COMMIT_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_ELECTION_COMMIT_ORACLE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "sim/systems/kv/oracle/election/silent_losses.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

class CommitOracle final : public Oracle {
 public:
  // `nodes`: the voting group. `losses` must get each event before this oracle.
  CommitOracle(std::vector<NodeId> nodes, const ReplicaProbe* probe,
               const SilentLosses* losses, FindingLog* log)
      : nodes_(std::move(nodes)),
        voter_states_(nodes_.size()),
        probe_(probe),
        silent_losses_(losses),
        findings_(log) {}

  void OnServing(const replica::ReplicaView&) override { needs_check_ = true; }
  void OnRoleChanged(const replica::RoleChanged&) override {
    needs_check_ = true;
  }
  void OnUnsyncedLoss() override { TurnOff(Waiver::kUnsyncedLoss); }
  // The group has lost the committed entries for good. A later restore may
  // bring them back to a replica, but no candidate needs them any more.
  void OnEntriesLost(Term term) override {
    committed_ = {};
    min_checked_term_ = term;
  }
  void AfterEvent(NodeId node, const replication::Status* status);

 private:
  void TurnOff(Waiver why) {
    enabled_ = false;
    findings_->TurnOff({Rule::kCommit, Rule::kQuorum}, why);
  }

  struct VoterState {
    const replication::Status* status = nullptr;  // null: down, or booting
    replication::ElectionView election;
  };

  bool CommitWasLost(NodeId node, const replication::Status& status) const;
  bool SilentLossReachedCommit() const;
  void Check();
  void CheckCompetingCandidates();
  bool AgreeOnVoters() const;
  // Bit masks of the nodes that vote for each of two candidates.
  // FindVotesElectingBoth returns nullopt if no split of the votes elects both.
  struct VoteSplit {
    std::uint64_t first_voters = 0;
    std::uint64_t second_voters = 0;
  };
  std::optional<VoteSplit> FindVotesElectingBoth(std::size_t one,
                                                 std::size_t other) const;
  using VoterPredicate = absl::FunctionRef<bool(std::size_t voter)>;
  // `voter` and `candidate` are indexes into nodes_ and voter_states_.
  bool VotesFor(std::size_t voter, std::size_t candidate) const;
  // Whether the voter's corrupted disk silently lost the committed entry, and
  // the voter has not received it again.
  bool LostCommittedEntry(std::size_t voter) const;
  // Bit i is set if nodes_[i] would vote for nodes_[candidate].
  std::uint64_t VotersFor(std::size_t candidate) const;
  // Whether `votes` contain a majority of each voter set in `status`.
  bool IsMajority(const replication::Status& status,
                  VoterPredicate votes) const;
  std::string VoterNames(VoterPredicate votes) const;

  bool enabled_ = true;
  const std::vector<NodeId> nodes_;  // ascending
  // Parallel to nodes_; valid while Check runs.
  std::vector<VoterState> voter_states_;
  const ReplicaProbe* const probe_;
  const SilentLosses* const silent_losses_;
  FindingLog* const findings_;
  LogPosition committed_;  // the greatest commit position of any replica
  NodeId committed_by_;
  Term min_checked_term_;     // commits of entries of earlier terms are ignored
  bool needs_check_ = false;  // a role or replica changed in the current event
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_ELECTION_COMMIT_ORACLE_H_
