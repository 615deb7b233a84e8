// Holds messages and replies back until their promises are fulfilled.
//
// We call both "outputs". A replication::Promise has four parts, and an output
// waits for one after the other:
//   written  a log entry is in the page cache
//   log      a log entry is durable
//   meta     a version of the meta cell is durable
//   merge    leaderless: a value is stored (replication::Merge)
// Outputs that wait for the same part are released in order of the awaited
// index or version, and in arrival order if those are equal.
#ifndef WR_ENGINE_REPLICA_PROMISES_H_
#define WR_ENGINE_REPLICA_PROMISES_H_

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "engine/base/containers/flat_queue.h"
#include "engine/base/types.h"
#include "engine/log_store/log_store.h"
#include "engine/replication/replicator.h"

namespace wringer::replica {

class Promises {
 public:
  using Output = std::variant<replication::Send, replication::Reply>;
  using Outputs = std::vector<Output>;

  // `log` says what is durable; it must outlive this object.
  explicit Promises(const log_store::LogStore* log) : log_(log) {}

  enum class Disposition { kSend, kHeld, kBroken };
  // kSend: the promise holds, and the caller sends `output`. kBroken: the log
  // lost the entry that the promise names, and the caller drops `output`.
  // kHeld: `output` was moved from.
  Disposition ClassifyAndHold(Output& output);
  // Classify and Hold are the two halves of ClassifyAndHold, for outputs that
  // can usually be sent at once.
  Disposition Classify(const replication::Promise& promise) const;
  // REQUIRES: `Classify` has just returned kHeld for the promise.
  void Hold(Output&& output);

  // True if an output waits for a log write to reach the page cache.
  bool waits_for_writes() const { return !awaiting_log_write_.empty(); }
  // Moves the outputs whose promise now holds to `*leaving`, and those whose
  // promise is broken to `*broken`.
  void Release(Outputs* leaving, Outputs* broken);
  // Call before submitting a truncation of all log entries after `after`.
  void OnTruncated(LogIndex after, Outputs* broken);

  // Outputs that name the merge `op` wait from this call until OnMerged.
  void OnMergeStarted(replication::StoreOpId op) { running_merges_.insert(op); }
  // Call Release next: outputs that waited only for this merge may leave.
  void OnMerged(replication::StoreOpId op);
  void OnMergeFailed(replication::StoreOpId op, Outputs* broken);

  // Call when nothing more will become durable.
  void DropAll();
  std::size_t held_count() const {
    std::size_t count = awaiting_log_write_.size() + awaiting_log_sync_.size() +
                        awaiting_meta_sync_.size();
    for (const auto& [merge, outputs] : awaiting_merge_)
      count += outputs.size();
    return count;
  }

 private:
  template <typename Key>
  using Queue = FlatQueue<std::pair<Key, Output>>;

  // The first part of a promise that does not hold.
  enum class WaitReason { kNone, kWritten, kLog, kMeta, kMerge, kBroken };
  WaitReason WaitReasonOf(const replication::Promise& promise) const;
  // True if the log has the entry at `position`, and `position` is not after
  // `reached`. Also true if a checkpoint has removed the entry. Sets `*broken`
  // if the log has another entry there, or ends earlier.
  bool LogHolds(LogPosition position, LogPosition reached, bool* broken) const;
  static const replication::Promise& PromiseOf(const Output& output);
  // Moves the outputs that wait for the merge `op` to `*out`.
  void TakeMergeWaiters(replication::StoreOpId op, Outputs* out);

  const log_store::LogStore* log_;
  Queue<LogIndex> awaiting_log_write_;
  Queue<LogIndex> awaiting_log_sync_;
  Queue<MetaVersion> awaiting_meta_sync_;
  // Outputs by the merge that they wait for. A map, because thousands of
  // outputs may wait, and each merge releases only a few.
  std::map<replication::StoreOpId, Outputs> awaiting_merge_;
  Outputs outputs_with_merge_done_;  // outputs whose merge is done
  std::set<replication::StoreOpId> running_merges_;
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_PROMISES_H_
