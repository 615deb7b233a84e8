// Flushes, compactions and replacements of the LSM engine: everything that
// writes tables and changes the manifest.
#include <algorithm>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/base/status_macros.h"
#include "engine/storage/lsm/lsm_engine.h"

namespace wringer::storage::lsm {
namespace {

constexpr std::uint64_t kStepBytes = 256 << 10;
constexpr std::uint64_t kUnlimitedBudget =
    std::numeric_limits<std::uint64_t>::max();
constexpr std::size_t kRemovalsPerStep = 8;

// The ranges that the runs delete. May yield.
absl::StatusOr<KeyRanges> RangesDeletedBy(const std::vector<RunRef>& runs) {
  KeyRanges deleted;
  for (const RunRef& run : runs) {
    for (const auto& table : run->tables) {
      if (!table->meta().has_range_deletes) continue;
      WR_RETURN_IF_ERROR(table->Open());
      deleted.AddAll(table->deleted_ranges());
    }
  }
  return deleted;
}

// True if the disk has space for tables of this size. Half of the free space is
// left for the log and for partly filled sectors.
bool FitsOnDisk(std::uint64_t bytes, const TableContext& space) {
  return bytes < space.files->FreeBytes() / 2;
}

bool FitsOnDisk(const CompactionPlan& plan, const TableContext& space) {
  std::uint64_t bytes = 0;
  for (const RunRef& run : plan.inputs) bytes += run->bytes;
  return FitsOnDisk(bytes, space);
}

void AddToLevel(std::vector<TableMeta> tables, std::uint32_t level,
                std::uint64_t run, Edit* edit) {
  for (TableMeta& meta : tables) {
    edit->added_tables.push_back(
        {.level = level, .run = run, .meta = std::move(meta)});
  }
}

}  // namespace

// Writes the new contents to new tables. Readers see them only after
// CommitEdit.
class TableReplacement : public Replacement {
 public:
  explicit TableReplacement(LsmEngine* engine)
      : engine_(engine),
        space_(engine->table_context_),
        writer_(engine->table_context_, KeyRanges()) {}
  ~TableReplacement() override {
    for (const TableMeta& table : tables_)
      space_->obsolete_tables.insert(table.number);
  }
  absl::Status Add(const WriteBatch& run) override {
    // Free the disk space of files left by an earlier attempt.
    engine_->RemoveObsoleteFiles();
    for (const Write& write : run.writes()) {
      WR_CHECK(write.kind == Write::Kind::kPut);
      WR_RETURN_IF_ERROR(writer_.Add({.key = write.key, .value = write.value}));
    }
    return absl::OkStatus();
  }
  absl::Status Prepare() override {
    if (prepared_) return absl::OkStatus();
    WR_ASSIGN_OR_RETURN(tables_, writer_.Finish());
    prepared_ = true;
    return absl::OkStatus();
  }
  absl::Status Commit(SequenceNumber seq) override {
    WR_RETURN_IF_ERROR(Prepare());
    return engine_->ReplaceContents(&tables_, seq);
  }

