#include "engine/storage/sqlite/sqlite_engine.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/base/status_macros.h"
#include "engine/storage/cpu_costs.h"
#include "engine/storage/sqlite/free_pages.h"
#include "engine/storage/sqlite/page_checksum.h"
#include "engine/wal/segment.h"

namespace wringer::storage::sqlite {
namespace {

constexpr char kDatabaseName[] = "sqlite.db";
// A multiple of every page size.
constexpr std::size_t kVerifyChunkBytes = 64 << 10;

class SnapshotView : public ReadView {
 public:
  explicit SnapshotView(std::shared_ptr<Snapshot> snapshot)
      : snapshot_(std::move(snapshot)) {}
  SequenceNumber sequence() const override { return snapshot_->sequence; }
  const std::shared_ptr<Snapshot>& snapshot() const { return snapshot_; }

 private:
  const std::shared_ptr<Snapshot> snapshot_;
};

// REQUIRES: a SqliteEngine made `view`.
const std::shared_ptr<Snapshot>& SnapshotOf(const ReadView* view) {
  return static_cast<const SnapshotView*>(view)->snapshot();
}

// Raises the page size to the sector size if a torn write can destroy a whole
// sector. Otherwise SQLite would read all pages of the sector into its journal,
// including free pages, which have no checksum.
EngineOptions AdjustForDevice(EngineOptions options,
                              const env::DeviceInfo& device) {
  auto& page = options.sqlite.page_bytes;
  if (!device.power_safe_overwrite && page < device.physical_sector) {
    page = device.physical_sector;
  }
  return options;
}

}  // namespace

// Reads several rows at a time, each time with a new query.
class SnapshotIterator : public Iterator {
 public:
  SnapshotIterator(SqliteEngine* engine, std::shared_ptr<Snapshot> snapshot)
      : engine_(engine), snapshot_(std::move(snapshot)) {}
  void Seek(Slice target) override { Read(target); }
  void SeekToFirst() override { Read(Slice()); }
  void Next() override {
    if (++row_ < rows_.size() || end_) return;
    std::string behind = std::move(rows_.back().first);
    behind.push_back('\0');  // the smallest key after the last row
    Read(behind);
  }
  void SeekBefore(Slice target) override { ReadBack(&target); }
  void SeekToLast() override { ReadBack(nullptr); }
  void Prev() override {
    if (row_ > 0) {
      --row_;
      return;
    }
    const std::string first = std::move(rows_.front().first);
    SeekBefore(first);
  }
  bool Valid() const override { return row_ < rows_.size(); }
  Slice key() const override { return rows_[row_].first; }
  Slice value() const override { return rows_[row_].second; }
  absl::Status status() const override { return status_; }

 private:
  void Read(Slice from) {
    row_ = 0;
    status_ = engine_->ReadFrom(snapshot_.get(), [&](Connection* connection) {
      return connection->Scan(from, &rows_, &end_);
    });
    if (!status_.ok()) rows_.clear();
    ChargeRows();
  }

  void ReadBack(const Slice* before) {
    status_ = engine_->ReadFrom(snapshot_.get(), [&](Connection* connection) {
      return connection->ScanBack(before, &rows_);
    });
    if (!status_.ok()) rows_.clear();
    ChargeRows();
    row_ = rows_.empty() ? 0 : rows_.size() - 1;
    end_ = rows_.empty();
  }

  void ChargeRows() {
    engine_->env_->cpu->Charge(cpu::kSqlRow * static_cast<Nanos>(rows_.size()));
  }

  SqliteEngine* const engine_;
  const std::shared_ptr<Snapshot> snapshot_;
  std::vector<Row> rows_;  // ascending
  std::size_t row_ = 0;
  bool end_ = true;
  absl::Status status_;
};

// Writes new contents to a table of their own, which Commit renames.
class SqliteReplacement : public Replacement {
 public:
  explicit SqliteReplacement(SqliteEngine* engine) : engine_(engine) {}
  absl::Status Add(const WriteBatch& run) override {
    keys_ += run.writes().size();
    return engine_->WriteToStagingTable(run);
  }
  absl::Status Commit(SequenceNumber seq) override {
    return engine_->SwitchToStagingTable(seq, keys_);
  }

