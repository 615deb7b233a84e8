#include "engine/storage/lsm/lsm_engine.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "engine/base/marks.h"
#include "engine/base/status_macros.h"
#include "engine/wal/segment.h"

namespace wringer::storage::lsm {
namespace {

// How many memtables may wait for their flush before writes must wait, too.
constexpr std::size_t kMaxFrozenMemTables = 2;
// A memtable with this many deletions is flushed before it is full, because
// readers must skip each deletion, and the deleted data still takes disk space.
constexpr std::uint64_t kMaxMemTableDeletions = 32 << 10;
constexpr Slice kJournalName = "journal";

// Combines `edits` into one that only adds tables. TableSet::WithEditApplied
// visits all tables, so a call for each edit would make the boot quadratic.
absl::StatusOr<Edit> CombineEdits(const std::vector<Edit>& edits) {
  Edit all;
  std::map<std::uint64_t, const TableInLevel*> tables;
  for (const Edit& edit : edits) {
    bool fits = true;
    for (const std::uint64_t number : edit.removed_tables) {
      fits &= tables.erase(number) == 1;
    }
    for (const TableInLevel& table : edit.added_tables) {
      fits &= tables.emplace(table.meta.number, &table).second;
    }
    if (!fits) {
      return absl::DataLossError(
          "manifest: an edit removes an unknown table, or adds a known one");
    }
    all.journal_base = edit.journal_base;
    all.next_table_number =
        std::max(all.next_table_number, edit.next_table_number);
  }
  for (const auto& [number, table] : tables) all.added_tables.push_back(*table);
  std::ranges::stable_sort(all.added_tables, {}, [](const TableInLevel& table) {
    return std::tie(table.level, table.run);
  });
  return all;
}

}  // namespace

LsmEngine::LsmEngine(const EngineOptions& options, env::Env* env,
                     LogBarrier barrier)
    : options_(options),
      env_(env),
      log_barrier_(std::move(barrier)),
      table_context_(std::make_shared<TableContext>(
          env->files, env->cpu, options.directory, options.lsm)),
      journal_(options.journal, options.wal,
               absl::StrCat(options.directory, "/", kJournalName), env),
      manifest_(table_context_.get()),
      scrub_(table_context_.get()),
      work_mutex_(env->fibers) {
  auto state = std::make_shared<State>();
  state->tables = std::make_shared<TableSet>();
  state_ = std::move(state);
  FreezeMemTable();
}

// ---- boot ----

absl::StatusOr<RecoveryReport> LsmEngine::Open() {
  WR_RETURN_IF_ERROR(wal::MakeDirectories(env_->files, options_.directory));
  RecoveryReport report;
  WR_RETURN_IF_ERROR(LoadTables());
  WR_RETURN_IF_ERROR(ReplayJournal(&report));
  opened_ = true;
  report.recovered_sequence = last_sequence_;
  if (TraceEnabled()) {
    Trace("storage.open",
          absl::StrCat(
              options_.directory, " sequence=", last_sequence_.value(),
              " tables up to sequence=", journal_base_.sequence.value()));
  }
  return report;
}

absl::Status LsmEngine::LoadTables() {
  WR_ASSIGN_OR_RETURN(const auto manifest, manifest_.Read());
  auto tables = std::make_shared<const TableSet>();
  if (manifest.has_value()) {
    WR_ASSIGN_OR_RETURN(const Edit edit, CombineEdits(manifest->edits));
    Tables removed;
    WR_ASSIGN_OR_RETURN(
        tables, tables->WithEditApplied(edit, table_context_, &removed));
    journal_base_ = edit.journal_base;
    table_context_->next_table_number =
        std::max(table_context_->next_table_number, edit.next_table_number);
  }
  last_sequence_ = journal_base_.sequence;
  InstallTables(std::move(tables));
  WR_ASSIGN_OR_RETURN(const auto names, env_->files->List(options_.directory));
  // The first boot writes a manifest before any other file.
  const bool used = std::any_of(names.begin(), names.end(), [](Slice name) {
    return name == kJournalName || ParseTableFileName(name).has_value();
  });
  if (used && !manifest.has_value()) {
    return absl::DataLossError(
        "the manifest is missing, but tables or a journal exist");
  }
  WR_RETURN_IF_ERROR(FindUnknownTables(names));
  // What looks like a torn write at the end of the manifest may be a corrupt
  // edit. So change no file until the next edit is written. Until then, an
  // operator can repair the engine with an intact copy of the manifest. The
  // edits before the torn write are already durable.
  if (manifest.has_value() && manifest->torn_bytes > 0) return absl::OkStatus();
  // The manifest that was read may be in the page cache only. Make it durable
  // before removing the files that it does not list.
  if (!manifest.has_value() || !manifest->sealed) {
    WR_RETURN_IF_ERROR(
        manifest_.Rewrite({.journal_base = journal_base_,
                           .added_tables = state_->tables->AllTables()}));
  }
  for (const std::uint64_t number :
       std::exchange(possibly_listed_tables_, {})) {
    WR_RETURN_IF_ERROR(env_->files->Remove(table_context_->PathOf(number)));
  }
  return absl::OkStatus();
}

// Adds the table files that the manifest does not list to
// `possibly_listed_tables_`; usually a crash left them behind. Fails if a
// listed table has no file.
absl::Status LsmEngine::FindUnknownTables(
    const std::vector<std::string>& names) {
  absl::flat_hash_set<std::uint64_t> known;
  for (const TableInLevel& table : state_->tables->AllTables()) {
    known.insert(table.meta.number);
  }
  std::size_t found = 0;
  for (const std::string& name : names) {
    const auto number = ParseTableFileName(name);
    if (!number.has_value()) continue;
    table_context_->next_table_number =
        std::max(table_context_->next_table_number, *number + 1);
    if (known.contains(*number)) {
      ++found;
      continue;
    }
    possibly_listed_tables_.push_back(*number);
  }
  if (found < known.size()) {
    return absl::DataLossError(absl::StrCat(
        known.size() - found, " of ", known.size(), " tables are missing"));
  }
  return absl::OkStatus();
}

absl::Status LsmEngine::ReplayJournal(RecoveryReport* report) {
  absl::Status flushed;
  const auto replay = [&](WriteBatch* batch, SequenceNumber seq, std::size_t) {
    // A long journal may not fit into memory, so flush during the replay.
    if (flushed.ok()) flushed = MakeRoom();
    if (flushed.ok()) Insert(*batch, seq);
  };
  WR_RETURN_IF_ERROR(journal_.Open(journal_base_, replay, report));
  return flushed;
}

// ---- writes ----

absl::Status LsmEngine::Apply(const WriteBatch& batch, SequenceNumber seq,
                              Durability durability) {
  if (!flushed_memtables_.empty()) flushed_memtables_.clear();
  WR_RETURN_IF_ERROR(MakeRoom());
  WR_RETURN_IF_ERROR(journal_.Append(batch, seq, durability));
  if (TraceEnabled()) {
    Trace("storage.apply", absl::StrCat("sequence=", seq.value(),
                                        " writes=", batch.writes().size()));
  }
  Insert(batch, seq);
  return absl::OkStatus();
}

void LsmEngine::Insert(const WriteBatch& batch, SequenceNumber seq) {
  memtable_->Apply(batch.writes(), &last_ordinal_);
  last_sequence_ = seq;
  if (memtable_->bytes() >= options_.lsm.memtable_bytes ||
      memtable_->deletions() >= kMaxMemTableDeletions) {
    FreezeMemTable();
  }
}

void LsmEngine::FreezeMemTable() {
  auto fresh = std::make_shared<MemTable>(options_.lsm.memtable_bytes);
  if (memtable_ != nullptr) {
    frozen_memtables_.push_back({.table = state_->memtables.front(),
                                 .last_sequence = last_sequence_,
                                 .covered_lsn = journal_.end()});
  }
  memtable_ = fresh.get();
  auto state = std::make_shared<State>(*state_);
  state->memtables.insert(state->memtables.begin(), std::move(fresh));
  state_ = std::move(state);
}

bool LsmEngine::MustStallWrites() const {
  return frozen_memtables_.size() > kMaxFrozenMemTables ||
         state_->tables->levels[0].size() >= options_.lsm.level0_stop;
}

// Makes a write do background work: one step if merges have fallen behind, and
// as many as needed if they have fallen far behind. So writes slow down before
// they stop, and they go on even if no other fiber calls Work.
absl::Status LsmEngine::MakeRoom() {
  const bool slow =
      state_->tables->levels[0].size() >= options_.lsm.level0_slow;
  if ((!slow && !MustStallWrites()) ||
      frozen_memtables_.size() < flush_retry_threshold_) [[likely]] {
    return absl::OkStatus();
  }
  WR_MARK(kLsmStalled);
  const Nanos begin = env_->clock->Monotonic();
  if (TraceEnabled()) {
    Trace("storage.stall",
          absl::StrCat("begins: ", frozen_memtables_.size(),
                       " full memtables, ", state_->tables->levels[0].size(),
                       " tables wait for a merge"));
  }
  absl::Status status;
  do {
    status = Work();
  } while (status.ok() && MustStallWrites() && HasWork());
  const Nanos took = env_->clock->Monotonic() - begin;
  stall_time_ += took;
  if (TraceEnabled()) {
    Trace("storage.stall",
          absl::StrCat("ends after ", took / kMicrosecond, " us"));
  }
  if (!absl::IsResourceExhausted(status)) return status;
  // The disk is full. Do not fail here: the journal rejects the writes that do
  // not fit. Without a journal, the replicated log is on the full disk too, and
  // that limits the growth of the memtables.
  flush_retry_threshold_ = frozen_memtables_.size() + 1;
  return absl::OkStatus();
}

SequenceNumber LsmEngine::durable_sequence() const {
  return std::max(journal_base_.sequence, journal_.synced_sequence());
}

EngineStats LsmEngine::stats() const {
  EngineStats stats;
  // The first file is the manifest.
  stats.files = 1 + possibly_listed_tables_.size() + failed_removals_.size();
  for (const std::vector<RunRef>& runs : state_->tables->levels) {
    for (const RunRef& run : runs) {
      stats.keys += run->entries;
      stats.disk_bytes += run->bytes;
      stats.files += run->tables.size();
    }
  }
  stats.live_bytes = stats.disk_bytes;
  for (const auto& table : state_->memtables) {
    stats.keys += table->entries();
    stats.live_bytes += table->bytes();
  }
  const wal::WalStats journal = journal_.stats();
  stats.bytes_written = table_context_->bytes_written + journal.bytes_written;
  stats.syncs = table_context_->syncs + journal.syncs;
  stats.checkpoints = checkpoints_;
  stats.cache_hits = table_context_->cache.hits;
  stats.cache_misses = table_context_->cache.misses;
  stats.merged_bytes = merged_bytes_;
  stats.stall_time = stall_time_;
  return stats;
}

std::unique_ptr<StorageEngine> NewEngine(const EngineOptions& options,
                                         env::Env* env, LogBarrier barrier) {
  return std::make_unique<LsmEngine>(options, env, std::move(barrier));
}

}  // namespace wringer::storage::lsm
