// Chain replication (van Renesse, Schneider: Chain Replication for Supporting
// High Throughput and Availability, OSDI 2004) and CRAQ (Terrace, Freedman:
// Object Storage on CRAQ, USENIX 2009).
//
// Writes: the primary is the head of the chain, and the other in-sync replicas
// follow in the order of their ids. Each forwards entries once they are durable
// on it. So an entry on the last replica is on all replicas, and is committed.
// The last replica executes it at once and acknowledges it to the primary,
// which answers the client.
//
// Reads of the level `lease` go to the last replica (kChain) or to any (kCraq).
// In CRAQ a key is dirty if it is changed by an entry that is not known to be
// committed. For a dirty key, the replica asks the last replica which index it
// must execute before reading.
//
// Reconfiguration: a replica that left the chain would return old values. So
// the config service grants each in-sync replica a lease: a time in which the
// replica is not removed from the chain. A replica without a lease asks the
// primary before each read. So does a replica that has restarted and may have
// lost unsynced entries.
//
// A replica whose log position differs from that of the chain gets its entries
// directly from the primary, and acknowledges them itself.
#include <algorithm>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/replication/primary_backup/primary_backup.h"

namespace wringer::replication::primary_backup {

NodeId PrimaryBackup::ChainTail() const {
  const auto& in_sync = view_.in_sync;
  const auto end =
      std::find_if(in_sync.rbegin(), in_sync.rend(),
                   [this](NodeId node) { return node != view_.primary; });
  return end == in_sync.rend() ? view_.primary : *end;
}

void PrimaryBackup::ForwardOrAck(LogPosition end, Ready& ready) {
  WR_CHECK(current_relay_ != nullptr && chained());
  const Relay& relay = *current_relay_;
  Promise promise{.log = end, .meta = meta_version_, .merge = {}};
  std::vector<NodeId> holders = relay.holders;
  holders.push_back(options_.self);
  if (!relay.next_hops.empty()) {
    if (WR_MUTANT(kPbChainPassesUnsynced)) promise.log = {};
    Relay next{relay.origin,
               {relay.next_hops.begin() + 1, relay.next_hops.end()},
               relay.encoded_append,
               std::move(holders),
               relay.required_holders};
    Send(relay.next_hops.front(), {epoch(), std::move(next)}, promise, ready);
    return;
  }
  if (holders.size() == relay.required_holders) {
    // The entries are committed. Execute them once they are durable here too.
    primary_safe_index_ = std::max(primary_safe_index_, end.index);
    AdvanceBackupCommit(ready);
  }
  Send(relay.origin, {epoch(), ChainAck{end.index, std::move(holders)}},
       promise, ready);
}

void PrimaryBackup::OnChainAck(const ChainAck& ack, Ready& ready) {
  WR_CHECK(leads());
  // An index beyond the log cannot answer a message of this primary.
  if (ack.upto > log_.last().index) return;
  for (auto& [node, progress] : progress_) {
    const bool holds = std::find(ack.holders.begin(), ack.holders.end(),
                                 node) != ack.holders.end();
    if (!holds && !WR_MUTANT(kPbChainAcksForAll)) continue;
    progress.written = std::max(progress.written, ack.upto);
    if (!progress.snapshotting) progress.OnAccepted(ack.upto, ack.upto);
  }
  AdvanceSafeIndex(ready);
  BroadcastAppend(ready);
}

// A replica does not forward entries that it rejects, and heartbeats would
// reveal that only after a timeout, for one successor after the other.
void PrimaryBackup::RepairChainAfter(NodeId rejecting, Ready& ready) {
  WR_CHECK(leads() && chained());
  for (auto& [node, progress] : progress_) {
    const bool waits = progress.next > progress.match.next();
    if (node <= rejecting || !InChain(node, progress) || !waits) continue;
    progress.ProbeAfter(progress.match);
    ReplicateTo(node, progress, /*probe=*/true, ready);
  }
}

void PrimaryBackup::SubmitChainRead(const Submit& submit, Ready& ready) {
  WR_CHECK(chained());
  const Ticket ticket = submit.ticket;
  const wire::ReadLevel level = submit.request.read_level;
  const NodeId end = ChainTail();
  if (model_options_.ship == ShipTopology::kChain && options_.self != end) {
    Reply& reply = ready.replies.emplace_back();
    reply.ticket = ticket;
    reply.reply.outcome = wire::Outcome::kNotLeader;
    reply.reply.leader_hint = end;
    // The client may have come here because the last replica is dead. A read
    // round finds that out, even if there are no writes
    // (MaybeShrinkInSyncForReads).
    const bool due = now_.monotonic - round_began_ >= model_options_.heartbeat;
    if (leads() && due && ConfirmedReadRound() >= read_round_)
      StartReadRound(ready);
    return;
  }
  if (may_lack_acked_ ||
      (!HasValidLease() && !WR_MUTANT(kPbChainReadsWithoutLease))) {
    SubmitBoundedRead(ticket, level, ready);
    return;
  }
  const bool confirm = !WR_MUTANT(kPbChainReadsWithoutLease);
  if (!IsReadDirty(submit.request.command) || WR_MUTANT(kPbCraqServesDirty)) {
    WR_MARK(kPrimaryBackupChainRead);
    ready.reads.push_back({ticket, safe_index_, level, confirm});
    return;
  }
  if (options_.self == end) {
    ready.reads.push_back({ticket, MaxAcknowledged(), level, confirm});
    return;
  }
  WR_MARK(kPrimaryBackupDirtyRead);
  RequestReadIndex(end, ready).reads.emplace_back(ticket, level);
}

// Checks whether a restart has lost acknowledged entries, by asking the primary
// for an index. The commit index in the primary's messages may be too low: the
// last backup commits entries, and serves reads of them, before the primary
// knows. The primary's response (MaxCommitted) includes these entries.
void PrimaryBackup::MaybeClearMayLackAcked(bool caught_up, Ready& ready) {
  WR_CHECK(!leads());
  if (fresh_at_ >= 0) {
    may_lack_acked_ = MaxAcknowledged() < fresh_index_;
  } else if (caught_up && read_index_waits_.empty()) {
    RequestReadIndex(view_.primary, ready);
  }
}

LogIndex PrimaryBackup::MaxAcknowledged() const {
  // The backups may hold entries that this primary has not synced yet.
  const bool all = leads() || model_options_.acked_by == AckedBy::kRemoteWrite;
  return all ? log_.last().index : durable_index_;
}

bool PrimaryBackup::IsReadDirty(const wire::Command& command) const {
  // With more uncommitted entries than this, treat the key as dirty: a message
  // is cheaper than checking them all.
  constexpr std::uint64_t kMax = 256;
  const LogIndex most = MaxAcknowledged();
  if (most <= safe_index_) return false;
  const bool one_key = command.kind == wire::OpKind::kGet;
  if (!one_key || most - safe_index_ > kMax ||
      !log_.IsCachedFrom(safe_index_.next())) {
    return true;
  }
  for (LogIndex i = safe_index_.next(); i <= most; i = i.next()) {
    const LogEntry& entry = log_.At(i);
    wire::CommandView change;
    if (entry.kind != EntryKind::kCommand) continue;
    if (!wire::DecodeCommand(entry.payload, &change).ok()) return true;
    const bool many = change.kind > wire::OpKind::kRegisterSession;
    if (many || change.key == command.key) return true;
  }
  return false;
}

void PrimaryBackup::OnChainReadIndexReply(const ChainReadIndexReply& response,
                                          Ready& ready) {
  for (ReadIndexWait& wait : read_index_waits_) {
    // Accept this answer only for a question to the last replica. A primary
    // that is appointed but does not lead also replies with a
    // ChainReadIndexReply, but that is not a leader's response.
    if (wait.id != response.id || !wait.to_chain_tail) continue;
    wait.responded = true;
    wait.index = response.index;
  }
  primary_safe_index_ = std::max(primary_safe_index_, response.committed);
  AdvanceBackupCommit(ready);
}

}  // namespace wringer::replication::primary_backup
