#include "engine/replica/state/applier.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/coding.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/base/status_macros.h"
#include "engine/replica/state/batch_executor.h"
#include "engine/replica/state/keyspace.h"

namespace wringer::replica {
namespace {

using replication::EntryKind;
using replication::LogEntry;
using session::Result;
using session::SessionTable;
using wire::OpKind;
using wire::Outcome;

constexpr std::uint64_t kSequencesPerEntry = 2;
// How long the mutant kCursorInOwnBatch leaves the cursor ahead of the data.
constexpr Nanos kMutantCursorLeadTime = 1 * kMillisecond;

bool IsShardDrop(Slice shard_change) {
  shard::Change change;
  return shard::DecodeChange(shard_change, &change).ok() &&
         change.kind == shard::Change::Kind::kDrop;
}

bool WasRefused(const Result& result) {
  return result.outcome == Outcome::kWrongShard ||
         result.outcome == Outcome::kLocked;
}

// Stores the list of users in `value`, which begins with its version, if that
// is higher than the stored one. Otherwise the result has the stored list.
absl::Status ReplaceUsers(Slice value, storage::StorageEngine* engine,
                          Result* result, storage::WriteBatch* effects) {
  WR_ASSIGN_OR_RETURN(std::optional<std::string> held, engine->Get(kUsersKey));
  result->cas_applied = !held || Reader(*held).U64() < Reader(value).U64();
  if (result->cas_applied) {
    effects->Put(kUsersKey, value);
  } else {
    result->found = true;
    result->value = *std::move(held);
  }
  return absl::OkStatus();
}

// The applier reports progress at least this often, if it makes any.
constexpr Nanos kMaxSliceTime = 100 * kMillisecond;
// The approximate number of entries in the moving average
// `average_entry_time_`. The first entries weigh more, or a slow engine would
// seem fast for a long time.
constexpr Nanos kAveragedEntries = 16;

}  // namespace

Applier::Applier(const ReplicaOptions& options, env::Env* env,
                 storage::StorageEngine* engine, log_store::LogStore* log,
                 Host* host, ConfigMachine* machine)
    : options_(options),
      env_(env),
      engine_(engine),
      log_(log),
      host_(host),
      config_machine_(machine),
      sessions_(options.sessions),
      shards_(options.initial_ranges, host->WatchesStore()),
      work_available_(env->fibers) {}

absl::Status Applier::Load() {
  WR_ASSIGN_OR_RETURN(const std::optional<std::string> bytes,
                      engine_->Get(kCursorKey));
  AppliedCursor cursor;
  if (bytes.has_value() && !DecodeCursor(*bytes, &cursor)) {
    return absl::DataLossError("the applied cursor cannot be read");
  }
  applied_ = cursor.applied;
  keeps_digest_ = options_.keeps_digest && cursor.digest.has_value();
  digest_ = keeps_digest_ ? *cursor.digest : StateDigest();
  WR_ASSIGN_OR_RETURN(std::optional<std::string> config,
                      engine_->Get(kConfigKey));
  config_ = std::move(config).value_or(std::string());
  // A config group has its own commands, which are the same in all formats.
  format_ =
      config_machine_ == nullptr ? options_.initial_format : kNewestFormat;
  if (format_ < kNewestFormat) {
    WR_ASSIGN_OR_RETURN(const std::optional<std::string> format,
                        engine_->Get(kFormatKey));
    if (format.has_value()) WR_RETURN_IF_ERROR(ApplyFormat(*format));
  }
  WR_RETURN_IF_ERROR(LoadPurgeMark());
  WR_RETURN_IF_ERROR(sessions_.Load(engine_));
  WR_RETURN_IF_ERROR(shards_.Load(engine_));
  WR_RETURN_IF_ERROR(txns_.Load(engine_, &earliest_expiry_));
  WR_RETURN_IF_ERROR(indexes_.Load(engine_));
  if (config_machine_ != nullptr)
    WR_RETURN_IF_ERROR(config_machine_->Load(engine_));
  applied_sequence_ = engine_->last_sequence();
  applying_ = applied_;
  applying_sequence_ = applied_sequence_;
  sequence_offset_ =
      applied_sequence_.value() - kSequencesPerEntry * applied_.index.value();
  commit_index_ = applied_.index;
  last_tombstone_ = applied_.index;
  return absl::OkStatus();
}

absl::Status Applier::LoadPurgeMark() {
  WR_ASSIGN_OR_RETURN(const std::optional<std::string> bytes,
                      engine_->Get(kPurgedKey));
  purged_upto_ = LogIndex{};
  inherited_purge_mark_ = 0;
  if (!bytes.has_value()) return absl::OkStatus();
  Reader in(*bytes);
  purged_upto_ = in.ReadId<LogIndex>();
  if (in.remaining() > 0) inherited_purge_mark_ = in.Varint();
  if (in.done()) return absl::OkStatus();
  return absl::DataLossError("the index of the last purge cannot be read");
}

void Applier::StorePurgeMark() {
  Writer writer(batch_.PutAt(kPurgedKey));
  writer.Id(purged_upto_);
  if (inherited_purge_mark_ > 0) writer.Varint(inherited_purge_mark_);
}

void Applier::Start() {
  env_->fibers->Spawn("applier", [this] { Run(); });
}

void Applier::Commit(LogIndex upto) {
  if (upto <= commit_index_) return;
  commit_index_ = upto;
  work_available_.WakeOne();
}

void Applier::Install(ReceivedSnapshot snapshot) {
  pending_snapshot_ = std::move(snapshot);
  work_available_.WakeOne();
}

SequenceNumber Applier::SequenceOf(LogIndex index) const {
  return SequenceNumber(kSequencesPerEntry * index.value() + sequence_offset_);
}

LogIndex Applier::IndexAt(SequenceNumber sequence) const {
  const std::uint64_t doubled = sequence.value() - sequence_offset_;
  return std::min(LogIndex(doubled / kSequencesPerEntry), applied_.index);
}

LogPosition Applier::PositionAt(SequenceNumber sequence) const {
  // A batch may be visible before the engine's Consume has returned.
  if (sequence == applying_sequence_) return applying_;
  return applied_;
}

void Applier::Run() {
  while (!stopped_) {
    if (pending_snapshot_.has_value()) {
      ReceivedSnapshot snapshot = std::move(*pending_snapshot_);
      pending_snapshot_.reset();
      installing_ = true;
      const absl::Status status = RunInstall(std::move(snapshot));
      if (!status.ok()) return host_->OnStorageEngineFailed(status);
      installing_ = false;
      continue;
    }
    if (applied_.index >= commit_index_) {
      work_available_.Wait();
      continue;
    }
    const absl::Status status = ApplyPage();
    if (!status.ok()) return host_->OnStorageEngineFailed(status);
    host_->OnAppliedUpTo(applied_);
  }
}

Nanos Applier::busy_time() const {
  return busy_time_ +
         (entry_began_ ? env_->clock->Monotonic() - *entry_began_ : 0);
}

Nanos Applier::UpdatedEntryTime(Nanos took) const {
  return average_entry_time_ +
         (took - average_entry_time_) / (timed_entries_ + 1);
}

// An entry that waits for the engine counts before it has ended. Otherwise
// writes would be admitted at the old speed for as long as it waits.
Nanos Applier::EstimateTimeToApply(LogIndex index) const {
  const Nanos running =
      entry_began_ ? env_->clock->Monotonic() - *entry_began_ : 0;
  const auto entries = Nanos(index - std::min(index, applied_.index));
  return entries * std::max(average_entry_time_, UpdatedEntryTime(running));
}

absl::Status Applier::ApplyPage() {
  const LogIndex commit = commit_index_;
  entry_page_.clear();
  const absl::Status read =
      log_->ReadEntries(applied_.index.next(), commit,
                        options_.limits.apply_page_bytes, &entry_page_);
  if (!read.ok()) {
    host_->Halt(read);  // the log failed, not the engine
    return read;
  }
  std::size_t slice = 0;
  Nanos slice_time = 0;
  Nanos now = env_->clock->Monotonic();
  for (const LogEntry& entry : entry_page_) {
    if (stopped_ || pending_snapshot_.has_value()) return absl::OkStatus();
    WR_CHECK(entry.index == applied_.index.next());
    entry_began_ = now;
    const Nanos cost = options_.cpu.per_apply +
                       options_.cpu.per_kib * Nanos(entry.payload.size() >> 10);
    env_->cpu->Charge(cost);
    WR_RETURN_IF_ERROR(ApplyEntry(entry));
    now = env_->clock->Monotonic();
    // The simulated clock shows charged time only after the fiber has yielded.
    const Nanos took = std::max(now - *entry_began_, cost);
    entry_began_.reset();
    average_entry_time_ = UpdatedEntryTime(took);
    timed_entries_ = std::min(timed_entries_ + 1, kAveragedEntries - 1);
    slice_time += took;
    busy_time_ += took;
    if (++slice == options_.limits.apply_slice_entries ||
        slice_time >= kMaxSliceTime) {
      // Executing all of `entry_page_` may take long. Report progress, or the
      // model would conclude that the disk hangs.
      host_->OnAppliedUpTo(applied_);
      env_->fibers->Sleep(0);
      slice = 0;
      slice_time = 0;
      now = env_->clock->Monotonic();
    }
  }
  entry_page_.clear();  // now, while the entries are in the CPU cache
  if (WR_MUTANT(kApplierSkipsCutPage)) applied_.index = commit;
  return absl::OkStatus();
}

absl::Status Applier::ApplyEntry(const LogEntry& entry) {
  batch_.Clear();
  digest_delta_.Clear();
  Result result;
  result.position = entry.position();
  WR_RETURN_IF_ERROR(Execute(entry, &result));
  const std::int64_t new_end = TrackWrites(entry.index);
  WR_RETURN_IF_ERROR(indexes_.AppendIndexUpdates(engine_, &batch_));
  WR_RETURN_IF_ERROR(Write(entry));
  // Report the expiry time only after its record is written. The Expirer clears
  // `earliest_expiry_` and rebuilds it from the written records, so a time that
  // is reported earlier could be lost.
  if (new_end != 0) RecordExpiry(new_end);
  bytes_applied_ += entry.payload.size();
  host_->OnExecuted(entry, result);
  return absl::OkStatus();
}

absl::Status Applier::Write(const LogEntry& entry) {
  applying_ = entry.position();
  applying_sequence_ = SequenceOf(entry.index);
  // The replicated log can replay the entry, so an engine journal need not
  // sync.
  const storage::Durability durability = options_.engine.journal
                                             ? storage::Durability::kBuffered
                                             : storage::Durability::kMemory;
  AppliedCursor cursor{.applied = applying_, .digest = std::nullopt};
  if (keeps_digest_) cursor.digest.emplace(digest_).Merge(digest_delta_);
  if (WR_MUTANT(kCursorInOwnBatch)) {
    storage::WriteBatch alone;
    EncodeCursor(cursor, alone.PutAt(kCursorKey));
    WR_RETURN_IF_ERROR(
        engine_->Apply(alone, applying_sequence_.prev(), durability));
    env_->fibers->Sleep(kMutantCursorLeadTime);
  } else {
    EncodeCursor(cursor, batch_.PutAt(kCursorKey));
  }
  WR_RETURN_IF_ERROR(engine_->Consume(&batch_, applying_sequence_, durability));
  if (keeps_digest_) digest_ = *cursor.digest;
  applied_ = applying_;
  applied_sequence_ = applying_sequence_;
  ownership_changed_ = shards_.Commit();
  txns_.Commit();
  indexes_.Commit();
  return absl::OkStatus();
}

absl::Status Applier::Execute(const LogEntry& entry, Result* result) {
  if (entry.kind == EntryKind::kNoop) return absl::OkStatus();
  if (entry.kind == EntryKind::kConfig) {
    batch_.Put(kConfigKey, entry.payload);
    config_.assign(entry.payload.data(), entry.payload.size());
    return absl::OkStatus();
  }
  if (config_machine_ != nullptr) {
    WR_ASSIGN_OR_RETURN(
        *result, config_machine_->Execute(entry.payload, result->position,
                                          &batch_, &digest_delta_));
    return absl::OkStatus();
  }
  wire::CommandView command;
  if (!wire::DecodeCommand(entry.payload, &command).ok()) {
    return absl::InternalError(
        absl::StrCat("log entry ", entry.index.value(), " is not a command"));
  }
  if (command.kind == OpKind::kFormat) {
    batch_.Put(kFormatKey, command.value);
    return ApplyFormat(command.value);
  }
  if (command.kind == OpKind::kPurge) {
    return ExecutePurge(command, result->position);
  }
  if (command.kind > OpKind::kBatch && command.kind != OpKind::kShard &&
      command.kind != OpKind::kTxn && command.kind != OpKind::kExpire &&
      command.kind != OpKind::kUsers) {
    return absl::UnimplementedError(absl::StrCat(
        "log entry ", entry.index.value(), " has an operation of kind ",
        static_cast<int>(command.kind), ", which this version cannot execute"));
  }
  // Build the key long before the lookup, for speed: the CPU is slow to read a
  // whole word that was just written byte by byte.
  MakeDataKey(command.key, &key_);
  if (command.kind == OpKind::kRegisterSession) {
    const bool open =
        sessions_.Register(command.client, command.seq, entry.index, &batch_);
    if (!open) result->outcome = Outcome::kSessionUnknown;
    return absl::OkStatus();
  }
  // A read that went through the log has no effect, so it needs no session.
  if (command.kind == OpKind::kGet) {
    if (MustRefuse(command, result)) return absl::OkStatus();
    return ExecuteWrite(command, result);
  }
  if (command.kind == OpKind::kExpire) {
    WR_RETURN_IF_ERROR(DeleteExpired(command, shards_.owned(), locks(), engine_,
                                     result->position, &batch_,
                                     keeps_digest_ ? &digest_delta_ : nullptr));
    for (const storage::Write& write : batch_.writes()) {
      if (IsDataKey(write.key)) ++keys_expired_;
    }
    return absl::OkStatus();
  }
  // A step of building an index (engine/replica/index_builder.h). It comes from
  // the leader and not from a client, so it has no session.
  if (format_ > kFirstFormat && command.client == ClientId{} &&
      command.kind == OpKind::kTxn && txn::IsIndexStep(command.value)) {
    return indexes_.Execute(command, engine_, result, &batch_);
  }
  return ExecuteOnce(command, result);
}

absl::Status Applier::ExecutePurge(const wire::CommandView& command,
                                   LogPosition position) {
  Purge purge;
  if (!DecodePurge(command.value, &purge)) {
    return absl::DataLossError("a list of tombstones cannot be read");
  }
  WR_ASSIGN_OR_RETURN(const std::vector<Tombstone> removed,
                      RemoveTombstones(purge, shards_.owned(), command.epoch,
                                       engine_, &batch_, &digest_delta_));
  if (removed.empty()) return absl::OkStatus();
  host_->OnPurging(position, removed);
  tombstones_purged_ += removed.size();
  if (purge.upto > purged_upto_ && !WR_PLANTED(kPurgeKeepsAbsentTag)) {
    purged_upto_ = purge.upto;
    StorePurgeMark();
  }
  return absl::OkStatus();
}

absl::Status Applier::ExecuteShardChange(const wire::CommandView& command,
                                         Result* result) {
  const std::uint64_t before = inherited_purge_mark_;
  WR_RETURN_IF_ERROR(shards_.Execute(command, locks(), purge_mark().value(),
                                     &inherited_purge_mark_, engine_, result,
                                     &batch_, &digest_delta_));
  if (inherited_purge_mark_ != before) StorePurgeMark();
  return absl::OkStatus();
}

absl::Status Applier::ApplyFormat(Slice number) {
  Reader in(number);
  const std::uint64_t format = in.Varint();
  if (!in.done()) return absl::DataLossError("the format cannot be read");
  if (format > options_.newest_format) {
    return absl::FailedPreconditionError(
        absl::StrCat("the other nodes run a newer version: the log has format ",
                     format, ", but this version supports formats up to ",
                     options_.newest_format, "; upgrade this node"));
  }
  format_ = std::max(format_, Format(format));
  return absl::OkStatus();
}

std::int64_t Applier::TrackWrites(LogIndex index) {
  std::int64_t earliest = 0;
  for (const storage::Write& write : batch_.writes()) {
    if (write.kind != storage::Write::Kind::kPut) continue;
    if (IsDataKey(write.key)) {
      if (IsTombstone(write.value)) last_tombstone_ = index;
    } else if (IsExpiryKey(write.key)) {
      const std::int64_t end = TimeOfExpiryKey(write.key);
      if (earliest == 0 || end < earliest) earliest = end;
      ++expiries_written_;
    }
  }
  return earliest;
}

bool Applier::MustRefuse(const wire::CommandView& command,
                         Result* result) const {
  const bool owned = shards_.owned().Owns(command.key, command.epoch) ||
                     WR_MUTANT(kShardIgnoresEpoch);
  if (!owned) {
    result->outcome = Outcome::kWrongShard;
    return true;
  }
  const bool free = command.kind == OpKind::kGet
                        ? locks().MayRead(command.key)
                        : locks().MayWrite(command.key);
  if (free) return false;
  WR_MARK(kTxnLockMet);
  result->outcome = Outcome::kLocked;
  return true;
}

absl::Status Applier::ExecuteOnce(const wire::CommandView& command,
                                  Result* result) {
  const bool owned_first =
      command.kind == OpKind::kPut && WR_PLANTED(kShardRefusesRetries);
  if (owned_first && MustRefuse(command, result)) return absl::OkStatus();
  const SessionTable::Lookup seen = sessions_.Find(command.client, command.seq);
  switch (seen.verdict) {
    case SessionTable::Verdict::kUnknownSession:
      if (command.kind == OpKind::kPut && WR_PLANTED(kSessionEvictedExecutes)) {
        return ExecuteWrite(command, result);
      }
      result->outcome = Outcome::kSessionUnknown;
      return absl::OkStatus();
    case SessionTable::Verdict::kResultDropped:
      if (command.kind == OpKind::kPut &&
          WR_PLANTED(kSessionExecutesForgotten)) {
        return ExecuteWrite(command, result);
      }
      result->outcome = Outcome::kUnknown;
      return absl::OkStatus();
    case SessionTable::Verdict::kExecuted:
      WR_MARK(kSessionRetryAnswered);
      if (command.kind == OpKind::kPut && WR_MUTANT(kSessionWritesRetryAgain)) {
        wire::CommandView again = command;
        again.kind = OpKind::kCas;
        again.expected_tag = command.op;
        Result unseen = *result;
        WR_RETURN_IF_ERROR(ExecuteWrite(again, &unseen));
      }
      *result = *seen.result;
      return absl::OkStatus();
    case SessionTable::Verdict::kNew:
      break;
  }
  // Check ownership only after the session lookup, so that a retry gets its
  // result even if the key has since moved to another group. A refusal is not
  // stored in the session: it had no effect, so a retry may be executed.
  StateDigest* const delta = keeps_digest_ ? &digest_delta_ : nullptr;
  if (command.kind == OpKind::kShard) {
    if (WR_PLANTED(kShardDropsOnLeader) && IsShardDrop(command.value) &&
        !host_->IsAwaited(result->position)) {
      return absl::OkStatus();
    }
    WR_RETURN_IF_ERROR(ExecuteShardChange(command, result));
  } else if (command.kind == OpKind::kTxn && txn::IsIndexStep(command.value)) {
    WR_RETURN_IF_ERROR(indexes_.Execute(command, engine_, result, &batch_));
  } else if (command.kind == OpKind::kTxn) {
    WR_RETURN_IF_ERROR(txns_.Execute(command, format_, ReadContextOf(command),
                                     shards_.owned(), engine_, result, &batch_,
                                     delta));
  } else if (command.kind == OpKind::kBatch) {
    WR_RETURN_IF_ERROR(ExecuteBatch(command, format_, ReadContextOf(command),
                                    shards_.owned(), locks(), engine_, result,
                                    &batch_, delta));
  } else if (command.kind == OpKind::kUsers) {
    WR_RETURN_IF_ERROR(ReplaceUsers(command.value, engine_, result, &batch_));
  } else if (!MustRefuse(command, result)) {
    WR_RETURN_IF_ERROR(ExecuteWrite(command, result));
  }
  if (WasRefused(*result)) return absl::OkStatus();
  // The mutant remembers results only on the node that answers the client.
  if (WR_MUTANT(kSessionDedupOnLeaderOnly) &&
      !host_->IsAwaited(result->position)) {
    return absl::OkStatus();
  }
  sessions_.StoreResult(command.client, command.seq, command.acknowledged,
                        *result, format_, &batch_);
  return absl::OkStatus();
}

absl::Status Applier::ExecuteWrite(const wire::CommandView& command,
                                   Result* result) {
  std::optional<Slice> before;
  // The result of a put does not depend on the old version.
  if (command.kind != OpKind::kPut || keeps_digest_) {
    WR_ASSIGN_OR_RETURN(before, engine_->Find(key_, &value_buffer_));
  }
  StoredValue held;
  ReadContext read_context = ReadContextOf(command);
  if (command.kind == OpKind::kCas && WR_PLANTED(kCasSeesExpired)) {
    read_context = ReadContextAt(0);
  }
  if (!read_context.Decode(before, &held)) {
    return absl::DataLossError("a stored value cannot be read");
  }
  result->tag = held.tag;
  result->found = !held.tombstone;
  // A tombstone is a version like any other: a client that read its tag may
  // replace it.
  const OpId current = held.tag;
  const bool refused =
      command.kind == OpKind::kCas && current != command.expected_tag;
  if (command.kind == OpKind::kGet || refused) {
    if (result->found) {
      result->value.assign(held.value.data(), held.value.size());
      result->is_record = held.is_record;
    }
    return absl::OkStatus();
  }
  StoredValue next{.tombstone = command.kind == OpKind::kDelete,
                   .tag = command.op,
                   .position = result->position,
                   .value = command.value};
  if (next.tombstone) next.value = Slice();
  std::string* const stored = batch_.PutAt(key_);
  EncodeStored(next, stored);
  if (before.has_value()) {
    digest_delta_.Replace(key_, *before, *stored);
  } else {
    digest_delta_.Add(key_, *stored);
  }
  // A delete reports whether there was a value. A put or compare-and-set
  // reports that there is one now. All report the tag that they wrote.
  if (command.kind != OpKind::kDelete) result->found = true;
  result->cas_applied = command.kind == OpKind::kCas;
  result->tag = command.op;
  return absl::OkStatus();
}

void Applier::RestartLog(LogPosition at) {
  host_->OnLogRestarting();
  log_->SubmitRestart(at);
  waits_for_log_ = true;
  while (!stopped_ && log_->durable().log != at) work_available_.Wait();
  waits_for_log_ = false;
}

// With `wait`, retries while the disk is full. That is needed once the log was
// restarted for this snapshot, because the log then matches no other state.
absl::Status Applier::ReplaceState(const ReceivedSnapshot& snapshot,
                                   bool wait) {
  const SequenceNumber sequence = std::max(SequenceOf(snapshot.position.index),
                                           engine_->last_sequence().next());
  while (true) {
    const absl::Status status = snapshot.contents->Commit(sequence);
    if (!wait || !absl::IsResourceExhausted(status)) return status;
    WR_MARK(kSnapshotNoSpace);
    env_->fibers->Sleep(options_.checkpoint_retry);
    if (stopped_) return absl::OkStatus();
  }
}

absl::Status Applier::RunInstall(ReceivedSnapshot snapshot) {
  // An older snapshot, late or duplicated, must not undo entries that were
  // executed since. Positions compare by term first: the state of a deposed
  // leader is older than any state of its successor, even at a higher index.
  // The exception is a diverged replica, whose executed entries must be undone.
  const LogPosition at = snapshot.position;
  const bool before_base = at.index <= log_->base().index;
  const bool stale = (at <= applied_ || before_base) && !snapshot.diverged;
  if (stale && !WR_MUTANT(kInstallsOlderSnapshot)) {
    snapshot.contents.reset();  // the model may now ask for another snapshot
    host_->OnSnapshotInstalled(at, false);
    return absl::OkStatus();
  }
  absl::Status status = snapshot.contents->Prepare();
  if (status.ok()) {
    host_->OnSnapshotInstalling(at);
    log_->DiscardHidden();  // after a crash, it would not fit the new state
  }
  // If the snapshot ends before the log's first entry, restart the log at `at`
  // before replacing the state. A crash between the two steps then leaves the
  // old state ahead of the log, which recovery can repair.
  const bool restarts = before_base && status.ok();
  if (restarts) RestartLog(at);
  if (stopped_) return absl::OkStatus();
  if (status.ok()) status = ReplaceState(snapshot, restarts);
  snapshot.contents.reset();
  // On a full disk nothing has changed, and the model asks for the snapshot
  // again.
  if (absl::IsResourceExhausted(status)) {
    WR_MARK(kSnapshotNoSpace);
    env_->fibers->Sleep(options_.checkpoint_retry);
    host_->OnSnapshotInstalled(at, false);
    return absl::OkStatus();
  }
  WR_RETURN_IF_ERROR(status);
  if (stopped_) return absl::OkStatus();
  WR_RETURN_IF_ERROR(Load());
  ++snapshot_installs_;
  if (applied_ != at) {
    return absl::DataLossError("an installed snapshot lacks its cursor");
  }
  host_->OnSnapshotInstalled(at, true);
  return absl::OkStatus();
}

}  // namespace wringer::replica
