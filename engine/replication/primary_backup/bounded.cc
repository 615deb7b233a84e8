// Bounded reads at a backup: the state that is read has a maximum age.
//
// The backup asks the primary up to which log index it must execute to be as
// fresh as the primary is now (a "question"). The primary first proves that it
// is still primary, by its lease or by a round of heartbeats, and then answers.
// The backup's state at that index counts as fresh at the time when the backup
// asked, on the backup's own clock. So no two clocks are compared, and a slow
// message cannot make old state look fresh.
#include <algorithm>

#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/replication/primary_backup/primary_backup.h"

namespace wringer::replication::primary_backup {

namespace {

// A question without a response is dropped after this many heartbeats.
constexpr Nanos kReadIndexTimeoutHeartbeats = 8;

}  // namespace

void PrimaryBackup::SubmitBoundedRead(Ticket ticket, wire::ReadLevel level,
                                      Ready& ready) {
  WR_CHECK(!leads());
  // Lease reads of chain replication (chain.cc) come here too. Only bounded
  // reads may reuse the response to an earlier question.
  const bool fresh = level.kind == wire::ReadLevelKind::kBounded &&
                     fresh_at_ >= 0 && !wants_snapshot_ &&
                     now_.monotonic - fresh_at_ <= level.max_staleness;
  if (fresh) {
    WR_MARK(kPrimaryBackupBoundedRead);
    ready.reads.push_back({ticket, fresh_index_, level, false});
    return;
  }
  if (view_.primary == kNoNode || view_.primary == options_.self) {
    Refuse(ticket, wire::Outcome::kNotLeader, ready);
    return;
  }
  RequestReadIndex(view_.primary, ready).reads.emplace_back(ticket, level);
}

PrimaryBackup::ReadIndexWait& PrimaryBackup::RequestReadIndex(NodeId node,
                                                              Ready& ready) {
  const bool to_chain_tail = node != view_.primary;
  // Bounded reads that arrive at the same time share a question. Reads of a
  // chain must be linearizable, so they do not: if the clock stands still, the
  // question may have been sent before the read arrived.
  const bool shared = !chained() && !read_index_waits_.empty() &&
                      read_index_waits_.back().asked_at == now_.monotonic &&
                      read_index_waits_.back().to_chain_tail == to_chain_tail;
  if (!shared) {
    read_index_waits_.push_back(
        {++read_index_id_, now_.monotonic, false, {}, {}, to_chain_tail});
    Send(node, {epoch(), ReadIndexRequest{read_index_id_}}, MetaPromise(),
         ready);
    if (read_index_waits_.size() == 1) {
      ArmTimer(kReadIndex,
               kReadIndexTimeoutHeartbeats * model_options_.heartbeat, ready);
    }
  }
  return read_index_waits_.back();
}

void PrimaryBackup::OnReadIndexRequest(NodeId from, const ReadIndexRequest& ask,
                                       Ready& ready) {
  WR_CHECK(leads());
  const LogIndex index = MaxCommitted(/*command=*/nullptr);
  if (HasValidLease()) {
    SendReadIndex(from, ask.id, index, ready);
    return;
  }
  reads_.push_back(
      {Ticket{0}, index, read_round_ + 1, now_.monotonic, from, ask.id});
  if (ConfirmedReadRound() >= read_round_) StartReadRound(ready);
}

void PrimaryBackup::SendReadIndex(NodeId to, std::uint64_t id, LogIndex index,
                                  Ready& ready) {
  Send(to, {epoch(), ReadIndexReply{id, index}}, MetaPromise(), ready);
}

void PrimaryBackup::OnReadIndexReply(const ReadIndexReply& response,
                                     Ready& ready) {
  for (ReadIndexWait& wait : read_index_waits_) {
    if (wait.id != response.id) continue;
    wait.responded = true;
    wait.index = response.index;
  }
  ServeBoundedReads(ready);
  if (chained() && may_lack_acked_) AdvanceBackupCommit(ready);
}

void PrimaryBackup::ServeBoundedReads(Ready& ready) {
  // The log that this backup has executed may differ from the primary's. So
  // reads wait until the logs are known to agree up to the answered index
  // (`match_index_`).
  if (wants_snapshot_) return;
  for (auto it = read_index_waits_.begin(); it != read_index_waits_.end();) {
    if (!it->responded || it->index > match_index_) {
      ++it;
      continue;
    }
    if (it->asked_at > fresh_at_ && !it->to_chain_tail) {
      fresh_at_ = it->asked_at;
      fresh_index_ = it->index;
    }
    for (const auto& [ticket, level] : it->reads) {
      ready.reads.push_back({ticket, it->index, level, it->to_chain_tail});
    }
    it = read_index_waits_.erase(it);
  }
}

void PrimaryBackup::OnReadIndexTimer(Ready& ready) {
  const Nanos patience = kReadIndexTimeoutHeartbeats * model_options_.heartbeat;
  while (!read_index_waits_.empty() &&
         now_.monotonic - read_index_waits_.front().asked_at >= patience) {
    for (const auto& [ticket, level] : read_index_waits_.front().reads) {
      Refuse(ticket, wire::Outcome::kUnavailable, ready);
    }
    read_index_waits_.pop_front();
  }
  if (read_index_waits_.empty()) return;
  const Nanos waited = now_.monotonic - read_index_waits_.front().asked_at;
  ArmTimer(kReadIndex, patience - waited, ready);
}

}  // namespace wringer::replication::primary_backup
