#include "engine/storage/lsm/table_set.h"

#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"

namespace wringer::storage::lsm {

// ---- sorted runs ----

std::size_t Run::Find(Slice key) const {
  const auto at = std::partition_point(
      tables.begin(), tables.end(), [key](const std::shared_ptr<Table>& table) {
        return CompareKeys(table->meta().end, key) <= 0;
      });
  return static_cast<std::size_t>(at - tables.begin());
}

Tables Run::Overlapping(Slice begin, Slice end) const {
  Tables found;
  for (std::size_t i = Find(begin);
       i < tables.size() && Slice(tables[i]->meta().begin) < end; ++i) {
    found.push_back(tables[i]);
  }
  return found;
}

RunRef MakeRun(std::uint64_t number, Tables tables) {
  auto run = std::make_shared<Run>();
  run->number = number;
  run->tables = std::move(tables);
  for (const auto& table : run->tables) {
    run->bytes += table->meta().bytes;
    run->entries += table->meta().entries;
    run->has_range_deletes =
        run->has_range_deletes || table->meta().has_range_deletes;
  }
  return run;
}

// ---- sets ----

namespace {

bool Disjoint(const Tables& tables) {
  for (std::size_t i = 1; i < tables.size(); ++i) {
    if (tables[i]->meta().begin < tables[i - 1]->meta().end) return false;
  }
  return true;
}

// Adds `added` to the tables of `run`, which may be null.
absl::StatusOr<RunRef> WithAddedTables(const RunRef& run, std::uint64_t number,
                                       Tables added) {
  Tables tables = run == nullptr ? Tables() : run->tables;
  tables.insert(tables.end(), added.begin(), added.end());
  std::sort(tables.begin(), tables.end(), [](const auto& a, const auto& b) {
    return a->meta().begin < b->meta().begin;
  });
  if (!Disjoint(tables)) {
    return absl::DataLossError(
        absl::StrCat("manifest: tables of run ", number, " overlap"));
  }
  return MakeRun(number, std::move(tables));
}

// Removes from `*runs` each table whose number is a key of `*removed`, and
// stores the table in `*removed` under that key.
void RemoveTables(
    absl::flat_hash_map<std::uint64_t, std::shared_ptr<Table>>* removed,
    std::vector<RunRef>* runs) {
  for (RunRef& run : *runs) {
    Tables left;
    for (const auto& table : run->tables) {
      const auto it = removed->find(table->meta().number);
      if (it == removed->end()) {
        left.push_back(table);
      } else {
        it->second = table;
      }
    }
    if (left.size() < run->tables.size()) {
      run = MakeRun(run->number, std::move(left));
    }
  }
  std::erase_if(*runs, [](const RunRef& run) { return run->tables.empty(); });
}

}  // namespace

absl::StatusOr<std::shared_ptr<const TableSet>> TableSet::WithEditApplied(
    const Edit& edit, const std::shared_ptr<TableContext>& space,
    Tables* removed) const {
  auto after = std::make_shared<TableSet>(*this);
  absl::flat_hash_map<std::uint64_t, std::shared_ptr<Table>> out;
  for (const std::uint64_t number : edit.removed_tables) out[number] = nullptr;
  if (!out.empty()) {
    for (std::vector<RunRef>& runs : after->levels) RemoveTables(&out, &runs);
  }
  for (const std::uint64_t number : edit.removed_tables) {
    if (out[number] == nullptr) {
      return absl::DataLossError(
          absl::StrCat("manifest: removes unknown table ", number));
    }
  }
  for (std::size_t i = 0; i < edit.added_tables.size();) {
    // Consecutive tables of the same sorted run are added at once.
    const std::uint32_t level = edit.added_tables[i].level;
    const std::uint64_t number = edit.added_tables[i].run;
    Tables added;
    for (;
         i < edit.added_tables.size() && edit.added_tables[i].level == level &&
         edit.added_tables[i].run == number;
         ++i) {
      const TableMeta& meta = edit.added_tables[i].meta;
      const auto moved = out.find(meta.number);
      if (moved == out.end() || moved->second == nullptr) {
        added.push_back(std::make_shared<Table>(space, meta));
      } else {
        added.push_back(std::exchange(moved->second, nullptr));
      }
    }
    std::vector<RunRef>& runs = after->levels[level];
    const auto place = std::find_if(
        runs.begin(), runs.end(),
        [number](const RunRef& run) { return run->number <= number; });
    const bool there = place != runs.end() && (*place)->number == number;
    WR_ASSIGN_OR_RETURN(
        RunRef grown,
        WithAddedTables(there ? *place : nullptr, number, std::move(added)));
    if (there) {
      *place = std::move(grown);
    } else {
      runs.insert(place, std::move(grown));
    }
  }
  for (const std::uint64_t number : edit.removed_tables) {
    if (out[number] != nullptr) removed->push_back(out[number]);
  }
  return std::shared_ptr<const TableSet>(std::move(after));
}

std::vector<TableInLevel> TableSet::AllTables() const {
  std::vector<TableInLevel> all;
  for (std::uint32_t level = 0; level < kLevels; ++level) {
    for (const RunRef& run : levels[level]) {
      for (const auto& table : run->tables) {
        all.push_back(
            {.level = level, .run = run->number, .meta = table->meta()});
      }
    }
  }
  return all;
}

std::uint64_t TableSet::bytes(std::uint32_t level) const {
  std::uint64_t sum = 0;
  for (const RunRef& run : levels[level]) sum += run->bytes;
  return sum;
}

// ---- reading a sorted run ----

void RunSource::Fail(absl::Status status) {
  valid_ = false;
  status_ = std::move(status);
}

void RunSource::EnterTable(std::size_t table) {
  table_index_ = table;
  block_index_ = 0;
  read_ahead_ = {.fill_cache = read_ahead_.fill_cache};
}

bool RunSource::LoadBlock() {
  valid_ = false;
  for (; table_index_ < run_->tables.size(); EnterTable(table_index_ + 1)) {
    Table& table = *run_->tables[table_index_];
    absl::Status status = table.Open();
    if (status.ok() && block_index_ >= table.index().size()) continue;
    if (status.ok()) table_pin_ = TablePin(&table);
    if (status.ok())
      status = table.ReadBlock(block_index_, &read_ahead_, &block_pin_);
    if (!status.ok()) {
      Fail(std::move(status));
      return false;
    }
    cursor_.Reset(block_pin_.contents());
    return true;
  }
  return false;
}

void RunSource::SkipToVisible() {
  while (!cursor_.valid()) {
    if (cursor_.corrupt()) {
      return Fail(run_->tables[table_index_]->CorruptionError(
          block_index_, "malformed block"));
    }
    ++block_index_;
    if (!LoadBlock()) return;
    cursor_.SeekToFirst();
  }
  entry_ = cursor_.entry();
  valid_ = true;
}

void RunSource::SeekToFirst() {
  EnterTable(0);
  if (!LoadBlock()) return;
  cursor_.SeekToFirst();
  SkipToVisible();
}

void RunSource::Seek(Slice target) {
  valid_ = false;
  EnterTable(run_->Find(target));
  if (table_index_ < run_->tables.size()) {
    Table& table = *run_->tables[table_index_];
    absl::Status status = table.Open();
    if (!status.ok()) return Fail(std::move(status));
    if (table.index().size() > 0) block_index_ = table.index().Find(target);
  }
  if (!LoadBlock()) return;
  cursor_.Seek(target);
  SkipToVisible();
}

void RunSource::Next() {
  cursor_.Next();
  if (cursor_.valid()) [[likely]] {
    entry_ = cursor_.entry();
    return;
  }
  SkipToVisible();
}

bool RunSource::LoadPreviousBlock() {
  while (block_index_ == 0) {
    valid_ = false;
    if (table_index_ == 0) return false;
    EnterTable(table_index_ - 1);
    Table& table = *run_->tables[table_index_];
    absl::Status status = table.Open();
    if (!status.ok()) {
      Fail(std::move(status));
      return false;
    }
    block_index_ = table.index().size();
  }
  --block_index_;
  return LoadBlock();
}

void RunSource::SkipBackToVisible() {
  while (!cursor_.valid()) {
    if (cursor_.corrupt()) {
      return Fail(run_->tables[table_index_]->CorruptionError(
          block_index_, "malformed block"));
    }
    if (!LoadPreviousBlock()) return;
    cursor_.SeekToLast();
  }
  entry_ = cursor_.entry();
  valid_ = true;
}

void RunSource::SeekToLast() {
  EnterTable(run_->tables.size());
  if (!LoadPreviousBlock()) return;
  cursor_.SeekToLast();
  SkipBackToVisible();
}

void RunSource::SeekBefore(Slice target) {
  valid_ = false;
  EnterTable(run_->Find(target));
  const bool inside =
      table_index_ < run_->tables.size() &&
      CompareKeys(run_->tables[table_index_]->meta().begin, target) < 0;
  if (inside) {
    Table& table = *run_->tables[table_index_];
    absl::Status status = table.Open();
    if (!status.ok()) return Fail(std::move(status));
    if (table.index().size() > 0) block_index_ = table.index().Find(target) + 1;
  }
  if (!LoadPreviousBlock()) return;
  cursor_.SeekBefore(target);
  SkipBackToVisible();
}

void RunSource::Prev() {
  cursor_.Prev();
  SkipBackToVisible();
}

bool RunSource::RangeDeletionCovers(Slice key, KeyRange* range) {
  const std::size_t at = run_->Find(key);
  if (at >= run_->tables.size()) return false;
  Table& table = *run_->tables[at];
  if (!table.meta().has_range_deletes || key < Slice(table.meta().begin))
    return false;
  absl::Status status = table.Open();
  if (!status.ok()) {
    status_ = std::move(status);  // Merger checks it
    return false;
  }
  return table.deleted_ranges().Contains(key, range);
}

// ---- scrubbing ----

namespace {

constexpr std::uint64_t kMaxBytesPerRead = 256 << 10;

// The table with the lowest number in [begin, end), or null.
const Table* FirstTable(const TableSet& tables, std::uint64_t begin,
                        std::uint64_t end) {
  const Table* first = nullptr;
  for (const std::vector<RunRef>& runs : tables.levels) {
    for (const RunRef& run : runs) {
      for (const auto& table : run->tables) {
        const std::uint64_t number = table->meta().number;
        if (number < begin || number >= end) continue;
        first = table.get();
        end = number;
      }
    }
  }
  return first;
}

}  // namespace

absl::StatusOr<VerifyResult> TableScrub::Step(const TableSet& tables,
                                              std::uint64_t budget) {
  if (at_start()) {
    next_table_number_ = 1;
    end_table_number_ = table_context_->next_table_number;
  }
  VerifyResult verified;
  while (verified.bytes < budget) {
    const Table* const table =
        FirstTable(tables, next_table_number_, end_table_number_);
    if (table == nullptr || table->meta().number != next_table_number_)
      file_.reset();
    if (table == nullptr) {
      next_table_number_ = 0;
      verified.round_done = true;
      break;
    }
    next_table_number_ = table->meta().number;
    if (file_ == nullptr) {
      WR_RETURN_IF_ERROR(BeginTable(table->meta(), &verified.bytes));
    }
    WR_RETURN_IF_ERROR(ReadBlocks(budget, &verified.bytes));
    if (next_block_ < index_.size()) continue;
    file_.reset();
    ++next_table_number_;
  }
  return verified;
}

absl::Status TableScrub::Read(std::uint64_t offset, std::uint64_t bytes,
                              std::string* out, std::uint64_t* read) {
  WR_RETURN_IF_ERROR(file_->ReadAt(offset, bytes, out));
  *read += bytes;
  return out->size() == bytes ? absl::OkStatus()
                              : TableCorruptionError(next_table_number_, offset,
                                                     "the file is too short");
}

absl::Status TableScrub::BeginTable(const TableMeta& meta,
                                    std::uint64_t* read) {
  auto file = DeviceFile::Open(table_context_->files,
                               table_context_->PathOf(next_table_number_));
  if (absl::IsNotFound(file.status())) {
    return TableCorruptionError(next_table_number_, 0, "the file is missing");
  }
  WR_RETURN_IF_ERROR(file.status());
  file_ = *std::move(file);
  auto tail = ReadMetadataBlocks(
      meta, [&](std::uint64_t offset, std::uint64_t bytes, std::string* out) {
        return Read(offset, bytes, out, read);
      });
  if (!tail.ok()) {
    file_.reset();
    return tail.status();
  }
  index_ = std::move(tail->index);
  next_block_ = 0;
  return absl::OkStatus();
}

absl::Status TableScrub::ReadBlocks(std::uint64_t budget, std::uint64_t* read) {
  std::string bytes;
  while (next_block_ < index_.size() && *read < budget) {
    const std::uint64_t most = std::min(budget - *read, kMaxBytesPerRead);
    const std::uint64_t begin = index_.handle(next_block_).offset;
    std::size_t end = next_block_;
    std::uint64_t size = 0;
    while (end < index_.size() && size < most)
      size += index_.handle(end++).bytes;
    WR_RETURN_IF_ERROR(Read(begin, size, &bytes, read));
    for (; next_block_ < end; ++next_block_) {
      const BlockHandle& place = index_.handle(next_block_);
      const Slice section =
          Slice(bytes).substr(place.offset - begin, place.bytes);
      WR_RETURN_IF_ERROR(
          CheckSection(next_table_number_, place.offset, section));
    }
  }
  return absl::OkStatus();
}

}  // namespace wringer::storage::lsm
