// Linearizable reads. The leader proves that it still leads by a lease or by a
// "round": it sends heartbeats and waits until a quorum has answered (rule 3 in
// raft.h). A follower asks the leader.
#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/replication/raft/raft.h"

namespace wringer::replication::raft {

using wire::Outcome;
using wire::ReadLevel;
using wire::ReadLevelKind;

void Raft::SubmitRead(const Submit& submit, Ready& ready) {
  const ReadLevel level = submit.request.read_level;
  const Ticket ticket = submit.ticket;
  if (options_.self == witness_) {
    Refuse(ticket, Outcome::kNotLeader, ready);
    return;
  }
  if (!absl::c_linear_search(capabilities_.read_levels, level.kind)) {
    Refuse(ticket, Outcome::kUnsupported, ready);
    return;
  }
  switch (level.kind) {
    case ReadLevelKind::kLocal:
      ready.reads.push_back({ticket, committed_at_start_, level, false});
      return;
    case ReadLevelKind::kSession:
      // Without a leader, the entry may never arrive: a node that was removed
      // from the group gets no more entries.
      if (status_.leader == kNoNode &&
          submit.request.token.index > commit_index_) {
        Refuse(ticket, Outcome::kNotLeader, ready);
        return;
      }
      RequestCommitIndex(submit.request.token.index, ready);
      ready.reads.push_back(
          {ticket, std::max(submit.request.token.index, committed_at_start_),
           level, false});
      return;
    case ReadLevelKind::kBounded:
      if (leads()) break;
      if (fresh_at_ >= 0 && now_.monotonic - fresh_at_ <= level.max_staleness) {
        ready.reads.push_back({ticket, fresh_index_, level, false});
      } else {
        RequestReadIndex(ticket, level, ready);
      }
      return;
    case ReadLevelKind::kLeader:
      if (!leads()) {
        Refuse(ticket, Outcome::kNotLeader, ready);
        return;
      }
      // A new leader does not know yet how far the log is committed (Raft
      // paper, section 8). So use a round, which waits for the first commit of
      // the term.
      if (!CommittedInTerm()) break;
      // This leader has asked another node to take over. That node may lead
      // already, even if no fault has happened, so use a round.
      if (transfer_term_ == term_) break;
      ready.reads.push_back({ticket, commit_index_, level, false});
      return;
    case ReadLevelKind::kLease:
      if (!leads()) {
        Refuse(ticket, Outcome::kNotLeader, ready);
        return;
      }
      if (HasValidLease() && CommittedInTerm()) {
        WR_MARK(kRaftLeaseRead);
        ready.reads.push_back({ticket, commit_index_, level, true});
        return;
      }
      break;  // no lease: use a round
    default:
      break;
  }
  if (!leads()) {
    RequestReadIndex(ticket, level, ready);
    return;
  }
  QueueRead({ticket, kNoNode, 0, 0, commit_index_}, ready);
}

void Raft::QueueRead(PendingRead read, Ready& ready) {
  // Only a round sent after the read arrived can prove that the read is fresh.
  // One round runs at a time; reads that arrive meanwhile share the next one.
  read.read_round =
      WR_MUTANT(kRaftReadsOnOldRound) ? ConfirmedReadRound() : read_round_ + 1;
  reads_.push_back(read);
  if (ConfirmedReadRound() >= read_round_) StartReadRound(ready);
}

void Raft::StartReadRound(Ready& ready) {
  ++read_round_;
  round_sent_at_[read_round_] = now_.monotonic;
  for (auto& [node, progress] : progress_) {
    if (!voters().Includes(node)) continue;
    ReplicateTo(node, progress, /*probe=*/true, ready);
  }
  ServeConfirmedReads(ready);
}

std::uint64_t Raft::ConfirmedReadRound() const {
  return QuorumValue<std::uint64_t>(voters(), [this](NodeId node) {
    if (node == options_.self) return read_round_;
    const auto it = progress_.find(node);
    return it == progress_.end() ? std::uint64_t{0}
                                 : it->second.acked_read_round;
  });
}

void Raft::RenewLease(std::uint64_t responded) {
  const auto it = round_sent_at_.find(responded);
  if (it == round_sent_at_.end()) return;
  // The lease counts from the sending of the round (Gray, Cheriton 1989): each
  // voter's promise to elect no other leader begins no earlier than that. The
  // lease is shortened, because the clocks may run at different speeds.
  Nanos from = it->second;
  if (WR_MUTANT(kLeaseFromReceipt)) from = now_.monotonic;
  if (WR_MUTANT(kLeaseOnWallClock)) from = now_.wall;
  const Nanos lease = raft_options_.lease_reads ? raft_options_.lease : 0;
  const Nanos margin = lease / 1'000'000 * 2 * raft_options_.drift_bound + 1;
  if (transfer_term_ != term_ || WR_MUTANT(kRaftTransferKeepsLease)) {
    lease_until_ = std::max(lease_until_, from + lease - margin);
  }
  round_sent_at_.erase(round_sent_at_.begin(), std::next(it));
}

bool Raft::HasValidLease() const {
  if (!raft_options_.lease_reads || !leads()) return false;
  if (transfer_to_ != kNoNode && !WR_MUTANT(kRaftTransferKeepsLease)) {
    return false;
  }
  if (WR_MUTANT(kLeaseNotRechecked)) return lease_until_ > 0;
  const Nanos now = WR_MUTANT(kLeaseOnWallClock) ? now_.wall : now_.monotonic;
  return now < lease_until_;
}

void Raft::ServeConfirmedReads(Ready& ready) {
  // Nothing to do if no read is waiting and all rounds were answered.
  if (reads_.empty() && round_sent_at_.empty()) return;
  const std::uint64_t responded = ConfirmedReadRound();
  RenewLease(responded);
  // Until an entry of this term has committed, the leader does not know which
  // entries are committed (section 8).
  const bool knows = CommittedInTerm() || WR_MUTANT(kRaftReadsBeforeCommit);
  while (knows && !reads_.empty() && reads_.front().read_round <= responded) {
    const PendingRead read = reads_.front();
    reads_.pop_front();
    const LogIndex index =
        WR_MUTANT(kRaftReadsBeforeCommit) ? read.read_index : commit_index_;
    if (read.ticket != Ticket{0}) {
      ready.reads.push_back(
          {read.ticket, index, {ReadLevelKind::kStrong, 0}, false});
    } else {
      Send(read.follower, {term_, ReadIndexReply{read.request_id, true, index}},
           {}, ready);
    }
  }
  if (!reads_.empty() && responded >= read_round_ && knows)
    StartReadRound(ready);
}

void Raft::OnReadDone(const ReadDone& done, Ready& ready) {
  // The process may have paused between the first check of the lease and the
  // read, so check the lease again.
  ReadConfirmation verdict{done.ticket, HasValidLease(), status_.leader};
  if (!verdict.ok) WR_MARK(kRaftLeaseLostWhileReading);
  ready.read_confirmations.push_back(verdict);
}

void Raft::RequestReadIndex(Ticket ticket, ReadLevel level, Ready& ready) {
  if (status_.leader == kNoNode || status_.leader == options_.self) {
    Refuse(ticket, Outcome::kNotLeader, ready);
    return;
  }
  read_index_waits_.push_back(
      {++read_index_id_, now_.monotonic, ticket, level});
  Send(status_.leader, {term_, ReadIndexRequest{read_index_id_}}, {}, ready);
}

// Questions or answers may be lost, so limit the length and the age of the
// queue. The oldest reads are refused, and their clients retry. No timer is
// needed: a follower gets heartbeats, or else its election timer fires.
void Raft::ExpireReadIndexWaits(Ready& ready) {
  constexpr std::size_t kMaxQuestions = 1024;
  constexpr Nanos kMaxAge = 3 * kSecond;  // as in ShouldAbandonOldest
  const auto too_old = [this] {
    return now_.monotonic - read_index_waits_.front().asked_at > kMaxAge &&
           !WR_PLANTED(kRaftKeepsLostReads);
  };
  while (!read_index_waits_.empty() &&
         (read_index_waits_.size() > kMaxQuestions || too_old())) {
    Refuse(read_index_waits_.front().ticket, Outcome::kUnavailable, ready);
    read_index_waits_.pop_front();
  }
}

// A follower learns that an entry is committed from the leader's next message,
// which may be a heartbeat. So send a ReadIndexRequest, which makes the leader
// send heartbeats at once. The reply to the request is not needed.
void Raft::RequestCommitIndex(LogIndex index, Ready& ready) {
  if (leads() || status_.leader == kNoNode ||
      index <= std::max({commit_index_, leader_commit_, requested_commit_})) {
    return;
  }
  requested_commit_ = index;
  Send(status_.leader, {term_, ReadIndexRequest{++read_index_id_}}, {}, ready);
}

void Raft::OnReadIndexRequest(NodeId from, const ReadIndexRequest& request,
                              Ready& ready) {
  if (!leads()) {
    Send(from, {term_, ReadIndexReply{request.id, false, LogIndex{0}}}, {},
         ready);
    return;
  }
  // Rounds go to voters only, but a learner also needs the commit index.
  const auto learner = progress_.find(from);
  if (learner != progress_.end() && !voters().Includes(from)) {
    ReplicateTo(from, learner->second, /*probe=*/true, ready);
  }
  QueueRead({Ticket{0}, from, request.id, 0, commit_index_}, ready);
}

void Raft::OnReadIndexReply(const ReadIndexReply& reply, Ready& ready) {
  const auto it = std::find_if(
      read_index_waits_.begin(), read_index_waits_.end(),
      [&](const ReadIndexWait& wait) { return wait.id == reply.id; });
  if (it == read_index_waits_.end()) return;
  const ReadIndexWait wait = *it;
  read_index_waits_.erase(it);
  if (!reply.ok) return Refuse(wait.ticket, Outcome::kNotLeader, ready);
  const bool bounded = wait.level.kind == ReadLevelKind::kBounded;
  const ReadLevel delivered =
      bounded ? wait.level : ReadLevel{ReadLevelKind::kStrong, 0};
  // The read waits until this node has executed the log up to the index.
  const LogIndex index =
      WR_MUTANT(kRaftFollowerReadsEarly) ? LogIndex{0} : reply.index;
  ready.reads.push_back({wait.ticket, index, delivered, false});
  if (wait.asked_at >= fresh_at_) {
    fresh_at_ = wait.asked_at;
    fresh_index_ = std::max(fresh_index_, reply.index);
  }
}

}  // namespace wringer::replication::raft