 private:
  LsmEngine* const engine_;
  const std::shared_ptr<TableContext> space_;
  RunWriter writer_;
  bool prepared_ = false;
  std::vector<TableMeta> tables_;  // set by Prepare, cleared by ReplaceContents
};

std::unique_ptr<Replacement> LsmEngine::Replace() {
  return std::make_unique<TableReplacement>(this);
}

absl::Status LsmEngine::ReplaceContents(std::vector<TableMeta>* tables,
                                        SequenceNumber seq) {
  env::MutexLock lock(&work_mutex_);
  WR_RETURN_IF_ERROR(journal_.latched_error());
  Edit state;
  AddToLevel(*tables, kLevels - 1, table_context_->next_table_number++, &state);
  state.journal_base = {.generation = journal_.generation() + 1,
                        .sequence = seq,
                        .wal_id = journal_.id()};
  Tables removed;
  auto fresh = TableSet().WithEditApplied(state, table_context_, &removed);
  WR_CHECK(fresh.ok());
  const absl::Status written = RewriteManifest(state);
  if (absl::IsResourceExhausted(written)) return written;
  tables->clear();  // the manifest may list them now, even after an error
  if (!written.ok()) {
    journal_.Latch(written);
    return absl::UnavailableError(written.message());
  }
  flush_job_.reset();
  ResetCompaction();
  frozen_memtables_.clear();
  for (const RunRef& run : RunsFrom(*state_->tables, 0)) {
    for (const auto& table : run->tables) table->MarkObsolete();
  }
  auto next = std::make_shared<State>();
  next->memtables = {std::make_shared<MemTable>(options_.lsm.memtable_bytes)};
  memtable_ = next->memtables.front().get();
  state_ = std::move(next);
  InstallTables(*std::move(fresh));
  journal_base_ = state.journal_base;
  last_sequence_ = seq;
  ++checkpoints_;
  journal_.DropBefore(journal_.end());
  journal_.StartGeneration(seq);
  if (TraceEnabled())
    Trace("storage.replace", absl::StrCat("sequence=", seq.value()));
  return absl::OkStatus();
}

// ---- steps ----

bool LsmEngine::HasWork() const {
  return !table_context_->obsolete_tables.empty() ||
         !frozen_memtables_.empty() || compaction_ != nullptr ||
         compaction_due_ || !tables_to_reclaim_.empty();
}

// Queues every table for PlanReclaim. Regular compactions might never free the
// space of deleted data. A replica stores a user's deletion as a short value
// (engine/replica/state/stored_value.h), so no level reaches its size limit.
void LsmEngine::Reclaim() {
  if (!tables_to_reclaim_.empty()) return;
  for (const TableInLevel& table : state_->tables->AllTables()) {
    tables_to_reclaim_.push_back(table.meta.number);
  }
}

// Queues the tables that lie completely within a deleted range. Their level may
// never be compacted again, and removing them needs no new table.
void LsmEngine::QueueRangeDeletedTables(const KeyRanges& deleted) {
  for (const KeyRange& range : deleted.ranges()) {
    for (const RunRef& run : RunsFrom(*state_->tables, 0)) {
      for (const auto& table : run->Overlapping(range.begin, range.end)) {
        const TableMeta& meta = table->meta();
        if (range.begin <= meta.begin && meta.end <= range.end) {
          tables_to_reclaim_.push_back(meta.number);
        }
      }
    }
  }
}

absl::Status LsmEngine::Work() {
  env::MutexLock lock(&work_mutex_);
  RemoveObsoleteFiles();
  WR_RETURN_IF_ERROR(journal_.latched_error());
  if (!frozen_memtables_.empty()) return Flush(kStepBytes);
  return compaction_ != nullptr || compaction_due_ ||
                 !tables_to_reclaim_.empty()
             ? Compact()
             : absl::OkStatus();
}

void LsmEngine::RemoveObsoleteFiles() {
  for (std::size_t i = 0;
       i < kRemovalsPerStep && !table_context_->obsolete_tables.empty(); ++i) {
    const std::uint64_t number = *table_context_->obsolete_tables.begin();
    table_context_->obsolete_tables.erase(
        table_context_->obsolete_tables.begin());
    if (WR_PLANTED(kLsmKeepsDeadTables)) continue;
    const absl::Status removed =
        table_context_->files->Remove(table_context_->PathOf(number));
    if (!removed.ok() && !absl::IsNotFound(removed)) {
      failed_removals_.push_back(number);
    } else if (!failed_removals_.empty()) {  // the disk works again
      table_context_->obsolete_tables.insert(failed_removals_.begin(),
                                             failed_removals_.end());
      failed_removals_.clear();
    }
  }
}

absl::Status LsmEngine::Checkpoint() {
  env::MutexLock lock(&work_mutex_);
  WR_RETURN_IF_ERROR(journal_.latched_error());
  const SequenceNumber upto = last_sequence_;
  if (upto > journal_base_.sequence &&
      (frozen_memtables_.empty() ||
       frozen_memtables_.back().last_sequence < upto)) {
    FreezeMemTable();
  }
  while (!frozen_memtables_.empty() &&
         frozen_memtables_.front().last_sequence <= upto) {
    WR_RETURN_IF_ERROR(Flush(kUnlimitedBudget));
  }
  // Counts a checkpoint even if earlier flushes had done all the work.
  ++checkpoints_;
  WR_MARK(kStorageCheckpoint);
  return absl::OkStatus();
}

// ---- flush ----

// A flush takes several syncs, however small it is. So all waiting memtables go
// into one sorted run, and flushes get cheaper when they fall behind. On a
// nearly full disk, only those that fit are taken, but at least one.
void LsmEngine::StartFlush() {
  std::vector<std::unique_ptr<Source>> sources;  // from new to old
  std::uint64_t bytes = 0;
  flushing_ranges_ = {};
  for (const FrozenMemTable& frozen : frozen_memtables_) {
    bytes += frozen.table->bytes();
    if (!sources.empty() && !FitsOnDisk(bytes, *table_context_)) break;
    sources.insert(sources.begin(), std::make_unique<MemTableSource>(
                                        frozen.table, last_ordinal_));
    flushing_ranges_.AddAll(
        frozen.table->range_tombstones().DeletedRangesAt(last_ordinal_));
  }
  flushing_count_ = sources.size();
  flush_job_ = std::make_unique<MergeJob>(table_context_, std::move(sources),
                                          flushing_ranges_,
                                          RunsFrom(*state_->tables, 0));
  if (TraceEnabled()) Trace("storage.flush", "begins");
}

absl::Status LsmEngine::Flush(std::uint64_t budget) {
  if (flush_job_ == nullptr) StartFlush();
  auto done = flush_job_->Step(budget);
  if (done.ok() && !*done) return absl::OkStatus();
  const absl::Status status = done.ok() ? FinishFlush() : done.status();
  flush_job_.reset();
  return status;
}

absl::Status LsmEngine::FinishFlush() {
  // The newest.
  const FrozenMemTable frozen = frozen_memtables_[flushing_count_ - 1];
  const std::uint64_t bytes = flush_job_->bytes();
  WR_ASSIGN_OR_RETURN(auto tables, flush_job_->Finish());
  // `log_barrier_` waits until the replicated log is durable up to these
  // batches. At boot they come from the journal, so they are durable already.
  if (log_barrier_ && opened_) log_barrier_(frozen.last_sequence);
  const wal::WalId wal = journal_.id();
  Edit edit{.journal_base = {
                .generation = journal_.generation(),
                .sequence = frozen.last_sequence,
                .wal_id = wal == wal::WalId{} ? journal_base_.wal_id : wal}};
  AddToLevel(std::move(tables), 0, table_context_->next_table_number++, &edit);
  WR_RETURN_IF_ERROR(CommitEdit(std::move(edit)));
  QueueRangeDeletedTables(flushing_ranges_);
  auto state = std::make_shared<State>(*state_);
  for (std::size_t i = 0; i < flushing_count_; ++i) {
    WR_CHECK(state->memtables.back() == frozen_memtables_.front().table);
    state->memtables.pop_back();
    flushed_memtables_.push_back(frozen_memtables_.front().table);
    frozen_memtables_.pop_front();
  }
  state_ = std::move(state);
  flush_retry_threshold_ = 0;
  ++checkpoints_;
  if (opened_) journal_.DropBefore(frozen.covered_lsn);
  WR_MARK(kLsmFlushed);
  if (TraceEnabled()) {
    Trace("storage.flush",
          absl::StrCat("sequence=", frozen.last_sequence.value(),
                       " bytes=", bytes));
  }
  return absl::OkStatus();
}

// ---- compaction ----

// Chooses the next plan: a regular compaction, or a rewrite of a table from
// `tables_to_reclaim_`. Leaves `plan_` empty if PlanReclaim has no plan for
// that table.
absl::Status LsmEngine::PlanAndStartCompaction() {
  if (retry_above_free_bytes_ && compaction_due_ &&
      !tables_to_reclaim_.empty() &&
      FitsOnDisk(*PickCompaction(*state_->tables, options_.lsm),
                 *table_context_)) {
    retry_above_free_bytes_.reset();
  }
  // Rewrites and regular compactions take turns. While the regular compaction
  // waits for disk space, rewrites come first, because they free space.
  last_plan_was_reclaim_ =
      !tables_to_reclaim_.empty() &&
      (retry_above_free_bytes_ || !compaction_due_ || !last_plan_was_reclaim_);
  if (last_plan_was_reclaim_) {
    plan_ = PlanReclaim(*state_->tables, tables_to_reclaim_.back())
                .value_or(CompactionPlan());
    tables_to_reclaim_.pop_back();
  } else if (retry_above_free_bytes_ > 0u &&
             table_context_->files->FreeBytes() <= *retry_above_free_bytes_) {
    return absl::ResourceExhaustedError("a compaction waits for disk space");
  } else {
    plan_ = PickCompaction(*state_->tables, options_.lsm).value();
  }
  return plan_.inputs.empty() || plan_.is_trivial_move ? absl::OkStatus()
                                                       : StartCompaction();
}

absl::Status LsmEngine::Compact() {
  if (compaction_ == nullptr) WR_RETURN_IF_ERROR(PlanAndStartCompaction());
  if (plan_.inputs.empty()) return absl::OkStatus();
  const absl::StatusOr<bool> done =
      plan_.is_trivial_move ? true : compaction_->Step(kStepBytes);
  if (done.ok() && !*done) return absl::OkStatus();
  const bool measured = std::exchange(plan_.dry_run, false);
  if (done.ok() && measured && compaction_->DropsEnoughBytes())
    return StartCompaction();
  const std::uint64_t written =
      plan_.is_trivial_move ? 0 : compaction_->bytes();
  const absl::Status status =
      done.ok() && !measured ? FinishCompaction() : done.status();
  ResetCompaction();
  if (!last_plan_was_reclaim_) retry_above_free_bytes_.reset();
  if (absl::IsResourceExhausted(status)) {
    if (!last_plan_was_reclaim_) retry_above_free_bytes_ = written;
    // Remove the unfinished tables now, because the log needs their space.
    while (!table_context_->obsolete_tables.empty()) RemoveObsoleteFiles();
  }
  return status;
}

// Releases the tables that were merged.
void LsmEngine::ResetCompaction() {
  compaction_.reset();
  plan_ = {};
}

absl::Status LsmEngine::StartCompaction() {
  compaction_.reset();
  WR_ASSIGN_OR_RETURN(const KeyRanges deleted, RangesDeletedBy(plan_.inputs));
  WR_ASSIGN_OR_RETURN(KeyRanges hidden, RangesDeletedBy(plan_.newer_runs));
  compaction_ = std::make_unique<MergeJob>(
      table_context_, SourcesOf(plan_.inputs), deleted, plan_.older_runs,
      plan_.newer_runs, std::move(hidden), plan_.dry_run);
  if (TraceEnabled()) Trace("storage.compaction", "begins");
  return absl::OkStatus();
}

absl::Status LsmEngine::FinishCompaction() {
  Edit edit{.journal_base = journal_base_};
  std::vector<TableMeta> outputs;
  for (const RunRef& run : plan_.inputs) {
    for (const auto& table : run->tables) {
      edit.removed_tables.push_back(table->meta().number);
      if (plan_.is_trivial_move) outputs.push_back(table->meta());
    }
  }
  std::uint64_t written = 0;
  if (!plan_.is_trivial_move) {
    written = compaction_->bytes();
    WR_ASSIGN_OR_RETURN(outputs, compaction_->Finish());
  }
  const std::uint64_t run = plan_.output_run > 0
                                ? plan_.output_run
                                : table_context_->next_table_number++;
  AddToLevel(std::move(outputs), plan_.output_level, run, &edit);
  const std::size_t inputs = edit.removed_tables.size();
  WR_RETURN_IF_ERROR(CommitEdit(std::move(edit)));
  merged_bytes_ += written;
  if (plan_.is_trivial_move) {
    WR_MARK(kLsmMoved);
  } else {
    WR_MARK(kLsmCompacted);
  }
  if (TraceEnabled()) {
    Trace("storage.compaction",
          absl::StrCat("tables=", inputs, " to level=", plan_.output_level,
                       " bytes=", written));
  }
  return absl::OkStatus();
}

// ---- manifest ----

absl::Status LsmEngine::CommitEdit(Edit edit) {
  Tables removed;
  auto tables = state_->tables->WithEditApplied(edit, table_context_, &removed);
  WR_CHECK(tables.ok());
  edit.next_table_number = table_context_->next_table_number;
  if (WR_MUTANT(kLsmRemovesTooEarly)) {
    for (const auto& table : removed) {
      table_context_->files
          ->Remove(table_context_->PathOf(table->meta().number))
          .IgnoreError();
    }
  }
  const absl::Status written = WriteManifest(edit, **tables);
  if (!written.ok()) {
    for (const TableInLevel& table : edit.added_tables) {
      // A table that only changes its level is still in use.
      const bool moved =
          std::find(edit.removed_tables.begin(), edit.removed_tables.end(),
                    table.meta.number) != edit.removed_tables.end();
      if (!moved) possibly_listed_tables_.push_back(table.meta.number);
    }
    if (absl::IsResourceExhausted(written)) return written;
    journal_.Latch(written);
    return absl::UnavailableError(written.message());
  }
  journal_base_ = edit.journal_base;
  for (const auto& table : removed) table->MarkObsolete();
  InstallTables(*std::move(tables));
  return absl::OkStatus();
}

absl::Status LsmEngine::WriteManifest(const Edit& edit,
                                      const TableSet& tables) {
  if (manifest_.CanAppend()) return manifest_.Append(edit);
  return RewriteManifest(
      {.journal_base = edit.journal_base, .added_tables = tables.AllTables()});
}

absl::Status LsmEngine::RewriteManifest(const Edit& state) {
  WR_RETURN_IF_ERROR(manifest_.Rewrite(state));
  table_context_->obsolete_tables.insert(possibly_listed_tables_.begin(),
                                         possibly_listed_tables_.end());
  possibly_listed_tables_.clear();
  return absl::OkStatus();
}

void LsmEngine::InstallTables(std::shared_ptr<const TableSet> tables) {
  auto state = std::make_shared<State>(*state_);
  state->tables = std::move(tables);
  state_ = std::move(state);
  if (retry_above_free_bytes_) retry_above_free_bytes_ = 0;
  compaction_due_ = PickCompaction(*state_->tables, options_.lsm).has_value();
}

}  // namespace wringer::storage::lsm
