#include "engine/storage/lsm/table.h"

#include <algorithm>

#include "engine/base/marks.h"
#include "engine/base/status_macros.h"
#include "engine/storage/cpu_costs.h"
#include "engine/storage/device_file.h"
#include "engine/storage/lsm/filter.h"
#include "engine/storage/read_twice.h"

namespace wringer::storage::lsm {
namespace {

// Size of the first read-ahead, which starts at the second consecutive block.
// Each later read is twice as large, up to Options::read_ahead_bytes.
constexpr std::uint64_t kInitialReadAheadBytes = 16 << 10;

}  // namespace

// ---- open tables ----

void OpenTables::Add(Table* table) {
  ring_.Add(table);
  // Go around the ring twice: the first pass may only clear the recently_used_
  // flags.
  std::size_t tries = 2 * ring_.size();
  while (ring_.size() > capacity_ && tries-- > 0) {
    Table* const candidate = ring_.hand();
    if (candidate == table || candidate->pin_count_ > 0 ||
        candidate->recently_used_) {
      candidate->recently_used_ = false;
      ring_.Advance();
      continue;
    }
    WR_MARK(kLsmTableClosed);
    Remove(candidate);
    candidate->Close();
  }
}

void OpenTables::Remove(Table* table) { ring_.Remove(table); }

// ---- one table ----

Table::~Table() {
  if (open_) {
    table_context_->open_tables.Remove(this);
    Close();
  }
  if (is_obsolete_) table_context_->obsolete_tables.insert(meta_.number);
}

void Table::Close() {
  for (CachedBlock* const block : cached_blocks_) {
    if (block != nullptr) table_context_->cache.Evict(block);
  }
  // Assigning `{}` to a vector or string would not free its memory.
  std::vector<CachedBlock*>().swap(cached_blocks_);
  std::string().swap(filter_);
  file_.reset();
  deleted_ranges_ = {};
  index_ = {};
  open_ = false;
}

absl::Status Table::ReadBytes(env::File* file, std::uint64_t offset,
                              std::uint64_t bytes, std::string* out) const {
  WR_RETURN_IF_ERROR(table_context_->options.direct_io
                         ? ReadDirect(file, offset, bytes, out)
                         : file->ReadAt(offset, bytes, out));
  if (out->size() < bytes) {
    return TableCorruptionError(meta_.number, offset, "the file is too short");
  }
  return absl::OkStatus();
}

absl::StatusOr<TableMetadataBlocks> ReadMetadataBlocks(
    const TableMeta& meta, const ReadTableBytes& read) {
  const std::uint64_t number = meta.number;
  if (meta.bytes < kFooterBytes) {
    return TableCorruptionError(number, 0, "the file is too short");
  }
  std::string bytes;
  const std::uint64_t footer_at = meta.bytes - kFooterBytes;
  WR_RETURN_IF_ERROR(read(footer_at, kFooterBytes, &bytes));
  const std::optional<Footer> footer = DecodeFooter(bytes);
  if (!footer.has_value() || footer->table_number != number ||
      footer->metadata_bytes() > footer_at) {
    return TableCorruptionError(number, footer_at, "corrupt footer");
  }
  const std::uint64_t tail_at = footer_at - footer->metadata_bytes();
  WR_RETURN_IF_ERROR(read(tail_at, footer->metadata_bytes(), &bytes));
  std::uint64_t at = tail_at;
  std::string buffer;
  Zstd zstd;
  const auto section = [&](std::uint32_t size) {
    const Slice raw = Slice(bytes).substr(at - tail_at, size);
    at += size;
    return DecodeSection(number, at - size, raw, &zstd, &buffer);
  };
  TableMetadataBlocks tail;
  if (footer->filter_bytes > 0) {
    WR_ASSIGN_OR_RETURN(const Slice contents, section(footer->filter_bytes));
    tail.filter.assign(contents.data(), contents.size());
  }
  if (footer->ranges_bytes > 0) {
    WR_ASSIGN_OR_RETURN(const Slice contents, section(footer->ranges_bytes));
    if (!tail.deleted_ranges.Decode(contents)) {
      return TableCorruptionError(number, at, "malformed deleted ranges");
    }
  }
  WR_ASSIGN_OR_RETURN(const Slice contents, section(footer->index_bytes));
  if (!tail.index.Decode(contents, tail_at)) {
    return TableCorruptionError(number, at, "malformed index");
  }
  return tail;
}

// Other fibers may run this at the same time, so the fields are set at the end.
absl::Status Table::LoadMetadata() {
  auto opened = table_context_->files->Open(
      table_context_->PathOf(meta_.number),
      {.read_only = true, .direct = table_context_->options.direct_io});
  if (absl::IsNotFound(opened.status())) {
    return TableCorruptionError(meta_.number, 0, "the file is missing");
  }
  WR_RETURN_IF_ERROR(opened.status());
  std::unique_ptr<env::File> file = *std::move(opened);
  const auto read = [&](std::uint64_t offset, std::uint64_t bytes,
                        std::string* out) {
    return ReadBytes(file.get(), offset, bytes, out);
  };
  WR_ASSIGN_OR_RETURN(TableMetadataBlocks tail, ReadTwice(file.get(), [&] {
                        return ReadMetadataBlocks(meta_, read);
                      }));
  if (open_) return absl::OkStatus();
  file_ = std::move(file);
  filter_ = std::move(tail.filter);
  deleted_ranges_ = std::move(tail.deleted_ranges);
  index_ = std::move(tail.index);
  cached_blocks_.assign(index_.size(), nullptr);
  open_ = true;
  table_context_->open_tables.Add(this);
  return absl::OkStatus();
}

absl::Status Table::Get(Slice key, std::uint64_t hash, KeyLookupResult* found,
                        Slice* value, BlockPin* pin) {
  *found = KeyLookupResult::kNotFound;
  WR_RETURN_IF_ERROR(Open());
  if (index_.size() > 0 && MayContain(filter_, hash)) {
    table_context_->cpu->Charge(cpu::kSearch);
    const std::size_t block = index_.Find(key);
    WR_RETURN_IF_ERROR(ReadBlock(block, nullptr, pin));
    if (!FindInBlock(pin->contents(), key, found, value)) {
      return CorruptionError(block, "malformed block");
    }
  }
  if (*found == KeyLookupResult::kNotFound && !deleted_ranges_.empty() &&
      deleted_ranges_.Contains(key)) {
    *found = KeyLookupResult::kDeleted;
  }
  return absl::OkStatus();
}

bool Table::TryGetCached(Slice key, std::uint64_t hash, KeyLookupResult* found,
                         Slice* value, BlockPin* pin) {
  *found = KeyLookupResult::kNotFound;
  if (!open_) return false;
  recently_used_ = true;
  if (index_.size() > 0 && MayContain(filter_, hash)) {
    CachedBlock* const block = cached_blocks_[index_.Find(key)];
    if (block == nullptr) return false;
    ++table_context_->cache.hits;
    *pin = BlockPin(block);
    if (!FindInBlock(pin->contents(), key, found, value)) return false;
  }
  if (*found == KeyLookupResult::kNotFound && !deleted_ranges_.empty() &&
      deleted_ranges_.Contains(key)) {
    *found = KeyLookupResult::kDeleted;
  }
  return true;
}

absl::Status Table::ReadBlock(std::size_t block, ReadAhead* ahead,
                              BlockPin* pin) {
  CachedBlock*& slot = cached_blocks_[block];
  if (slot != nullptr) [[likely]] {
    ++table_context_->cache.hits;
    *pin = BlockPin(slot);
    return absl::OkStatus();
  }
  ++table_context_->cache.misses;
  const TablePin open(this);
  std::unique_ptr<CachedBlock> read = table_context_->cache.NewBlock();
  WR_RETURN_IF_ERROR(ReadTwice(
      file_.get(), [&] { return ReadContents(block, ahead, read.get()); }));
  const std::uint64_t key = (meta_.number << 32) + block;
  const bool keep = (ahead == nullptr || ahead->fill_cache) &&
                    table_context_->cache.ShouldAdmit(key);
  if (slot != nullptr) {  // another fiber read it meanwhile
    *pin = BlockPin(slot);
    return absl::OkStatus();
  }
  CachedBlock* const fresh = read.release();
  *pin = BlockPin(fresh);
  if (keep) table_context_->cache.Insert(fresh, &slot);
  return absl::OkStatus();
}

absl::Status Table::ReadContents(std::size_t block, ReadAhead* ahead,
                                 CachedBlock* out) {
  WR_RETURN_IF_ERROR(ReadSection(block, ahead, &out->bytes));
  table_context_->cpu->Charge(cpu::Load(out->bytes.size()));
  std::string decompressed;
  const absl::StatusOr<Slice> contents =
      DecodeSection(meta_.number, index_.handle(block).offset, out->bytes,
                    &table_context_->zstd, &decompressed);
  if (!contents.ok()) {
    // The next read must not use these bytes.
    if (ahead != nullptr) ahead->bytes.clear();
    return contents.status();
  }
  out->contents = *contents;
  if (!decompressed.empty()) {
    table_context_->cpu->Charge(cpu::Decompress(decompressed.size()));
    out->bytes = std::move(decompressed);
    out->contents = out->bytes;
  }
  return absl::OkStatus();
}

absl::Status Table::ReadSection(std::size_t block, ReadAhead* ahead,
                                std::string* out) {
  const BlockHandle& place = index_.handle(block);
  // Read ahead only for a compaction (`fill_cache` is false) or for a scan with
  // direct I/O. For other scans, the page cache of the OS reads ahead.
  if (ahead == nullptr ||
      (ahead->fill_cache && !table_context_->options.direct_io)) {
    return ReadBytes(file_.get(), place.offset, place.bytes, out);
  }
  const std::uint64_t end = place.offset + place.bytes;
  const bool there = place.offset >= ahead->offset &&
                     end <= ahead->offset + ahead->bytes.size();
  if (!there) {
    const bool sequential = block > 0 && block == ahead->next_block;
    ahead->window_bytes =
        sequential ? std::min(std::max(2 * ahead->window_bytes,
                                       kInitialReadAheadBytes),
                              table_context_->options.read_ahead_bytes)
                   : 0;
    const BlockHandle& last = index_.handle(index_.size() - 1);
    const std::uint64_t until = std::clamp(place.offset + ahead->window_bytes,
                                           end, last.offset + last.bytes);
    ahead->bytes.clear();
    WR_RETURN_IF_ERROR(ReadBytes(file_.get(), place.offset,
                                 until - place.offset, &ahead->bytes));
    ahead->offset = place.offset;
  }
  ahead->next_block = block + 1;
  out->assign(ahead->bytes, place.offset - ahead->offset, place.bytes);
  return absl::OkStatus();
}

}  // namespace wringer::storage::lsm
