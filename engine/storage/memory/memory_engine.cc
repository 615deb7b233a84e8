#include "engine/storage/memory/memory_engine.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/base/status_macros.h"
#include "engine/wal/segment.h"

namespace wringer::storage::memory {
namespace {

constexpr std::uint64_t kStepBytes = 256 << 10;
constexpr std::uint64_t kUnlimitedBudget =
    std::numeric_limits<std::uint64_t>::max();

class TableView : public ReadView {
 public:
  TableView(std::shared_ptr<Table> table, SequenceNumber seq)
      : table_(std::move(table)), seq_(seq) {
    table_->Pin(seq_);
  }
  ~TableView() override { table_->Unpin(seq_); }
  SequenceNumber sequence() const override { return seq_; }
  const std::shared_ptr<Table>& table() const { return table_; }

 private:
  const std::shared_ptr<Table> table_;
  const SequenceNumber seq_;
};

class TableIterator : public Iterator {
 public:
  TableIterator(std::shared_ptr<Table> table, SequenceNumber seq)
      : view_(std::move(table), seq), cursor_(view_.table().get(), seq) {}
  void Seek(Slice target) override { cursor_.Seek(target); }
  void SeekToFirst() override { cursor_.Seek(Slice()); }
  void Next() override { cursor_.Next(); }
  void SeekBefore(Slice target) override { cursor_.SeekBefore(&target); }
  void SeekToLast() override { cursor_.SeekBefore(nullptr); }
  void Prev() override { cursor_.Prev(); }
  bool Valid() const override { return cursor_.valid(); }
  Slice key() const override { return cursor_.key(); }
  Slice value() const override { return cursor_.value(); }
  absl::Status status() const override { return absl::OkStatus(); }

  // Keeps the versions that cursor_ reads.
 private:
  const TableView view_;
  Table::Cursor cursor_;
};

// REQUIRES: a MemoryEngine made `view`.
const TableView& ViewOf(const ReadView* view) {
  return *static_cast<const TableView*>(view);
}

}  // namespace

// Collects the new contents in a new table, which then replaces the old one.
class MemoryReplacement : public Replacement {
 public:
  explicit MemoryReplacement(MemoryEngine* engine) : engine_(engine) {}
  absl::Status Add(const WriteBatch& run) override {
    for (const Write& write : run.writes()) {
      WR_CHECK(write.kind == Write::Kind::kPut);
    }
    table_->Apply(run, SequenceNumber{0});
    return absl::OkStatus();
  }
  absl::Status Commit(SequenceNumber seq) override {
    return engine_->ReplaceContents(table_, seq);
  }

