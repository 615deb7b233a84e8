#include "engine/replica/state/merge_applier.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/base/status_macros.h"
#include "engine/replica/state/keyspace.h"
#include "engine/replication/dotted.h"

namespace wringer::replica {
namespace {

using replication::Merge;
using replication::StoreScan;
using replication::StoreSpace;
using replication::Version;
using replication::VersionedValue;

// A scan stops after this many bytes, so that its result fits the network's
// limits. A page of data must fit in one message. A page of hints may be
// larger, because each hint is a message of its own. Only one such page is sent
// in each interval of QuorumOptions::hint_replay.
constexpr std::size_t kDataPageBytes = 1 << 20;
constexpr std::size_t kHintPageBytes = 8 << 20;
// A large group yields after this much CPU time, so that messages are handled.
constexpr Nanos kYieldAfter = 20 * kMillisecond;

absl::Status UnreadableValueError() {
  return absl::DataLossError("a versioned value cannot be read");
}

}  // namespace

MergeApplier::MergeApplier(const ReplicaOptions& options, env::Env* env,
                           storage::StorageEngine* engine, Host* host)
    : options_(options),
      env_(env),
      engine_(engine),
      host_(host),
      writer_work_(env->fibers),
      reads_(env->fibers),
      scans_(env->fibers) {}

absl::Status MergeApplier::Load() {
  WR_ASSIGN_OR_RETURN(const std::optional<std::string> bytes,
                      engine_->Get(kCursorKey));
  summary_ = {};
  if (bytes.has_value() && !DecodeSummary(*bytes, &summary_)) {
    return absl::DataLossError("the summary of the store cannot be read");
  }
  return host_->WatchesStore() ? ReportAllItems() : absl::OkStatus();
}

absl::Status MergeApplier::ReportAllItems() {
  const auto it = engine_->NewIterator();
  VersionedValue held;
  for (it->Seek(kHintPrefix); it->Valid(); it->Next()) {
    if (!IsDataKey(it->key()) && !IsHintKey(it->key())) continue;
    if (!DecodeVersioned(it->value(), &held)) return UnreadableValueError();
    host_->OnStoreChanged(it->key(), &held);
  }
  return it->status();
}

absl::Status MergeApplier::MergeRecords(const storage::WriteBatch& records) {
  const auto merge_all = [&]() -> absl::Status {
    for (const storage::Write& record : records.writes()) {
      const std::string key(record.key);
      if (!IsDataKey(key) && !IsHintKey(key)) continue;
      Merge merge;
      if (!DecodeVersioned(record.value, &merge.value))
        return UnreadableValueError();
      pending_keys_.try_emplace(key);
      WR_ASSIGN_OR_RETURN(PendingKey * pending, Lookup(key));
      MergeInto(*pending, merge);
    }
    return ApplyPending();
  };
  const absl::Status merged = merge_all();
  pending_keys_.clear();
  WR_RETURN_IF_ERROR(merged);
  // The maintenance fiber does not run yet.
  while (engine_->HasWork()) WR_RETURN_IF_ERROR(engine_->Work());
  return absl::OkStatus();
}

void MergeApplier::Start() {
  env_->fibers->Spawn("merge", [this] { RunWriter(); });
  env_->fibers->Spawn("store reader", [this] { RunReader(); });
  env_->fibers->Spawn("store scanner", [this] { RunScanner(); });
}

Nanos MergeApplier::oldest_merge_delay() const {
  if (pending_keys_.empty() && queued_merges_.empty()) return 0;
  return env_->clock->Monotonic() -
         (pending_keys_.empty() ? waiting_since_ : writing_since_);
}

void MergeApplier::Submit(Merge merge) {
  if (queued_merges_.empty()) waiting_since_ = env_->clock->Monotonic();
  queued_merges_.push_back(std::move(merge));
  writer_work_.WakeOne();
}

void MergeApplier::Submit(replication::StoreRead read) {
  reads_.Push(std::move(read));
}

void MergeApplier::Submit(StoreScan scan) { scans_.Push(std::move(scan)); }

std::string MergeApplier::StoredKey(const Merge& merge) {
  std::string key;
  if (merge.space == StoreSpace::kHint) {
    MakeHintKey(merge.owner, merge.key, &key);
  } else {
    MakeDataKey(merge.key, &key);
  }
  return key;
}

void MergeApplier::RunWriter() {
  std::vector<Merge> group;
  while (!stopped_) {
    if (queued_merges_.empty()) {
      writer_work_.Wait();
      continue;
    }
    group.clear();
    group.swap(queued_merges_);
    writing_since_ = waiting_since_;
    const absl::Status status = WriteGroup(group);
    EndGroup(status.ok());
    // On a full disk nothing was applied. The acknowledgements of the merges
    // are dropped, so no coordinator counts this replica. After other errors
    // the outcome is unknown, so the replica halts.
    if (absl::IsResourceExhausted(status)) {
      for (const Merge& merge : group) host_->OnMergeFailed(merge.op);
      continue;
    }
    if (!status.ok()) return host_->OnStorageEngineFailed(status);
  }
}

absl::Status MergeApplier::WriteGroup(const std::vector<Merge>& group) {
  std::vector<Version> winners;
  winners.reserve(group.size());
  // From here on, reads of these keys wait for the end of the group.
  for (const Merge& merge : group) pending_keys_.try_emplace(StoredKey(merge));
  const Nanos began = env_->clock->Monotonic();
  Nanos charged = 0;
  for (const Merge& merge : group) {
    if (charged >= kYieldAfter) {
      env_->fibers->Sleep(0);
      charged = 0;
    }
    const Nanos cost =
        options_.cpu.per_apply +
        options_.cpu.per_kib * Nanos(merge.value.value.size() >> 10);
    env_->cpu->Charge(cost);
    charged += cost;
    WR_ASSIGN_OR_RETURN(PendingKey * pending, Lookup(StoredKey(merge)));
    winners.push_back(MergeInto(*pending, merge));
  }
  lookup_time_ += env_->clock->Monotonic() - began;
  WR_RETURN_IF_ERROR(ApplyPending());
  for (std::size_t i = 0; i < group.size(); ++i) {
    host_->OnMerged(group[i].op, winners[i]);
  }
  return absl::OkStatus();
}

// A "group" here is the merges that are written together. Reads that waited for
// this group are answered directly with its values. If these reads were queued
// again, each following group could delay them, forever.
void MergeApplier::EndGroup(bool stored) {
  std::string key;
  // Iterate by index, because the reader may add to the list during a reply.
  for (std::size_t i = 0; i < reads_after_group_.size(); ++i) {
    replication::StoreRead read = std::move(reads_after_group_[i]);
    if (!stored) {
      reads_.Push(std::move(read));
      continue;
    }
    MakeDataKey(read.key, &key);
    Reply(read, pending_keys_.at(key).value);
  }
  reads_after_group_.clear();
  pending_keys_.clear();
}

// The value under the key, with the merges of this group so far.
absl::StatusOr<MergeApplier::PendingKey*> MergeApplier::Lookup(
    const std::string& stored_key) {
  PendingKey& pending = pending_keys_.at(stored_key);
  if (pending.changed || pending.value.has_value()) return &pending;
  WR_ASSIGN_OR_RETURN(pending.old_stored_bytes, engine_->Get(stored_key));
  if (!pending.old_stored_bytes.has_value()) return &pending;
  pending.value.emplace();
  if (!DecodeVersioned(*pending.old_stored_bytes, &*pending.value))
    return UnreadableValueError();
  return &pending;
}

Version MergeApplier::MergeInto(PendingKey& pending, const Merge& merge) {
  const Version incoming = merge.value.version;
  const bool joins = !merge.value.dots.empty() && !merge.remove;
  if (joins && pending.value.has_value()) {
    VersionedValue joined =
        replication::MergeVersioned(*pending.value, merge.value);
    if (joined != *pending.value) {
      pending.value = std::move(joined);
      pending.changed = true;
    }
    return pending.value->version;
  }
  const bool newer_held =
      pending.value.has_value() && pending.value->version > incoming;
  if (newer_held && !WR_MUTANT(kQuorumLateWriteWins)) {
    return pending.value->version;
  }
  if (merge.remove) {
    if (!pending.value.has_value()) return incoming;
    // Keep the value if a concurrent write was merged into it. The version
    // alone does not show that, because a merge keeps the greater version.
    const bool joined =
        !merge.value.dots.empty() && *pending.value != merge.value;
    if (joined) return pending.value->version;
    const bool newest = pending.removed_tombstone == nullptr ||
                        pending.removed_tombstone->version < incoming;
    if (newest && merge.space == StoreSpace::kData) {
      pending.removed_tombstone = &merge.value;
    }
    pending.changed = true;
    pending.value.reset();
    return incoming;
  }
  if (pending.value.has_value() && pending.value->version == incoming) {
    return incoming;
  }
  pending.value = merge.value;
  pending.changed = true;
  return incoming;
}

absl::Status MergeApplier::ApplyPending() {
  storage::WriteBatch batch;
  StoreSummary summary = summary_;
  for (const auto& [key, pending] : pending_keys_) {
    if (!pending.changed) continue;
    const bool data = IsDataKey(key);
    if (data && pending.old_stored_bytes.has_value()) {
      summary.digest.Remove(key, *pending.old_stored_bytes);
    }
    if (!pending.value.has_value()) {
      batch.Delete(key);
      continue;
    }
    std::string* const bytes = batch.PutAt(key);
    EncodeVersioned(*pending.value, bytes);
    if (data) summary.digest.Add(key, *bytes);
    summary.max_version_time =
        std::max(summary.max_version_time, pending.value->version.time);
  }
  if (batch.empty()) return absl::OkStatus();
  EncodeSummary(summary, batch.PutAt(kCursorKey));
  const storage::Durability durability = SyncsBeforeAck(options_.engine.wal)
                                             ? storage::Durability::kDurable
                                             : storage::Durability::kBuffered;
  ReportRemovedTombstones();
  const absl::Status status =
      engine_->Consume(&batch, engine_->last_sequence().next(), durability);
  if (absl::IsResourceExhausted(status)) ReportKeptTombstones();
  WR_RETURN_IF_ERROR(status);
  summary_ = summary;
  ReportChanges();
  return absl::OkStatus();
}

// Reports removed tombstones before the write, because a crash during the write
// could prevent a later report. The observer must know of the removal:
// afterwards, this replica may store an older value of the key from another
// node. Without the report, that would look like a lost newer version.
void MergeApplier::ReportRemovedTombstones() {
  for (const auto& [key, pending] : pending_keys_) {
    if (pending.removed_tombstone == nullptr) continue;
    host_->OnStoreChanged(key, pending.removed_tombstone);
    host_->OnStoreChanged(key, nullptr);
  }
}

// The disk was full, so the tombstones reported by ReportRemovedTombstones()
// are kept.
void MergeApplier::ReportKeptTombstones() {
  VersionedValue held;
  for (const auto& [key, pending] : pending_keys_) {
    if (pending.removed_tombstone == nullptr ||
        !pending.old_stored_bytes.has_value())
      continue;
    WR_CHECK(DecodeVersioned(*pending.old_stored_bytes,
                             &held));  // Lookup() did it too
    host_->OnStoreChanged(key, &held);
  }
}

void MergeApplier::ReportChanges() {
  for (const auto& [key, pending] : pending_keys_) {
    if (pending.value.has_value() && pending.changed) {
      host_->OnStoreChanged(key, &*pending.value);
    } else if (pending.changed && pending.removed_tombstone == nullptr) {
      host_->OnStoreChanged(key, nullptr);  // a removed hint
    }
  }
}

void MergeApplier::RunReader() {
  while (!stopped_) {
    const replication::StoreRead read = reads_.Pop();
    const Nanos began = env_->clock->Monotonic();
    if (began > read.deadline) {
      WR_MARK(kQuorumReadDropped);
      Drop(read);
      continue;
    }
    env_->cpu->Charge(options_.cpu.per_read);
    const absl::Status status = Serve(read);
    read_time_ += env_->clock->Monotonic() - began;
    // Corrupt data is never served: the coordinator gets no response.
    if (absl::IsDataLoss(status)) return host_->OnStorageEngineFailed(status);
    if (!status.ok()) Drop(read);
  }
}

void MergeApplier::RunScanner() {
  while (!stopped_) {
    // Each finished page starts the scan of the next one, and cached data is
    // read without waiting. So yield here, or a long scan would block the whole
    // node.
    if (!scans_.empty()) env_->fibers->Sleep(0);
    const StoreScan scan = scans_.Pop();
    env_->cpu->Charge(options_.cpu.per_read);
    const absl::Status status = Serve(scan);
    if (absl::IsDataLoss(status)) return host_->OnStorageEngineFailed(status);
    if (status.ok()) continue;
    host_->Step(
        replication::StoreScanDone{.op = scan.op, .items = {}, .ok = false});
  }
}

absl::Status MergeApplier::Serve(const replication::StoreRead& read) {
  std::string key;
  MakeDataKey(read.key, &key);
  if (pending_keys_.contains(key)) {
    reads_after_group_.push_back(read);
    return absl::OkStatus();
  }
  WR_ASSIGN_OR_RETURN(const std::optional<std::string> bytes,
                      engine_->Get(key));
  if (pending_keys_.contains(key)) {  // a group began during the read
    reads_after_group_.push_back(read);
    return absl::OkStatus();
  }
  std::optional<VersionedValue> held;
  if (bytes.has_value() && !DecodeVersioned(*bytes, &held.emplace())) {
    return UnreadableValueError();
  }
  Reply(read, std::move(held));
  return absl::OkStatus();
}

void MergeApplier::Reply(const replication::StoreRead& read,
                         std::optional<VersionedValue> held) {
  host_->OnStoreRead(read.key, held ? &*held : nullptr);
  host_->Step(replication::StoreReadDone{.op = read.op,
                                         .stored_value = std::move(held)});
}

void MergeApplier::Drop(const replication::StoreRead& read) {
  host_->Step(replication::StoreReadDone{
      .op = read.op, .stored_value = {}, .ok = false});
}

absl::Status MergeApplier::Serve(const StoreScan& scan) {
  std::string prefix;
  if (scan.space == StoreSpace::kHint) {
    MakeHintKey(scan.owner, Slice(), &prefix);
  } else {
    MakeDataKey(Slice(), &prefix);
  }
  replication::StoreScanDone done{.op = scan.op, .items = {}};
  const std::size_t max_bytes =
      scan.space == StoreSpace::kHint ? kHintPageBytes : kDataPageBytes;
  std::size_t bytes = 0;
  const auto it = engine_->NewIterator();
  for (it->Seek(prefix + scan.start_key);
       it->Valid() && absl::StartsWith(it->key(), prefix); it->Next()) {
    if (done.items.size() == scan.limit || bytes >= max_bytes) {
      done.more = true;
      break;
    }
    bytes += it->key().size() + it->value().size();
    auto& [key, held] = done.items.emplace_back();
    key.append(it->key().data() + prefix.size(),
               it->key().size() - prefix.size());
    if (!DecodeVersioned(it->value(), &held)) return UnreadableValueError();
  }
  WR_RETURN_IF_ERROR(it->status());
  host_->Step(std::move(done));
  return absl::OkStatus();
}

}  // namespace wringer::replica
