// Executes a batch from the log on the storage engine. engine/txn defines what
// a batch means; this file reads and writes its values.
#ifndef WR_ENGINE_REPLICA_STATE_BATCH_EXECUTOR_H_
#define WR_ENGINE_REPLICA_STATE_BATCH_EXECUTOR_H_

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/format.h"
#include "engine/base/slice.h"
#include "engine/base/status_macros.h"
#include "engine/replica/contract/introspection.h"
#include "engine/replica/state/keyspace.h"
#include "engine/replica/state/stored_value.h"
#include "engine/session/result.h"
#include "engine/shard/ownership.h"
#include "engine/storage/storage_engine.h"
#include "engine/storage/write_batch.h"
#include "engine/txn/batch.h"
#include "engine/txn/lock_table.h"
#include "engine/wire/messages.h"

namespace wringer::replica {

// Reads and writes the values of a batch in the storage engine, and keeps the
// digest of the data up to date.
class BatchState {
 public:
  // `position` is that of the log entry being executed. `delta` is null if the
  // replica keeps no digest.
  BatchState(storage::StorageEngine* engine, ReadContext read_context,
             LogPosition position, storage::WriteBatch* effects,
             StateDigest* delta)
      : engine_(engine),
        read_context_(read_context),
        position_(position),
        effects_(effects),
        digest_delta_(delta) {}

  // The newest version of `key`. May yield.
  absl::StatusOr<txn::Version> Read(Slice key) {
    std::string data_key;
    MakeDataKey(key, &data_key);
    WR_ASSIGN_OR_RETURN(const std::optional<Slice> bytes,
                        engine_->Find(data_key, &value_buffer_));
    StoredValue held;
    if (!read_context_.Decode(bytes, &held)) {
      return absl::DataLossError("a stored value cannot be read");
    }
    txn::Version version;
    version.tag = held.tag;
    version.is_record = held.is_record;
    version.expires_at_ms = held.expires;
    if (held.expires != 0) old_expiries_.emplace(data_key, held.expires);
    if (!held.tombstone) {
      version.value.emplace(held.value.data(), held.value.size());
    }
    if (digest_delta_ != nullptr && bytes.has_value()) {
      old_stored_bytes_.emplace(std::move(data_key), *bytes);
    }
    return version;
  }

  // REQUIRES: if `delta` is set and `key` exists, Read(key) was called before.
  void Write(Slice key, const txn::Version& version) {
    std::string data_key;
    MakeDataKey(key, &data_key);
    const std::int64_t expires = version.value ? version.expires_at_ms : 0;
    UpdateExpiryRecord(data_key, expires);
    std::string* const stored = effects_->PutAt(data_key);
    EncodeStored({.tombstone = !version.value.has_value(),
                  .tag = version.tag,
                  .position = position_,
                  .value = version.value ? Slice(*version.value) : Slice(),
                  .is_record = version.is_record,
                  .expires = expires},
                 stored);
    if (digest_delta_ == nullptr) return;
    const auto before = old_stored_bytes_.find(data_key);
    if (before == old_stored_bytes_.end()) {
      digest_delta_->Add(data_key, *stored);
    } else {
      digest_delta_->Replace(data_key, before->second, *stored);
    }
  }

 private:
  void UpdateExpiryRecord(const std::string& data_key, std::int64_t expires) {
    const auto before = old_expiries_.find(data_key);
    const std::int64_t old = before == old_expiries_.end() ? 0 : before->second;
    if (old == expires) return;
    const Slice key = Slice(data_key).substr(1);
    std::string end;
    if (old != 0) {
      MakeExpiryKey(old, key, &end);
      effects_->Delete(end);
    }
    if (expires == 0) return;
    MakeExpiryKey(expires, key, &end);
    effects_->Put(end, Slice());
  }

  storage::StorageEngine* const engine_;
  ReadContext read_context_;
  const LogPosition position_;
  storage::WriteBatch* const effects_;
  StateDigest* const digest_delta_;
  std::string value_buffer_;
  // Stored bytes as read, for the digest.
  StringMap<std::string> old_stored_bytes_;
  StringMap<std::int64_t> old_expiries_;  // expiry times as read
};

// Sets `batch->now` to the time in the log entry. Returns false if the batch
// needs a time and the entry has none.
bool SetBatchTime(const wire::CommandView& command, txn::Batch* batch);

// Adds the effects to `*effects` and the change of the digest to `*delta`,
// which is null if the replica keeps no digest. `result->value` becomes the
// encoded txn::BatchResult, and `result->cas_applied` is true if all
// expectations held. Every replica refuses the command with:
// - kUnsupported if it is not valid in `format`, or writes or returns too much
// - kWrongShard if the group does not own one of its keys
// - kLocked if a transaction has locked one of its keys
// REQUIRES: result->position is the entry's position. May yield.
absl::Status ExecuteBatch(const wire::CommandView& command, Format format,
                          ReadContext read_context,
                          const shard::Ownership& owned,
                          const txn::LockTable& locks,
                          storage::StorageEngine* engine,
                          session::Result* result, storage::WriteBatch* effects,
                          StateDigest* delta);

// ---- times to live ----

// No command sees an expired value (`ReadContext`). A log entry
// (OpKind::kExpire) frees its space: it replaces the value by a tombstone. The
// leader lists the values (engine/replica/expirer.h), so executing the entry
// needs no clock.
//
// An entry may come late or twice, so a value is deleted only if it still has
// the expiry time in the entry. The deletion gets the tag wire::ExpiredTag.
//
//   value of the command: count, then per value: expiry varint · key bytes
struct ExpiredValue {
  std::int64_t expires_at_ms = 0;  // ms since 1970
  std::string key;
  bool operator==(const ExpiredValue&) const = default;
};
void EncodeExpiredValues(const std::vector<ExpiredValue>& values,
                         std::string* out);
bool DecodeExpiredValues(Slice bytes, std::vector<ExpiredValue>* values);

// Adds the effects to `*effects` and the change of the digest to `*delta`,
// unless that is null. Leaves out keys that are locked or that the group does
// not own. May yield.
absl::Status DeleteExpired(const wire::CommandView& command,
                           const shard::Ownership& owned,
                           const txn::LockTable& locks,
                           storage::StorageEngine* engine, LogPosition position,
                           storage::WriteBatch* effects, StateDigest* delta);

// ---- tombstones ----

// A log entry (OpKind::kPurge) removes the tombstones of `keys`, except those
// that were written after `upto`. The leader lists the keys
// (engine/replica/purger.h).
//
//   value of the command: upto varint · count, then per key: bytes
struct Purge {
  LogIndex upto;
  std::vector<std::string> keys{};
};
void EncodePurge(const Purge& purge, std::string* out);
bool DecodePurge(Slice bytes, Purge* purge);

// Adds the effects to `*effects` and the change of the digest to `*delta`.
// Leaves out keys that the group does not own, because a range that moves must
// not change. Returns the removed tombstones. May yield.
absl::StatusOr<std::vector<Tombstone>> RemoveTombstones(
    const Purge& purge, const shard::Ownership& owned, ShardEpoch routed,
    storage::StorageEngine* engine, storage::WriteBatch* effects,
    StateDigest* delta);

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_STATE_BATCH_EXECUTOR_H_
