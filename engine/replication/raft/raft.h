// Raft: an elected leader orders all writes, a majority makes them durable
// (Ongaro, Ousterhout 2014; "dissertation" below is Ongaro 2014).
//
// Rules that go beyond Figure 2 of the paper, or make it more precise:
//  1. Votes, terms and acknowledgements of entries are promises: they are sent
//     only after they are durable. Only a vote request does not wait. The
//     candidate's vote for itself and the leader's own entries count only when
//     they are durable.
//  2. Only entries of the current term commit by counting copies (section
//     5.4.2).
//  3. A linearizable read is answered only after an entry of the current term
//     has committed. It also needs a "round": heartbeats that were sent after
//     the read arrived and that a quorum has answered (section 8). Or it needs
//     a lease, which counts from the start of an answered round.
//  4. PreVote and CheckQuorum (dissertation, 9.6 and 6.2): a node that was cut
//     off does not disturb the group when it returns, and a leader that is cut
//     off stops leading.
//     A leader also steps down if its disk hangs: it cannot execute entries.
//  5. A membership change is in force when appended. No change begins before
//     an entry of the leader's own term has committed. A change of more than
//     one voter uses a joint configuration, or is refused without the option
//     `joint_membership` (dissertation, 4.1 to 4.3).
//  6. A corrupt entry may have been acknowledged. The node stores how far it
//     had acknowledged (`promised_log_end_`), and votes only for logs that
//     reach at least as far (FAST'18 protocol-aware recovery). Until its log is
//     repaired, its vote for itself does not count: it needs a majority of the
//     other voters.
//  7. A node that has lost its disk does not vote. It draws a random number
//     that identifies this loss, and asks to be demoted to a learner. Once that
//     is committed, it follows the log like any learner, and becomes a voter
//     again when it has caught up.
//  8. A change that replaces voters never reduces fault tolerance. Old voters
//     leave one by one. Each leaves when a new member has caught up and gets a
//     vote (with `joint_membership`, both happen in one change). Until then
//     even an unreachable voter stays: it may return with data that another
//     voter has lost meanwhile.
//  9. A node whose disk is an old copy also asks to be demoted, as in rule 7.
//     But if most of the voters have old copies, no majority can demote them.
//     So such a voter still votes, but reports its loss with the vote. These
//     votes count only if all voters elect the same candidate: then no disk has
//     a newer log. The new leader sends these voters a `RestoreVote` message,
//     and they vote normally again. A leader that cannot commit because too
//     many voters have old copies steps down, so that this election can begin.
// 10. A witness votes and keeps the terms of the log, not its contents (Paris:
//     Voting with Witnesses, ICDCS 1986). It never leads. If it had an entry
//     that no other voter has, it would refuse every candidate (tikv/rfcs#31).
//     So it gets an entry only when the entry is durable on the leader and on
//     each other voter that keeps up. A voter does not keep up if it still
//     lacks an entry after an election timeout. Then the leader's disk may be
//     the only one with the data.
// 11. A "thrifty" leader sends each entry at once only to the voters that it
//     needs for a quorum (Moraru et al., SOSP 2013, section 6.2). The other
//     voters are "spare": they get all new entries at the end of a short
//     period. For the next period the leader picks the voters with the longest
//     logs, so a spare voter replaces a voter that has become slow.
#ifndef WR_ENGINE_REPLICATION_RAFT_RAFT_H_
#define WR_ENGINE_REPLICATION_RAFT_RAFT_H_

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/containers/flat_queue.h"
#include "engine/base/random.h"
#include "engine/base/types.h"
#include "engine/replication/log_view.h"
#include "engine/replication/options.h"
#include "engine/replication/raft/data_loss.h"
#include "engine/replication/raft/membership.h"
#include "engine/replication/raft/messages.h"
#include "engine/replication/raft/progress.h"
#include "engine/replication/replicator.h"
#include "engine/replication/snapshot_intake.h"

namespace wringer::replication::raft {

Capabilities RaftCapabilities(const ReplicationOptions& options);

class Raft : public Replicator {
 public:
  explicit Raft(const ReplicationOptions& options);

  void Step(const Input& input, Ready& ready) override;
  const Status& status() const override { return status_; }
  const Capabilities& capabilities() const override { return capabilities_; }
  ElectionView election() const override;
  std::optional<replication::Send> UrgentHeartbeat(NodeId to) const override;
  bool SendsSnapshotTo(NodeId peer) const override {
    const auto progress = progress_.find(peer);
    return progress != progress_.end() && progress->second.snapshotting;
  }
  void ListDegradedModes(DegradedModes* modes) const override;

