#include "engine/replica/state/shard_state.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/base/status_macros.h"
#include "engine/replica/state/keyspace.h"

namespace wringer::replica {

using shard::Change;
using shard::ChangeResult;
using shard::Ownership;

absl::Status ShardState::Load(storage::StorageEngine* engine) {
  if (!initial_shards_.has_value()) return absl::OkStatus();
  Ownership::Intervals intervals;
  const std::unique_ptr<storage::ReadView> view = engine->NewReadView();
  const auto it = engine->NewIterator(view.get());
  for (it->Seek(kShardPrefix); it->Valid() && IsShardKey(it->key());
       it->Next()) {
    const Slice first = it->key().substr(kShardPrefix.size());
    shard::Interval& interval = intervals[std::string(first)];
    if (!shard::DecodeInterval(it->value(), &interval)) {
      return absl::DataLossError("the key ranges of the group cannot be read");
    }
    const bool frozen =
        interval.interval_state == shard::IntervalState::kFrozen;
    if (frozen && WR_PLANTED(kShardForgetsFreeze)) {
      interval.interval_state = shard::IntervalState::kOwned;
      interval.epoch = ShardEpoch();
    }
  }
  WR_RETURN_IF_ERROR(it->status());
  pending_ownership_.reset();
  has_stored_ranges_ = !intervals.empty();
  owned_ = has_stored_ranges_ ? Ownership(std::move(intervals))
                              : Ownership(*initial_shards_);
  return absl::OkStatus();
}

absl::Status ShardState::Execute(
    const wire::CommandView& command, const txn::LockTable& locks,
    std::uint64_t purge_mark, std::uint64_t* inherited,
    storage::StorageEngine* engine, session::Result* result,
    storage::WriteBatch* effects, StateDigest* delta) {
  Change change;
  if (!initial_shards_.has_value() ||
      !shard::DecodeChange(command.value, &change).ok()) {
    result->outcome = wire::Outcome::kUnsupported;
    return absl::OkStatus();
  }
  pending_ownership_ = owned_;
  ChangeResult done{.status = pending_ownership_->Apply(change)};
  if (change.kind == Change::Kind::kFreeze) done.purge_mark = purge_mark;
  const bool waits = done.status == ChangeResult::Status::kDone &&
                     change.kind == Change::Kind::kFreeze &&
                     !locks.MayWriteAll(change.keys.begin, change.keys.end) &&
                     !WR_PLANTED(kShardMovesLocked);
  if (waits) {
    WR_MARK(kShardAwaitsTxn);
    result->outcome = wire::Outcome::kLocked;
    pending_ownership_ = owned_;
    change_refused_ = pending_ownership_->Close(change.keys);
    change_refused_ ? Store(effects) : pending_ownership_.reset();
    return absl::OkStatus();
  }
  if (done.status == ChangeResult::Status::kDone) {
    if (change.kind == Change::Kind::kImport) {
      WR_RETURN_IF_ERROR(
          Import(change, result->position, engine, effects, delta));
    } else if (change.kind == Change::Kind::kDrop) {
      WR_RETURN_IF_ERROR(Drop(change, engine, effects, delta, &done.more));
    } else if (change.kind == Change::Kind::kGrant &&
               !WR_PLANTED(kShardForgetsPurges)) {
      *inherited = std::max(*inherited, change.purge_mark);
    }
    Store(effects);
    change.records.clear();
    last_change_ = std::move(change);
    range_contents_ = {};
    if (summarizes_ranges_)
      WR_RETURN_IF_ERROR(SummarizeRange(last_change_, engine));
  } else {
    pending_ownership_.reset();
    if (done.status == ChangeResult::Status::kSummaryMismatch) {
      WR_RETURN_IF_ERROR(Discard(change, engine, effects, delta, &done.more));
    }
  }
  result->tag = command.op;
  shard::EncodeChangeResult(done, &result->value);
  return absl::OkStatus();
}

absl::Status ShardState::Import(const Change& change, LogPosition position,
                                storage::StorageEngine* engine,
                                storage::WriteBatch* effects,
                                StateDigest* delta) {
  const std::string& first = change.keys.begin;
  shard::RangeSummary contents =
      pending_ownership_->intervals().at(first).summary;
  std::string key;
  for (const shard::Record& record : change.records) {
    MakeDataKey(record.key, &key);
    WR_ASSIGN_OR_RETURN(const std::optional<std::string> before,
                        engine->Get(key));
    if (before.has_value()) {
      StoredValue held;
      if (!DecodeStored(*before, &held)) {
        return absl::DataLossError("a stored value cannot be read");
      }
      contents.Remove(record.key, held.tombstone, held.tag, held.value,
                      held.is_record, held.expires);
      delta->Remove(key, *before);
    }
    contents.Add(record.key, record.tombstone, record.tag, record.value,
                 record.is_record, record.expires_at_ms);
    std::string* const stored = effects->PutAt(key);
    EncodeStored({.tombstone = record.tombstone,
                  .tag = record.tag,
                  .position = position,
                  .value = record.value,
                  .is_record = record.is_record,
                  .expires = record.expires_at_ms},
                 stored);
    delta->Add(key, *stored);
    if (record.expires_at_ms == 0 || WR_PLANTED(kShardLosesExpiry)) continue;
    MakeExpiryKey(record.expires_at_ms, record.key, &key);
    effects->Put(key, Slice());
  }
  pending_ownership_->SetSummary(first, contents);
  return absl::OkStatus();
}

absl::Status ShardState::Drop(const Change& change,
                              storage::StorageEngine* engine,
                              storage::WriteBatch* effects, StateDigest* delta,
                              bool* more) {
  std::string first;
  MakeDataKey(change.keys.begin, &first);
  const std::unique_ptr<storage::ReadView> view = engine->NewReadView();
  const auto it = engine->NewIterator(view.get());
  std::size_t dropped = 0;
  for (it->Seek(first); it->Valid() && IsDataKey(it->key()); it->Next()) {
    const Slice key = it->key().substr(1);
    const bool at_end = WR_PLANTED(kShardDropsEndKey) && key == change.keys.end;
    if (!change.keys.Contains(key) && !at_end) break;
    if (dropped++ == shard::kDropBatchRecords) {
      *more = true;
      return absl::OkStatus();
    }
    effects->Delete(it->key());
    delta->Remove(it->key(), it->value());
  }
  WR_RETURN_IF_ERROR(it->status());
  pending_ownership_->OnEmptied(change.keys.begin);
  return absl::OkStatus();
}

absl::Status ShardState::Discard(const Change& grant,
                                 storage::StorageEngine* engine,
                                 storage::WriteBatch* effects,
                                 StateDigest* delta, bool* more) {
  const auto copy = owned_.intervals().find(grant.keys.begin);
  if (copy == owned_.intervals().end() ||
      copy->second.interval_state != shard::IntervalState::kImporting) {
    return absl::OkStatus();
  }
  shard::RangeSummary contents = copy->second.summary;
  std::string first;
  MakeDataKey(grant.keys.begin, &first);
  const auto it = engine->NewIterator();
  std::size_t dropped = 0;
  for (it->Seek(first); it->Valid() && IsDataKey(it->key()); it->Next()) {
    const Slice key = it->key().substr(1);
    if (!grant.keys.Contains(key)) break;
    *more = dropped++ == shard::kDropBatchRecords;
    if (*more) break;
    StoredValue held;
    if (!DecodeStored(it->value(), &held)) {
      return absl::DataLossError("a stored value cannot be read");
    }
    contents.Remove(key, held.tombstone, held.tag, held.value, held.is_record,
                    held.expires);
    effects->Delete(it->key());
    delta->Remove(it->key(), it->value());
  }
  WR_RETURN_IF_ERROR(it->status());
  pending_ownership_ = owned_;
  pending_ownership_->SetSummary(grant.keys.begin, contents);
  change_refused_ = true;
  Store(effects);
  return absl::OkStatus();
}

void ShardState::Store(storage::WriteBatch* effects) {
  const Ownership::Intervals& now = pending_ownership_->intervals();
  const Ownership::Intervals before =
      has_stored_ranges_ ? owned_.intervals() : Ownership::Intervals();
  std::string key;
  for (const auto& [first, interval] : before) {
    if (now.contains(first)) continue;
    MakeShardKey(first, &key);
    effects->Delete(key);
  }
  for (const auto& [first, interval] : now) {
    const auto old = before.find(first);
    if (old != before.end() && old->second == interval) continue;
    MakeShardKey(first, &key);
    shard::EncodeInterval(interval, effects->PutAt(key));
  }
}

absl::Status ShardState::SummarizeRange(const Change& change,
                                        storage::StorageEngine* engine) {
  if (change.kind != Change::Kind::kFreeze &&
      change.kind != Change::Kind::kGrant) {
    return absl::OkStatus();
  }
  std::string first;
  MakeDataKey(change.keys.begin, &first);
  const std::unique_ptr<storage::ReadView> view = engine->NewReadView();
  const auto it = engine->NewIterator(view.get());
  for (it->Seek(first); it->Valid() && IsDataKey(it->key()); it->Next()) {
    const Slice key = it->key().substr(1);
    if (!change.keys.Contains(key)) break;
    StoredValue item;
    if (!DecodeStored(it->value(), &item)) {
      return absl::DataLossError("a stored value cannot be read");
    }
    range_contents_.Add(key, item.tombstone, item.tag, item.value,
                        item.is_record, item.expires);
  }
  return it->status();
}

bool ShardState::Commit() {
  if (!pending_ownership_.has_value()) return false;
  owned_ = *std::move(pending_ownership_);
  pending_ownership_.reset();
  has_stored_ranges_ = true;
  return !std::exchange(change_refused_, false);
}

}  // namespace wringer::replica
