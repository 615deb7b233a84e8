// The LSM (log-structured merge tree) engine. Writes are buffered in memory and
// flushed to sorted tables, which are merged in the background. README.md
// describes the path of a key.
//
// Readers hold a State: the memtables and the tables of one moment. A flush or
// compaction makes a new State, and readers keep the old one. So a merge can
// ignore read views, and a table needs only one entry for each key. The cost is
// that an open read view keeps old files on the disk.
//
// Invariants:
//   1. A table and its directory entry are durable before the manifest lists
//      it.
//   2. Files and journal segments are removed only after the manifest that no
//      longer needs them is durable.
//   3. The memtables and sorted runs of a State are ordered from new to old.
//   4. Only the fiber that holds work_mutex_ flushes, merges or writes the
//      manifest.
#ifndef WR_ENGINE_STORAGE_LSM_LSM_ENGINE_H_
#define WR_ENGINE_STORAGE_LSM_LSM_ENGINE_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/env/env.h"
#include "engine/storage/journal.h"
#include "engine/storage/lsm/compaction.h"
#include "engine/storage/lsm/manifest.h"
#include "engine/storage/lsm/memtable.h"
#include "engine/storage/lsm/table_set.h"
#include "engine/storage/options.h"
#include "engine/storage/storage_engine.h"

namespace wringer::storage::lsm {

// The memtables and tables that a reader uses, from the newest to the oldest.
struct State {
  std::vector<std::shared_ptr<MemTable>> memtables;  // the first takes writes
  std::shared_ptr<const TableSet> tables;

  std::vector<std::unique_ptr<Source>> Sources(Ordinal at) const;
};
using StateRef = std::shared_ptr<const State>;

class LsmEngine : public StorageEngine {
 public:
  LsmEngine(const EngineOptions& options, env::Env* env, LogBarrier barrier);

  absl::StatusOr<RecoveryReport> Open() override;
  absl::Status Apply(const WriteBatch& batch, SequenceNumber seq,
                     Durability durability) override;
  absl::StatusOr<std::optional<std::string>> Get(Slice key,
                                                 const ReadView* view) override;
  bool TryFindInMemory(Slice key, std::string* buffer,
                       std::optional<Slice>* value) override;
  absl::StatusOr<std::optional<Slice>> Find(Slice key,
                                            std::string* buffer) override;
  std::unique_ptr<ReadView> NewReadView() override;
  std::unique_ptr<Iterator> NewIterator(const ReadView* view) override;
  absl::Status Checkpoint() override;
  SequenceNumber durable_sequence() const override;
  SequenceNumber last_sequence() const override { return last_sequence_; }
  std::unique_ptr<Replacement> Replace() override;
  bool HasWork() const override;
  absl::Status Work() override;
  void Reclaim() override;
  absl::StatusOr<VerifyResult> Verify(std::uint64_t budget) override;
  EngineStats stats() const override;

 private:
  friend class TableReplacement;

  // A full memtable that waits for its flush.
  struct FrozenMemTable {
    std::shared_ptr<MemTable> table;
    SequenceNumber last_sequence;  // last batch in the memtable
    Lsn covered_lsn;  // the flush drops the journal before this LSN
  };

  // ---- boot ----
  absl::Status LoadTables();
  absl::Status FindUnknownTables(const std::vector<std::string>& names);
  absl::Status ReplayJournal(RecoveryReport* report);

  // ---- writes ----
  void Insert(const WriteBatch& batch, SequenceNumber seq);
  // Starts a new memtable. Does not yield.
  void FreezeMemTable();
  bool MustStallWrites() const;
  absl::Status MakeRoom();

  // ---- background work. REQUIRES: work_mutex_ is held ----
  void RemoveObsoleteFiles();
  void StartFlush();
  absl::Status Flush(std::uint64_t budget);
  absl::Status FinishFlush();
  void QueueRangeDeletedTables(const KeyRanges& deleted);
  absl::Status Compact();
  absl::Status PlanAndStartCompaction();
  absl::Status StartCompaction();
  absl::Status FinishCompaction();
  void ResetCompaction();
  // Makes `edit` durable. After that, reads use its tables.
  absl::Status CommitEdit(Edit edit);
  absl::Status WriteManifest(const Edit& edit, const TableSet& tables);
  absl::Status RewriteManifest(const Edit& state);
  // Replaces all data with `*tables`. Clears `*tables`, except after an error
  // that left the engine unchanged.
  absl::Status ReplaceContents(std::vector<TableMeta>* tables,
                               SequenceNumber seq);
  void InstallTables(std::shared_ptr<const TableSet> tables);

  bool TraceEnabled() const {
    return env_->trace->enabled(env::Component::kStorage);
  }
  void Trace(Slice word, Slice detail) const {
    env_->trace->Log(env::Component::kStorage, word, detail);
  }

  const EngineOptions options_;
  env::Env* const env_;
  const LogBarrier log_barrier_;
  const std::shared_ptr<TableContext> table_context_;
  Journal journal_;
  Manifest manifest_;
  TableScrub scrub_;

  StateRef state_;
  MemTable* memtable_ = nullptr;  // the first one of state_
  Ordinal last_ordinal_;          // number of the last write since the boot
  SequenceNumber last_sequence_;
  std::deque<FrozenMemTable> frozen_memtables_;  // oldest first
  // Flushed memtables. They are kept until the next write, because a Slice that
  // Find returned may point into them.
  std::vector<std::shared_ptr<MemTable>> flushed_memtables_;

  env::Mutex work_mutex_;
  Journal::BaseCheckpoint journal_base_;  // which batches are in the tables
  std::unique_ptr<MergeJob> flush_job_;
  // flush_job_ takes this many of frozen_memtables_.
  std::size_t flushing_count_ = 0;
  KeyRanges flushing_ranges_;  // the ranges that they delete
  std::unique_ptr<MergeJob> compaction_;
  CompactionPlan plan_;  // plan of the running compaction_
  bool compaction_due_ = false;
  // Table numbers for PlanReclaim.
  std::vector<std::uint64_t> tables_to_reclaim_;
  // The last plan came from `tables_to_reclaim_`.
  bool last_plan_was_reclaim_ = false;
  // Set if the last plan from PickCompaction failed on a full disk. It is
  // retried only when more than this many bytes are free. 0: the tables have
  // changed since then, so it is retried at once.
  std::optional<std::uint64_t> retry_above_free_bytes_;
  // New tables of manifest edits that failed. Such an edit may still take
  // effect after a crash, so its tables stay until the manifest is rewritten.
  // If the manifest has a torn end, the tables that it does not list stay too.
  std::vector<std::uint64_t> possibly_listed_tables_;
  // Dead tables whose removal has failed. They are retried when the removal of
  // another one succeeds.
  std::vector<std::uint64_t> failed_removals_;
  // Set when a write does background work (MakeRoom) and finds the disk full.
  // Writes try that work again only when this many memtables wait for a flush.
  std::size_t flush_retry_threshold_ = 0;
  bool opened_ = false;

  std::uint64_t checkpoints_ = 0;
  std::uint64_t merged_bytes_ = 0;
  Nanos stall_time_ = 0;
};

}  // namespace wringer::storage::lsm

#endif  // WR_ENGINE_STORAGE_LSM_LSM_ENGINE_H_
