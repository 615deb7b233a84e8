#include "engine/storage/lsm/manifest.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/coding.h"
#include "engine/base/crc32c.h"
#include "engine/base/marks.h"
#include "engine/base/status_macros.h"
#include "engine/storage/device_file.h"
#include "engine/storage/read_twice.h"

namespace wringer::storage::lsm {
namespace {

constexpr std::uint64_t kManifestMagic = 0x31464e4d52575757;  // "WWWRMNF1"
constexpr std::uint32_t kManifestVersion = 1;
constexpr std::size_t kManifestHeaderBytes = 8 + 4 + 8 + 4;
constexpr std::size_t kEditHeaderBytes = 4 + 4;
// The file is replaced when the edits after its first record exceed this size
// and twice the size of that record.
constexpr std::uint64_t kMaxEditBytes = 64 << 10;
constexpr Slice kManifestName = "/manifest";

std::string EncodeManifestHeader(std::uint64_t id) {
  std::string bytes;
  Writer w(&bytes);
  w.U64(kManifestMagic);
  w.U32(kManifestVersion);
  w.U64(id);
  w.Flush();
  w.U32(Crc32c(bytes));
  w.Flush();
  return bytes;
}

// Encodes the record at file offset `offset`. An empty `edit` gives a "seal": a
// record which shows that everything before it has been synced.
std::string EncodeRecord(std::uint64_t id, std::uint64_t offset, Slice edit) {
  std::string bytes;
  Writer w(&bytes);
  w.U32(static_cast<std::uint32_t>(edit.size()));
  w.U32(CrcWithLocation(id, offset, edit));
  w.Raw(edit);
  w.Flush();
  return bytes;
}

absl::Status ManifestCorruptionError(std::uint64_t offset, Slice what) {
  WR_MARK(kLsmDamaged);
  return absl::DataLossError(
      absl::StrCat("manifest at byte ", offset, ": ", what));
}

// Returns the edit of the record at `offset`, an empty slice for a seal, or
// nullopt if there is no valid record.
std::optional<Slice> RecordAt(Slice bytes, std::uint64_t id,
                              std::uint64_t offset) {
  Reader r(bytes.substr(offset));
  const std::uint32_t length = r.U32();
  const std::uint32_t crc = r.U32();
  const Slice edit = r.Raw(length);
  if (!r.ok() || crc != CrcWithLocation(id, offset, edit)) return std::nullopt;
  return edit;
}

bool HasSealAfter(Slice bytes, std::uint64_t id, std::uint64_t offset) {
  constexpr Slice kNoLength("\0\0\0\0", 4);
  for (std::uint64_t at = bytes.find(kNoLength, offset); at != Slice::npos;
       at = bytes.find(kNoLength, at + 1)) {
    if (RecordAt(bytes, id, at).has_value()) return true;
  }
  return false;
}

constexpr unsigned kHasRanges = 1;
constexpr unsigned kHasDeletions = 2;

TableMeta DecodeTableMeta(Reader* r) {
  TableMeta meta;
  meta.number = r->Varint();
  meta.bytes = r->Varint();
  meta.entries = r->Varint();
  const std::uint8_t flags = r->U8();
  if (flags > (kHasRanges | kHasDeletions)) r->Fail();
  meta.has_range_deletes = (flags & kHasRanges) != 0;
  if ((flags & kHasDeletions) != 0) meta.deletions = r->Varint();
  meta.begin = std::string(r->Bytes());
  meta.end = std::string(r->Bytes());
  if (meta.begin >= meta.end) r->Fail();
  return meta;
}

}  // namespace

// ---- bytes ----

std::string EncodeEdit(const Edit& edit) {
  std::string bytes;
  Writer w(&bytes);
  w.Varint(edit.journal_base.generation);
  w.Id(edit.journal_base.sequence);
  w.U64(edit.journal_base.wal_id.value());
  w.Varint(edit.next_table_number);
  w.Varint(edit.removed_tables.size());
  for (const std::uint64_t number : edit.removed_tables) w.Varint(number);
  w.Varint(edit.added_tables.size());
  for (const TableInLevel& table : edit.added_tables) {
    w.Varint(table.level);
    w.Varint(table.run);
    w.Varint(table.meta.number);
    w.Varint(table.meta.bytes);
    w.Varint(table.meta.entries);
    w.U8(std::uint8_t((table.meta.has_range_deletes ? kHasRanges : 0) |
                      (table.meta.deletions > 0 ? kHasDeletions : 0)));
    if (table.meta.deletions > 0) w.Varint(table.meta.deletions);
    w.Bytes(table.meta.begin);
    w.Bytes(table.meta.end);
  }
  w.Flush();
  return bytes;
}

bool DecodeEdit(Slice bytes, Edit* edit) {
  *edit = {};
  Reader r(bytes);
  edit->journal_base.generation = r.Varint();
  edit->journal_base.sequence = r.ReadId<SequenceNumber>();
  edit->journal_base.wal_id = wal::WalId(r.U64());
  edit->next_table_number = r.Varint();
  const std::size_t removed = r.Count(/*min_bytes=*/1);
  for (std::size_t i = 0; i < removed; ++i)
    edit->removed_tables.push_back(r.Varint());
  const std::size_t added = r.Count(/*min_bytes=*/8);
  for (std::size_t i = 0; i < added && r.ok(); ++i) {
    TableInLevel table;
    const std::uint64_t level = r.Varint();
    if (level >= kLevels) r.Fail();
    table.level = static_cast<std::uint32_t>(level);
    table.run = r.Varint();
    table.meta = DecodeTableMeta(&r);
    edit->added_tables.push_back(std::move(table));
  }
  return r.done();
}

absl::StatusOr<ManifestContents> ParseManifest(Slice bytes) {
  Reader r(bytes);
  r.U64();
  r.U32();
  const std::uint64_t id = r.U64();
  if (bytes.substr(0, kManifestHeaderBytes) != EncodeManifestHeader(id)) {
    return ManifestCorruptionError(0, "corrupt header");
  }
  ManifestContents contents;
  std::uint64_t at = kManifestHeaderBytes;
  while (at < bytes.size()) {
    const std::optional<Slice> record = RecordAt(bytes, id, at);
    if (!record.has_value()) break;
    contents.sealed = record->empty();
    if (!record->empty()) {
      contents.edits.emplace_back();
      if (!DecodeEdit(*record, &contents.edits.back())) {
        return ManifestCorruptionError(at, "malformed edit");
      }
    }
    at += kEditHeaderBytes + record->size();
  }
  // The first record cannot be torn: it was synced before the file was renamed.
  if (contents.edits.empty())
    return ManifestCorruptionError(at, "no valid edit");
  if (at < bytes.size()) {
    if (HasSealAfter(bytes, id, at))
      return ManifestCorruptionError(at, "wrong checksum");
    contents.sealed = false;
    contents.torn_bytes = bytes.size() - at;
  }
  return contents;
}

// ---- file ----

absl::StatusOr<std::optional<ManifestContents>> Manifest::Read() {
  auto file = table_context_->files->Open(
      absl::StrCat(table_context_->directory, kManifestName),
      {.read_only = true});
  if (absl::IsNotFound(file.status())) {
    return std::optional<ManifestContents>();
  }
  WR_RETURN_IF_ERROR(file.status());
  const auto read = [&]() -> absl::StatusOr<ManifestContents> {
    std::string bytes;
    WR_RETURN_IF_ERROR(ReadWhole(file->get(), &bytes));
    return ParseManifest(bytes);
  };
  auto contents = read();
  // A faulty read can look like a torn write, and valid edits would be dropped.
  // So drop the page cache and read again.
  if (IsCorruption(contents) || (contents.ok() && contents->torn_bytes > 0)) {
    (*file)->Advise(env::Advice::kDontNeed);
    contents = read();
  }
  WR_RETURN_IF_ERROR(contents.status());
  synced_edit_count_ = contents->edits.size();
  return std::optional<ManifestContents>(*std::move(contents));
}

absl::Status Manifest::Verify(std::uint64_t* bytes) {
  auto file =
      DeviceFile::Open(table_context_->files,
                       absl::StrCat(table_context_->directory, kManifestName));
  if (absl::IsNotFound(file.status())) {
    return ManifestCorruptionError(0, "the file is missing");
  }
  WR_RETURN_IF_ERROR(file.status());
  std::string manifest;
  WR_RETURN_IF_ERROR(ReadWhole(file->get(), &manifest));
  *bytes += manifest.size();
  if (manifest == verified_bytes_) return absl::OkStatus();
  WR_ASSIGN_OR_RETURN(const ManifestContents found, ParseManifest(manifest));
  if (found.edits.size() < synced_edit_count_) {
    return ManifestCorruptionError(manifest.size() - found.torn_bytes,
                                   "a synced edit is missing");
  }
  verified_bytes_ = std::move(manifest);
  return absl::OkStatus();
}

bool Manifest::CanAppend() const {
  return file_ != nullptr &&
         end_offset_ <= std::max(kMaxEditBytes, 2 * size_after_rewrite_) +
                            size_after_rewrite_;
}

absl::Status Manifest::Append(const Edit& edit) {
  WR_CHECK(CanAppend());
  const std::string record = EncodeRecord(id_, end_offset_, EncodeEdit(edit));
  absl::Status status = file_->WriteAt(end_offset_, record);
  if (status.ok()) status = file_->DataSync();
  if (!status.ok()) {
    file_.reset();
    return absl::IsResourceExhausted(status)
               ? status
               : absl::UnavailableError(status.message());
  }
  end_offset_ += record.size();
  ++synced_edit_count_;
  verified_bytes_.clear();
  table_context_->bytes_written += record.size();
  ++table_context_->syncs;
  Seal();
  return absl::OkStatus();
}

absl::Status Manifest::Rewrite(const Edit& state) {
  id_ = table_context_->next_table_number++;
  file_.reset();
  Edit whole = state;
  whole.next_table_number = table_context_->next_table_number;
  std::string bytes = EncodeManifestHeader(id_);
  bytes += EncodeRecord(id_, bytes.size(), EncodeEdit(whole));
  WR_RETURN_IF_ERROR(Replace(bytes));
  size_after_rewrite_ = end_offset_ = bytes.size();
  table_context_->bytes_written += bytes.size();
  table_context_->syncs += 2;
  if (table_context_->files->Device().power_safe_overwrite) {
    Seal();
  } else {
    file_.reset();  // a torn seal or edit could destroy the record before it
  }
  return absl::OkStatus();
}

absl::Status Manifest::Replace(const std::string& bytes) {
  const std::string name =
      absl::StrCat(table_context_->directory, kManifestName);
  const std::string temporary = name + ".tmp";
  WR_ASSIGN_OR_RETURN(auto file,
                      table_context_->files->Open(
                          temporary, {.create = true, .truncate = true}));
  WR_RETURN_IF_ERROR(file->WriteAt(0, bytes));
  WR_RETURN_IF_ERROR(file->Sync());
  synced_edit_count_ = 1;
  absl::Status named = table_context_->files->Rename(temporary, name);
  if (named.ok())
    named = table_context_->files->SyncDirectory(table_context_->directory);
  // After an error here, either the old or the new file may survive a crash.
  if (!named.ok()) return absl::UnavailableError(named.message());
  file_ = std::move(file);
  return absl::OkStatus();
}

void Manifest::Seal() {
  const std::string seal = EncodeRecord(id_, end_offset_, {});
  if (file_->WriteAt(end_offset_, seal).ok()) {
    end_offset_ += seal.size();
  } else {
    file_.reset();  // the next edit begins a new file
  }
}

}  // namespace wringer::storage::lsm