  // For tests and oracles.
  const LogView& log() const { return log_; }
  const Membership& membership() const { return membership_log_.current(); }
  const std::map<NodeId, Progress>& progress() const { return progress_; }

 private:
  struct PendingWrite {
    Ticket ticket;
    LogPosition position;
    wire::WriteLevel requested_level;
    Nanos since = 0;  // monotonic time of submission
  };
  // A read that waits for a round. It comes from a client, or from a follower
  // that serves a read.
  struct PendingRead {
    Ticket ticket;  // 0: asked by `follower`
    NodeId follower;
    std::uint64_t request_id = 0;  // id of the follower's request
    std::uint64_t read_round = 0;
    LogIndex read_index;  // the commit index when the read arrived
  };
  // At a follower: a read that waits for the response to its ReadIndexRequest.
  struct ReadIndexWait {
    std::uint64_t id = 0;
    Nanos asked_at = 0;
    Ticket ticket;
    wire::ReadLevel level;
  };
  enum TimerId : std::uint8_t { kElection, kHeartbeat, kTransfer, kThrifty };

  // raft.cc: dispatches inputs; start, terms and roles.
  void OnStart(const Start& start, Ready& ready);
  void OnReceive(const Receive& receive, Ready& ready);
  void OnTimer(const Timer& timer, Ready& ready);
  void OnDurable(const Durable& durable, Ready& ready);
  void OnCheckpointed(const Checkpointed& checkpointed, Ready& ready);
  // Compares the message's term with ours and adopts a newer one, unless that
  // term is only planned (pre-vote). False if the message must be ignored.
  bool CheckMessageTerm(NodeId from, const Message& message, Ready& ready);
  void ReplyToStaleTerm(NodeId from, const Message& message, Ready& ready);
  void BecomeFollower(Term term, NodeId leader, Ready& ready);
  void ForgetLeader(Ready& ready);
  void BecomeLeader(Ready& ready);
  void PersistMeta(Ready& ready);
  void RecoverMeta(const Start& start);
  void RecoverOldCopy(std::uint64_t entropy);
  // Restores the membership at the log's base and the changes in the log.
  // Returns false if the membership in the meta cell was out of date.
  bool RecoverMembers(const Start& start);
  void RecoverCorruptLog(const Start& start, Ready& ready);
  void RecoverLostState(const Start& start);
  LogPosition LastIntactPosition(const Start& start) const;

  // election.cc.
  void OnElectionTimeout(Ready& ready);
  void Campaign(bool pre, bool transfer, Ready& ready);
  void CountVotes(Ready& ready);
  void OnVoteRequest(NodeId from, Term term, const VoteRequest& request,
                     Ready& ready);
  void OnVoteReply(NodeId from, Term term, const VoteReply& reply,
                   Ready& ready);
  bool Electable() const;
  bool MayVote() const { return !loss_.happened() && !truncate_after_; }
  bool VotesAsOldCopy() const {
    return loss_.is_old_copy() && !truncate_after_;
  }
  bool AllVoted(const std::set<NodeId>& votes) const;
  void OnRestoreVote(NodeId from, const RestoreVote& restore, Ready& ready);
  bool IsVoteRestored(NodeId node, const Progress& progress) const;
  bool BlockedByOldCopies() const;
  bool MayBeNeededAsCandidate() const;
  // A candidate's log must reach at least this far to get this node's vote.
  LogPosition MinLogForVote() const {
    return std::max(log_.last(), promised_log_end_);
  }
  bool HeardLeaderRecently() const;
  void ArmElection(Ready& ready);
  void CheckQuorum(Ready& ready);
  void CheckApplyProgress(Ready& ready);
  bool DiskHangs() const;
  void SetApplied(LogIndex applied) {
    applied_index_ = applied;
    apply_stall_checks_ = 0;
  }

  // append.cc: the leader's side of replication.
  void OnSubmit(const Submit& submit, Ready& ready);
  void AppendEntry(EntryKind kind, SharedBytes payload, Ready& ready);
  void BroadcastAppend(Ready& ready);
  void ReplicateTo(NodeId to, Progress& progress, bool probe, Ready& ready);
  void SendEntries(NodeId to, LogIndex before, LogIndex upto, Ready& ready);
  void OnFetched(const EntriesFetched& fetched, Ready& ready);
  void OnHeartbeat(Ready& ready);
  void OnAppendReply(NodeId from, const AppendReply& reply, Ready& ready);
  static void RecordReply(const AppendReply& reply, Progress* sender);
  void AdvanceCommit(Ready& ready);
  // The index up to which a quorum of voters holds the log.
  LogIndex QuorumMatchIndex() const;
  void SetCommit(LogIndex commit, Ready& ready);
  void ReplyToCommittedWrites(Ready& ready);
  bool DeliveredLevel(const PendingWrite& write, wire::WriteLevel* out) const;
  LogIndex MatchIndexOf(NodeId node) const;
  bool CommittedInTerm() const;

