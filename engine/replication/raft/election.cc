// Elections, and the checks that a leader still reaches a quorum and executes
// entries. PreVote is a trial election that does not raise the term. The
// numbered rules and the cited texts are listed in raft.h.
#include <algorithm>

#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/replication/raft/raft.h"

namespace wringer::replication::raft {
namespace {

// A leader that executes or stores nothing for this many election timeouts (3 s
// by default) assumes that its disk hangs, and steps down. The limit is high
// because a healthy disk may need seconds for a sync or a compaction. If the
// disk was only slow, the needless election costs about one more timeout.
constexpr int kMaxStallChecks = 10;

}  // namespace

bool Raft::Electable() const {
  if (is_stopped() || truncate_after_) return false;
  if (options_.self == witness_ && !WR_MUTANT(kRaftWitnessLeads)) return false;
  if (loss_.happened() && !VotesAsOldCopy()) return false;
  if (snapshot_download_.installing()) return false;
  return MayBeNeededAsCandidate();
}

// True for voters. Also true for a node that an uncommitted change removes:
// the other nodes may not have that change, and may still need this node's
// vote (dissertation, section 4.2.2).
bool Raft::MayBeNeededAsCandidate() const {
  return voters().Includes(options_.self) ||
         membership_log_.At(commit_index_).voters.Includes(options_.self);
}

ElectionView Raft::election() const {
  ElectionView view{.log = &log_,
                    .may_lead = Electable() && !loss_.happened(),
                    .min_log_for_vote = {},
                    .hard_state_version = vote_version_};
  if (!is_stopped() && MayVote()) view.min_log_for_vote = MinLogForVote();
  return view;
}

bool Raft::HeardLeaderRecently() const {
  if (!raft_options_.check_quorum && !raft_options_.lease_reads) return false;
  if (leads()) return true;
  // A leader may hold a lease that this node granted before its restart.
  const bool just_booted =
      raft_options_.lease_reads &&
      now_.monotonic - started_at_ < raft_options_.election.low &&
      !options_.bootstrap;
  if (just_booted && !WR_PLANTED(kRaftVotesAfterBoot)) return true;
  return heard_leader_at_ >= 0 &&
         now_.monotonic - heard_leader_at_ < raft_options_.election.low;
}

void Raft::ArmElection(Ready& ready) {
  ArmTimer(kElection,
           election_stream_.Between(raft_options_.election.low,
                                    raft_options_.election.high),
           ready);
}

void Raft::OnElectionTimeout(Ready& ready) {
  ArmElection(ready);
  // A node that cannot campaign forgets the silent leader, so that it stops
  // reporting that leader. Exception: while the node installs a snapshot, it
  // needs the leader to report the result to.
  if (!Electable() && !snapshot_download_.installing())
    status_.leader = kNoNode;
  if (!Electable() || DiskHangs()) return;
  // Start no election until the last vote is durable. Each new term needs
  // another sync, so if syncs take longer than the timeout, no vote would ever
  // be durable in time.
  if (durable_meta_version_ < vote_version_) return;
  // A node that is being removed, or whose disk is an old copy, always uses
  // PreVote, so that it does not disturb the group.
  const bool pre = raft_options_.pre_vote || loss_.happened() ||
                   !voters().Includes(options_.self);
  Campaign(pre, /*transfer=*/false, ready);
}

void Raft::Campaign(bool pre, bool transfer, Ready& ready) {
  status_.role = Role::kCandidate;
  status_.leader = kNoNode;
  pre_campaign_ = pre;
  votes_.clear();
  old_copy_votes_.clear();
  vote_replies_ = 0;
  if (!pre) {
    term_ = term_.next();
    voted_for_ = options_.self;
    PersistMeta(ready);
    ForgetLeader(ready);
  }
  // A vote request need not wait for the disk. Only the responses and the
  // node's own vote must be durable first.
  const Term term = pre ? term_.next() : term_;
  const VoteRequest request{pre, transfer, log_.last()};
  for (NodeId node : membership_log_.current().All()) {
    if (node == options_.self || !voters().Includes(node)) continue;
    Send(node, {term, request}, {}, ready);
  }
  CountVotes(ready);
}

void Raft::CountVotes(Ready& ready) {
  WR_CHECK(status_.role == Role::kCandidate);
  std::set<NodeId> votes = votes_;
  // Rule 1: the node's own vote counts once it is durable.
  if (pre_campaign_ || durable_meta_version_ >= vote_version_) {
    // Rule 6: if its log lacks promised entries, the node does not count its
    // own vote. It needs a majority without itself: only those votes prove that
    // it has all committed entries.
    const bool complete = log_.last() >= promised_log_end_;
    if (!loss_.happened() && complete) votes.insert(options_.self);
    if (loss_.happened() && complete)
      old_copy_votes_[options_.self] = loss_.Encode();
  }
  const bool majority = HasQuorum(voters(), votes);
  bool won = majority || AllVoted(votes);
  if (WR_MUTANT(kRaftCountsVoteReplies)) {
    won = vote_replies_ + 1 >= Majority(voters().incoming.size());
  }
  if (!won) return;
  if (pre_campaign_) {
    return Campaign(/*pre=*/false, /*transfer=*/false, ready);
  }
  if (!majority) votes_to_restore_ = old_copy_votes_;
  BecomeLeader(ready);
}

// Rule 9: whether every voter has voted for this node. This includes "marked"
// votes, from voters whose disk was replaced by an old copy.
bool Raft::AllVoted(const std::set<NodeId>& votes) const {
  // A node with an old copy of its disk does not know the voters that joined
  // later. Such voters have greater ids. So if the operator's list of members
  // has a greater id than all known voters, that node's vote may be missing.
  if (options_.members_are_current && !old_copy_votes_.empty() &&
      !voters().Includes(options_.members.back()) &&
      options_.members.back() > voters().incoming.back()) {
    return false;
  }
  for (const auto* half : {&voters().incoming, &voters().outgoing}) {
    for (const NodeId node : *half) {
      if (!votes.contains(node) && !old_copy_votes_.contains(node))
        return false;
    }
  }
  return true;
}

void Raft::OnRestoreVote(NodeId from, const RestoreVote& restore,
                         Ready& ready) {
  if (!loss_.happened() || restore.encoded_loss != loss_.Encode()) return;
  if (leads() || from != status_.leader) return;
  loss_ = {};
  PersistMeta(ready);
  SendAppendReply(from, std::min(durable_index_, match_index_), MetaPromise(),
                  ready);
}

bool Raft::IsVoteRestored(NodeId node, const Progress& progress) const {
  const auto found = votes_to_restore_.find(node);
  return found != votes_to_restore_.end() && found->second == progress.loss_id;
}

void Raft::OnVoteRequest(NodeId from, Term term, const VoteRequest& request,
                         Ready& ready) {
  // The last terms of the logs are compared before their lengths: a long log
  // may end in entries that never committed (section 5.4.1).
  const bool blind =
      options_.self == witness_ && WR_MUTANT(kRaftWitnessVotesBlindly);
  const bool log_ok = WR_MUTANT(kRaftVotesByLength)
                          ? request.last_log.index >= MinLogForVote().index
                          : blind || request.last_log >= MinLogForVote();
  const bool may_vote = MayVote() || VotesAsOldCopy();
  if (request.is_pre_vote) {
    const bool granted =
        log_ok && may_vote && term > term_ && !HeardLeaderRecently();
    // A granted vote carries the term asked for, a refusal the term of this
    // node.
    Send(from,
         {granted ? term : term_,
          VoteReply{true, granted, granted ? loss_.Encode() : 0}},
         MetaPromise(), ready);
    return;
  }
  const bool free = voted_for_ == kNoNode || voted_for_ == from;
  // Check the lease here too: this node may have learned the new term from
  // another message while a lease that it granted is still valid.
  const bool leased = raft_options_.lease_reads && !request.is_transfer &&
                      HeardLeaderRecently();
  const bool granted = log_ok && may_vote && free && !leads() && !leased;
  if (granted) {
    if (status_.role == Role::kCandidate) {
      BecomeFollower(term_, kNoNode, ready);  // ends its own pre-vote campaign
    }
    voted_for_ = from;
    PersistMeta(ready);
    ArmElection(ready);
  }
  const Promise promise =
      WR_MUTANT(kRaftVoteNotPersisted) ? Promise{} : MetaPromise();
  Send(from, {term_, VoteReply{false, granted, granted ? loss_.Encode() : 0}},
       promise, ready);
}

void Raft::OnVoteReply(NodeId from, Term term, const VoteReply& reply,
                       Ready& ready) {
  const bool fits = reply.is_pre_vote == pre_campaign_ ||
                    (reply.is_pre_vote && WR_PLANTED(kRaftCountsPreVotes));
  if (status_.role != Role::kCandidate || !fits) return;
  if (!reply.granted) return;
  // Ignore votes for an earlier campaign.
  if (term != (pre_campaign_ ? term_.next() : term_)) return;
  ++vote_replies_;
  if (reply.encoded_loss == 0) {
    votes_.insert(from);
  } else {
    old_copy_votes_[from] = reply.encoded_loss;
  }
  CountVotes(ready);
}

// Rule 9: true if this leader can never commit again, but an election in which
// all voters take part can succeed.
bool Raft::BlockedByOldCopies() const {
  std::set<NodeId> counted = {options_.self};
  for (const auto& [node, progress] : progress_) {
    if (!progress.lost_data || IsVoteRestored(node, progress)) {
      counted.insert(node);
    } else if (voters().Includes(node) &&
               !DataLoss::Decode(progress.loss_id).is_old_copy()) {
      return false;
    }
  }
  return !HasQuorum(voters(), counted);
}

void Raft::CheckQuorum(Ready& ready) {
  ArmTimer(kElection, raft_options_.election.high, ready);
  if (BlockedByOldCopies()) return BecomeFollower(term_, kNoNode, ready);
  if (!raft_options_.check_quorum) return;
  std::set<NodeId> recently_active = {options_.self};
  for (auto& [node, progress] : progress_) {
    if (progress.recently_active) recently_active.insert(node);
    progress.recently_active = false;
  }
  if (HasQuorum(voters(), recently_active)) return;
  WR_MARK(kRaftCheckQuorumStepsDown);
  BecomeFollower(term_, kNoNode, ready);
}

bool Raft::DiskHangs() const {
  return (commit_index_ > applied_index_ &&
          apply_stall_checks_ >= kMaxStallChecks) ||
         (log_.last().index > durable_index_ &&
          sync_stall_checks_ >= kMaxStallChecks);
}

// If disk operations never return, a leader cannot execute entries, so it
// answers no write. But it still sends heartbeats, so the followers elect no
// new leader. Therefore it steps down, and is no candidate until the disk works
// again. It also steps down if its log does not become durable, because a
// witness helps to commit only entries that the leader has stored.
void Raft::CheckApplyProgress(Ready& ready) {
  apply_stall_checks_ =
      commit_index_ > applied_index_ ? apply_stall_checks_ + 1 : 0;
  sync_stall_checks_ =
      log_.last().index > durable_index_ ? sync_stall_checks_ + 1 : 0;
  if (!DiskHangs()) return;
  WR_MARK(kRaftExecutionHangs);
  BecomeFollower(term_, kNoNode, ready);
}

}  // namespace wringer::replication::raft
