// The key ranges that a group owns, according to the log entries that this
// replica has executed. engine/shard defines what a change means; this class
// reads and writes the records of moved ranges.
//
// The ranges are stored beside the data, with one item for each interval
// (keyspace.h). Before the first change nothing is stored, and the group owns
// the ranges that it started with.
#ifndef WR_ENGINE_REPLICA_STATE_SHARD_STATE_H_
#define WR_ENGINE_REPLICA_STATE_SHARD_STATE_H_

#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "engine/replica/state/stored_value.h"
#include "engine/session/result.h"
#include "engine/shard/ownership.h"
#include "engine/storage/storage_engine.h"
#include "engine/storage/write_batch.h"
#include "engine/txn/lock_table.h"
#include "engine/wire/messages.h"

namespace wringer::replica {

class ShardState {
 public:
  // If `initial_shards` is unset, there are no shards: the group owns all keys,
  // nothing is read, and changes are refused. Set `watched` if an observer
  // needs the contents of moving ranges.
  ShardState(const std::optional<std::vector<shard::KeyRange>>& initial_shards,
             bool watched)
      : initial_shards_(initial_shards),
        summarizes_ranges_(watched),
        owned_(initial_shards ? shard::Ownership(*initial_shards)
                              : shard::Ownership()) {}

  // Reads the stored ranges. May yield.
  absl::Status Load(storage::StorageEngine* engine);
  const shard::Ownership& owned() const { return owned_; }

  // Executes a shard change from the log: adds the effects to `*effects` and
  // the change of the digest to `*delta`. `result->value` becomes the encoded
  // shard::ChangeResult. Every replica refuses an invalid change with
  // kUnsupported. It refuses to freeze (stop serving) a range with locked keys:
  // the outcome is kLocked, and the range takes no new transactions. REQUIRES:
  // result->position is the entry's position. May yield.
  //
  // A freeze returns `purge_mark`, and a grant raises `*inherited` to the mark
  // of the old owner (shard::Change::purge_mark).
  absl::Status Execute(const wire::CommandView& command,
                       const txn::LockTable& locks, std::uint64_t purge_mark,
                       std::uint64_t* inherited, storage::StorageEngine* engine,
                       session::Result* result, storage::WriteBatch* effects,
                       StateDigest* delta);
  // Call when the effects of the last entry are in the engine; owned() then
  // includes its change. Returns true if the entry executed a shard::Change,
  // even one that only imports or drops records.
  bool Commit();
  // The last change, without its records.
  const shard::Change& last_change() const { return last_change_; }
  // The group's data in the range when the range was frozen or granted. Empty
  // unless `watched`.
  const shard::RangeSummary& range_contents() const { return range_contents_; }

 private:
  absl::Status Import(const shard::Change& change, LogPosition position,
                      storage::StorageEngine* engine,
                      storage::WriteBatch* effects, StateDigest* delta);
  absl::Status Drop(const shard::Change& change, storage::StorageEngine* engine,
                    storage::WriteBatch* effects, StateDigest* delta,
                    bool* more);
  // Deletes some records of an imported range that differs from the original,
  // and sets `*more` if others are left. Copying the range again would not be
  // enough: it may have a key whose tombstone the old owner has purged.
  absl::Status Discard(const shard::Change& grant,
                       storage::StorageEngine* engine,
                       storage::WriteBatch* effects, StateDigest* delta,
                       bool* more);
  absl::Status SummarizeRange(const shard::Change& change,
                              storage::StorageEngine* engine);
  // Stores the intervals of `pending_ownership_` that differ from the stored
  // ones.
  void Store(storage::WriteBatch* effects);

  const std::optional<std::vector<shard::KeyRange>> initial_shards_;
  const bool summarizes_ranges_;
  shard::Ownership owned_;
  bool has_stored_ranges_ = false;
  std::optional<shard::Ownership> pending_ownership_;
  // pending_ownership_ is a side effect of a refused change.
  bool change_refused_ = false;
  shard::Change last_change_{};  // the change that produced pending_ownership_
  shard::RangeSummary range_contents_{};
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_STATE_SHARD_STATE_H_
