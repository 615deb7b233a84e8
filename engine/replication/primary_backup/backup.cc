// The backup's side: matches its log with the primary's and acknowledges
// entries.
//
// An entry is "safe" when reads may see it (primary_backup.h, rule 4). The
// "base" of a log is the position just before its first entry. A backup has
// "diverged" if it has executed entries that differ from the primary's log.
#include <algorithm>

#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/replication/primary_backup/primary_backup.h"

namespace wringer::replication::primary_backup {

void PrimaryBackup::OnAppend(NodeId from, const Append& append, Ready& ready) {
  if (leads() || log_failed_) return;
  if (view_.primary == kNoNode) view_.primary = from;
  // An epoch has only one primary, so ignore messages from any other node.
  if (view_.primary != from) return;
  OnPrimaryContact(ready);
  primary_safe_index_ = std::max(primary_safe_index_, append.safe_index);
  if (snapshot_download_.installing()) return;
  if (!LogMatches(from, append, ready)) {
    // A heartbeat during a snapshot refers to no entry. Answer its read round,
    // which asks only for the epoch, or reads would wait for the snapshot.
    const bool heartbeat =
        append.prev == LogPosition{} && append.entries.empty();
    if (!heartbeat || append.read_round == 0) return;
    last_seen_round_ = std::max(last_seen_round_, append.read_round);
    return Acknowledge(from, {}, {}, MetaPromise(), ready);
  }
  if (!AcceptEntries(from, append, ready)) return;

  const LogIndex end = append.prev.index + append.entries.size();
  match_index_ = std::max(match_index_, end);
  if (match_index_ >= std::max(safe_index_, applied_index_))
    wants_snapshot_ = false;
  AdvanceBackupCommit(ready);
  const bool new_round = append.read_round > last_seen_round_;
  last_seen_round_ = std::max(last_seen_round_, append.read_round);
  const LogIndex held = std::min(durable_index_, match_index_);
  Promise promise = MetaPromise();
  // Answer a heartbeat or a new read round (reads.cc) at once, without waiting
  // for the disk.
  if (append.entries.empty() || new_round) {
    Acknowledge(from, held, held, promise, ready);
  }
  if (append.entries.empty()) return;
  const LogPosition at{log_.TermAt(end), end};
  if (current_relay_ != nullptr) return ForwardOrAck(at, ready);
  if (model_options_.acked_by == AckedBy::kRemoteWrite) {
    promise.written = at;
    Acknowledge(from, end, held, promise, ready);
    promise.written = {};
  }
  promise.log = at;
  Acknowledge(from, end, end, promise, ready);
}

void PrimaryBackup::OnPrimaryContact(Ready& ready) {
  postponed_promotions_ = 0;
  if (model_options_.failover == FailoverRule::kUnfenced) {
    ArmFailoverTimer(model_options_.failover_timeout, ready);
  }
}

bool PrimaryBackup::LogMatches(NodeId from, const Append& append,
                               Ready& ready) {
  const LogPosition prev = append.prev;
  if (log_.Contains(prev)) return true;
  if (prev.index <= log_.last().index &&
      WR_MUTANT(kPbRejoinWithoutEpochCheck)) {
    return true;
  }
  Reject reject;
  reject.rejected_index = prev.index;
  if (prev.index < log_.base().index) {
    if (MatchesAtBase(append)) return true;
    reject.hint = log_.base();
    reject.hint_is_log_base = true;
  } else {
    const bool beyond = prev.index > log_.last().index;
    reject.hint =
        log_.LastAtOrBelow(prev.term, beyond ? log_.last().index : prev.index);
    reject.needs_snapshot =
        !beyond && prev.index <= std::max(safe_index_, applied_index_);
  }
  SendReject(from, reject, ready);
  return false;
}

// The primary may lack entries that this backup has executed and dropped from
// its log. So the dropped entries count as matching only if they were matched
// earlier in this epoch, or if the primary has the entry at this log's base.
bool PrimaryBackup::MatchesAtBase(const Append& append) const {
  const LogPosition base = log_.base();
  if (match_index_ >= base.index) return true;
  for (const LogEntry& entry : append.entries) {
    if (entry.index == base.index) return entry.term == base.term;
  }
  return false;
}

bool PrimaryBackup::AcceptEntries(NodeId from, const Append& append,
                                  Ready& ready) {
  for (const LogEntry& entry : append.entries) {
    if (entry.index <= log_.base().index) continue;
    if (entry.index <= log_.last().index) {
      // A late or repeated message must not remove entries that later messages
      // added.
      if (log_.TermAt(entry.index) == entry.term) continue;
      if (entry.index <= std::max(safe_index_, applied_index_)) {
        SendReject(from, AskForSnapshot(append.prev.index), ready);
        return false;
      }
      WR_MARK(kPrimaryBackupTruncates);
      log_.TruncateAfter(entry.index.prev());
      durable_index_ = std::min(durable_index_, entry.index.prev());
      // The driver truncates before it appends, so this step must not have
      // appended entries yet.
      WR_CHECK(ready.append.empty());
      ready.truncate_after = entry.index.prev();
    }
    if (entry.term < log_.last().term) return false;  // invalid message
    // After corruption the log may end before the last executed entry. The log
    // then cannot show a conflict, so compare with the term of that executed
    // entry.
    const bool differs = entry.index == applied_index_
                             ? entry.term != applied_term_
                             : entry.term > applied_term_;
    if (entry.index <= applied_index_ && differs) {
      SendReject(from, AskForSnapshot(append.prev.index), ready);
      return false;
    }
    ready.append.push_back(entry);
    log_.Append(entry);
  }
  return true;
}

void PrimaryBackup::AdvanceBackupCommit(Ready& ready) {
  if (leads()) return;
  const LogIndex settled =
      std::min({primary_safe_index_, match_index_, durable_index_});
  SetSafeIndex(settled, ready);
  ServeBoundedReads(ready);
  const bool caught_up = settled >= primary_safe_index_ &&
                         settled.value() > 0 && view_.primary != kNoNode &&
                         view_.primary != options_.self;
  if (chained() && may_lack_acked_) MaybeClearMayLackAcked(caught_up, ready);
  // Clear `lost_data_` only if this backup has all acknowledged entries.
  // Reaching `primary_safe_index_` does not prove that, because a restarted
  // primary reports only its last checkpoint. The backup also needs an entry of
  // this epoch.
  if (!lost_data_ || !caught_up ||
      !log_.Contains({epoch(), std::min(match_index_, durable_index_)})) {
    return;
  }
  // A node that has lost its disk has also lost its epoch. It may be following
  // a replaced primary until the config service has told it the epoch.
  if (UsesConfigService(model_options_) && !got_view_) return;
  WR_MARK(kPrimaryBackupRebuilt);
  SetLostData(false, ready);
}

void PrimaryBackup::Acknowledge(NodeId to, LogIndex written, LogIndex durable,
                                Promise promise, Ready& ready) {
  Ack ack;
  ack.written = written;
  ack.durable = durable;
  ack.applied = std::min(applied_index_, match_index_);
  ack.read_round = last_seen_round_;
  Send(to, {epoch(), ack}, promise, ready);
}

Reject PrimaryBackup::AskForSnapshot(LogIndex rejected) const {
  Reject reject;
  reject.rejected_index = rejected;
  reject.hint = log_.base();
  reject.needs_snapshot = true;
  return reject;
}

void PrimaryBackup::SendReject(NodeId to, Reject reject, Ready& ready) {
  if (reject.needs_snapshot) WR_MARK(kPrimaryBackupDiverged);
  wants_snapshot_ |= reject.needs_snapshot;
  reject.lost_data = lost_data_;
  Send(to, {epoch(), reject}, MetaPromise(), ready);
}

// True if this backup does not need the snapshot that ends with the entry `at`.
// That is the case if the backup's state is newer, or if its log contains `at`.
// Replacing such a log could lose later entries that were acknowledged. A
// diverged backup always needs the snapshot.
bool PrimaryBackup::SkipSnapshotIfHeld(LogPosition at) {
  if (wants_snapshot_) return false;
  if (at.index <= safe_index_) return true;
  if (!log_.Contains(at)) return false;
  WR_MARK(kPrimaryBackupSnapshotHeld);
  snapshot_download_.Reset();
  match_index_ = std::max(match_index_, at.index);
  return true;
}

void PrimaryBackup::OnSnapshotChunk(NodeId from, const SnapshotChunk& chunk,
                                    Ready& ready) {
  if (leads() || log_failed_) return;
  if (view_.primary == kNoNode) view_.primary = from;
  if (view_.primary != from) return;
  OnPrimaryContact(ready);
  if (snapshot_download_.installing()) return;
  // Ignore `chunk.diverged` if this backup has caught up since, because then
  // the message is outdated.
  const bool agrees = match_index_ >= std::max(safe_index_, applied_index_);
  if (chunk.diverged && !agrees) wants_snapshot_ = true;
  // Corruption may have truncated the log to before the applied state. Then
  // only a snapshot gives the log a new base. Accept this snapshot although it
  // is old: the primary may need this node's acknowledgements before it can
  // execute more entries.
  if (log_.last().index < chunk.position.index &&
      chunk.position.index <= safe_index_) {
    wants_snapshot_ = true;
  }
  if (SkipSnapshotIfHeld(chunk.position)) {
    Send(from, {epoch(), SnapshotAck{chunk.position, 0, true}}, MetaPromise(),
         ready);
    return;
  }
  install_epoch_ = view_.epoch;
  const bool next = snapshot_download_.AcceptPart(
      from,
      {chunk.position, chunk.offset, chunk.bytes, chunk.last, wants_snapshot_},
      ready);
  if (!next) SendSnapshotAck(from, chunk.position, ready);
}

void PrimaryBackup::SendSnapshotAck(NodeId to, LogPosition at, Ready& ready) {
  Send(to,
       {epoch(), SnapshotAck{at, snapshot_download_.StoredBytes(at), false}},
       MetaPromise(), ready);
}

void PrimaryBackup::OnSnapshotStored(const SnapshotStored& stored,
                                     Ready& ready) {
  const bool backup = !leads() && view_.primary != kNoNode;
  if (snapshot_download_.OnStored(stored) && backup) {
    SendSnapshotAck(view_.primary, stored.position, ready);
  }
}

void PrimaryBackup::OnSnapshotInstalled(const SnapshotInstalled& installed,
                                        Ready& ready) {
  snapshot_download_.Reset();
  if (!installed.ok) {
    // The replica refused the snapshot, for example because it was corrupted,
    // the disk is full, or the state here is newer. Ask for a new one. If the
    // epoch has changed meanwhile, ask only if `wants_snapshot_` is set.
    const bool current = install_epoch_ == view_.epoch;
    const bool asks = current || wants_snapshot_;
    if (!leads() && view_.primary != kNoNode && asks) {
      SendReject(view_.primary, AskForSnapshot(LogIndex{0}), ready);
    }
    return;
  }
  // The driver has replaced the engine's contents and emptied the log.
  RecoveredLog empty;
  empty.base = installed.position;
  log_.Reset(empty);
  durable_index_ = installed.position.index;
  applied_index_ = installed.position.index;
  applied_term_ = installed.position.term;
  safe_index_ = installed.position.index;
  log_stall_beats_ = 0;
  apply_stall_beats_ = 0;
  // The snapshot agrees with the primary's log only if the epoch has not
  // changed.
  const bool current = install_epoch_ == view_.epoch;
  match_index_ = current ? installed.position.index : LogIndex{0};
  primary_safe_index_ = std::max(primary_safe_index_, safe_index_);
  wants_snapshot_ = false;
  if (leads() || view_.primary == kNoNode || !current) return;
  Send(view_.primary, {epoch(), SnapshotAck{installed.position, 0, true}},
       MetaPromise(), ready);
}

}  // namespace wringer::replication::primary_backup
