#include "engine/replica/state/batch_executor.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "engine/base/coding.h"
#include "engine/base/planted.h"
#include "engine/base/status_macros.h"
#include "engine/replica/state/keyspace.h"
#include "engine/txn/batch.h"
#include "engine/txn/participant.h"

namespace wringer::replica {
namespace {

// True if the group owns the key of each part.
template <typename Parts>
bool OwnsAll(const shard::Ownership& owned, const Parts& parts,
             ShardEpoch routed) {
  return std::all_of(parts.begin(), parts.end(), [&](const auto& part) {
    return owned.Owns(part.key, routed);
  });
}

void RefuseLocked(session::Result* result) {
  WR_MARK(kTxnLockMet);
  result->outcome = wire::Outcome::kLocked;
}

// Removes the newest version of `data_key` from the digest. That version comes
// from an earlier write in `effects`, or else from the engine.
absl::Status RemoveOldFromDigest(Slice data_key, storage::StorageEngine* engine,
                                 const storage::WriteBatch& effects,
                                 StateDigest* delta) {
  const auto writes = effects.writes();
  const auto same =
      std::find_if(writes.rbegin(), writes.rend(),
                   [&](const auto& write) { return write.key == data_key; });
  if (same != writes.rend()) {
    delta->Remove(data_key, same->value);
    return absl::OkStatus();
  }
  std::string buffer;
  WR_ASSIGN_OR_RETURN(const std::optional<Slice> before,
                      engine->Find(data_key, &buffer));
  if (before.has_value()) delta->Remove(data_key, *before);
  return absl::OkStatus();
}

void SetResult(const wire::CommandView& command, const txn::BatchResult& done,
               session::Result* result) {
  result->cas_applied = !done.failed_expect_index.has_value();
  result->tag = command.op;
  txn::EncodeBatchResult(done, &result->value);
}

// Fast path for a pipeline of SETs: copies the bytes from the log entry to the
// effects, and reads old versions only for the digest.
absl::Status PutAll(const std::vector<txn::BlindPut>& puts,
                    storage::StorageEngine* engine, LogPosition position,
                    storage::WriteBatch* effects, StateDigest* delta) {
  std::string data_key;
  for (const txn::BlindPut& put : puts) {
    MakeDataKey(put.key, &data_key);
    if (delta != nullptr) {
      WR_RETURN_IF_ERROR(
          RemoveOldFromDigest(data_key, engine, *effects, delta));
    }
    std::string* const stored = effects->PutAt(data_key);
    EncodeStored({.tag = put.op,
                  .position = position,
                  .value = put.value,
                  .is_record = put.is_record},
                 stored);
    if (delta != nullptr) delta->Add(data_key, *stored);
  }
  return absl::OkStatus();
}

}  // namespace

bool SetBatchTime(const wire::CommandView& command, txn::Batch* batch) {
  batch->now = command.time.value_or(0);
  return command.time.has_value() ||
         std::none_of(batch->ops.begin(), batch->ops.end(), txn::NeedsTime);
}

absl::Status ExecuteBatch(const wire::CommandView& command, Format format,
                          ReadContext read_context,
                          const shard::Ownership& owned,
                          const txn::LockTable& locks,
                          storage::StorageEngine* engine,
                          session::Result* result, storage::WriteBatch* effects,
                          StateDigest* delta) {
  std::vector<txn::BlindPut> puts;
  if (txn::DecodeBlindPuts(command.value, &puts)) {
    if (!OwnsAll(owned, puts, command.epoch)) {
      result->outcome = wire::Outcome::kWrongShard;
      return absl::OkStatus();
    }
    const bool free =
        std::all_of(puts.begin(), puts.end(),
                    [&](const auto& put) { return locks.MayWrite(put.key); });
    if (!free) {
      RefuseLocked(result);
      return absl::OkStatus();
    }
    WR_RETURN_IF_ERROR(PutAll(puts, engine, result->position, effects, delta));
    txn::BatchResult done;
    done.results.resize(puts.size());
    SetResult(command, done, result);
    return absl::OkStatus();
  }
  txn::Batch batch;
  if (!txn::DecodeBatch(command.value, &batch, format).ok() ||
      !SetBatchTime(command, &batch)) {
    result->outcome = wire::Outcome::kUnsupported;
    return absl::OkStatus();
  }
  if (!OwnsAll(owned, batch.expects, command.epoch) ||
      !OwnsAll(owned, batch.ops, command.epoch)) {
    result->outcome = wire::Outcome::kWrongShard;
    return absl::OkStatus();
  }
  if (!txn::MayExecute(batch, locks)) {
    RefuseLocked(result);
    return absl::OkStatus();
  }
  BatchState state(engine, read_context, result->position, effects, delta);
  if (delta != nullptr) {  // the digest needs the old version of each key
    for (const txn::Op& op : batch.ops) {
      if (op.is_blind_write) WR_RETURN_IF_ERROR(state.Read(op.key).status());
    }
  }
  WR_ASSIGN_OR_RETURN(
      const txn::BatchResult done,
      txn::Execute(
          batch, [&state](Slice key) { return state.Read(key); },
          [&state](Slice key, const txn::Version& version) {
            state.Write(key, version);
          }));
  if (done.too_large) {
    result->outcome = wire::Outcome::kUnsupported;
    return absl::OkStatus();
  }
  SetResult(command, done, result);
  return absl::OkStatus();
}

// ---- times to live ----

void EncodeExpiredValues(const std::vector<ExpiredValue>& values,
                         std::string* out) {
  Writer writer(out);
  writer.Varint(values.size());
  for (const ExpiredValue& value : values) {
    writer.Varint(std::uint64_t(value.expires_at_ms));
    writer.Bytes(value.key);
  }
}

bool DecodeExpiredValues(Slice bytes, std::vector<ExpiredValue>* values) {
  Reader in(bytes);
  values->clear();
  for (std::size_t n = in.Count(2); n > 0 && in.ok(); --n) {
    ExpiredValue& value = values->emplace_back();
    value.expires_at_ms = std::int64_t(in.Varint());
    value.key = in.String();
  }
  return in.done();
}

absl::Status DeleteExpired(const wire::CommandView& command,
                           const shard::Ownership& owned,
                           const txn::LockTable& locks,
                           storage::StorageEngine* engine, LogPosition position,
                           storage::WriteBatch* effects, StateDigest* delta) {
  std::vector<ExpiredValue> values;
  if (!DecodeExpiredValues(command.value, &values)) {
    return absl::DataLossError("a list of expired values cannot be read");
  }
  BatchState state(engine, ReadContext(), position, effects, delta);
  std::string record;
  for (const ExpiredValue& value : values) {
    if (!locks.MayWrite(value.key)) {
      WR_MARK(kExpiryMetLock);
      continue;
    }
    MakeExpiryKey(value.expires_at_ms, value.key, &record);
    WR_ASSIGN_OR_RETURN(const txn::Version held, state.Read(value.key));
    if (!held.value.has_value() || (held.expires_at_ms != value.expires_at_ms &&
                                    !WR_PLANTED(kExpiryDeletesSuccessor))) {
      WR_MARK(kExpiryOvertaken);
      effects->Delete(record);
    } else if (owned.Owns(value.key, command.epoch)) {
      state.Write(value.key, {.tag = wire::ExpiredTag(held.tag)});
    }
  }
  return absl::OkStatus();
}

// ---- tombstones ----

void EncodePurge(const Purge& purge, std::string* out) {
  Writer writer(out);
  writer.Id(purge.upto);
  writer.Varint(purge.keys.size());
  for (const std::string& key : purge.keys) writer.Bytes(key);
}

bool DecodePurge(Slice bytes, Purge* purge) {
  Reader in(bytes);
  *purge = {.upto = in.ReadId<LogIndex>()};
  for (std::size_t n = in.Count(1); n > 0 && in.ok(); --n) {
    purge->keys.push_back(in.String());
  }
  return in.done();
}

absl::StatusOr<std::vector<Tombstone>> RemoveTombstones(
    const Purge& purge, const shard::Ownership& owned, ShardEpoch routed,
    storage::StorageEngine* engine, storage::WriteBatch* effects,
    StateDigest* delta) {
  std::vector<Tombstone> removed;
  std::string data_key;
  std::string buffer;
  for (const std::string& key : purge.keys) {
    if (!owned.Owns(key, routed)) continue;
    MakeDataKey(key, &data_key);
    WR_ASSIGN_OR_RETURN(const std::optional<Slice> bytes,
                        engine->Find(data_key, &buffer));
    if (!bytes.has_value()) continue;
    StoredValue held;
    if (!DecodeStored(*bytes, &held)) {
      return absl::DataLossError("a stored value cannot be read");
    }
    const bool replaced = !held.tombstone || held.position.index > purge.upto;
    if (replaced && !WR_PLANTED(kPurgeRemovesSuccessor)) continue;
    delta->Remove(data_key, *bytes);
    effects->Delete(data_key);
    if (held.tombstone) removed.push_back({key, held.tag});
  }
  return removed;
}

}  // namespace wringer::replica