  // witness.cc: rule 10.
  // Entries up to here may go to the witness.
  LogIndex WitnessSendLimit() const;
  // True if the voters that keep up form no quorum without the witness, or if
  // the witness is not a voter and must catch up.
  bool NeedsWitness() const;
  void ShipToWitness(Ready& ready);
  void ResetDurableHistory();
  void SampleDurableIndex();
  // True if the member has all entries that were durable here an election
  // timeout ago.
  bool IsKeepingUp(const Progress& progress) const {
    return durable_history_.empty() ||
           progress.match >= durable_history_.front();
  }

  // thrifty.cc: rule 11.
  void BeginThriftyPeriod(Ready& ready);
  void EndThriftyPeriod(Ready& ready);

  // follower.cc.
  void OnAppend(NodeId from, const Append& append, Ready& ready);
  bool LogMatches(NodeId from, const Append& append, Ready& ready);
  // True if the leader's log lacks an entry that this node has executed.
  bool ConflictsWithApplied(const Append& append) const;
  void AcceptEntries(const Append& append, Ready& ready);
  void TruncateAfter(LogIndex after, Ready& ready);
  void AdvanceFollowerCommit(Ready& ready);
  void SendAppendReply(NodeId to, LogIndex match, Promise promise,
                       Ready& ready);

  // reads.cc.
  void SubmitRead(const Submit& submit, Ready& ready);
  void QueueRead(PendingRead read, Ready& ready);
  void StartReadRound(Ready& ready);
  std::uint64_t ConfirmedReadRound() const;
  void RenewLease(std::uint64_t responded);
  void ServeConfirmedReads(Ready& ready);
  bool HasValidLease() const;
  void OnReadDone(const ReadDone& done, Ready& ready);
  void RequestCommitIndex(LogIndex index, Ready& ready);
  void RequestReadIndex(Ticket ticket, wire::ReadLevel level, Ready& ready);
  void ExpireReadIndexWaits(Ready& ready);
  void OnReadIndexRequest(NodeId from, const ReadIndexRequest& request,
                          Ready& ready);
  void OnReadIndexReply(const ReadIndexReply& reply, Ready& ready);

  // snapshot.cc.
  void StartSnapshot(NodeId to, Ready& ready);
  void OnSnapshotPart(const SnapshotPart& part, Ready& ready);
  void OnSnapshotReply(NodeId from, const SnapshotReply& reply, Ready& ready);
  bool SkipSnapshotIfHeld(LogPosition at, Ready& ready);
  void OnSnapshotChunk(NodeId from, const SnapshotChunk& chunk, Ready& ready);
  // Tells `to` how many bytes of the snapshot at `at` are stored here.
  void SendSnapshotReply(NodeId to, LogPosition at, Ready& ready);
  void OnSnapshotStored(const SnapshotStored& stored, Ready& ready);
  void OnSnapshotInstalled(const SnapshotInstalled& installed, Ready& ready);

  // change.cc: membership and leadership transfer.
  void OnChangeMembers(const ChangeMembers& change, Ready& ready);
  // The reason why no membership change may begin now; empty if one may.
  Slice ChangeRefusalReason() const;
  bool HasResponded(NodeId node) const;
  // The membership that results from an operator's request.
  Membership RequestedMembership(const ChangeMembers& change) const;
  void ProposeMembership(Membership next, Ready& ready);
  void OnMembershipChanged(Ready& ready);
  void ClearLossOnceDemoted(Ready& ready);
  void OnMembershipCommitted(Ready& ready);
  void AdvanceMembership(Ready& ready);
  void OnTransfer(const TransferLeadership& transfer, Ready& ready);
  void ContinueTransfer(Ready& ready);

  // Helpers.
  void Send(NodeId to, const Message& message, Promise promise, Ready& ready);
  void Refuse(Ticket ticket, wire::Outcome outcome, Ready& ready) const;
  void FailPending(Ready& ready);
  void UpdateStatus();
  bool leads() const { return status_.role == Role::kLeader; }
  bool is_stopped() const { return log_failed_ || halted_; }
  const VoterSets& voters() const { return membership_log_.current().voters; }
  Promise MetaPromise() const { return {{}, required_meta_version_, {}}; }

