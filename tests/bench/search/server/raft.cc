// What Raft does in every role, and elections.
#include "tests/bench/search/server/raft.h"

#include <algorithm>

namespace raftkv {
namespace {

// They spare a follower that is slightly behind a snapshot transfer.
constexpr Index kEntriesKeptBeforeSnapshot = 20;

}  // namespace

Raft::Raft(const Process& process)
    : process_(process),
      node_(process.node),
      snapshot_(LoadSnapshot(process)),
      wal_(process),
      log_(wal_.Recover(*snapshot_)),
      state_(wal_.state()),
      synced_(log_.last()) {
  const Index commit = std::exchange(state_.commit, snapshot_->index);
  CommitTo(commit);
  BecomeFollower(std::max(state_.term, snapshot_->term));
  // The first member bootstraps a new cluster.
  if (state_.term == 0 && node_.id() == node_.servers().front()) {
    deadline_ = node_.Now();
  }
}

// ---- one round ----

void Raft::Step(NodeId from, const Packet& packet) {
  if (packet.type <= Type::kReadIndexReply && !AcceptTerm(from, packet)) return;
  switch (packet.type) {
    case Type::kVote:
      return OnVote(from, packet);
    case Type::kVoteReply:
      if (role_ == Role::kCandidate && packet.ok) CountVote(from);
      return;
    case Type::kAppend:
      return OnAppend(from, packet);
    case Type::kHeartbeat:
      return OnHeartbeat(from, packet);
    case Type::kChunk:
      return OnChunk(from, packet);
    case Type::kAppendReply:
    case Type::kHeartbeatReply:
    case Type::kChunkReply:
      if (role_ == Role::kLeader) OnReply(from, packet);
      return;
    case Type::kPropose:
      if (role_ == Role::kLeader) Append({state_.term, packet.data});
      return;
    case Type::kReadIndex:
      if (role_ != Role::kLeader) return;
      pending_reads_.push_back({from, packet.id, round_ + 1});
      heartbeat_due_ = true;
      return;
    case Type::kReadIndexReply:
      return confirmed_reads_.push_back({packet.id, packet.index});
    default:
      Panic("unexpected message from ", NodeName(from));
  }
}

// Returns false if the message is from an earlier term.
bool Raft::AcceptTerm(NodeId from, const Packet& packet) {
  if (packet.term > state_.term) {
    process_.Info("raft: ", NodeName(from), " has the higher term ",
                  packet.term);
    BecomeFollower(packet.term);
  }
  if (packet.term == state_.term) return true;
  // A deposed leader learns the new term from the reply.
  if (packet.type == Type::kHeartbeat) {
    SendAfterSync(from, {.type = Type::kHeartbeatReply});
  }
  return packet.type == Type::kVoteReply &&
         process_.Has(Bug::kStaleVoteCounted);
}

void Raft::Tick() {
  if (node_.Now() < deadline_) return;
  role_ == Role::kLeader ? TickLeader() : Campaign();
}

void Raft::Flush() {
  // The leader writes to its disk in parallel with its followers.
  if (role_ == Role::kLeader) Broadcast();
  if (process_.Has(Bug::kAckBeforeSync) && leader_ != kNoNode) SendOutbox();
  Persist();
  SendOutbox();
  if (role_ != Role::kLeader) return;
  AdvanceCommit();
  ConfirmReads();
}

void Raft::Persist() {
  try {
    wal_.Save(state_);
    synced_ = log_.last();
  } catch (const std::runtime_error& error) {
    if (role_ != Role::kLeader || !process_.Has(Bug::kLeaderReusesIndex)) throw;
    process_.Warn("raft: dropping entries after ", synced_, ": ", error.what());
    log_.TruncateAfter(synced_);
    for (auto& [id, peer] : peers_) {
      peer.next = std::min(peer.next, synced_ + 1);
    }
  }
}

void Raft::Send(NodeId to, Packet packet) {
  packet.term = state_.term;
  node_.Send(to, Encode(packet));
}

void Raft::SendAfterSync(NodeId to, Packet packet) {
  packet.term = state_.term;
  outbox_.emplace_back(to, std::move(packet));
}

void Raft::SendOutbox() {
  for (const auto& [to, packet] : outbox_) node_.Send(to, Encode(packet));
  outbox_.clear();
}

// ---- requests of the server ----

void Raft::Propose(std::string command) {
  Packet proposal{.type = Type::kPropose, .data = std::move(command)};
  if (role_ == Role::kLeader) return Step(node_.id(), proposal);
  if (leader_ != kNoNode) Send(leader_, std::move(proposal));
}

void Raft::RequestReadIndex(std::uint64_t id) {
  const Packet request{.type = Type::kReadIndex, .id = id};
  if (role_ == Role::kLeader) return Step(node_.id(), request);
  if (leader_ != kNoNode) Send(leader_, request);
}

void Raft::OnSnapshotSaved(SnapshotPtr snapshot) {
  // The leader may have sent a newer one meanwhile.
  if (snapshot->index <= snapshot_->index &&
      !process_.Has(Bug::kSnapshotGoesBack)) {
    return process_.Info("snap: snapshot ", snapshot->index, " is obsolete");
  }
  log_.CompactTo(snapshot->index - kEntriesKeptBeforeSnapshot);
  process_.Info("raft: compacted the log up to index ", log_.base);
  UseSnapshot(std::move(snapshot));
}

// ---- the log ----

void Raft::Append(Entry entry) {
  wal_.Add(log_.last() + 1, entry);
  log_.entries.push_back(std::move(entry));
}

void Raft::CommitTo(Index index) {
  if (index <= state_.commit) return;
  if (index > log_.last()) {
    Panic("commit index ", index, " is beyond the last entry ", log_.last());
  }
  state_.commit = index;
}

void Raft::UseSnapshot(SnapshotPtr snapshot) {
  snapshot_ = std::move(snapshot);
  wal_.RemoveUpTo(snapshot_->index);
  RemoveSnapshotsBefore(process_, snapshot_->index);
}

// ---- elections ----

void Raft::ResetElectionTimer() {
  deadline_ = node_.Now() + kElectionTimeout +
              static_cast<Nanos>(node_.Random(kElectionTimeout));
}

void Raft::BecomeFollower(Term term) {
  // A higher term alone does not restart the timer. Otherwise a candidate that
  // cannot win would keep the others from campaigning.
  if (role_ == Role::kLeader || deadline_ == 0) ResetElectionTimer();
  if (term > state_.term) state_.vote = kNoNode;
  state_.term = term;
  role_ = Role::kFollower;
  leader_ = kNoNode;
  peers_.clear();
  pending_reads_.clear();
  node_.SetState("follower");
  process_.Info("raft: became follower at term ", term);
}

void Raft::Campaign() {
  ++state_.term;
  state_.vote = node_.id();
  role_ = Role::kCandidate;
  leader_ = kNoNode;
  votes_.clear();
  ResetElectionTimer();
  node_.SetState("candidate");
  process_.Info("raft: became candidate at term ", state_.term);
  for (const NodeId server : node_.servers()) {
    if (server == node_.id()) continue;
    SendAfterSync(server, {.type = Type::kVote,
                           .index = log_.last(),
                           .log_term = log_.TermAt(log_.last())});
  }
  CountVote(node_.id());
}

void Raft::OnVote(NodeId from, const Packet& request) {
  Term last_term = log_.TermAt(log_.last());
  if (log_.entries.empty() && process_.Has(Bug::kEmptyLogTermZero)) {
    last_term = 0;
  }
  const bool up_to_date = std::pair(request.log_term, request.index) >=
                          std::pair(last_term, log_.last());
  const bool granted =
      up_to_date && (state_.vote == kNoNode || state_.vote == from);
  if (granted) {
    state_.vote = from;
    ResetElectionTimer();
  }
  process_.Info("raft: ", granted ? "granted" : "denied", " vote to ",
                NodeName(from), " at term ", state_.term);
  SendAfterSync(from, {.type = Type::kVoteReply, .ok = granted});
}

void Raft::CountVote(NodeId from) {
  votes_.insert(from);
  if (votes_.size() >= quorum()) BecomeLeader();
}

}  // namespace raftkv
