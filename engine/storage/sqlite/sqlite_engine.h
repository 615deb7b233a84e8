// The SQLite engine: implements StorageEngine with an unmodified SQLite.
//
// It is a baseline for comparison. It has one B-tree and one writer, and its
// journal holds whole pages. SQLite's own commits make batches durable, so
// there is no second journal. A transaction of SQLite may wait for the disk,
// but Apply with kMemory should be fast. So a batch is kept in memory until its
// transaction is committed:
//
//   Apply -> pending_batches_ --(first read, or commit)--> open transaction
//         --(durable batch, checkpoint, read view)--> committed
//
// So a batch applied with kMemory costs nothing until it is read. If SQLite
// rolls a transaction back (disk full, or a read failed), its batches are
// executed again from pending_batches_.
//
// A read view is a read transaction on its own connection, and SQLite can begin
// one only on committed state. So NewReadView only records the last pending
// batch that the view must see. The next read or write that executes the
// pending batches stops after that batch, commits, and begins the read
// transaction. If SQLite uses a rollback journal instead of a WAL, a reader
// blocks every commit. So a view then reads a copy of the database. The copy is
// made just before the first later batch is executed. Until then the view reads
// through the writer's connection.
//
// SQLite has no page checksums, and it treats a corrupt write-ahead log as a
// shorter one. The Vfs adds these checks (vfs.h), so corruption gives
// kDataLoss, with the limits that log_seal.h and page_checksum.h describe.
// Also, if the disk loses the write of a page, the old page is still there,
// with a correct checksum. SQLite does not notice this, and serves the old data
// (see DetectsLostWrites).
//
// Invariants:
//   1. pending_batches_[0, executed_count_) is in the writer's open
//   transaction. The rest of
//      pending_batches_ is only in memory. Committed batches are not in
//      pending_batches_.
//   2. The SQL table `state` holds the sequence number of the last batch
//      committed.
//   3. A batch is committed only after the replicated log is durable up to that
//      batch (LogBarrier).
//   4. Destroying a read view or an iterator does not call SQLite. The engine's
//      destructor calls Vfs::FailAllIo before the connections are closed, so
//      that no file changes, as if the process had died.
#ifndef WR_ENGINE_STORAGE_SQLITE_SQLITE_ENGINE_H_
#define WR_ENGINE_STORAGE_SQLITE_SQLITE_ENGINE_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/env/env.h"
#include "engine/storage/device_file.h"
#include "engine/storage/options.h"
#include "engine/storage/sqlite/connection.h"
#include "engine/storage/sqlite/snapshots.h"
#include "engine/storage/sqlite/vfs.h"
#include "engine/storage/storage_engine.h"

namespace wringer::storage::sqlite {

class SqliteEngine final : public StorageEngine {
 public:
  SqliteEngine(const EngineOptions& options, env::Env* env, LogBarrier barrier);
  ~SqliteEngine() override;

  absl::StatusOr<RecoveryReport> Open() override;
  absl::Status Apply(const WriteBatch& batch, SequenceNumber seq,
                     Durability durability) override {
    WriteBatch copy = batch;
    return Consume(&copy, seq, durability);
  }
  absl::Status Consume(WriteBatch* batch, SequenceNumber seq,
                       Durability durability) override;
  absl::StatusOr<std::optional<std::string>> Get(Slice key,
                                                 const ReadView* view) override;
  absl::StatusOr<std::optional<Slice>> Find(Slice key,
                                            std::string* buffer) override;
  std::unique_ptr<ReadView> NewReadView() override;
  std::unique_ptr<Iterator> NewIterator(const ReadView* view) override;
  absl::Status Checkpoint() override;
  SequenceNumber durable_sequence() const override { return durable_sequence_; }
  SequenceNumber last_sequence() const override { return last_sequence_; }
  std::unique_ptr<Replacement> Replace() override;
  bool HasWork() const override;
  absl::Status Work() override { return Checkpoint(); }
  absl::StatusOr<VerifyResult> Verify(std::uint64_t budget) override;
  EngineStats stats() const override;

 private:
  friend class SqliteReplacement;
  friend class SnapshotIterator;

  struct PendingBatch {
    SequenceNumber seq;
    WriteBatch batch;
  };

  // Runs `sql` inside Vfs::Run, where SQLite may wait for file I/O.
  absl::Status Run(absl::FunctionRef<absl::Status()> sql);
  absl::Status OpenDatabase();  // inside Vfs::Run
  absl::Status LatchedError() const;
  // Returns `status`. If the outcome of the write is unknown, also stops all
  // later writes (latched_error_).
  absl::Status LatchIfOutcomeUnknown(const absl::Status& status);

  // ---- transactions. REQUIRES: writer_mutex_ is held ----
  // Executes all pending batches up to `seq`. On the way, gives each older read
  // view its own connection (Pin) when its sequence number is reached.
  absl::Status ExecuteUpTo(SequenceNumber seq, bool synced);
  absl::Status ExecutePending(SequenceNumber seq, bool synced);
  // Begins a write transaction, unless one is open. Call inside Vfs::Run.
  absl::Status EnsureTransaction(bool synced);
  // Commits the executed batches. If there are none, commits an empty
  // transaction.
  absl::Status Commit(bool synced);
  void Rollback();
  absl::Status CommitBatch(SequenceNumber seq, bool synced);
  absl::Status CheckpointWal();
  // Checks the next pages of the database in `file`.
  absl::Status VerifyPages(DeviceFile* file,
                           const std::set<std::uint64_t>& free,
                           VerifyResult* verified);

  // ---- views ----
  std::shared_ptr<Snapshot> SnapshotNow();
  absl::Status Pin(Snapshot* snapshot);
  absl::Status EnsurePinned(Snapshot* snapshot);
  // True if the snapshot can be read through writer_, so that no copy is
  // needed.
  bool WriterCanServe(const Snapshot& snapshot) const;
  absl::Status ReadFrom(Snapshot* snapshot,
                        absl::FunctionRef<absl::Status(Connection*)> read);

  // ---- replacements ----
  absl::Status WriteToStagingTable(const WriteBatch& run);
  absl::Status PrepareStagingTable();
  absl::Status SwitchToStagingTable(SequenceNumber seq, std::uint64_t keys);

  std::string PathOf(Slice name) const;

  const EngineOptions options_;
  env::Env* const env_;
  const LogBarrier log_barrier_;
  Vfs vfs_;
  std::unique_ptr<Connection> writer_;
  env::Mutex writer_mutex_;
  SnapshotPool snapshots_;

  std::deque<PendingBatch> pending_batches_;
  std::size_t executed_count_ = 0;
  DatabaseState committed_state_;
  std::uint64_t key_count_ = 0;   // including the executed batches
  SequenceNumber last_sequence_;  // the last batch applied
  // The last batch applied or being applied.
  SequenceNumber last_started_sequence_;
  SequenceNumber durable_sequence_;
  absl::Status latched_error_;

  // True if the SQL table `staged` has only rows of the current Replacement.
  bool staging_table_ready_ = false;
  std::uint64_t bytes_since_checkpoint_ = 0;
  std::uint64_t written_at_checkpoint_ = 0;  // VFS total at the last checkpoint
  // A read may commit batches too, but only a write can make work due.
  std::uint64_t written_at_last_batch_ = 0;
  std::uint64_t checkpoints_ = 0;
  std::uint64_t verify_offset_ = 0;  // where the next Verify begins
  std::size_t verify_page_size_ = 0;
};

}  // namespace wringer::storage::sqlite

#endif  // WR_ENGINE_STORAGE_SQLITE_SQLITE_ENGINE_H_
