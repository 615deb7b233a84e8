// The store of leaderless models: versioned values that are merged, not ordered
// by a log. A merge keeps the greater version, or joins concurrent values
// (replication/dotted.h). So merges may be repeated and reordered. A merge is
// answered when it is durable.
//
// One fiber writes: it takes all waiting merges (a "group"), makes one batch of
// them and applies it durably, so that they share one sync. Another fiber
// reads. If a merge of a key is being written, a read of the key waits for it.
// So if the sync policy syncs writes, a read never shows a value that a power
// loss could still remove. A third fiber scans, so that the reads of clients do
// not wait behind anti-entropy.
//
// A read that has waited beyond its deadline is dropped, because its
// coordinator has given up. On a slow disk, executing late reads would make all
// newer reads late too.
#ifndef WR_ENGINE_REPLICA_STATE_MERGE_APPLIER_H_
#define WR_ENGINE_REPLICA_STATE_MERGE_APPLIER_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "engine/env/env.h"
#include "engine/replica/contract/host.h"
#include "engine/replica/contract/options.h"
#include "engine/replica/state/stored_value.h"
#include "engine/storage/storage_engine.h"

namespace wringer::replica {

class MergeApplier {
 public:
  MergeApplier(const ReplicaOptions& options, env::Env* env,
               storage::StorageEngine* engine, Host* host);

  // Reads the StoreSummary from the opened engine, and reports every item to
  // the host if the host watches the store. May yield.
  absl::Status Load();
  // Merges the data and the hints among `records`, which were read from another
  // engine. May yield. REQUIRES: Start was not called yet.
  absl::Status MergeRecords(const storage::WriteBatch& records);
  void Start();

  // No call yields; answers come as Merged, StoreReadDone and StoreScanDone.
  void Submit(replication::Merge merge);
  void Submit(replication::StoreRead read);
  void Submit(replication::StoreScan scan);
  void Stop() { stopped_ = true; }

  // How long the oldest merge that is not yet stored has waited; 0 if none.
  Nanos oldest_merge_delay() const;
  // The total time that reads have taken, and that merges have spent on looking
  // up the stored values.
  Nanos read_time() const { return read_time_; }
  Nanos lookup_time() const { return lookup_time_; }
  std::uint64_t state_digest() const { return summary_.digest.value(); }
  // Greatest time of any version that was ever stored.
  std::uint64_t max_version_time() const { return summary_.max_version_time; }

 private:
  // The state of a key after the merges of the current group. No `value` means
  // that the key is removed.
  struct PendingKey {
    std::optional<replication::VersionedValue> value;
    std::optional<std::string> old_stored_bytes;  // the bytes the engine held
    // Only for data keys: the newest tombstone that this group removes. Points
    // into a Merge.
    const replication::VersionedValue* removed_tombstone = nullptr;
    bool changed = false;
  };

  void RunWriter();
  void RunReader();
  void RunScanner();
  absl::Status WriteGroup(const std::vector<replication::Merge>& group);
  void EndGroup(bool stored);
  absl::StatusOr<PendingKey*> Lookup(const std::string& stored_key);
  // Returns the version that the replica holds afterwards.
  replication::Version MergeInto(PendingKey& pending,
                                 const replication::Merge& merge);
  absl::Status ReportAllItems();
  absl::Status ApplyPending();
  void ReportRemovedTombstones();
  void ReportKeptTombstones();
  void ReportChanges();
  absl::Status Serve(const replication::StoreRead& read);
  absl::Status Serve(const replication::StoreScan& scan);
  void Reply(const replication::StoreRead& read,
             std::optional<replication::VersionedValue> held);
  void Drop(const replication::StoreRead& read);
  static std::string StoredKey(const replication::Merge& merge);

  const ReplicaOptions& options_;
  env::Env* const env_;
  storage::StorageEngine* const engine_;
  Host* const host_;
  StoreSummary summary_;  // as it is in the engine
  bool stopped_ = false;

  std::vector<replication::Merge> queued_merges_;
  // When the first merge of `queued_merges_`, and of `pending_keys_`, was
  // submitted.
  Nanos waiting_since_ = 0;
  Nanos writing_since_ = 0;
  Nanos read_time_ = 0;
  Nanos lookup_time_ = 0;
  env::WaitQueue writer_work_;
  // The group being written, by stored key.
  StringMap<PendingKey> pending_keys_;
  std::vector<replication::StoreRead> reads_after_group_;
  env::Mailbox<replication::StoreRead> reads_;
  env::Mailbox<replication::StoreScan> scans_;
};

}  // namespace wringer::replica

#endif  // WR_ENGINE_REPLICA_STATE_MERGE_APPLIER_H_
