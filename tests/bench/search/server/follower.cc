// How a follower handles the messages of its leader.
#include <algorithm>

#include "tests/bench/search/server/raft.h"

namespace raftkv {

void Raft::Follow(NodeId leader) {
  if (role_ == Role::kLeader) {
    Panic(NodeName(leader), " also leads term ", state_.term);
  }
  if (role_ == Role::kCandidate) BecomeFollower(state_.term);
  ResetElectionTimer();
  if (leader_ == leader) return;
  leader_ = leader;
  if (process_.Has(Bug::kVoteForgotten)) state_.vote = kNoNode;
  process_.Info("raft: following ", NodeName(leader), " at term ", state_.term);
}

void Raft::Acknowledge(NodeId leader, Index index) {
  SendAfterSync(leader,
                {.type = Type::kAppendReply, .index = index, .ok = true});
}

void Raft::OnAppend(NodeId from, const Packet& append) {
  Follow(from);
  // Compacted entries are committed, so the leader has the same ones.
  const bool matches = append.index < log_.base
                           ? !process_.Has(Bug::kCompactedEntryConflicts)
                           : log_.Contains(append.index, append.log_term);
  if (!matches && append.index <= state_.commit) {
    Panic("the leader's log conflicts with committed entry ", append.index);
  }
  if (append.index < state_.commit) return Acknowledge(from, state_.commit);
  if (!matches) {
    process_.Info("raft: rejected entries after ", append.index, " from ",
                  NodeName(from), ", last index is ", log_.last());
    return SendAfterSync(from, {.type = Type::kAppendReply,
                                .index = append.index,
                                .commit = state_.commit});
  }
  Index index = append.index;
  for (const Entry& entry : append.entries) {
    if (log_.Contains(++index, entry.term)) continue;
    if (index <= log_.last()) {
      process_.Warn("raft: truncating conflicting entries from index ", index);
      log_.TruncateAfter(index - 1);
      synced_ = std::min(synced_, index - 1);
    }
    Append(entry);
  }
  CommitTo(std::min(append.commit, index));
  Acknowledge(from, index);
}

void Raft::OnHeartbeat(NodeId from, const Packet& heartbeat) {
  Follow(from);
  const Index matching =
      process_.Has(Bug::kCommitPastMatch) ? log_.last() : heartbeat.index;
  CommitTo(std::min(heartbeat.commit, matching));
  SendAfterSync(from, {.type = Type::kHeartbeatReply, .id = heartbeat.id});
}

void Raft::OnChunk(NodeId from, const Packet& chunk) {
  Follow(from);
  if (log_.Contains(chunk.index, chunk.log_term)) CommitTo(chunk.index);
  if (chunk.index <= state_.commit) return Acknowledge(from, state_.commit);
  const std::pair id(chunk.term, chunk.index);
  if (!incoming_ || incoming_id_ != id) {
    if (!incoming_ && chunk.offset > 0 &&
        process_.Has(Bug::kChunkAfterRestart)) {
      Panic("chunk at offset ", chunk.offset, " without an open snapshot");
    }
    process_.Info("snap: receiving snapshot ", chunk.index, " from ",
                  NodeName(from));
    incoming_.emplace(process_);
    incoming_id_ = id;
  }
  if (chunk.offset == incoming_->size()) {
    incoming_->Add(chunk.data);
    if (chunk.ok) {
      InstallSnapshot(chunk.index);
      return Acknowledge(from, chunk.index);
    }
  }
  SendAfterSync(from, {.type = Type::kChunkReply,
                       .index = chunk.index,
                       .offset = incoming_->size()});
}

// The snapshot must be durable before the log refers to it.
void Raft::InstallSnapshot(Index index) {
  state_.commit = index;
  if (process_.Has(Bug::kCommitBeforeSnapshot)) {
    wal_.Save(state_, /*force=*/true);
  }
  SnapshotPtr snapshot = incoming_->Finish();
  incoming_.reset();
  log_ = {snapshot->index, snapshot->term};
  wal_.Reset();
  Persist();
  UseSnapshot(std::move(snapshot));
  process_.Info("raft: installed snapshot at index ", index);
}

}  // namespace raftkv
