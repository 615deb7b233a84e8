// The primary's side: orders writes and sends the log to the backups. The "ack
// rule" says which backups must acknowledge an entry before it is "safe", so
// that reads may see it. primary_backup.h has the details.
#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/container/inlined_vector.h"
#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/replication/majority.h"
#include "engine/replication/primary_backup/primary_backup.h"

namespace wringer::replication::primary_backup {

using wire::OpKind;
using wire::WriteLevel;
using wire::WriteLevelKind;

namespace {

constexpr std::size_t kMaxBatchEntries = 1024;
// FollowerProgress::missed_heartbeats counts no further.
constexpr Nanos kMaxMissedHeartbeats = 64;

}  // namespace

void PrimaryBackup::OnSubmit(const Submit& submit, Ready& ready) {
  if (wire::IsRead(submit.request.command.kind)) {
    SubmitRead(submit, ready);
    return;
  }
  if (!leads()) {
    Refuse(submit.ticket, wire::Outcome::kNotLeader, ready);
    return;
  }
  const WriteLevel asked = submit.request.write_level;
  if (!absl::c_linear_search(capabilities_.write_levels, asked.kind)) {
    Refuse(submit.ticket, wire::Outcome::kUnsupported, ready);
    return;
  }
  if (MayHaveBeenReplaced()) {
    Refuse(submit.ticket, wire::Outcome::kNotLeader, ready);
    return;
  }
  AppendEntry(EntryKind::kCommand, submit.payload, ready);
  writes_.push_back({submit.ticket, log_.last(), asked, now_.monotonic});
  if (writes_.size() == 1 && model_options_.degrade != DegradeRule::kBlock) {
    ArmTimer(kDegrade, model_options_.degrade_after, ready);
  }
  BroadcastAppend(ready);
}

// Only an in-sync backup can become primary. So while they all answer, an
// outage of the config service does not stop writes.
bool PrimaryBackup::MayHaveBeenReplaced() const {
  if (model_options_.ack != AckRule::kAsync ||
      model_options_.failover != FailoverRule::kFenced ||
      now_.monotonic < confirmed_at_ + model_options_.lease) {
    return false;
  }
  // The latest heartbeat may have been sent just now.
  const Nanos beats = std::clamp<Nanos>(
      model_options_.lease / model_options_.heartbeat, 2, kMaxMissedHeartbeats);
  return absl::c_any_of(progress_, [&](const auto& one) {
    return InSync(one.first) && one.second.missed_heartbeats >= beats;
  });
}

void PrimaryBackup::AppendEntry(EntryKind kind, SharedBytes payload,
                                Ready& ready) {
  LogEntry entry{epoch(), log_.last().index.next(), kind, std::move(payload)};
  ready.append.push_back(entry);
  log_.Append(std::move(entry));
}

void PrimaryBackup::BroadcastAppend(Ready& ready) {
  for (auto& [node, progress] : progress_) {
    ReplicateTo(node, progress, /*probe=*/false, ready);
  }
}

void PrimaryBackup::ReplicateTo(NodeId to, Progress& progress, bool probe,
                                Ready& ready) {
  const bool has_all = progress.next > log_.last().index;
  if (progress.snapshotting && probe &&
      (progress.snapshot_paused ||
       model_options_.failover == FailoverRule::kUnfenced ||
       (InSync(to) && progress.acked_read_round < read_round_))) {
    // Send a heartbeat: a paused snapshot and a read round wait for the
    // response, and one part may take so long that an unfenced backup promotes
    // itself.
    Send(to, {epoch(), Append{{}, safe_index_, read_round_, {}}}, MetaPromise(),
         ready);
  }
  if (progress.snapshotting || (has_all && !probe)) return;
  if (progress.next <= log_.base().index) {
    StartSnapshot(to, ready);
    return;
  }
  if (GetsEntriesFromChain(to, progress)) {
    // Another backup forwards the entries, so a heartbeat may overtake them. It
    // must not refer to them, or the backup would reject it.
    if (probe) SendEntries(to, progress.match, progress.match, ready);
    return;
  }
  const bool heads_chain = to == ChainHead();
  const ShipLimits limits{model_options_.max_inflight, model_options_.max_batch,
                          kMaxBatchEntries};
  // In chain replication, entries are sent only once they are durable here. A
  // heartbeat would arrive before them, so it must not refer to them.
  const bool waits = heads_chain && chained();
  if (waits && probe) SendEntries(to, progress.match, progress.match, ready);
  progress.SendWithinWindow(to, log_, limits, probe && !waits, ready,
                            [&](LogIndex upto) {
                              const LogIndex before = progress.next.prev();
                              if (heads_chain && upto > before) {
                                SendDownChain(to, before, upto, ready);
                              } else {
                                SendEntries(to, before, upto, ready);
                              }
                            });
}

void PrimaryBackup::SendEntries(NodeId to, LogIndex before, LogIndex upto,
                                Ready& ready) {
  std::string* const body = broadcast_.AddOrJoinMessage(
      to, {before, upto, safe_index_, read_round_}, MetaPromise(), ready);
  if (body == nullptr) return;
  Append head;
  head.prev = {log_.TermAt(before), before};
  head.safe_index = safe_index_;
  head.read_round = read_round_;
  EncodeAppend(epoch(), head, log_, upto, body);
}

void PrimaryBackup::OnFetched(const EntriesFetched& fetched, Ready& ready) {
  const auto it = progress_.find(fetched.peer);
  if (!leads() || it == progress_.end()) return;
  Progress& progress = it->second;
  const auto& entries = fetched.entries;
  if (!progress.OnFetched(log_, entries)) return;
  const LogIndex before = progress.next.prev();
  Message message{
      epoch(),
      Append{{log_.TermAt(before), before}, safe_index_, read_round_, entries}};
  progress.RecordSent(entries.back().index);
  Send(fetched.peer, message, MetaPromise(), ready);
  ReplicateTo(fetched.peer, progress, /*probe=*/false, ready);
}

// Only with kUnfenced do backups act on the silence of the primary. The
// heartbeat names an entry that the backup has, or none during a snapshot.
std::optional<replication::Send> PrimaryBackup::UrgentHeartbeat(
    NodeId to) const {
  const auto it = progress_.find(to);
  if (model_options_.failover != FailoverRule::kUnfenced ||
      it == progress_.end()) {
    return std::nullopt;
  }
  LogPosition prev;
  if (!it->second.snapshotting) {
    if (it->second.match < log_.base().index) return std::nullopt;
    prev = {log_.TermAt(it->second.match), it->second.match};
  }
  replication::Send send{
      .to = to, .body = {}, .promise = MetaPromise(), .urgent = true};
  Encode({epoch(), Append{prev, safe_index_, read_round_, {}}}, &send.body);
  return send;
}

void PrimaryBackup::OnHeartbeat(Ready& ready) {
  for (auto& [node, progress] : progress_) {
    progress.relayed = model_options_.ship != ShipTopology::kStar;
    progress.OnHeartbeat(node, log_.last().index, model_options_.max_batch,
                         ready);
    ReplicateTo(node, progress, /*probe=*/true, ready);
  }
  for (; ShouldAbandonOldest(reads_, now_.monotonic); reads_.pop_front()) {
    if (reads_.front().ticket == Ticket{0}) continue;
    Refuse(reads_.front().ticket, wire::Outcome::kUnavailable, ready);
  }
  if (!proposed_in_sync_.empty()) ProposeInSync(proposed_in_sync_, ready);
  MaybeAddToInSync(ready);
  MaybePauseForJoin(ready);
  ArmTimer(kHeartbeat, model_options_.heartbeat, ready);
}

void PrimaryBackup::OnAck(NodeId from, const Ack& ack, Ready& ready) {
  const auto it = progress_.find(from);
  if (it == progress_.end()) return;
  // Ignore an invalid Ack that names an index beyond the end of this log.
  if (std::max({ack.written, ack.durable, ack.applied}) > log_.last().index) {
    return;
  }
  Progress& progress = it->second;
  progress.written = std::max(progress.written, ack.written);
  progress.applied = std::max(progress.applied, ack.applied);
  progress.acked_read_round =
      std::max(progress.acked_read_round, ack.read_round);
  progress.OnAccepted(ack.written, ack.durable);
  if (join_pause_ && !InSync(from)) MaybeAddToInSync(ready);
  AdvanceSafeIndex(ready);
  ReplicateTo(from, progress, /*probe=*/false, ready);
}

void PrimaryBackup::OnReject(NodeId from, const Reject& reject, Ready& ready) {
  const auto it = progress_.find(from);
  if (it == progress_.end()) return;
  Progress& progress = it->second;
  progress.missed_heartbeats = 0;
  if (reject.lost_data) ResetAcks(progress);
  // The response to a heartbeat during a snapshot says nothing about the logs.
  const bool heartbeat =
      reject.hint_is_log_base && reject.rejected_index == LogIndex{0};
  if (heartbeat && progress.snapshotting) return;
  const bool diverged = reject.hint_is_log_base && !log_.Contains(reject.hint);
  if (reject.needs_snapshot || diverged) {
    progress.diverged |= diverged;
    ResetAcks(progress);
    // If the backup refused the snapshot, the next heartbeat starts a new one.
    if (reject.rejected_index == LogIndex{0}) {
      progress.snapshot_position = {};
      progress.snapshot_offset = 0;
    }
    StartSnapshot(from, ready);
    return;
  }
  const bool lost = reject.rejected_index <= progress.match;
  const bool breaks_chain = chained() && InChain(from, progress);
  if (!progress.OnRejected(reject.rejected_index, reject.hint, log_)) return;
  if (lost) ResetAcks(progress);
  ReplicateTo(from, progress, /*probe=*/true, ready);
  if (breaks_chain) RepairChainAfter(from, ready);
}

void PrimaryBackup::ResetAcks(Progress& progress) {
  progress.match = LogIndex{0};
  progress.written = LogIndex{0};
  progress.applied = LogIndex{0};
}

bool PrimaryBackup::AckRuleIsOff() const {
  return degraded_ || model_options_.ack == AckRule::kAsync ||
         view_.members.size() == 1;
}

LogIndex PrimaryBackup::AckedIndex(LogIndex Progress::* position) const {
  if (AckRuleIsOff()) return durable_index_;
  const LogIndex acked = AckedIndexAmong(view_.in_sync, position);
  if (proposed_in_sync_.empty()) return acked;
  const bool grows = proposed_in_sync_.size() > view_.in_sync.size();
  if (grows && WR_PLANTED(kPbJoinerNotAwaited)) return acked;
  // Until the config service has confirmed the new set, it may appoint any
  // member of the old one.
  const LogIndex next = AckedIndexAmong(proposed_in_sync_, position);
  return WR_MUTANT(kPbShrinksUnconfirmed) ? next : std::min(acked, next);
}

// kSync waits for every node in sync, and for at least one backup: losing the
// primary must not lose an acknowledged write. Only DegradeRule::kShrink allows
// the primary to respond alone.
std::size_t PrimaryBackup::RequiredAcks(std::size_t backups_in_sync) const {
  const std::size_t needed = model_options_.ack == AckRule::kSync
                                 ? std::max<std::size_t>(backups_in_sync, 1)
                                 : model_options_.k;
  const bool shrinks = model_options_.degrade == DegradeRule::kShrink;
  return shrinks ? std::min(needed, backups_in_sync) : needed;
}

// The index up to which the ack rule holds for the given in-sync set.
LogIndex PrimaryBackup::AckedIndexAmong(const std::vector<NodeId>& in_sync,
                                        LogIndex Progress::* position) const {
  absl::InlinedVector<LogIndex, 8> acked;
  for (const auto& [node, progress] : progress_) {
    if (Contains(in_sync, node)) acked.push_back(progress.*position);
  }
  const std::size_t needed = RequiredAcks(acked.size());
  if (needed > acked.size()) {
    // Too few backups are in sync. With kBeforeAck, `safe_index_` does not show
    // what the backups have acknowledged, so return 0.
    return model_options_.visible == Visibility::kBeforeAck ? LogIndex{0}
                                                            : safe_index_;
  }
  if (needed == 0) return durable_index_;
  std::sort(acked.begin(), acked.end(), std::greater<>());
  return std::min(durable_index_, acked[needed - 1]);
}

// An asynchronous primary waits for no backup, in sync or not.
LogIndex PrimaryBackup::LimitByJoinPause(LogIndex acked) const {
  if (!join_pause_ || model_options_.ack == AckRule::kAsync) return acked;
  return std::min(acked, join_pause_->index);
}

void PrimaryBackup::AdvanceSafeIndex(Ready& ready) {
  MaybeEndDegradedMode();
  // Only durable entries can be safe. If durable means "in the page cache", the
  // epoch itself must be on disk as well. Otherwise a power loss could erase
  // both the entries and the epoch, and this node could write different content
  // at the same (epoch, index). See rule 2 in primary_backup.h.
  const bool kept = options_.durable_level == WriteLevelKind::kLocal ||
                    status_.stored_epoch == view_.epoch;
  if (safe_index_ < durable_index_ && kept) RecomputeSafeIndex(ready);
  ReplyToAckedWrites(ready);
  ServeConfirmedReads(ready);
}

void PrimaryBackup::RecomputeSafeIndex(Ready& ready) {
  const LogIndex acked =
      LimitByJoinPause(AckedIndex(RequiredAckField(safe_index_.next())));
  const bool early = model_options_.visible == Visibility::kBeforeAck ||
                     WR_MUTANT(kPbVisibleBeforeAck);
  const LogIndex target = early ? std::max(acked, durable_index_) : acked;
  const LogIndex before = safe_index_;
  // As in Raft (section 5.4.2), entries of earlier epochs become safe only
  // together with the first entry of this epoch, never just by counting copies.
  if (target >= epoch_start_index_) SetSafeIndex(target, ready);
  if (safe_index_ > before &&
      model_options_.acked_by == AckedBy::kRemoteApply) {
    for (auto& [node, progress] : progress_) {
      ReplicateTo(node, progress, /*probe=*/true, ready);
    }
  }
}

void PrimaryBackup::MaybeEndDegradedMode() {
  if (!degraded_) return;
  degraded_ = false;
  const std::size_t backups = view_.in_sync.size() - 1;
  const bool too_few = !AckRuleIsOff() && backups < RequiredAcks(backups);
  // A write may have asked for more copies than the ack rule needs, and timed
  // out. That level (`timed_out_level_`) must be met too.
  if (too_few || AckedIndex(&Progress::match) < durable_index_ ||
      !MeetsWriteLevel(timed_out_level_, durable_index_)) {
    degraded_ = true;
    return;
  }
  WR_MARK(kPrimaryBackupRestored);
}

std::uint32_t PrimaryBackup::SyncedCopies(LogIndex index) const {
  std::uint32_t copies = durable_index_ >= index ? 1 : 0;
  for (const auto& [node, progress] : progress_) {
    if (progress.match >= index) ++copies;
  }
  return copies;
}

bool PrimaryBackup::AllSynced(LogIndex index) const {
  if (durable_index_ < index) return false;
  return std::all_of(progress_.begin(), progress_.end(), [&](const auto& p) {
    return !InSync(p.first) || p.second.match >= index;
  });
}

bool PrimaryBackup::MeetsWriteLevel(const WriteLevel& level,
                                    LogIndex index) const {
  switch (level.kind) {
    case WriteLevelKind::kCopies:
      return SyncedCopies(index) >= level.copies;
    case WriteLevelKind::kQuorum:
      return SyncedCopies(index) >= view_.members.size() / 2 + 1;
    case WriteLevelKind::kAll:
      return AllSynced(index);
    default:
      return true;
  }
}

bool PrimaryBackup::DeliveredLevel(const PendingWrite& write,
                                   WriteLevel* out) const {
  const LogIndex index = write.position.index;
  *out = write.requested_level;
  if (MeetsWriteLevel(write.requested_level, index)) return true;
  if (degraded_ && WR_MUTANT(kPbClaimsAskedLevel)) return true;
  // While degraded, report the level that was reached, not the one asked for.
  const std::uint32_t copies = SyncedCopies(index);
  *out = copies >= 2 ? WriteLevel{WriteLevelKind::kCopies, copies}
                     : WriteLevel{options_.durable_level, 0};
  // A shrunk in-sync set may have fewer members than the copies asked for.
  return degraded_ ||
         (model_options_.degrade == DegradeRule::kShrink && AllSynced(index));
}

void PrimaryBackup::ReplyToAckedWrites(Ready& ready) {
  if (writes_.empty() || writes_.front().position.index > safe_index_) return;
  LogIndex acked = AckedIndex(RequiredAckField(safe_index_.next()));
  if (model_options_.acked_by == AckedBy::kRemoteApply) {
    acked = std::min(acked, AckedIndex(&Progress::applied));
  }
  acked = LimitByJoinPause(std::min(acked, safe_index_));
  // Writes are usually released in order. But a write that asked for a higher
  // level than the ack rule needs may wait longer than later writes.
  absl::InlinedVector<PendingWrite, 4> waiting;
  while (!writes_.empty() && writes_.front().position.index <= acked) {
    const PendingWrite write = writes_.front();
    writes_.pop_front();
    WriteLevel delivered;
    if (DeliveredLevel(write, &delivered)) {
      ready.replies_after_apply.push_back(
          {write.ticket, write.position, delivered, {write.position, {}, {}}});
    } else {
      waiting.push_back(write);
    }
  }
  writes_.insert(writes_.begin(), waiting.begin(), waiting.end());
}

void PrimaryBackup::OnDegradeTimer(Ready& ready) {
  if (writes_.empty()) return;
  const Nanos waited = now_.monotonic - writes_.front().since;
  if (waited < model_options_.degrade_after) {
    ArmTimer(kDegrade, model_options_.degrade_after - waited, ready);
    return;
  }
  HandleLateBackups(writes_.front().position.index, ready);
  if (!writes_.empty()) ArmTimer(kDegrade, model_options_.degrade_after, ready);
}

// Applies the degrade rule to the first entry of the epoch, even if no write is
// waiting, because reads wait until that entry is safe.
void PrimaryBackup::MaybeStartWithoutBackups(Ready& ready) {
  if (model_options_.degrade == DegradeRule::kBlock || AckRuleIsOff()) return;
  if (safe_index_ >= epoch_start_index_) return;
  if (now_.monotonic - epoch_began_ < model_options_.degrade_after) return;
  HandleLateBackups(epoch_start_index_, ready);
}

// Returns the field of Progress that must reach `index`. Entries are executed
// only after they are safe, so `applied` matters only for safe entries.
auto PrimaryBackup::RequiredAckField(LogIndex index) const
    -> LogIndex Progress::* {
  if (index <= safe_index_ &&
      model_options_.acked_by == AckedBy::kRemoteApply) {
    return &Progress::applied;
  }
  return model_options_.acked_by == AckedBy::kRemoteWrite ? &Progress::written
                                                          : &Progress::match;
}

void PrimaryBackup::HandleLateBackups(LogIndex index, Ready& ready) {
  if (model_options_.degrade == DegradeRule::kAsync && !degraded_) {
    WR_MARK(kPrimaryBackupDegraded);
    degraded_ = true;
    timed_out_level_ =
        writes_.empty() ? WriteLevel{} : writes_.front().requested_level;
    AdvanceSafeIndex(ready);
  }
  if (model_options_.degrade == DegradeRule::kShrink &&
      proposed_in_sync_.empty()) {
    std::vector<NodeId> kept = {options_.self};
    for (const auto& [node, progress] : progress_) {
      if (InSync(node) && progress.*RequiredAckField(index) >= index) {
        kept.push_back(node);
      }
    }
    std::sort(kept.begin(), kept.end());
    if (kept.size() < view_.in_sync.size()) ProposeInSync(kept, ready);
  }
}

void PrimaryBackup::MaybeAddToInSync(Ready& ready) {
  if (!UsesConfigService(model_options_) || !proposed_in_sync_.empty()) return;
  if (view_.in_sync.size() > 1 && WR_PLANTED(kPbContentWithOneBackup)) return;
  // A new primary does not know yet how far the old primary had committed, so
  // any entry from before its epoch may be acknowledged. To join the in-sync
  // set, a backup must therefore reach both `safe_index_` and
  // `epoch_start_index_`, as in Kafka (Partition.isFollowerInSync: high
  // watermark and epoch start).
  const LogIndex acked = join_pause_ ? join_pause_->index : safe_index_;
  const LogIndex enough = WR_MUTANT(kPbAdmitsTooEarly)
                              ? epoch_start_index_
                              : std::max(acked, epoch_start_index_);
  std::vector<NodeId> in_sync = view_.in_sync;
  join_pending_ = false;
  for (const auto& [node, progress] : progress_) {
    if (InSync(node) || progress.snapshotting || progress.match < enough) {
      continue;
    }
    if (progress.match >= chain_max_index_) {
      in_sync.push_back(node);
    } else {
      join_pending_ = true;  // admit it at a later heartbeat
    }
  }
  if (in_sync.size() == view_.in_sync.size()) return;
  std::sort(in_sync.begin(), in_sync.end());
  join_pause_.reset();  // from now on, writes wait for the proposed set
  ProposeInSync(std::move(in_sync), ready);
}

// Under a steady load, a backup that no write waits for is always a round trip
// behind `safe_index_`, and would never be admitted. So once it needs only a
// short time to reach what was safe, acknowledgements pause until it has
// arrived. Kafka also holds its high watermark for such replicas
// (Partition.maybeIncrementLeaderHW).
void PrimaryBackup::MaybePauseForJoin(Ready& ready) {
  const Nanos now = now_.monotonic;
  if (join_pause_ && now >= join_pause_->until) {
    join_pause_.reset();
    AdvanceSafeIndex(ready);
  }
  if (!UsesConfigService(model_options_) || !proposed_in_sync_.empty() ||
      join_pause_)
    return;
  const Nanos limit = model_options_.degrade == DegradeRule::kBlock
                          ? model_options_.failover_timeout
                          : model_options_.degrade_after;
  for (auto& [node, progress] : progress_) {
    if (InSync(node) || progress.match < progress.catch_up_index) continue;
    const bool keeps_up =
        progress.catch_up_index >= epoch_start_index_ &&
        now - progress.catch_up_set_at <= limit + model_options_.heartbeat;
    if (keeps_up && !progress.snapshotting && progress.match < safe_index_) {
      join_pause_ = JoinPause{safe_index_, now + limit};
    }
    progress.catch_up_index = safe_index_;
    progress.catch_up_set_at = now;
  }
}

void PrimaryBackup::ProposeInSync(std::vector<NodeId> in_sync, Ready& ready) {
  if (!UsesConfigService(model_options_)) return;
  proposed_in_sync_ = std::move(in_sync);
  ClusterView next = view_;
  next.in_sync = proposed_in_sync_;
  ready.propose_config = ConfigPropose{view_.epoch, std::move(next)};
}

}  // namespace wringer::replication::primary_backup