  const ReplicationOptions options_;
  const RaftOptions& raft_options_;
  const NodeId witness_;  // 0: none
  const Capabilities capabilities_;
  Status status_;
  ClockReadings now_;  // time of the current input

  // State that is stored on disk, in the meta cell.
  Term term_;
  NodeId voted_for_;
  // Rule 6: acknowledged, but perhaps lost since.
  LogPosition promised_log_end_;
  DataLoss loss_;  // rules 7 and 9
  MetaVersion meta_version_;
  // Messages wait for this version. Later ones only record a shorter log.
  MetaVersion required_meta_version_;
  MetaVersion durable_meta_version_;
  // The last stored term and vote, and the first meta version that holds them.
  std::pair<Term, NodeId> stored_vote_;
  MetaVersion vote_version_;

  LogView log_;
  MembershipLog membership_log_;
  LogIndex durable_index_;
  LogIndex applied_index_;
  LogIndex commit_index_;
  // Local reads wait until the log is executed up to here, so that after a
  // restart they see all entries that the node knows to be committed.
  LogIndex committed_at_start_;
  bool log_failed_ = false;  // the log store failed
  bool halted_ = false;      // the log is corrupt, or contradicts the leader's
  // Index after which the corrupt log is truncated once `promised_log_end_` is
  // durable.
  std::optional<LogIndex> truncate_after_;
  MetaVersion truncate_version_;

  // Elections.
  RandomStream election_stream_;
  Nanos heard_leader_at_ = -1;  // monotonic time; -1: never since the boot
  Nanos started_at_ = 0;
  std::set<NodeId> votes_;  // votes granted in this election
  // Rule 9: the voters with an old disk copy that have voted in this election,
  // each with its encoded DataLoss.
  std::map<NodeId, std::uint64_t> old_copy_votes_;
  std::uint64_t vote_replies_ = 0;
  bool pre_campaign_ = false;

  // How many election timeouts this node, as leader, has had committed entries
  // to execute and has executed none.
  int apply_stall_checks_ = 0;
  // Like apply_stall_checks_, for entries that wait to become durable here.
  int sync_stall_checks_ = 0;

  // Leader.
  std::map<NodeId, Progress> progress_;
  Broadcast broadcast_;
  LogIndex term_start_index_;  // the no-op that opened this term
  // Rule 10: the value of `durable_index_` at each recent heartbeat, oldest
  // first. The oldest is about one election timeout old. Empty without a
  // witness.
  std::deque<LogIndex> durable_history_;
  // Rule 11: spare voters get entries up to here. Unset outside a period.
  std::optional<LogIndex> spare_send_limit_;
  // Rule 9: voters that get a `RestoreVote`.
  std::map<NodeId, std::uint64_t> votes_to_restore_;
  FlatQueue<PendingWrite> writes_;
  FlatQueue<PendingRead> reads_;
  std::uint64_t read_round_ = 0;
  // Send time of each round that still lacks a quorum of responses.
  std::map<std::uint64_t, Nanos> round_sent_at_;
  Nanos lease_until_ = 0;
  Ticket change_ticket_;
  NodeId transfer_to_;
  // The last term in which this leader asked another node to start an
  // election. That request may arrive at any time, and leases do not prevent
  // the election.
  Term transfer_term_;

  // Follower.
  // The log agrees with that of this term's leader up to here.
  LogIndex match_index_;
  LogIndex leader_commit_;
  // The highest index that RequestCommitIndex asked about.
  LogIndex requested_commit_;
  std::uint64_t last_seen_round_ = 0;
  std::deque<ReadIndexWait> read_index_waits_;
  std::uint64_t read_index_id_ = 0;
  // For reads at level `bounded`: the log up to `fresh_index_` has all entries
  // that were committed before the time `fresh_at_` (-1: unknown).
  Nanos fresh_at_ = -1;
  LogIndex fresh_index_;
  SnapshotDownload snapshot_download_;
  // Valid while snapshot_download_.installing().
  Membership snapshot_membership_;
  // The membership at the base of the log that RecoverLostState has given up,
  // and its index. That log returns if its state does.
  std::optional<std::pair<LogIndex, Membership>> kept_log_membership_;
};

}  // namespace wringer::replication::raft

#endif  // WR_ENGINE_REPLICATION_RAFT_RAFT_H_
