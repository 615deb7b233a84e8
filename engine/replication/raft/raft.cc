// The numbered rules in the comments are listed at the top of raft.h.
#include "engine/replication/raft/raft.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/coding.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"

namespace wringer::replication::raft {

using wire::OpKind;
using wire::Outcome;
using wire::ReadLevelKind;
using wire::WriteLevelKind;

Capabilities RaftCapabilities(const ReplicationOptions& options) {
  Capabilities c;
  c.operations = {OpKind::kGet,
                  OpKind::kPut,
                  OpKind::kDelete,
                  OpKind::kCas,
                  OpKind::kRegisterSession,
                  OpKind::kBatch,
                  OpKind::kRead,
                  OpKind::kTxn,
                  OpKind::kShard,
                  OpKind::kQuery,
                  OpKind::kMeasure};
  c.restores_state = options.members.size() > 1;
  c.window_messages = options.raft.max_inflight;
  c.message_bytes = options.raft.max_batch;
  c.write_levels = {WriteLevelKind::kOs};
  c.default_write_level = {WriteLevelKind::kOs, 0};
  if (options.durable_level == WriteLevelKind::kLocal) {
    c.write_levels = {WriteLevelKind::kLocal, WriteLevelKind::kCopies,
                      WriteLevelKind::kQuorum, WriteLevelKind::kAll};
    c.default_write_level = {WriteLevelKind::kQuorum, 0};
  }
  c.read_levels = {ReadLevelKind::kLocal, ReadLevelKind::kSession,
                   ReadLevelKind::kBounded, ReadLevelKind::kLeader,
                   ReadLevelKind::kStrong};
  if (options.raft.lease_reads) c.read_levels.push_back(ReadLevelKind::kLease);
  c.default_read_level = {ReadLevelKind::kStrong, 0};
  return c;
}

Raft::Raft(const ReplicationOptions& options)
    : options_(options),
      raft_options_(options_.raft),
      witness_(raft_options_.witness && options_.members.size() >= 3
                   ? options_.members.back()
                   : kNoNode),
      capabilities_(RaftCapabilities(options)),
      election_stream_(options.random_key, PurposeId("raft.election")) {}

void Raft::Step(const Input& input, Ready& ready) {
  now_ = input.now;
  broadcast_.BeginStep();
  struct Dispatch {
    Raft& self;
    Ready& ready;
    void operator()(const Start& in) const { self.OnStart(in, ready); }
    void operator()(const Submit& in) const { self.OnSubmit(in, ready); }
    void operator()(const Receive& in) const { self.OnReceive(in, ready); }
    void operator()(const Timer& in) const { self.OnTimer(in, ready); }
    void operator()(const Durable& in) const { self.OnDurable(in, ready); }
    void operator()(const LogFailed&) const {
      self.log_failed_ = true;
      self.BecomeFollower(self.term_, kNoNode, ready);
    }
    void operator()(const EntriesFetched& in) const {
      self.OnFetched(in, ready);
    }
    void operator()(const Applied& in) const {
      WR_CHECK(in.upto.index <= self.commit_index_);
      self.SetApplied(in.upto.index);
    }
    void operator()(const ReadDone& in) const { self.OnReadDone(in, ready); }
    void operator()(const SnapshotPart& in) const {
      self.OnSnapshotPart(in, ready);
    }
    void operator()(const SnapshotStored& in) const {
      self.OnSnapshotStored(in, ready);
    }
    void operator()(const SnapshotInstalled& in) const {
      self.OnSnapshotInstalled(in, ready);
    }
    void operator()(const Checkpointed& in) const {
      self.OnCheckpointed(in, ready);
    }
    void operator()(const ChangeMembers& in) const {
      self.OnChangeMembers(in, ready);
    }
    void operator()(const TransferLeadership& in) const {
      self.OnTransfer(in, ready);
    }
    // Raft does not use failure detectors, granted configurations or
    // leaderless stores.
    void operator()(const PeerChanged&) const {}
    void operator()(const ConfigChanged&) const {}
    void operator()(const MergeDone&) const {}
    void operator()(const StoreReadDone&) const {}
    void operator()(const StoreScanDone&) const {}
  };
  std::visit(Dispatch{*this, ready}, input.body);
  if (!read_index_waits_.empty()) ExpireReadIndexWaits(ready);
  UpdateStatus();
}

// ---- Boot -------------------------------------------------------------------

void Raft::OnStart(const Start& start, Ready& ready) {
  WR_CHECK(status_.role == Role::kStarting);
  started_at_ = now_.monotonic;
  read_index_id_ = WR_PLANTED(kRaftReadIdsRestart) ? 0 : FirstRequestId(start);
  log_.Reset(start.log);
  RecoverMeta(start);
  const bool members_kept = RecoverMembers(start);
  RecoverCorruptLog(start, ready);
  durable_index_ = log_.last().index;
  applied_index_ = start.applied.index;
  commit_index_ = std::max(applied_index_, log_.base().index);
  // Include the incarnation, so that the timeouts differ after a restart.
  election_stream_ =
      RandomStream(options_.random_key, PurposeId("raft.election"),
                   start.incarnation.value());
  if (!halted_) {
    status_.role = Role::kFollower;
    committed_at_start_ = std::min(start.committed, durable_index_);
    SetCommit(committed_at_start_, ready);
  }
  ArmElection(ready);
  ClearLossOnceDemoted(ready);
  const bool forgets = loss_.MatchesBootEntropy(start.entropy);
  if (start.meta.version == MetaVersion{0} || promised_log_end_ > log_.last() ||
      forgets || !members_kept) {
    PersistMeta(ready);
    truncate_version_ = meta_version_;
  }
}

void Raft::RecoverMeta(const Start& start) {
  required_meta_version_ = meta_version_ = start.meta.version;
  durable_meta_version_ = start.meta.version;
  Membership first;
  first.voters.incoming = options_.members;
  membership_log_.Reset(LogIndex{0}, first);
  const bool amnesia = start.log.promises_unknown && !options_.bootstrap &&
                       !WR_MUTANT(kRaftWipedNodeVotes);
  if (start.meta.bytes.empty()) {
    if (amnesia) {
      WR_MARK(kRaftForgot);
      loss_ = DataLoss::FromEntropy(DataLoss::Kind::kEmptyDisk, start.entropy);
    }
  } else {
    // The meta cell has a checksum, so invalid bytes here are a bug of this
    // code.
    Reader r(start.meta.bytes);
    term_ = r.ReadId<Term>();
    voted_for_ = r.ReadId<NodeId>();
    promised_log_end_.term = r.ReadId<Term>();
    promised_log_end_.index = r.ReadId<LogIndex>();
    loss_ = DataLoss::Decode(r.U64());
    for (std::size_t n = r.Count(3); n > 0; --n) {
      const LogIndex index = r.ReadId<LogIndex>();
      Membership membership;
      WR_CHECK(DecodeMembership(r.Bytes(), &membership).ok());
      if (index <= log_.base().index) membership_log_.Reset(index, membership);
    }
    WR_CHECK(r.done());
    if (amnesia) RecoverOldCopy(start.entropy);
  }
  stored_vote_ = {term_, voted_for_};
  vote_version_ = meta_version_;
}

// Rule 9: the disk is an old copy. Draws a new id even if the copy has one,
// because the group ignores an id that it has seen before. The copy of a disk
// that counted as empty still counts as empty.
void Raft::RecoverOldCopy(std::uint64_t entropy) {
  WR_MARK(kRaftForgot);
  loss_ = DataLoss::FromEntropy(
      loss_.happened() ? loss_.kind : DataLoss::Kind::kOldCopy, entropy);
}

bool Raft::RecoverMembers(const Start& start) {
  // If the stored state was ahead of the log, the log was restarted at the
  // state's position. Membership changes in between are then missing in the
  // log and in the meta cell, but the state contains them.
  Membership executed;
  const bool stale = log_.base().index == start.applied.index &&
                     DecodeMembership(start.config, &executed).ok() &&
                     executed != membership_log_.current();
  if (stale) {
    WR_MARK(kRaftMembersOfState);
    membership_log_.Reset(log_.base().index, std::move(executed));
  }
  for (const LogEntry& entry : start.log.entries) {
    Membership membership;
    if (entry.kind == EntryKind::kConfig &&
        DecodeMembership(entry.payload, &membership).ok()) {
      membership_log_.Append(entry.index, std::move(membership));
    }
  }
  return !stale;
}

// The last entry that this node may have acknowledged. If that entry is
// corrupt, its term is unknown; use `term_`, which is an upper bound.
LogPosition Raft::LastIntactPosition(const Start& start) const {
  LogPosition last = log_.last();
  const auto& corrupt = start.log.corrupt;
  if (!corrupt.empty() && corrupt.back() == last.index) {
    last.term = std::max(last.term, term_);
  }
  return last;
}

void Raft::RecoverCorruptLog(const Start& start, Ready& ready) {
  if (start.log.state_lost) return RecoverLostState(start);
  // A short log is expected if an earlier start has already recorded a loss.
  const bool recorded = loss_.happened() || promised_log_end_ > log_.last();
  const bool end_lost = start.log.end_lost ||
                        (!recorded && log_.last().index < start.known_durable);
  if (start.log.corrupt.empty() && !end_lost) return;
  WR_MARK(kRaftDamagedLog);
  if (raft_options_.on_corrupt_entry == CorruptEntryRule::kHalt) halted_ = true;
  const bool careless =
      raft_options_.on_corrupt_entry == CorruptEntryRule::kTruncate ||
      WR_MUTANT(kRaftTruncatesDamage);
  if (end_lost && !careless) {
    // Rule 7: as after a lost disk, it is not known how much was promised.
    WR_MARK(kRaftForgot);
    loss_ = DataLoss::FromEntropy(DataLoss::Kind::kEmptyDisk, start.entropy);
  }
  // If only the end of the log is lost, there is no entry to remove.
  if (start.log.corrupt.empty()) return;
  const LogIndex good = start.log.corrupt.front().prev();
  if (!careless) {
    // Rule 6: store how far the node had promised before the entries are
    // removed.
    promised_log_end_ = std::max(promised_log_end_, LastIntactPosition(start));
    truncate_after_ = good;
  } else {
    ready.truncate_after = good;
  }
  log_.TruncateAfter(good);
  membership_log_.TruncateAfter(good);
}

// The data of the storage engine is lost, so this node needs a replica
// snapshot. It drops its whole log, as rule 6 does with corrupt entries. It
// keeps its vote and `promised_log_end_`. The driver leaves the entries on disk
// until a leader replaces them.
void Raft::RecoverLostState(const Start& start) {
  kept_log_membership_ = *membership_log_.changes().begin();
  promised_log_end_ = std::max(promised_log_end_, LastIntactPosition(start));
  truncate_after_ = LogIndex{0};
  log_.Reset(RecoveredLog{});
  Membership first;
  first.voters.incoming = options_.members;
  membership_log_.Reset(LogIndex{0}, std::move(first));
}

void Raft::PersistMeta(Ready& ready) {
  std::string bytes;
  Writer w(&bytes);
  w.Id(term_);
  w.Id(voted_for_);
  w.Id(promised_log_end_.term);
  w.Id(promised_log_end_.index);
  w.U64(loss_.Encode());
  // Recovery needs only the membership at the base of the log. It finds later
  // ones in the log, or in the state (RecoverMembers). A list of all of them
  // would outgrow the meta cell.
  const auto& [since, at_base] = *membership_log_.changes().begin();
  std::map<LogIndex, const Membership*> bases = {{since, &at_base}};
  if (kept_log_membership_ && log_.base().index == LogIndex{0})
    bases[kept_log_membership_->first] = &kept_log_membership_->second;
  if (snapshot_download_.installing())
    bases[snapshot_download_.position().index] = &snapshot_membership_;
  w.Varint(bases.size());
  for (const auto& [index, membership] : bases) {
    w.Id(index);
    std::string encoded;
    EncodeMembership(*membership, &encoded);
    w.Bytes(encoded);
  }
  w.Flush();
  required_meta_version_ = ++meta_version_;
  const std::pair vote(term_, voted_for_);
  if (stored_vote_ != vote) vote_version_ = meta_version_;
  stored_vote_ = vote;
  ready.meta = Meta{meta_version_, std::move(bytes)};
}

// ---- Terms and roles --------------------------------------------------------

void Raft::OnReceive(const Receive& receive, Ready& ready) {
  Message message;
  if (is_stopped() || !Decode(receive.body, &message).ok()) return;
  if (receive.from == options_.self) return;
  if (!CheckMessageTerm(receive.from, message, ready)) return;
  struct Dispatch {
    Raft& self;
    NodeId from;
    Term term;
    Ready& ready;
    void operator()(const VoteRequest& m) const {
      self.OnVoteRequest(from, term, m, ready);
    }
    void operator()(const VoteReply& m) const {
      self.OnVoteReply(from, term, m, ready);
    }
    void operator()(const Append& m) const { self.OnAppend(from, m, ready); }
    void operator()(const AppendReply& m) const {
      if (self.leads()) self.OnAppendReply(from, m, ready);
    }
    void operator()(const SnapshotChunk& m) const {
      self.OnSnapshotChunk(from, m, ready);
    }
    void operator()(const SnapshotReply& m) const {
      if (self.leads()) self.OnSnapshotReply(from, m, ready);
    }
    void operator()(const TimeoutNow&) const {
      if (!self.leads() && !self.loss_.happened() && self.Electable()) {
        self.Campaign(/*pre=*/false, /*transfer=*/true, ready);
      }
    }
    void operator()(const ReadIndexRequest& m) const {
      self.OnReadIndexRequest(from, m, ready);
    }
    void operator()(const ReadIndexReply& m) const {
      self.OnReadIndexReply(m, ready);
    }
    void operator()(const RestoreVote& m) const {
      self.OnRestoreVote(from, m, ready);
    }
  };
  std::visit(Dispatch{*this, receive.from, message.term, ready}, message.body);
}

bool Raft::CheckMessageTerm(NodeId from, const Message& message, Ready& ready) {
  const auto* request = std::get_if<VoteRequest>(&message.body);
  const auto* reply = std::get_if<VoteReply>(&message.body);
  if (message.term < term_) {
    ReplyToStaleTerm(from, message, ready);
    return false;
  }
  if (message.term == term_) return true;
  // A pre-vote only asks whether the sender could win an election. It and its
  // granted answer name a term that may never begin, so keep our term.
  if (request != nullptr && request->is_pre_vote) return true;
  if (reply != nullptr && reply->is_pre_vote && reply->granted) return true;
  // A node that recently got a message from a leader ignores vote requests
  // (rule 4), unless the leader itself has asked for the election
  // (`is_transfer`). Leases depend on this, too.
  if (request != nullptr && !request->is_transfer && HeardLeaderRecently()) {
    return false;
  }
  const bool from_leader = std::holds_alternative<Append>(message.body) ||
                           std::holds_alternative<SnapshotChunk>(message.body);
  BecomeFollower(message.term, from_leader ? from : kNoNode, ready);
  return true;
}

void Raft::ReplyToStaleTerm(NodeId from, const Message& message, Ready& ready) {
  // Tell old leaders and candidates about the newer term.
  if (std::holds_alternative<Append>(message.body) ||
      std::holds_alternative<SnapshotChunk>(message.body)) {
    if (WR_PLANTED(kRaftIgnoresStaleLeader)) return;
    AppendReply reply;
    reply.hint = log_.last();
    Send(from, {term_, reply}, MetaPromise(), ready);
  } else if (const auto* request = std::get_if<VoteRequest>(&message.body)) {
    Send(from, {term_, VoteReply{request->is_pre_vote, false}}, MetaPromise(),
         ready);
  } else if (leads() && std::holds_alternative<AppendReply>(message.body)) {
    WR_MARK(kRaftLateAnswer);
  }
}

void Raft::BecomeFollower(Term term, NodeId leader, Ready& ready) {
  WR_CHECK(term >= term_);
  const bool led = leads();
  if (led) FailPending(ready);
  const bool new_term = term > term_;
  if (new_term || WR_MUTANT(kRaftForgetsVote)) {
    term_ = term;
    voted_for_ = kNoNode;
    PersistMeta(ready);
  }
  if (led) WR_MARK(kRaftStepsDown);
  status_.role = Contains(membership_log_.current().learners, options_.self)
                     ? Role::kLearner
                     : Role::kFollower;
  status_.leader = leader;
  progress_.clear();
  votes_.clear();
  old_copy_votes_.clear();
  votes_to_restore_.clear();
  transfer_to_ = kNoNode;
  if (new_term || led) ForgetLeader(ready);
  DisarmTimer(kHeartbeat, ready);
  DisarmTimer(kTransfer, ready);
  // A follower restarts its election timer only when it gets a message from a
  // leader or grants a vote. Otherwise a candidate whose log is too old could
  // delay all other candidates forever.
  if (led) ArmElection(ready);
}

// Resets everything that was learned from, or requested of, the previous
// leader.
void Raft::ForgetLeader(Ready& ready) {
  match_index_ = commit_index_;
  leader_commit_ = requested_commit_ = commit_index_;
  last_seen_round_ = 0;
  fresh_at_ = -1;
  for (const ReadIndexWait& wait : read_index_waits_) {
    Refuse(wait.ticket, Outcome::kNotLeader, ready);
  }
  read_index_waits_.clear();
}

void Raft::BecomeLeader(Ready& ready) {
  WR_CHECK(status_.role == Role::kCandidate);
  WR_MARK(kRaftLeaderChanged);
  status_.role = Role::kLeader;
  status_.leader = options_.self;
  progress_.clear();
  for (NodeId node : membership_log_.current().All()) {
    if (node == options_.self) continue;
    progress_[node].next = log_.last().index.next();
    progress_[node].recently_active = true;
  }
  ResetDurableHistory();
  read_round_ = 0;
  round_sent_at_.clear();
  lease_until_ = 0;
  transfer_to_ = kNoNode;
  change_ticket_ = Ticket{0};
  AppendEntry(EntryKind::kNoop, {}, ready);
  term_start_index_ = log_.last().index;
  if (loss_.happened()) {
    // This node leads, so its log is now the valid one, even if it had lost
    // data.
    loss_ = {};
    PersistMeta(ready);
  }
  ArmTimer(kHeartbeat, raft_options_.heartbeat, ready);
  ArmTimer(kElection, raft_options_.election.high, ready);
  BroadcastAppend(ready);
  AdvanceCommit(ready);
}

void Raft::OnTimer(const Timer& timer, Ready& ready) {
  if (is_stopped()) return;
  switch (static_cast<TimerId>(timer.id)) {
    case kElection:
      if (leads()) {
        CheckQuorum(ready);
        if (leads()) CheckApplyProgress(ready);
      } else {
        OnElectionTimeout(ready);
      }
      break;
    case kHeartbeat:
      if (leads()) OnHeartbeat(ready);
      break;
    case kTransfer:
      // The other node did not take over, so continue to lead.
      if (!WR_PLANTED(kRaftTransferNeverEnds)) transfer_to_ = kNoNode;
      break;
    case kThrifty:
      EndThriftyPeriod(ready);
      break;
  }
}

void Raft::OnDurable(const Durable& durable, Ready& ready) {
  sync_stall_checks_ = 0;
  durable_index_ = std::min(durable.log.index, log_.last().index);
  durable_meta_version_ = durable.meta;
  if (truncate_after_ && durable_meta_version_ >= truncate_version_) {
    // `promised_log_end_` is durable, so the corrupt tail can be removed now.
    ready.truncate_after = *truncate_after_;
    truncate_after_.reset();
  }
  if (promised_log_end_ != LogPosition{} && log_.last() >= promised_log_end_ &&
      durable_index_ == log_.last().index) {
    WR_MARK(kRaftRepaired);
    promised_log_end_ = {};
    PersistMeta(ready);
  }
  if (status_.role == Role::kCandidate) CountVotes(ready);
  if (leads()) {
    AdvanceCommit(ready);
  } else {
    AdvanceFollowerCommit(ready);
  }
}

void Raft::OnCheckpointed(const Checkpointed& checkpointed, Ready& ready) {
  const LogIndex index = DroppablePrefixEnd(
      checkpointed, raft_options_.keep_entries, log_.last().index, &progress_);
  if (index <= log_.base().index || index > log_.last().index) return;
  WR_CHECK(index <= commit_index_);
  const LogPosition upto{log_.TermAt(index), index};
  membership_log_.DropPrefix(index);
  log_.DropPrefix(upto);
  // Store the membership at the new base. No message depends on that. If
  // heartbeats waited for it, a busy disk would cause elections.
  const MetaVersion needed = required_meta_version_;
  PersistMeta(ready);
  required_meta_version_ = needed;
  ready.drop_prefix = upto;
  WR_MARK(kRaftLogTruncated);
}

// ---- Helpers ----------------------------------------------------------------

void Raft::Send(NodeId to, const Message& message, Promise promise,
                Ready& ready) {
  replication::Send& send = ready.sends.emplace_back();
  send.to = to;
  send.promise = promise;
  send.urgent = !leads();  // only a leader sends data
  Encode(message, &send.body);
}

void Raft::Refuse(Ticket ticket, Outcome outcome, Ready& ready) const {
  if (ticket == Ticket{0}) return;
  Reply& reply = ready.replies.emplace_back();
  reply.ticket = ticket;
  reply.reply.outcome = outcome;
  if (status_.leader != options_.self) reply.reply.leader_hint = status_.leader;
}

void Raft::FailPending(Ready& ready) {
  // The next leader may still commit these entries, so the outcome is unknown.
  for (const PendingWrite& write : writes_) {
    Refuse(write.ticket, Outcome::kUnknown, ready);
  }
  for (const PendingRead& read : reads_) {
    Refuse(read.ticket, Outcome::kNotLeader, ready);
  }
  Refuse(change_ticket_, Outcome::kUnknown, ready);
  writes_.clear();
  reads_.clear();
  change_ticket_ = Ticket{0};
}

void Raft::UpdateStatus() {
  const bool changed = status_.voters_version != membership_log_.version();
  // MayBeNeededAsCandidate depends only on the membership, and on which of its
  // changes are committed.
  if (changed || !status_.membership_settled)
    status_.voter = MayBeNeededAsCandidate();
  status_.lost_data = loss_.happened() || promised_log_end_ > log_.last();
  status_.term = term_;
  status_.voted_for = voted_for_;
  status_.heard_leader_at = heard_leader_at_;
  status_.membership_settled =
      membership_log_.current_index() <= commit_index_ && !voters().joint();
  status_.last_log = log_.last();
  status_.commit = commit_index_;
  if (changed) {
    status_.voters_version = membership_log_.version();
    const VoterSets& sets = voters();
    status_.voters = sets.joint() ? sets.outgoing : sets.incoming;
    status_.voters_next = sets.joint() ? sets.incoming : std::vector<NodeId>{};
    status_.learners.clear();
    status_.demoted.clear();
    const Membership& now = membership_log_.current();
    for (const NodeId node : now.learners) {
      const bool lost = now.demoted.contains(node);
      (lost ? status_.demoted : status_.learners).push_back(node);
    }
  }
  status_.lease_until = leads() ? lease_until_ : 0;
}

}  // namespace wringer::replication::raft
