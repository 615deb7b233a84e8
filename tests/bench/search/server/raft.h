// Raft with fixed members: elections, pipelined replication, snapshot transfer
// in chunks, and reads by read index. A leader steps down when it has lost
// contact with the majority.
//
// One fiber calls all functions, in rounds: Step for each message, then Tick,
// then Flush. Any of them may block on the disk.
#ifndef WR_TESTS_BENCH_SEARCH_SERVER_RAFT_H_
#define WR_TESTS_BENCH_SEARCH_SERVER_RAFT_H_

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "tests/bench/search/server/storage.h"

namespace raftkv {

class Raft {
 public:
  // The read `id` may be served once the entry at `index` is applied.
  struct ConfirmedRead {
    std::uint64_t id = 0;
    Index index = 0;
  };

  // Recovers from the disk.
  explicit Raft(const Process& process);

  void Step(NodeId from, const Packet& packet);
  void Tick();
  // Makes the changes of this round durable, and sends its messages.
  void Flush();
  // When Tick has something to do, on the clock of Node::Now.
  Nanos deadline() const { return deadline_; }

  // Both go to the leader, and may be lost on the way.
  void Propose(std::string command);
  void RequestReadIndex(std::uint64_t id);
  std::vector<ConfirmedRead> TakeConfirmedReads() {
    return std::exchange(confirmed_reads_, {});
  }

  // Compacts the log, after the server has saved a snapshot of its own.
  void OnSnapshotSaved(SnapshotPtr snapshot);

  NodeId leader() const { return leader_; }
  Index commit() const { return state_.commit; }
  const Log& log() const { return log_; }
  const Snapshot& snapshot() const { return *snapshot_; }

 private:
  enum class Role : std::uint8_t { kFollower, kCandidate, kLeader };

  // What the leader knows of a follower.
  struct Peer {
    Index match = 0;
    Index next = 0;
    // While probing, only one append is in flight.
    bool probing = true;
    // An append is due even if there are no new entries.
    bool due = true;
    Index sent_commit = 0;
    Nanos heard_at = 0;
    std::uint64_t round = 0;  // of the last heartbeat that it has answered
    SnapshotPtr transfer{};   // null unless a snapshot is being sent
    std::uint64_t offset = 0;
    Nanos chunk_sent_at = 0;
  };

  struct PendingRead {
    NodeId from;
    std::uint64_t id = 0;
    std::uint64_t round = 0;  // the first heartbeat after its arrival
  };

  // raft.cc
  bool AcceptTerm(NodeId from, const Packet& packet);
  void Send(NodeId to, Packet packet);
  void SendAfterSync(NodeId to, Packet packet);
  void SendOutbox();
  void Persist();
  void Append(Entry entry);
  void CommitTo(Index index);
  void UseSnapshot(SnapshotPtr snapshot);
  std::size_t quorum() const { return node_.servers().size() / 2 + 1; }
  void ResetElectionTimer();
  void BecomeFollower(Term term);
  void Campaign();
  void OnVote(NodeId from, const Packet& request);
  void CountVote(NodeId from);

  // follower.cc
  void Follow(NodeId leader);
  void OnAppend(NodeId from, const Packet& append);
  void OnHeartbeat(NodeId from, const Packet& heartbeat);
  void OnChunk(NodeId from, const Packet& chunk);
  void InstallSnapshot(Index index);
  void Acknowledge(NodeId leader, Index index);

  // leader.cc
  void BecomeLeader();
  void TickLeader();
  void OnReply(NodeId from, const Packet& reply);
  void OnAccepted(NodeId from, Peer& peer, Index index);
  void OnRejected(NodeId from, Peer& peer, const Packet& reply);
  void AdvanceCommit();
  void Broadcast();
  void Replicate(NodeId to, Peer& peer);
  void SendChunk(NodeId to, Peer& peer);
  void ConfirmReads();
  // The highest value that a majority has reached.
  std::uint64_t QuorumValue(std::uint64_t own,
                            std::uint64_t Peer::* field) const;

  const Process& process_;
  Node& node_;
  SnapshotPtr snapshot_;
  Wal wal_;
  Log log_;
  HardState state_;
  Index synced_ = 0;  // the log is durable up to here

  Role role_ = Role::kFollower;
  NodeId leader_ = kNoNode;
  Nanos deadline_ = 0;  // of the next election or heartbeat
  std::vector<std::pair<NodeId, Packet>> outbox_;
  std::vector<ConfirmedRead> confirmed_reads_;

  std::optional<IncomingSnapshot> incoming_;
  std::pair<Term, Index> incoming_id_;  // the leader's term, and the snapshot

  std::set<NodeId> votes_;

  std::map<NodeId, Peer> peers_;
  std::deque<PendingRead> pending_reads_;
  std::uint64_t round_ = 0;
  bool heartbeat_due_ = false;
};

// A follower waits between one and two of these for its leader.
inline constexpr Nanos kElectionTimeout = 300 * kMillisecond;

}  // namespace raftkv

#endif  // WR_TESTS_BENCH_SEARCH_SERVER_RAFT_H_
