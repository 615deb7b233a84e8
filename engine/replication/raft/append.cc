// The leader's side of replication: appends, ships and commits entries.
#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/container/inlined_vector.h"
#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/replication/raft/raft.h"

namespace wringer::replication::raft {

using wire::OpKind;
using wire::Outcome;
using wire::WriteLevel;
using wire::WriteLevelKind;

namespace {

// A witness gets a command entry without its payload (raft.h, rule 10).
LogEntry WithoutCommandPayload(const LogEntry& entry) {
  if (entry.kind != EntryKind::kCommand) return entry;
  return {.term = entry.term, .index = entry.index, .payload = {}};
}

}  // namespace

void Raft::OnSubmit(const Submit& submit, Ready& ready) {
  if (wire::IsRead(submit.request.command.kind)) {
    SubmitRead(submit, ready);
    return;
  }
  if (!leads() || transfer_to_ != kNoNode) {
    Refuse(submit.ticket, Outcome::kNotLeader, ready);
    return;
  }
  const WriteLevel asked = submit.request.write_level;
  const auto& levels = capabilities_.write_levels;
  const bool too_many =
      asked.kind == WriteLevelKind::kCopies &&
      asked.copies > progress_.size() + (witness_ == kNoNode ? 1 : 0);
  if (too_many || !absl::c_linear_search(levels, asked.kind)) {
    Refuse(submit.ticket, Outcome::kUnsupported, ready);
    return;
  }
  AppendEntry(EntryKind::kCommand, submit.payload, ready);
  writes_.push_back({submit.ticket, log_.last(), asked, now_.monotonic});
  const bool needs_all = asked.kind == WriteLevelKind::kAll ||
                         asked.kind == WriteLevelKind::kCopies;
  if (needs_all && spare_send_limit_) spare_send_limit_ = log_.last().index;
  BroadcastAppend(ready);
  if (raft_options_.thrifty > 0 && !spare_send_limit_)
    BeginThriftyPeriod(ready);
}

void Raft::AppendEntry(EntryKind kind, SharedBytes payload, Ready& ready) {
  LogEntry entry{term_, log_.last().index.next(), kind, std::move(payload)};
  ready.append.push_back(entry);
  log_.Append(std::move(entry));
}

void Raft::BroadcastAppend(Ready& ready) {
  for (auto& [node, progress] : progress_) {
    ReplicateTo(node, progress, /*probe=*/false, ready);
  }
}

void Raft::ReplicateTo(NodeId to, Progress& progress, bool probe,
                       Ready& ready) {
  ShipLimits limits{raft_options_.max_inflight, raft_options_.max_batch,
                    raft_options_.max_batch_entries};
  if (to == witness_) {
    // Between heartbeats, send to the witness only if it is needed. Call
    // NeedsWitness for heartbeats too, so that its mark (kRaftWitnessNeeded) is
    // counted.
    const bool needed = NeedsWitness();
    if (!needed && !probe) return;
    limits.last_index = WitnessSendLimit();
  }
  if (progress.is_spare_voter) limits.last_index = *spare_send_limit_;
  const bool has_all =
      progress.next > std::min(log_.last().index, limits.last_index);
  if (progress.snapshotting && probe) {
    // One snapshot part may take longer than an election timeout, so send a
    // heartbeat. It names position 0, which every log agrees with, so it is
    // always answered.
    Send(to, {term_, Append{{}, commit_index_, read_round_, {}}}, MetaPromise(),
         ready);
  }
  if (progress.snapshotting || (has_all && !probe)) return;
  if (progress.next <= log_.base().index) {
    StartSnapshot(to, ready);
    return;
  }
  progress.SendWithinWindow(to, log_, limits, probe, ready, [&](LogIndex upto) {
    SendEntries(to, progress.next.prev(), upto, ready);
  });
}

void Raft::SendEntries(NodeId to, LogIndex before, LogIndex upto,
                       Ready& ready) {
  if (to == witness_) {
    Append append{
        {log_.TermAt(before), before}, commit_index_, read_round_, {}};
    for (LogIndex i = before.next(); i <= upto; i = i.next()) {
      append.entries.push_back(WithoutCommandPayload(log_.At(i)));
    }
    Send(to, {term_, std::move(append)}, MetaPromise(), ready);
    return;
  }
  // A leader may send entries that are not yet durable on its own disk
  // (Ongaro's dissertation, 10.2.1), but its term must be durable.
  std::string* const body = broadcast_.AddOrJoinMessage(
      to, {before, upto, commit_index_, read_round_}, MetaPromise(), ready);
  if (body == nullptr) return;
  Append head;
  head.prev = {log_.TermAt(before), before};
  head.commit = commit_index_;
  head.read_round = read_round_;
  EncodeAppend(term_, head, log_, upto, body);
}

void Raft::OnFetched(const EntriesFetched& fetched, Ready& ready) {
  const auto it = progress_.find(fetched.peer);
  if (!leads() || it == progress_.end()) return;
  Progress& progress = it->second;
  const auto& entries = fetched.entries;
  if (!progress.OnFetched(log_, entries)) return;
  const LogIndex before = progress.next.prev();
  Append append{
      {log_.TermAt(before), before}, commit_index_, read_round_, entries};
  if (fetched.peer == witness_) {
    for (LogEntry& entry : append.entries) entry = WithoutCommandPayload(entry);
  }
  progress.RecordSent(entries.back().index);
  Send(fetched.peer, {term_, std::move(append)}, MetaPromise(), ready);
  ReplicateTo(fetched.peer, progress, /*probe=*/false, ready);
}

void Raft::ListDegradedModes(DegradedModes* modes) const {
  using enum DegradedMode::Kind;
  if (status_.role != Role::kLeader) return;
  for (const auto& [node, progress] : progress_) {
    if (progress.lost_data || absl::c_linear_search(status_.demoted, node))
      modes->push_back({kPeerDoesNotCount, node});
    if (progress.probing) modes->push_back({kPeerIsProbed, node});
  }
}

// It names position 0, which every log agrees with.
std::optional<replication::Send> Raft::UrgentHeartbeat(NodeId to) const {
  if (!progress_.contains(to)) return std::nullopt;
  replication::Send send{
      .to = to, .body = {}, .promise = MetaPromise(), .urgent = true};
  Encode({term_, Append{{}, commit_index_, read_round_, {}}}, &send.body);
  return send;
}

void Raft::OnHeartbeat(Ready& ready) {
  ++read_round_;
  round_sent_at_[read_round_] = now_.monotonic;
  SampleDurableIndex();
  for (auto& [node, progress] : progress_) {
    const LogIndex last =
        node == witness_ ? WitnessSendLimit() : log_.last().index;
    progress.OnHeartbeat(node, last, raft_options_.snapshot_chunk, ready);
    ReplicateTo(node, progress, /*probe=*/true, ready);
  }
  // Abandon old writes that are committed but still wait for more copies than a
  // quorum.
  while (ShouldAbandonOldest(writes_, now_.monotonic) &&
         writes_.front().position.index <= commit_index_) {
    Refuse(writes_.front().ticket, Outcome::kUnknown, ready);
    writes_.pop_front();
  }
  AdvanceMembership(ready);
  ServeConfirmedReads(ready);
  ArmTimer(kHeartbeat, raft_options_.heartbeat, ready);
}

void Raft::OnAppendReply(NodeId from, const AppendReply& reply, Ready& ready) {
  auto it = progress_.find(from);
  if (it == progress_.end()) return;
  RecordReply(reply, &it->second);
  if (reply.encoded_loss != 0) {
    AdvanceMembership(ready);
    it = progress_.find(from);  // the sender may have been removed
  }
  if (!leads() || it == progress_.end()) return;
  Progress& progress = it->second;
  if (!reply.ok) {
    if (progress.OnRejected(reply.rejected_index, reply.hint, log_)) {
      ReplicateTo(from, progress, /*probe=*/true, ready);
    }
    return;
  }
  // Ignore an invalid reply that names an index beyond the end of this log.
  if (reply.match > log_.last().index) return;
  progress.OnAccepted(reply.match, reply.match);
  if (progress.lost_data && reply.match >= term_start_index_ &&
      IsVoteRestored(from, progress)) {
    Send(from, {term_, RestoreVote{reply.encoded_loss}}, MetaPromise(), ready);
  }
  AdvanceCommit(ready);
  if (!leads()) return;
  ServeConfirmedReads(ready);
  ContinueTransfer(ready);
  // The commit may just have removed this member.
  const auto still = progress_.find(from);
  if (still == progress_.end()) return;
  ReplicateTo(from, still->second, /*probe=*/false, ready);
}

void Raft::RecordReply(const AppendReply& reply, Progress* sender) {
  Progress& progress = *sender;
  progress.recently_active = true;
  progress.responded = true;
  if (reply.encoded_loss != 0 && reply.encoded_loss != progress.loss_id) {
    // The follower has restarted without its disk, so its earlier
    // acknowledgements are no longer valid.
    progress.match = LogIndex{0};
    progress.probing = true;
  }
  progress.lost_data = reply.encoded_loss != 0;
  progress.loss_id = reply.encoded_loss;
  // Answers of a node that has lost its disk do not count (raft.h, rule 7).
  if (!progress.lost_data)
    progress.acked_read_round =
        std::max(progress.acked_read_round, reply.read_round);
}

LogIndex Raft::MatchIndexOf(NodeId node) const {
  if (node == options_.self) {
    return WR_MUTANT(kRaftCountsItselfEarly) ? log_.last().index
                                             : durable_index_;
  }
  const auto it = progress_.find(node);
  if (it == progress_.end() || it->second.lost_data) return LogIndex{0};
  return it->second.match;
}

void Raft::AdvanceCommit(Ready& ready) {
  const LogIndex agreed = QuorumMatchIndex();
  if (agreed > commit_index_) {
    // A majority of copies commits an entry only if it is of the current term.
    // That also commits all entries before it (Raft paper, 5.4.2, Figure 8).
    if (log_.TermAt(agreed) == term_ || WR_MUTANT(kRaftCommitsOldTerm)) {
      SetCommit(agreed, ready);
      OnMembershipCommitted(ready);
    }
  }
  if (!leads()) return;
  ReplyToCommittedWrites(ready);
  ShipToWitness(ready);
}

LogIndex Raft::QuorumMatchIndex() const {
  // Everything is committed already.
  if (commit_index_ == log_.last().index) return commit_index_;
  const auto match = [this](NodeId node) { return MatchIndexOf(node); };
  if (voters().joint() && WR_MUTANT(kRaftJointCountsUnion)) {
    const VoterSets all{membership_log_.current().All(), {}};
    return QuorumValue<LogIndex>(all, match);
  }
  if (!membership_log_.current().learners.empty() &&
      WR_MUTANT(kRaftLearnersCount)) {
    // The planted bug: copies on learners count toward the majority of voters.
    std::vector<LogIndex> held;
    for (const NodeId node : membership_log_.current().All()) {
      held.push_back(MatchIndexOf(node));
    }
    std::sort(held.begin(), held.end(), std::greater<>());
    return held[Majority(voters().incoming.size()) - 1];
  }
  return QuorumValue<LogIndex>(voters(), match);
}

void Raft::SetCommit(LogIndex commit, Ready& ready) {
  if (commit <= commit_index_) return;
  WR_CHECK(commit <= log_.last().index);
  commit_index_ = commit;
  ready.commit = commit;
}

bool Raft::CommittedInTerm() const {
  return leads() && commit_index_ >= term_start_index_;
}

bool Raft::DeliveredLevel(const PendingWrite& write, WriteLevel* out) const {
  *out = {WriteLevelKind::kQuorum, 0};
  if (options_.durable_level != WriteLevelKind::kLocal) {
    *out = {options_.durable_level, 0};
    return true;
  }
  if (write.requested_level.kind == WriteLevelKind::kAll) {
    *out = write.requested_level;
    const std::vector<NodeId> all = membership_log_.current().All();
    return std::all_of(all.begin(), all.end(), [&](NodeId node) {
      return !voters().Includes(node) || node == witness_ ||
             MatchIndexOf(node) >= write.position.index;
    });
  }
  if (write.requested_level.kind == WriteLevelKind::kCopies) {
    *out = write.requested_level;
    std::uint32_t copies = durable_index_ >= write.position.index ? 1 : 0;
    for (const auto& [node, progress] : progress_) {
      if (node != witness_ && progress.match >= write.position.index) ++copies;
    }
    return copies >= write.requested_level.copies;
  }
  return true;
}

void Raft::ReplyToCommittedWrites(Ready& ready) {
  if (writes_.empty() || writes_.front().position.index > commit_index_) return;
  // Writes are usually released in order. But a write that asked for more than
  // a quorum may wait longer than later writes.
  absl::InlinedVector<PendingWrite, 4> waiting;
  while (!writes_.empty() && writes_.front().position.index <= commit_index_) {
    const PendingWrite write = writes_.front();
    writes_.pop_front();
    WriteLevel delivered;
    if (DeliveredLevel(write, &delivered)) {
      ready.replies_after_apply.push_back(
          {write.ticket, write.position, delivered, {}});
    } else {
      waiting.push_back(write);
    }
  }
  writes_.insert(writes_.begin(), waiting.begin(), waiting.end());
}

}  // namespace wringer::replication::raft
