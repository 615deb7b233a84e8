// The follower's side of replication: matches its log with the leader's.
#include <algorithm>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/replication/raft/raft.h"

namespace wringer::replication::raft {

void Raft::OnAppend(NodeId from, const Append& append, Ready& ready) {
  // A term has only one leader, so ignore a message that claims otherwise.
  if (leads()) return;
  if (status_.role == Role::kCandidate || status_.leader == kNoNode) {
    BecomeFollower(term_, from, ready);
  }
  if (status_.leader != from) return;
  heard_leader_at_ = now_.monotonic;
  ArmElection(ready);
  // The log does not change while a corrupt tail waits to be removed, or while
  // a snapshot is being installed.
  if (truncate_after_ || snapshot_download_.installing()) return;
  if (ConflictsWithApplied(append)) {
    halted_ = true;
    status_.role = Role::kStarting;
    return;
  }
  if (!LogMatches(from, append, ready)) return;
  AcceptEntries(append, ready);

  const LogIndex end = append.prev.index + append.entries.size();
  match_index_ = std::max(match_index_, end);
  leader_commit_ = std::max(leader_commit_, append.commit);
  AdvanceFollowerCommit(ready);
  const bool new_round = append.read_round > last_seen_round_;
  last_seen_round_ = std::max(last_seen_round_, append.read_round);
  // Reads at the leader wait for the responses to a new round of heartbeats
  // (reads.cc). So answer at once, without waiting for the disk.
  if (append.entries.empty() || new_round) {
    const LogIndex held = WR_MUTANT(kRaftHeartbeatAcksUnsynced)
                              ? match_index_
                              : std::min(durable_index_, match_index_);
    SendAppendReply(from, held, MetaPromise(), ready);
  }
  if (!append.entries.empty() && end > log_.base().index) {
    SendAppendReply(from, end, {{log_.TermAt(end), end}, meta_version_, {}},
                    ready);
  }
}

bool Raft::LogMatches(NodeId from, const Append& append, Ready& ready) {
  const LogPosition prev = append.prev;
  const bool settled = prev.index < log_.base().index;
  if (settled && WR_MUTANT(kRaftCompactedIsConflict)) {
    TruncateAfter(log_.base().index, ready);
  }
  // Entries covered by a snapshot or checkpoint are committed, so they agree.
  if (settled || log_.Contains(prev)) return true;
  AppendReply reply;
  reply.ok = false;
  reply.rejected_index = prev.index;
  reply.hint =
      log_.LastAtOrBelow(prev.term, std::min(prev.index, log_.last().index));
  reply.encoded_loss = loss_.Encode();
  Send(from, {term_, reply}, MetaPromise(), ready);
  return false;
}

// True if the leader's log differs from an entry that is committed here. That
// is possible only if a disk loses synced data. The two logs then never agree
// again, so the replica needs a new copy of the state.
bool Raft::ConflictsWithApplied(const Append& append) const {
  const LogIndex executed = std::min(commit_index_, log_.last().index);
  const auto differs = [&](LogPosition at) {
    // The base is the position just before the first entry that is still
    // stored. Terms never decrease along a log, so no entry before the base can
    // have a greater term than the base.
    if (at.index < log_.base().index) return at.term > log_.base().term;
    return at.index <= executed && log_.TermAt(at.index) != at.term;
  };
  if (differs(append.prev)) return true;
  for (const LogEntry& entry : append.entries) {
    if (entry.index > executed) break;
    if (differs(entry.position())) return true;
  }
  return false;
}

void Raft::AcceptEntries(const Append& append, Ready& ready) {
  if (WR_MUTANT(kRaftTruncatesAlways) &&
      append.prev.index >= log_.base().index &&
      append.prev.index < log_.last().index) {
    TruncateAfter(append.prev.index, ready);
  }
  for (const LogEntry& entry : append.entries) {
    if (entry.index <= log_.base().index) continue;
    if (entry.index <= log_.last().index) {
      // A late or repeated message must not remove entries that later messages
      // added. Only a conflicting entry truncates the log (Figure 2,
      // AppendEntries rule 3).
      if (log_.TermAt(entry.index) == entry.term) continue;
      if (entry.index <= commit_index_) return;  // invalid message
      TruncateAfter(entry.index.prev(), ready);
    }
    if (entry.term < log_.last().term) return;  // invalid message
    ready.append.push_back(entry);
    log_.Append(entry);
    Membership membership;
    if (entry.kind == EntryKind::kConfig &&
        DecodeMembership(entry.payload, &membership).ok()) {
      membership_log_.Append(entry.index, std::move(membership));
      OnMembershipChanged(ready);
    }
  }
}

void Raft::TruncateAfter(LogIndex after, Ready& ready) {
  WR_MARK(kRaftTruncatesConflict);
  // Within one step truncation comes before all appends.
  WR_CHECK(ready.append.empty());
  log_.TruncateAfter(after);
  const LogIndex change = membership_log_.current_index();
  membership_log_.TruncateAfter(after);
  if (!WR_MUTANT(kRaftCutStaysDurable))
    durable_index_ = std::min(durable_index_, after);
  match_index_ = std::min(match_index_, after);
  ready.truncate_after = after;
  if (membership_log_.current_index() != change) OnMembershipChanged(ready);
}

void Raft::AdvanceFollowerCommit(Ready& ready) {
  if (leads()) return;
  // Only entries that were compared with the leader's log may commit: later
  // entries may be left over from an older leader.
  const LogIndex agreed =
      WR_MUTANT(kRaftCommitsUnmatched) ? durable_index_ : match_index_;
  // Execute only entries that are durable here, so that a checkpoint of the
  // engine never gets ahead of the log.
  SetCommit(std::min({leader_commit_, agreed, durable_index_}), ready);
  ClearLossOnceDemoted(ready);
}

void Raft::SendAppendReply(NodeId to, LogIndex match, Promise promise,
                           Ready& ready) {
  AppendReply reply;
  reply.ok = true;
  reply.match = match;
  reply.read_round = last_seen_round_;
  reply.encoded_loss = loss_.Encode();
  Send(to, {term_, reply}, promise, ready);
}

}  // namespace wringer::replication::raft
