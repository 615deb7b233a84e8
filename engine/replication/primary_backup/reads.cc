// Strong reads and lease reads.
//
// For a strong read the primary runs a read round: after the read was
// submitted, it asks every in-sync backup whether the backup is still in this
// epoch. A newer primary would be one of these backups and would refuse. So no
// clock is needed, but one dead backup blocks strong reads until it leaves the
// in-sync set, which needs DegradeRule::kShrink or a failover.
//
// A lease read needs no messages, but depends on clocks: the config service
// appoints no other primary until the lease has expired.
#include <algorithm>

#include "absl/algorithm/container.h"
#include "engine/base/marks.h"
#include "engine/replication/primary_backup/primary_backup.h"

namespace wringer::replication::primary_backup {

using wire::ReadLevelKind;

namespace {

// The entry that a session read waits for. If a failover has lost the token's
// entry, then the first entry of a newer epoch follows all that is left.
LogIndex SessionReadIndex(const wire::SessionToken& token, const LogView& log) {
  const Term epoch{token.version};
  if (epoch == Term{} || epoch >= log.last().term) return token.index;
  return std::min(token.index,
                  log.LastAtOrBelow(epoch, token.index).index.next());
}

}  // namespace

void PrimaryBackup::SubmitRead(const Submit& submit, Ready& ready) {
  const wire::ReadLevel level = submit.request.read_level;
  if (!absl::c_linear_search(capabilities_.read_levels, level.kind)) {
    Refuse(submit.ticket, wire::Outcome::kUnsupported, ready);
    return;
  }
  const bool at_chain = level.kind == ReadLevelKind::kLease && chained();
  const bool tail_reads = model_options_.ship == ShipTopology::kChain &&
                          ChainTail() != options_.self;
  if (at_chain && (!leads() || tail_reads)) {
    SubmitChainRead(submit, ready);
    return;
  }
  switch (level.kind) {
    case ReadLevelKind::kLocal:
      ready.reads.push_back({submit.ticket, LogIndex{0}, level, false});
      return;
    case ReadLevelKind::kSession:
      ready.reads.push_back({submit.ticket,
                             SessionReadIndex(submit.request.token, log_),
                             level, false});
      return;
    case ReadLevelKind::kBounded:
      if (leads()) break;
      SubmitBoundedRead(submit.ticket, level, ready);
      return;
    default:
      break;
  }
  if (!leads()) {
    Refuse(submit.ticket, wire::Outcome::kNotLeader, ready);
    return;
  }
  if (level.kind == ReadLevelKind::kLeader) {
    ready.reads.push_back({submit.ticket,
                           std::max(safe_index_, epoch_start_index_), level,
                           false});
    return;
  }
  const LogIndex at_least = MaxCommitted(&submit.request.command);
  if (level.kind == ReadLevelKind::kLease && HasValidLease()) {
    WR_MARK(kPrimaryBackupLeaseRead);
    ready.reads.push_back({submit.ticket, at_least, level, true});
    return;
  }
  if (WR_MUTANT(kPbReadsWithoutRound)) {
    ready.reads.push_back(
        {submit.ticket, at_least, {ReadLevelKind::kStrong, 0}, false});
    return;
  }
  // Without a lease, confirm the leadership by a read round.
  reads_.push_back({submit.ticket, at_least, read_round_ + 1, now_.monotonic});
  // Only one round runs at a time. Reads that arrive meanwhile share the next
  // one.
  if (ConfirmedReadRound() >= read_round_) StartReadRound(ready);
}

// In chain replication (chain.cc), entries pass from backup to backup, and the
// last backup commits them. It may serve reads of these entries before this
// primary learns of the commit.
LogIndex PrimaryBackup::MaxCommitted(const wire::Command* command) const {
  const bool chain = IsChain(model_options_.ship) &&
                     ChainTail() != options_.self &&
                     (command == nullptr || IsReadDirty(*command));
  return std::max(chain ? MaxAcknowledged() : safe_index_, epoch_start_index_);
}

void PrimaryBackup::StartReadRound(Ready& ready) {
  ++read_round_;
  round_began_ = now_.monotonic;
  for (auto& [node, progress] : progress_) {
    if (InSync(node)) ReplicateTo(node, progress, /*probe=*/true, ready);
  }
  ServeConfirmedReads(ready);
}

std::uint64_t PrimaryBackup::ConfirmedReadRound() const {
  std::uint64_t responded = read_round_;
  for (const auto& [node, progress] : progress_) {
    if (InSync(node))
      responded = std::min(responded, progress.acked_read_round);
  }
  return responded;
}

void PrimaryBackup::ServeConfirmedReads(Ready& ready) {
  if (reads_.empty()) return;
  const std::uint64_t responded = ConfirmedReadRound();
  while (!reads_.empty() && reads_.front().read_round <= responded) {
    const PendingRead read = reads_.front();
    if (read.ticket == Ticket{0}) {
      SendReadIndex(read.backup, read.request_id, read.read_index, ready);
    } else {
      ready.reads.push_back(
          {read.ticket, read.read_index, {ReadLevelKind::kStrong, 0}, false});
    }
    reads_.pop_front();
  }
  if (!reads_.empty() && responded >= read_round_) StartReadRound(ready);
}

// Asks to remove the backups that have not answered a read round in time.
// Writes do not always cause their removal: there may be no writes, or they may
// need only some of the backups.
void PrimaryBackup::MaybeShrinkInSyncForReads(Ready& ready) {
  const Nanos waited = now_.monotonic - std::max(round_began_, epoch_began_);
  if (model_options_.degrade != DegradeRule::kShrink ||
      ConfirmedReadRound() >= read_round_ ||
      waited < model_options_.degrade_after || !proposed_in_sync_.empty() ||
      safe_index_ < epoch_start_index_ || WR_MUTANT(kPbReadsWaitForDead)) {
    return;
  }
  // A failover asks only the remaining backups. So wait until enough of them
  // have the writes that the removed ones have acknowledged.
  const auto position = RequiredAckField(safe_index_.next());
  const bool safe_is_acked =
      !AckRuleIsOff() && model_options_.visible == Visibility::kAfterAck;
  const LogIndex acked =
      safe_is_acked ? safe_index_ : AckedIndexAmong(view_.in_sync, position);
  // A backup may answer the round and then fail before it has these writes. So
  // the wait for it is limited, too.
  const bool overdue = waited >= 2 * model_options_.degrade_after;
  std::vector<NodeId> kept = view_.in_sync;
  std::erase_if(kept, [&](NodeId node) {
    const auto it = progress_.find(node);
    if (it == progress_.end()) return false;
    const Progress& backup = it->second;
    return backup.acked_read_round < read_round_ ||
           (overdue && backup.*position < acked);
  });
  if (AckedIndexAmong(kept, position) >= acked)
    ProposeInSync(std::move(kept), ready);
}

bool PrimaryBackup::HasValidLease() const {
  if (!leads() && !chained()) return false;
  if (WR_MUTANT(kLeaseNotRechecked)) return lease_until_ > 0;
  const Nanos now = WR_MUTANT(kLeaseOnWallClock) ? now_.wall : now_.monotonic;
  return now < lease_until_;
}

void PrimaryBackup::OnReadDone(const ReadDone& done, Ready& ready) {
  // The process may have paused between the first check of the lease and the
  // read, so check the lease again.
  ReadConfirmation verdict{done.ticket, HasValidLease(), view_.primary};
  if (!verdict.ok) WR_MARK(kPrimaryBackupLeaseLost);
  if (verdict.leader_hint == options_.self) verdict.leader_hint = kNoNode;
  ready.read_confirmations.push_back(verdict);
}

}  // namespace wringer::replication::primary_backup
