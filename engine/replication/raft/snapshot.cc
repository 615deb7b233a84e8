// Replica snapshots: update a member whose next entry is no longer in the
// leader's log. A snapshot is sent in parts, each of which is acknowledged. It
// replaces the old state and is never merged with it.
#include <algorithm>
#include <utility>

#include "engine/base/marks.h"
#include "engine/replication/raft/raft.h"

namespace wringer::replication::raft {

void Raft::StartSnapshot(NodeId to, Ready& ready) {
  Progress& progress = progress_.at(to);
  if (progress.snapshotting) return;
  WR_MARK(kRaftSnapshotSent);
  progress.is_witness = to == witness_;
  progress.BeginSnapshot(to, raft_options_.snapshot_chunk, ready);
}

void Raft::OnSnapshotPart(const SnapshotPart& part, Ready& ready) {
  const auto it = progress_.find(part.peer);
  if (!leads() || it == progress_.end() || !it->second.snapshotting) return;
  Progress& progress = it->second;
  // True if this leader no longer knows the membership at `part.at`.
  const bool too_old =
      part.position.index < membership_log_.changes().begin()->first;
  if (!progress.OnSnapshotPart(part) || too_old) {
    // The snapshot is too old or no longer exists, so start again with a new
    // one.
    progress.snapshotting = false;
    StartSnapshot(part.peer, ready);
    return;
  }
  SnapshotChunk chunk;
  chunk.position = part.position;
  EncodeMembership(membership_log_.At(part.position.index), &chunk.membership);
  chunk.offset = part.offset;
  chunk.last = part.last;
  chunk.bytes = part.bytes;
  Send(part.peer, {term_, std::move(chunk)}, MetaPromise(), ready);
}

void Raft::OnSnapshotReply(NodeId from, const SnapshotReply& reply,
                           Ready& ready) {
  const auto it = progress_.find(from);
  if (it == progress_.end()) return;
  Progress& progress = it->second;
  progress.recently_active = true;
  if (!progress.snapshotting || reply.position != progress.snapshot_position)
    return;
  if (!reply.installed) {
    progress.ContinueSnapshot(from, reply.next_offset,
                              raft_options_.snapshot_chunk, ready);
    return;
  }
  const LogIndex last = log_.last().index;
  progress.EndSnapshot(std::min(reply.position.index, last), last);
  ReplicateTo(from, progress, /*probe=*/true, ready);
}

// True if the snapshot at `at` is not needed. It must not replace newer state.
// If the log contains the snapshot's last entry, keep the entries after it
// (section 7: "retain log entries following it"), because they may have been
// acknowledged. Then the snapshot only shows which entries are committed.
bool Raft::SkipSnapshotIfHeld(LogPosition at, Ready& ready) {
  if (WR_MUTANT(kRaftInstallsOlderSnapshot)) return false;
  if (WR_MUTANT(kInstallsOlderSnapshot)) return false;
  if (at.index <= commit_index_) return true;
  if (!log_.Contains(at) || WR_MUTANT(kSnapshotCutsLog)) return false;
  WR_MARK(kRaftSnapshotHeld);
  snapshot_download_.Reset();
  match_index_ = std::max(match_index_, at.index);
  leader_commit_ = std::max(leader_commit_, at.index);
  AdvanceFollowerCommit(ready);
  return true;
}

void Raft::OnSnapshotChunk(NodeId from, const SnapshotChunk& chunk,
                           Ready& ready) {
  if (leads() || truncate_after_) return;
  if (status_.role == Role::kCandidate || status_.leader == kNoNode) {
    BecomeFollower(term_, from, ready);
  }
  if (status_.leader != from) return;
  heard_leader_at_ = now_.monotonic;
  ArmElection(ready);
  if (snapshot_download_.installing()) return;
  Membership membership;
  if (!DecodeMembership(chunk.membership, &membership).ok()) return;
  if (SkipSnapshotIfHeld(chunk.position, ready)) {
    Send(from, {term_, SnapshotReply{chunk.position, 0, true}}, MetaPromise(),
         ready);
    return;
  }
  const bool next =
      snapshot_download_.AcceptPart(from,
                                    {chunk.position, chunk.offset, chunk.bytes,
                                     chunk.last, /*diverged=*/false},
                                    ready);
  if (!next) return SendSnapshotReply(from, chunk.position, ready);
  if (!snapshot_download_.installing()) return;
  // Installing the snapshot drops the log, which records the membership
  // changes. So store the snapshot's membership first.
  snapshot_membership_ = std::move(membership);
  PersistMeta(ready);
}

void Raft::SendSnapshotReply(NodeId to, LogPosition at, Ready& ready) {
  Send(to,
       {term_, SnapshotReply{at, snapshot_download_.StoredBytes(at), false}},
       MetaPromise(), ready);
}

void Raft::OnSnapshotStored(const SnapshotStored& stored, Ready& ready) {
  if (!snapshot_download_.OnStored(stored) || status_.leader == kNoNode ||
      leads())
    return;
  SendSnapshotReply(status_.leader, stored.position, ready);
}

void Raft::OnSnapshotInstalled(const SnapshotInstalled& installed,
                               Ready& ready) {
  const LogPosition at = snapshot_download_.position();
  const bool complete = snapshot_download_.installing();
  snapshot_download_.Reset();
  if (!complete) return;
  if (!installed.ok || installed.position != at) return;
  WR_MARK(kRaftSnapshotInstalled);
  RecoveredLog empty;
  empty.base = at;
  log_.Reset(empty);
  membership_log_.Reset(at.index, WR_MUTANT(kRaftSnapshotKeepsMembers)
                                      ? membership_log_.current()
                                      : snapshot_membership_);
  durable_index_ = at.index;
  SetApplied(at.index);
  commit_index_ = std::max(commit_index_, at.index);
  match_index_ = at.index;
  PersistMeta(ready);
  OnMembershipChanged(ready);
  if (status_.leader == kNoNode || leads()) return;
  Send(status_.leader, {term_, SnapshotReply{at, 0, true}}, MetaPromise(),
       ready);
}

}  // namespace wringer::replication::raft