 private:
  SqliteEngine* const engine_;
  std::uint64_t keys_ = 0;
};

SqliteEngine::SqliteEngine(const EngineOptions& options, env::Env* env,
                           LogBarrier barrier)
    : options_(AdjustForDevice(options, env->files->Device())),
      env_(env),
      log_barrier_(std::move(barrier)),
      vfs_(env),
      writer_mutex_(env->fibers),
      snapshots_(options_.sqlite, PathOf(kDatabaseName), &vfs_, env) {
  if (options.sqlite.journal_mode != JournalMode::kPersist) {
    vfs_.set_appends_journals();
  }
}

SqliteEngine::~SqliteEngine() { vfs_.FailAllIo(); }

std::string SqliteEngine::PathOf(Slice name) const {
  return absl::StrCat(options_.directory, "/", name);
}

absl::Status SqliteEngine::Run(absl::FunctionRef<absl::Status()> sql) {
  absl::Status status;
  vfs_.Run([&] { status = sql(); });
  return status;
}

// ---- boot ----

absl::StatusOr<RecoveryReport> SqliteEngine::Open() {
  WR_RETURN_IF_ERROR(wal::MakeDirectories(env_->files, options_.directory));
  WR_RETURN_IF_ERROR(snapshots_.RemoveCopies(options_.directory));
  WR_RETURN_IF_ERROR(vfs_.CheckLogOf(PathOf(kDatabaseName)));
  WR_RETURN_IF_ERROR(Run([this] { return OpenDatabase(); }));
  WR_RETURN_IF_ERROR(env_->files->SyncDirectory(options_.directory));
  key_count_ = committed_state_.key_count;
  last_sequence_ = last_started_sequence_ = durable_sequence_ =
      committed_state_.sequence;
  RecoveryReport report;
  report.recovered_sequence = last_sequence_;
  return report;
}

absl::Status SqliteEngine::OpenDatabase() {
  WR_ASSIGN_OR_RETURN(
      writer_, Connection::Open(&vfs_, PathOf(kDatabaseName), options_.sqlite,
                                /*create=*/true));
  WR_RETURN_IF_ERROR(writer_->CreateTables());
  WR_RETURN_IF_ERROR(writer_->SetLogSizeLimit(options_.checkpoint_bytes));
  // Syncs commits that a killed process had written but not synced.
  WR_RETURN_IF_ERROR(writer_->CheckpointWal());
  WR_ASSIGN_OR_RETURN(committed_state_, writer_->ReadState());
  return absl::OkStatus();
}

// ---- errors ----

absl::Status SqliteEngine::LatchedError() const {
  if (latched_error_.ok()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("writes stopped after: ", latched_error_.message()));
}

absl::Status SqliteEngine::LatchIfOutcomeUnknown(const absl::Status& status) {
  if (absl::IsUnavailable(status) && latched_error_.ok())
    latched_error_ = status;
  return status;
}

// ---- writes ----

absl::Status SqliteEngine::Consume(WriteBatch* batch, SequenceNumber seq,
                                   Durability durability) {
  WR_RETURN_IF_ERROR(LatchedError());
  WR_CHECK(seq > last_sequence_);
  for (const Write& write : batch->writes()) {
    bytes_since_checkpoint_ += write.key.size() + write.value.size();
  }
  env_->cpu->Charge(cpu::kSqlWrite *
                    static_cast<Nanos>(batch->writes().size()));
  // Lock before other fibers can see the batch. Otherwise a reader could commit
  // it without a sync, and the commit here would have nothing to write and
  // sync.
  const bool commits = options_.journal && durability != Durability::kMemory;
  std::optional<env::MutexLock> lock;
  if (commits) lock.emplace(&writer_mutex_);
  last_started_sequence_ = seq;
  pending_batches_.push_back({seq, std::move(*batch)});
  if (commits) {
    WR_RETURN_IF_ERROR(
        CommitBatch(seq, /*synced=*/durability == Durability::kDurable));
  }
  last_sequence_ = seq;
  written_at_last_batch_ = vfs_.stats().bytes_written;
  return absl::OkStatus();
}

// Commits all batches up to the newest batch, `seq`. On failure, drops that
// batch.
absl::Status SqliteEngine::CommitBatch(SequenceNumber seq, bool synced) {
  absl::Status status = ExecuteUpTo(seq, synced);
  if (status.ok()) status = Commit(synced);
  if (status.ok()) return status;
  Rollback();
  pending_batches_.pop_back();
  last_started_sequence_ = last_sequence_;
  snapshots_.FallBackTo(last_sequence_);
  return LatchIfOutcomeUnknown(status);
}

absl::Status SqliteEngine::ExecuteUpTo(SequenceNumber seq, bool synced) {
  while (true) {
    const std::shared_ptr<Snapshot> next = snapshots_.NextToPin();
    if (next == nullptr || next->sequence >= seq) {
      return ExecutePending(seq, synced);
    }
    WR_RETURN_IF_ERROR(ExecutePending(next->sequence, synced));
    WR_RETURN_IF_ERROR(Pin(next.get()));
  }
}

absl::Status SqliteEngine::EnsureTransaction(bool synced) {
  if (writer_->in_transaction()) return absl::OkStatus();
  WR_CHECK(executed_count_ == 0);  // else we missed a rollback by SQLite
  return writer_->BeginWrite(synced);
}

absl::Status SqliteEngine::ExecutePending(SequenceNumber seq, bool synced) {
  const auto more = [&] {
    return executed_count_ < pending_batches_.size() &&
           pending_batches_[executed_count_].seq <= seq;
  };
  if (!more()) return absl::OkStatus();
  const absl::Status status = Run([&] {
    WR_RETURN_IF_ERROR(EnsureTransaction(synced));
    for (; more(); ++executed_count_) {
      WR_RETURN_IF_ERROR(
          writer_->Apply(pending_batches_[executed_count_].batch, &key_count_));
    }
    return absl::OkStatus();
  });
  if (!status.ok()) Rollback();
  return status;
}

absl::Status SqliteEngine::Commit(bool synced) {
  WR_RETURN_IF_ERROR(LatchedError());
  DatabaseState state{.sequence = committed_state_.sequence,
                      .key_count = key_count_};
  if (executed_count_ > 0)
    state.sequence = pending_batches_[executed_count_ - 1].seq;
  if (log_barrier_) log_barrier_(state.sequence);
  env_->cpu->Charge(cpu::kSqlCommit);
  const absl::Status status = Run([&] {
    WR_RETURN_IF_ERROR(EnsureTransaction(synced));
    return writer_->Commit(state);
  });
  if (!status.ok()) {
    Rollback();
    return LatchIfOutcomeUnknown(status);
  }
  pending_batches_.erase(
      pending_batches_.begin(),
      pending_batches_.begin() + static_cast<std::ptrdiff_t>(executed_count_));
  executed_count_ = 0;
  committed_state_ = state;
  if (synced) durable_sequence_ = state.sequence;
  return absl::OkStatus();
}

void SqliteEngine::Rollback() {
  vfs_.Run([this] { writer_->Rollback(); });
  executed_count_ = 0;
  key_count_ = committed_state_.key_count;
}

// ---- reads ----

absl::StatusOr<std::optional<std::string>> SqliteEngine::Get(
    Slice key, const ReadView* view) {
  std::string value;
  if (view == nullptr) {
    WR_ASSIGN_OR_RETURN(const std::optional<Slice> found, Find(key, &value));
    if (!found.has_value()) return std::optional<std::string>();
    return std::optional<std::string>(std::move(value));
  }
  bool found = false;
  WR_RETURN_IF_ERROR(
      ReadFrom(SnapshotOf(view).get(), [&](Connection* connection) {
        return connection->Get(key, &value, &found);
      }));
  if (!found) return std::optional<std::string>();
  return std::optional<std::string>(std::move(value));
}

absl::StatusOr<std::optional<Slice>> SqliteEngine::Find(Slice key,
                                                        std::string* buffer) {
  env::MutexLock lock(&writer_mutex_);
  WR_RETURN_IF_ERROR(ExecuteUpTo(last_started_sequence_, /*synced=*/true));
  env_->cpu->Charge(cpu::kSqlLookup);
  bool found = false;
  const absl::Status read =
      Run([&] { return writer_->Get(key, buffer, &found); });
  if (!read.ok()) {
    // SQLite may have rolled the transaction back, so start again: the next
    // call executes its batches once more.
    Rollback();
    return read;
  }
  if (!found) return std::optional<Slice>();
  return std::optional<Slice>(*buffer);
}

std::shared_ptr<Snapshot> SqliteEngine::SnapshotNow() {
  return snapshots_.SnapshotAt(last_started_sequence_);
}

std::unique_ptr<ReadView> SqliteEngine::NewReadView() {
  return std::make_unique<SnapshotView>(SnapshotNow());
}

std::unique_ptr<Iterator> SqliteEngine::NewIterator(const ReadView* view) {
  return std::make_unique<SnapshotIterator>(
      this, view == nullptr ? SnapshotNow() : SnapshotOf(view));
}

absl::Status SqliteEngine::Pin(Snapshot* snapshot) {
  if (executed_count_ > 0) WR_RETURN_IF_ERROR(Commit(/*synced=*/false));
  return snapshots_.Pin(snapshot, writer_.get());
}

absl::Status SqliteEngine::EnsurePinned(Snapshot* snapshot) {
  if (snapshot->reader != nullptr) return absl::OkStatus();
  env::MutexLock lock(&writer_mutex_);
  if (snapshot->reader != nullptr) return absl::OkStatus();
  WR_RETURN_IF_ERROR(ExecuteUpTo(snapshot->sequence, /*synced=*/false));
  return Pin(snapshot);
}

// True if the snapshot (the state of a read view) may be read through the
// writer's connection. The writer executes later batches only after Pin has
// given the snapshot its own connection. Until then, the writer has no newer
// data than the snapshot. False for a snapshot after last_sequence_: its last
// batch may still fail, and the snapshot must then show the state before that
// batch.
bool SqliteEngine::WriterCanServe(const Snapshot& snapshot) const {
  return snapshots_.copies_database() && snapshot.reader == nullptr &&
         snapshot.sequence <= last_sequence_;
}

absl::Status SqliteEngine::ReadFrom(
    Snapshot* snapshot, absl::FunctionRef<absl::Status(Connection*)> read) {
  env_->cpu->Charge(cpu::kSqlLookup);
  if (WriterCanServe(*snapshot)) {
    env::MutexLock lock(&writer_mutex_);
    if (WriterCanServe(*snapshot)) {  // it may have been pinned meanwhile
      WR_RETURN_IF_ERROR(ExecuteUpTo(snapshot->sequence, /*synced=*/true));
      const absl::Status status = Run([&] { return read(writer_.get()); });
      if (!status.ok()) Rollback();  // as in Find
      return status;
    }
  }
  WR_RETURN_IF_ERROR(EnsurePinned(snapshot));
  env::MutexLock lock(&snapshot->reader->mutex);
  return Run([&] { return read(snapshot->reader->connection.get()); });
}

// ---- checkpoints ----

// Also count the bytes written to the log, because a commit writes whole pages
// even if its changes are small.
bool SqliteEngine::HasWork() const {
  const bool long_log = options_.sqlite.journal_mode == JournalMode::kWal &&
                        written_at_last_batch_ >=
                            written_at_checkpoint_ + options_.checkpoint_bytes;
  return long_log || bytes_since_checkpoint_ >= options_.checkpoint_bytes;
}

absl::Status SqliteEngine::Checkpoint() {
  env::MutexLock lock(&writer_mutex_);
  return CheckpointWal();
}

absl::Status SqliteEngine::CheckpointWal() {
  WR_RETURN_IF_ERROR(LatchedError());
  bytes_since_checkpoint_ = 0;
  written_at_checkpoint_ = vfs_.stats().bytes_written;
  WR_RETURN_IF_ERROR(ExecuteUpTo(last_started_sequence_, /*synced=*/true));
  // A commit without changes writes no page, so it syncs nothing. Earlier
  // unsynced commits become durable when the log is copied back below.
  if (executed_count_ > 0) WR_RETURN_IF_ERROR(Commit(/*synced=*/true));
  WR_RETURN_IF_ERROR(snapshots_.Recycle());
  const SequenceNumber copied = committed_state_.sequence;
  WR_RETURN_IF_ERROR(
      LatchIfOutcomeUnknown(Run([this] { return writer_->CheckpointWal(); })));
  written_at_checkpoint_ = vfs_.stats().bytes_written;
  durable_sequence_ = std::max(durable_sequence_, copied);
  ++checkpoints_;
  WR_MARK(kStorageCheckpoint);
  return absl::OkStatus();
}

// ---- scrubbing ----

absl::StatusOr<VerifyResult> SqliteEngine::Verify(std::uint64_t budget) {
  const std::string path = PathOf(kDatabaseName);
  auto file = DeviceFile::Open(env_->files, path);
  if (absl::IsNotFound(file.status())) {
    return absl::DataLossError(absl::StrCat(path, ": the file is missing"));
  }
  WR_RETURN_IF_ERROR(file.status());
  VerifyResult verified;
  while (!verified.round_done && verified.bytes < budget) {
    // A page must not be written while it is read here.
    env::MutexLock lock(&writer_mutex_);
    WR_RETURN_IF_ERROR(LatchedError());
    absl::Status status = VerifyPages(file->get(), {}, &verified);
    if (absl::IsDataLoss(status)) {
      // A wrong checksum may be harmless: an earlier CheckpointWal may have
      // failed in the middle of a page, or the page may be free. Rule out both.
      WR_RETURN_IF_ERROR(CheckpointWal());
      WR_ASSIGN_OR_RETURN(const std::set<std::uint64_t> free,
                          ReadFreePages(file->get(), verify_page_size_));
      status = VerifyPages(file->get(), free, &verified);
    }
    if (absl::IsDataLoss(status)) {
      return absl::DataLossError(absl::StrCat(path, ": ", status.message()));
    }
    WR_RETURN_IF_ERROR(status);
  }
  return verified;
}

absl::Status SqliteEngine::VerifyPages(DeviceFile* file,
                                       const std::set<std::uint64_t>& free,
                                       VerifyResult* verified) {
  std::string bytes;
  WR_RETURN_IF_ERROR(file->ReadAt(verify_offset_, kVerifyChunkBytes, &bytes));
  verified->bytes += bytes.size();
  if (verify_offset_ == 0) verify_page_size_ = PageBytesOf(bytes);
  if (verify_page_size_ == 0) {
    return absl::DataLossError("the database header is corrupt");
  }
  WR_RETURN_IF_ERROR(CheckPages(SeedOf(PathOf(kDatabaseName)), verify_offset_,
                                bytes, verify_page_size_, free));
  verified->round_done = bytes.size() < kVerifyChunkBytes;
  verify_offset_ = verified->round_done ? 0 : verify_offset_ + bytes.size();
  return absl::OkStatus();
}

// ---- replacements ----

std::unique_ptr<Replacement> SqliteEngine::Replace() {
  staging_table_ready_ = false;  // an earlier replacement may have left rows
  return std::make_unique<SqliteReplacement>(this);
}

// Opens a write transaction that contains no batch of `pending_batches_`.
absl::Status SqliteEngine::PrepareStagingTable() {
  WR_RETURN_IF_ERROR(LatchedError());
  if (executed_count_ > 0) WR_RETURN_IF_ERROR(Commit(/*synced=*/false));
  return Run([this] {
    WR_RETURN_IF_ERROR(writer_->BeginWrite(/*synced=*/true));
    return staging_table_ready_ ? absl::OkStatus()
                                : writer_->ClearStagingTable();
  });
}

absl::Status SqliteEngine::WriteToStagingTable(const WriteBatch& run) {
  env_->cpu->Charge(cpu::kSqlWrite * static_cast<Nanos>(run.writes().size()));
  env::MutexLock lock(&writer_mutex_);
  absl::Status status = PrepareStagingTable();
  if (status.ok())
    status = Run([&] { return writer_->WriteToStagingTable(run); });
  if (status.ok()) status = Run([&] { return writer_->CommitTransaction(); });
  if (!status.ok()) Rollback();
  staging_table_ready_ = staging_table_ready_ || status.ok();
  return LatchIfOutcomeUnknown(status);
}

absl::Status SqliteEngine::SwitchToStagingTable(SequenceNumber seq,
                                                std::uint64_t keys) {
  env::MutexLock lock(&writer_mutex_);
  // First give each read view a connection that keeps the old contents (Pin).
  while (const std::shared_ptr<Snapshot> next = snapshots_.NextToPin()) {
    WR_RETURN_IF_ERROR(ExecuteUpTo(next->sequence, /*synced=*/false));
    WR_RETURN_IF_ERROR(Pin(next.get()));
  }
  if (executed_count_ > 0)
    Rollback();  // these batches are about to be replaced
  const DatabaseState state{.sequence = seq, .key_count = keys};
  // A view that is made during the commit can read only after the commit. So it
  // must get the new sequence number.
  snapshots_.ForgetNewest();
  const SequenceNumber before = std::exchange(last_started_sequence_, seq);
  absl::Status status = PrepareStagingTable();
  if (status.ok()) {
    status = Run([&] {
      WR_RETURN_IF_ERROR(writer_->SwitchToStagingTable());
      return writer_->Commit(state);
    });
  }
  if (!status.ok()) {
    Rollback();
    last_started_sequence_ = before;
    snapshots_.FallBackTo(before);
    return LatchIfOutcomeUnknown(status);
  }
  pending_batches_.clear();
  committed_state_ = state;
  key_count_ = keys;
  last_sequence_ = durable_sequence_ = seq;
  staging_table_ready_ = false;
  return absl::OkStatus();
}

EngineStats SqliteEngine::stats() const {
  EngineStats stats;
  stats.keys = key_count_;
  stats.bytes_written = vfs_.stats().bytes_written;
  stats.syncs = vfs_.stats().syncs;
  stats.checkpoints = checkpoints_;
  return stats;
}

std::unique_ptr<StorageEngine> NewEngine(const EngineOptions& options,
                                         env::Env* env, LogBarrier barrier) {
  return std::make_unique<SqliteEngine>(options, env, std::move(barrier));
}

}  // namespace wringer::storage::sqlite