 private:
  MemoryEngine* const engine_;
  std::shared_ptr<Table> table_ = std::make_shared<Table>();
};

MemoryEngine::MemoryEngine(const EngineOptions& options, env::Env* env,
                           LogBarrier barrier)
    : options_(options),
      env_(env),
      log_barrier_(std::move(barrier)),
      journal_(options.journal, options.wal, PathOf("journal"), env),
      checkpoint_mutex_(env->fibers) {}

// ---- boot ----

absl::StatusOr<RecoveryReport> MemoryEngine::Open() {
  WR_RETURN_IF_ERROR(wal::MakeDirectories(env_->files, options_.directory));
  WR_RETURN_IF_ERROR(LoadCheckpoint());
  RecoveryReport report;
  const auto replay = [this](WriteBatch* batch, SequenceNumber seq,
                             std::size_t bytes) {
    table_->Consume(batch, seq);
    last_sequence_ = seq;
    bytes_since_checkpoint_ += bytes;
  };
  WR_RETURN_IF_ERROR(journal_.Open({.generation = checkpoint_.generation,
                                    .sequence = checkpoint_.sequence,
                                    .wal_id = checkpoint_.wal},
                                   replay, &report));
  report.recovered_sequence = last_sequence_;
  if (TraceEnabled()) {
    Trace("storage.open",
          absl::StrCat(options_.directory, " sequence=", last_sequence_.value(),
                       " checkpoint=", checkpoint_.number,
                       " of sequence=", checkpoint_.sequence.value()));
  }
  return report;
}

absl::Status MemoryEngine::LoadCheckpoint() {
  WR_ASSIGN_OR_RETURN(const auto names, env_->files->List(options_.directory));
  std::uint64_t newest = 0;
  for (const std::string& name : names) {
    const auto number = ParseCheckpointFileName(name);
    if (number.has_value()) newest = std::max(newest, *number);
  }
  next_file_number_ = newest + 1;
  if (newest > 0) {
    WriteBatch batch;
    const auto put = [&batch](Slice k, Slice v) { batch.Put(k, v); };
    WR_ASSIGN_OR_RETURN(
        checkpoint_,
        ReadCheckpoint(env_->files, PathOf(CheckpointFileName(newest)), newest,
                       put));
    table_->Apply(batch, checkpoint_.sequence);
    last_sequence_ = checkpoint_.sequence;
    // The name of the newest checkpoint may not be durable yet. Sync the
    // directory before older files are removed.
    WR_RETURN_IF_ERROR(env_->files->SyncDirectory(options_.directory));
  }
  for (const std::string& name : names) {
    const auto number = ParseCheckpointFileName(name);
    const bool stale =
        number.has_value() ? *number < newest : absl::EndsWith(name, ".tmp");
    if (stale) WR_RETURN_IF_ERROR(env_->files->Remove(PathOf(name)));
  }
  return absl::OkStatus();
}

// ---- writes ----

absl::Status MemoryEngine::Consume(WriteBatch* batch, SequenceNumber seq,
                                   Durability durability) {
  WR_RETURN_IF_ERROR(journal_.Append(*batch, seq, durability));
  for (const Write& write : batch->writes()) {
    bytes_since_checkpoint_ += write.key.size() + write.value.size();
  }
  if (TraceEnabled()) {
    Trace("storage.apply", absl::StrCat("sequence=", seq.value(),
                                        " writes=", batch->writes().size()));
  }
  table_->Consume(batch, seq);
  last_sequence_ = seq;
  return absl::OkStatus();
}

SequenceNumber MemoryEngine::durable_sequence() const {
  return std::max(checkpoint_.sequence, journal_.synced_sequence());
}

// ---- reads ----

absl::StatusOr<std::optional<std::string>> MemoryEngine::Get(
    Slice key, const ReadView* view) {
  const std::string* value = nullptr;
  if (view == nullptr) {
    value = table_->Get(key);
  } else {
    const TableView& at = ViewOf(view);
    value = at.table()->GetAt(key, at.sequence());
  }
  if (value == nullptr) return std::optional<std::string>();
  return std::optional<std::string>(*value);
}

absl::StatusOr<std::optional<Slice>> MemoryEngine::Find(Slice key,
                                                        std::string*) {
  const std::string* const value = table_->Get(key);
  if (value == nullptr) return std::optional<Slice>();
  return std::optional<Slice>(*value);
}

bool MemoryEngine::TryFindInMemory(Slice key, std::string*,
                                   std::optional<Slice>* value) {
  const std::string* const held = table_->Get(key);
  *value = held == nullptr ? std::nullopt : std::optional<Slice>(*held);
  return true;
}

std::unique_ptr<ReadView> MemoryEngine::NewReadView() {
  return std::make_unique<TableView>(table_, last_sequence_);
}

std::unique_ptr<Iterator> MemoryEngine::NewIterator(const ReadView* view) {
  if (view == nullptr)
    return std::make_unique<TableIterator>(table_, last_sequence_);
  const TableView& at = ViewOf(view);
  return std::make_unique<TableIterator>(at.table(), at.sequence());
}

// ---- checkpoints ----

absl::Status MemoryEngine::Checkpoint() {
  env::MutexLock lock(&checkpoint_mutex_);
  // A checkpoint in progress may lack the latest batches: start a new one.
  AbandonCheckpoint();
  WR_RETURN_IF_ERROR(BeginCheckpoint());
  return ContinueCheckpoint(kUnlimitedBudget);
}

bool MemoryEngine::HasWork() const {
  return running_checkpoint_ != nullptr ||
         bytes_since_checkpoint_ >= options_.checkpoint_bytes ||
         journal_.NeedsEarlyCheckpoint(options_.checkpoint_bytes);
}

absl::Status MemoryEngine::Work() {
  env::MutexLock lock(&checkpoint_mutex_);
  if (!HasWork()) return absl::OkStatus();
  if (running_checkpoint_ == nullptr) WR_RETURN_IF_ERROR(BeginCheckpoint());
  return ContinueCheckpoint(kStepBytes);
}

absl::Status MemoryEngine::BeginCheckpoint() {
  WR_CHECK(running_checkpoint_ == nullptr);
  // A checkpoint that does not fit would fill the disk and stop the log too.
  if (env_->files->FreeBytes() < table_->live_bytes()) {
    return absl::ResourceExhaustedError("a checkpoint waits for disk space");
  }
  auto progress = std::make_unique<CheckpointInProgress>();
  progress->header = {.number = next_file_number_++,
                      .generation = journal_.generation(),
                      .sequence = last_sequence_,
                      .wal = journal_.id()};
  progress->covered_lsn = journal_.end();
  progress->view = NewReadView();
  progress->cursor.emplace(table_.get(), last_sequence_);
  progress->cursor->Seek(Slice());
  progress->temporary_path =
      PathOf(CheckpointFileName(progress->header.number) + ".tmp");
  bytes_since_checkpoint_ = 0;
  running_checkpoint_ = std::move(progress);
  if (TraceEnabled()) Trace("storage.checkpoint", "begins");
  auto writer = StartFile(running_checkpoint_->header,
                          running_checkpoint_->temporary_path);
  if (!writer.ok()) {
    AbandonCheckpoint();
    return writer.status();
  }
  running_checkpoint_->writer = *std::move(writer);
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<CheckpointWriter>> MemoryEngine::StartFile(
    const CheckpointHeader& header, const std::string& path) {
  WR_ASSIGN_OR_RETURN(
      auto file, env_->files->Open(path, {.create = true, .truncate = true}));
  return CheckpointWriter::Start(std::move(file), header);
}

// Writes about `budget` more bytes, and publishes the file when it is complete.
absl::Status MemoryEngine::ContinueCheckpoint(std::uint64_t budget) {
  CheckpointWriter& writer = *running_checkpoint_->writer;
  Table::Cursor& cursor = *running_checkpoint_->cursor;
  const std::uint64_t until =
      budget == kUnlimitedBudget ? kUnlimitedBudget : writer.bytes() + budget;
  absl::Status done = absl::OkStatus();
  while (done.ok() && cursor.valid() && writer.bytes() < until) {
    done = writer.Add(cursor.key(), cursor.value());
    if (done.ok()) cursor.Next();
  }
  if (done.ok() && cursor.valid())
    return done;  // the next ContinueCheckpoint continues
  if (done.ok()) done = writer.Finish();
  if (done.ok() && log_barrier_) {
    log_barrier_(running_checkpoint_->header.sequence);
  }
  if (done.ok()) {
    checkpoint_bytes_written_ += writer.bytes();
    done = PublishCheckpoint(running_checkpoint_->header,
                             running_checkpoint_->temporary_path,
                             running_checkpoint_->covered_lsn);
  }
  if (!done.ok()) Trace("storage.checkpoint_failed", done.message());
  AbandonCheckpoint();
  return done;
}

// Renames a durable file to its final name. Then removes the previous
// checkpoint and the journal before `covered_lsn`.
absl::Status MemoryEngine::PublishCheckpoint(const CheckpointHeader& header,
                                             const std::string& temporary,
                                             Lsn covered_lsn) {
  const std::uint64_t former = checkpoint_.number;
  WR_RETURN_IF_ERROR(env_->files->Rename(
      temporary, PathOf(CheckpointFileName(header.number))));
  WR_RETURN_IF_ERROR(env_->files->SyncDirectory(options_.directory));
  checkpoint_ = header;
  ++checkpoints_;
  checkpoint_syncs_ += 2;
  WR_MARK(kStorageCheckpoint);
  if (TraceEnabled()) {
    Trace("storage.checkpoint",
          absl::StrCat("checkpoint=", header.number,
                       " of sequence=", header.sequence.value()));
  }
  if (former > 0) RemoveFile(PathOf(CheckpointFileName(former)));
  journal_.DropBefore(covered_lsn);
  return absl::OkStatus();
}

// Ends a checkpoint. Removes its file unless that was published.
void MemoryEngine::AbandonCheckpoint() {
  if (running_checkpoint_ == nullptr) return;
  const std::string temporary = running_checkpoint_->temporary_path;
  const bool published =
      checkpoint_.number == running_checkpoint_->header.number;
  running_checkpoint_.reset();
  if (!published) RemoveFile(temporary);
}

void MemoryEngine::RemoveFile(std::string path) {
  failed_removals_.push_back(std::move(path));
  for (std::string& one : std::exchange(failed_removals_, {})) {
    const absl::Status removed = env_->files->Remove(one);
    if (removed.ok() || absl::IsNotFound(removed)) continue;
    failed_removals_.push_back(std::move(one));
  }
}

std::unique_ptr<Replacement> MemoryEngine::Replace() {
  return std::make_unique<MemoryReplacement>(this);
}

absl::Status MemoryEngine::ReplaceContents(std::shared_ptr<Table> table,
                                           SequenceNumber seq) {
  WR_RETURN_IF_ERROR(journal_.latched_error());
  env::MutexLock lock(&checkpoint_mutex_);
  AbandonCheckpoint();
  CheckpointHeader header{.number = next_file_number_++,
                          .generation = journal_.generation() + 1,
                          .sequence = seq,
                          .wal = journal_.id()};
  const std::string temporary =
      PathOf(CheckpointFileName(header.number) + ".tmp");
  const absl::Status written = WriteImage(header, temporary, *table);
  if (!written.ok()) {
    RemoveFile(temporary);
    return written;
  }
  const absl::Status published =
      PublishCheckpoint(header, temporary, journal_.end());
  if (!published.ok()) {
    // Recovery may find the old or the new checkpoint, so refuse all writes.
    journal_.Latch(published);
    return absl::UnavailableError(published.message());
  }
  table_ = std::move(table);
  last_sequence_ = seq;
  journal_.StartGeneration(seq);
  bytes_since_checkpoint_ = 0;
  if (TraceEnabled()) {
    Trace("storage.replace", absl::StrCat("sequence=", seq.value(),
                                          " keys=", table_->key_count()));
  }
  return absl::OkStatus();
}

absl::Status MemoryEngine::WriteImage(const CheckpointHeader& header,
                                      const std::string& path,
                                      const Table& table) {
  WR_ASSIGN_OR_RETURN(auto writer, StartFile(header, path));
  Table::Cursor cursor(&table, SequenceNumber{0});
  for (cursor.Seek(Slice()); cursor.valid(); cursor.Next()) {
    WR_RETURN_IF_ERROR(writer->Add(cursor.key(), cursor.value()));
  }
  WR_RETURN_IF_ERROR(writer->Finish());
  checkpoint_bytes_written_ += writer->bytes();
  return absl::OkStatus();
}

// Checks the checkpoint file. Reads do not use it, but the next boot does.
absl::StatusOr<VerifyResult> MemoryEngine::Verify(std::uint64_t budget) {
  const std::uint64_t number = checkpoint_.number;
  if (scrub_ == nullptr && number > 0) {
    const std::string name = CheckpointFileName(number);
    auto file = DeviceFile::Open(env_->files, PathOf(name));
    if (absl::IsNotFound(file.status()) && checkpoint_.number == number) {
      return absl::DataLossError(absl::StrCat(name, ": the file is missing"));
    }
    if (!absl::IsNotFound(file.status())) {
      WR_RETURN_IF_ERROR(file.status());
      scrub_ = std::make_unique<CheckpointScrub>(*std::move(file), number);
    }
  }
  VerifyResult verified;
  // Stop checking an old checkpoint once a newer one has replaced it.
  verified.round_done =
      scrub_ == nullptr || scrub_->number() != checkpoint_.number;
  if (!verified.round_done) {
    WR_ASSIGN_OR_RETURN(verified.round_done,
                        scrub_->Step(budget, &verified.bytes));
  }
  if (verified.round_done) scrub_.reset();
  return verified;
}

EngineStats MemoryEngine::stats() const {
  EngineStats stats;
  stats.keys = table_->key_count();
  stats.files = 1 + failed_removals_.size();
  stats.live_bytes = table_->live_bytes();
  stats.bytes_written = checkpoint_bytes_written_;
  stats.syncs = checkpoint_syncs_;
  stats.checkpoints = checkpoints_;
  const wal::WalStats journal = journal_.stats();
  stats.bytes_written += journal.bytes_written;
  stats.syncs += journal.syncs;
  return stats;
}

std::unique_ptr<StorageEngine> NewEngine(const EngineOptions& options,
                                         env::Env* env, LogBarrier barrier) {
  return std::make_unique<MemoryEngine>(options, env, std::move(barrier));
}

}  // namespace wringer::storage::memory
