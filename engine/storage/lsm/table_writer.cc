#include <algorithm>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/hash.h"
#include "engine/base/marks.h"
#include "engine/base/planted.h"
#include "engine/base/status_macros.h"
#include "engine/storage/cpu_costs.h"
#include "engine/storage/lsm/filter.h"
#include "engine/storage/lsm/table.h"

namespace wringer::storage::lsm {
namespace {

constexpr std::size_t kWriteBytes = 128 << 10;
// Direct I/O writes whole pages, so the last page is padded with zeros.
constexpr std::size_t kPageBytes = 4 << 10;

}  // namespace

absl::StatusOr<std::unique_ptr<TableWriter>> TableWriter::Start(
    TableContext* space, std::uint64_t number) {
  std::unique_ptr<TableWriter> writer(new TableWriter(space, number));
  WR_ASSIGN_OR_RETURN(writer->file_,
                      space->files->Open(space->PathOf(number),
                                         {.create = true,
                                          .truncate = true,
                                          .direct = space->options.direct_io}));
  return writer;
}

absl::Status TableWriter::Add(const Entry& entry) {
  if (block_.bytes() >= table_context_->options.block_bytes &&
      !block_.empty()) {
    WR_RETURN_IF_ERROR(FinishBlock());
  }
  if (block_.empty()) {
    // The shortest key that separates this block from the one before.
    const std::size_t length =
        entries_ == 0 ? entry.key.size()
                      : CommonPrefixLength(block_.last_key(), entry.key) + 1;
    separator_.assign(entry.key.data(), length);
  }
  if (entries_ == 0) begin_key_ = separator_;
  ++entries_;
  deletions_ += entry.deleted;
  const bool left_out = block_.empty() && WR_PLANTED(kLsmFilterLacksKeys);
  if (table_context_->options.bloom_bits > 0 && !left_out) {
    key_hashes_.push_back(Hash64(entry.key));
  }
  table_context_->cpu->Charge(cpu::kTableEntry);
  block_.Add(entry);
  return absl::OkStatus();
}

absl::Status TableWriter::FinishBlock() {
  const bool compress =
      table_context_->options.compression == Compression::kZstd;
  const std::uint32_t bytes =
      AddSection(block_.Finish(), compress ? &table_context_->zstd : nullptr);
  index_.Add(separator_, bytes);
  block_.Clear();
  return WritePending(/*all=*/false);
}

std::uint32_t TableWriter::AddSection(Slice contents, Zstd* zstd) {
  table_context_->cpu->Charge(
      cpu::Encode(contents.size()) +
      (zstd == nullptr ? 0 : cpu::Compress(contents.size())));
  const std::size_t before = write_buffer_.size();
  AppendSection(number_, offset_, contents, zstd, &write_buffer_);
  const std::size_t bytes = write_buffer_.size() - before;
  offset_ += bytes;
  return static_cast<std::uint32_t>(bytes);
}

absl::Status TableWriter::WritePending(bool all) {
  if (!all && write_buffer_.size() < kWriteBytes) return absl::OkStatus();
  const std::uint64_t begin = offset_ - write_buffer_.size();
  std::size_t now = write_buffer_.size();
  if (table_context_->options.direct_io) {
    if (all)
      write_buffer_.resize((now + kPageBytes - 1) / kPageBytes * kPageBytes);
    now = write_buffer_.size() / kPageBytes * kPageBytes;
  }
  WR_RETURN_IF_ERROR(
      file_->WriteAt(begin, Slice(write_buffer_).substr(0, now)));
  table_context_->bytes_written += now;
  write_buffer_.erase(0, now);
  return absl::OkStatus();
}

absl::StatusOr<TableMeta> TableWriter::Finish(const KeyRanges& ranges) {
  TableMeta meta{.number = number_,
                 .entries = entries_,
                 .deletions = deletions_,
                 .has_range_deletes = !ranges.empty(),
                 .begin = std::move(begin_key_)};
  if (entries_ > 0) {
    meta.end = KeyAfter(block_.last_key());
    WR_RETURN_IF_ERROR(FinishBlock());
  }
  Footer footer{.table_number = number_, .entries = entries_};
  if (!key_hashes_.empty()) {
    footer.filter_bytes = AddSection(
        BuildFilter(key_hashes_, table_context_->options.bloom_bits), nullptr);
  }
  if (!ranges.empty()) {
    const std::string& begin = ranges.ranges().front().begin;
    const std::string& end = ranges.ranges().back().end;
    meta.begin = entries_ == 0 ? begin : std::min(meta.begin, begin);
    meta.end = std::max(meta.end, end);
    footer.ranges_bytes = AddSection(ranges.Encode(), nullptr);
  }
  WR_CHECK(meta.begin < meta.end);
  footer.index_bytes = AddSection(index_.Encode(), nullptr);
  write_buffer_ += EncodeFooter(footer);
  offset_ += kFooterBytes;
  meta.bytes = offset_;
  WR_RETURN_IF_ERROR(WritePending(/*all=*/true));
  if (WR_MUTANT(kLsmManifestBeforeTable)) return meta;
  WR_RETURN_IF_ERROR(file_->Sync());
  ++table_context_->syncs;
  return meta;
}

// ---- sorted runs ----

RunWriter::~RunWriter() {
  table_context_->obsolete_tables.insert(table_numbers_.begin(),
                                         table_numbers_.end());
}

absl::Status RunWriter::Start() {
  table_numbers_.push_back(table_context_->next_table_number++);
  WR_ASSIGN_OR_RETURN(
      writer_, TableWriter::Start(table_context_.get(), table_numbers_.back()));
  return absl::OkStatus();
}

absl::Status RunWriter::Add(const Entry& entry) {
  if (writer_ != nullptr &&
      writer_->bytes() >= table_context_->options.table_bytes) {
    WR_RETURN_IF_ERROR(EndTable(&entry.key));
  }
  if (writer_ == nullptr) WR_RETURN_IF_ERROR(Start());
  return writer_->Add(entry);
}

absl::Status RunWriter::EndTable(const Slice* limit) {
  WR_ASSIGN_OR_RETURN(TableMeta meta, writer_->Finish(deleted_ranges_.Within(
                                          ranges_written_up_to_, limit)));
  if (limit != nullptr)
    ranges_written_up_to_.assign(limit->data(), limit->size());
  bytes_ += meta.bytes;
  tables_.push_back(std::move(meta));
  writer_.reset();
  return absl::OkStatus();
}

absl::StatusOr<std::vector<TableMeta>> RunWriter::Finish() {
  if (writer_ == nullptr &&
      !deleted_ranges_.Within(ranges_written_up_to_, nullptr).empty()) {
    WR_RETURN_IF_ERROR(Start());
  }
  if (writer_ != nullptr) WR_RETURN_IF_ERROR(EndTable(nullptr));
  if (!tables_.empty()) {
    WR_RETURN_IF_ERROR(
        table_context_->files->SyncDirectory(table_context_->directory));
    ++table_context_->syncs;
  }
  table_numbers_.clear();
  return std::move(tables_);
}

}  // namespace wringer::storage::lsm
