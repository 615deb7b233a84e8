// How a leader replicates its log and confirms reads.
#include <algorithm>
#include <functional>

#include "tests/bench/search/server/raft.h"

namespace raftkv {
namespace {

constexpr Nanos kHeartbeatInterval = 50 * kMillisecond;
constexpr Nanos kChunkTimeout = 200 * kMillisecond;
constexpr std::size_t kChunkSize = 4096;
constexpr Index kMaxEntriesPerAppend = 4;
constexpr Index kMaxEntriesInFlight = 64;

}  // namespace

void Raft::BecomeLeader() {
  role_ = Role::kLeader;
  leader_ = node_.id();
  deadline_ = node_.Now() + kHeartbeatInterval;
  for (const NodeId server : node_.servers()) {
    if (server == node_.id()) continue;
    peers_[server] = {.next = log_.last() + 1, .heard_at = node_.Now()};
  }
  Append({state_.term, ""});
  node_.SetState("leader");
  process_.Info("raft: became leader at term ", state_.term);
}

void Raft::TickLeader() {
  const Nanos now = node_.Now();
  deadline_ = now + kHeartbeatInterval;
  heartbeat_due_ = true;
  std::size_t reachable = 1;
  for (auto& [id, peer] : peers_) {
    if (now - peer.heard_at > 2 * kElectionTimeout) continue;
    ++reachable;
    // The response shows whether an append or its reply was lost.
    if (peer.match < log_.last()) peer.due = true;
    if (peer.transfer && now - peer.chunk_sent_at > kChunkTimeout &&
        !process_.Has(Bug::kTransferNotRetried)) {
      process_.Warn("snap: chunk for ", NodeName(id), " timed out, retrying");
      SendChunk(id, peer);
    }
  }
  if (reachable >= quorum()) return;
  process_.Warn("raft: lost contact with the majority, stepping down");
  BecomeFollower(state_.term);
}

// ---- replies ----

void Raft::OnReply(NodeId from, const Packet& reply) {
  Peer& peer = peers_.at(from);
  peer.heard_at = node_.Now();
  if (reply.type == Type::kHeartbeatReply) {
    peer.round = std::max(peer.round, reply.id);
  } else if (reply.type == Type::kAppendReply) {
    reply.ok ? OnAccepted(from, peer, reply.index)
             : OnRejected(from, peer, reply);
  } else if (peer.transfer && peer.transfer->index == reply.index &&
             peer.offset != reply.offset) {
    peer.offset = reply.offset;
    SendChunk(from, peer);
  }
}

void Raft::OnAccepted(NodeId from, Peer& peer, Index index) {
  if (index < peer.match || index > log_.last()) return;
  peer.match = index;
  peer.next = std::max(peer.next, index + 1);
  AdvanceCommit();
  if (peer.transfer && index < peer.transfer->index) return;
  peer.transfer = nullptr;
  if (!std::exchange(peer.probing, false)) return;
  peer.next = index + 1;
  process_.Info("raft: replicating to ", NodeName(from), " from index ",
                peer.next);
}

// The follower's committed entries are known to match.
void Raft::OnRejected(NodeId from, Peer& peer, const Packet& reply) {
  const bool stale =
      peer.probing ? reply.index + 1 != peer.next : reply.index <= peer.match;
  if (stale || peer.transfer) return;
  peer.next = std::max(peer.match, std::min(reply.commit, reply.index - 1)) + 1;
  peer.probing = true;
  peer.due = peer.next <= reply.index;
  process_.Info("raft: probing ", NodeName(from), " at index ", peer.next);
}

std::uint64_t Raft::QuorumValue(std::uint64_t own,
                                std::uint64_t Peer::* field) const {
  std::vector<std::uint64_t> values = {own};
  for (const auto& [id, peer] : peers_) values.push_back(peer.*field);
  std::ranges::sort(values, std::greater());
  return values[quorum() - 1];
}

// Copies of an entry from an earlier term do not show that it is committed.
void Raft::AdvanceCommit() {
  const Index index = QuorumValue(synced_, &Peer::match);
  if (index <= state_.commit) return;
  if (log_.TermAt(index) == state_.term ||
      process_.Has(Bug::kOldTermCommitted)) {
    CommitTo(index);
  }
}

// ---- sending ----

void Raft::Broadcast() {
  for (auto& [id, peer] : peers_) Replicate(id, peer);
  if (!std::exchange(heartbeat_due_, false)) return;
  ++round_;
  for (const auto& [id, peer] : peers_) {
    Send(id, {.type = Type::kHeartbeat,
              .index = peer.match,
              .commit = state_.commit,
              .id = round_});
  }
}

void Raft::Replicate(NodeId to, Peer& peer) {
  if (peer.transfer) return;
  if (peer.next <= log_.base) {
    if (node_.Now() - peer.heard_at > kHeartbeatInterval) return;
    process_.Info("snap: sending snapshot ", snapshot_->index, " to ",
                  NodeName(to), ", which needs index ", peer.next);
    peer.transfer = snapshot_;
    peer.offset = 0;
    peer.probing = true;
    return SendChunk(to, peer);
  }
  const auto has_news = [&] {
    return !peer.probing && peer.next - peer.match <= kMaxEntriesInFlight &&
           (peer.next <= log_.last() || peer.sent_commit < state_.commit);
  };
  while (std::exchange(peer.due, false) || has_news()) {
    Packet append{.type = Type::kAppend,
                  .index = peer.next - 1,
                  .log_term = log_.TermAt(peer.next - 1),
                  .commit = state_.commit};
    const Index last =
        std::min(log_.last(), append.index + kMaxEntriesPerAppend);
    for (Index index = peer.next; index <= last; ++index) {
      append.entries.push_back(log_.At(index));
    }
    Send(to, std::move(append));
    peer.sent_commit = state_.commit;
    if (!peer.probing) peer.next = last + 1;
  }
}

void Raft::SendChunk(NodeId to, Peer& peer) {
  const Snapshot& snapshot = *peer.transfer;
  peer.chunk_sent_at = node_.Now();
  Send(to, {.type = Type::kChunk,
            .index = snapshot.index,
            .log_term = snapshot.term,
            .offset = peer.offset,
            .ok = peer.offset + kChunkSize >= snapshot.file.size(),
            .data = snapshot.file.substr(peer.offset, kChunkSize)});
}

// ---- reads ----

// The commit index covers all acknowledged writes if this node has committed an
// entry of its own term, and still led after the read had arrived.
void Raft::ConfirmReads() {
  if (pending_reads_.empty()) return;
  if (log_.TermAt(state_.commit) != state_.term &&
      !process_.Has(Bug::kReadBeforeFirstCommit)) {
    return;
  }
  const std::uint64_t confirmed = process_.Has(Bug::kReadWithoutQuorum)
                                      ? round_
                                      : QuorumValue(round_, &Peer::round);
  while (!pending_reads_.empty() && pending_reads_.front().round <= confirmed) {
    const PendingRead read = pending_reads_.front();
    pending_reads_.pop_front();
    if (read.from == node_.id()) {
      confirmed_reads_.push_back({read.id, state_.commit});
    } else {
      Send(read.from, {.type = Type::kReadIndexReply,
                       .index = state_.commit,
                       .id = read.id});
    }
  }
}

}  // namespace raftkv
