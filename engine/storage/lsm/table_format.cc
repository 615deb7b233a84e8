#include "engine/storage/lsm/table_format.h"

#include <zstd.h>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "engine/base/check.h"
#include "engine/base/coding.h"
#include "engine/base/crc32c.h"
#include "engine/base/marks.h"
#include "engine/base/status_macros.h"
#include "engine/storage/lsm/key.h"

namespace wringer::storage::lsm {
namespace {

constexpr std::uint64_t kTableMagic = 0x3154534c52575757;  // "WWWRLST1"
constexpr std::uint32_t kTableVersion = 1;
constexpr int kZstdLevel = 1;
// A compressed section that claims to expand to more than this counts as
// corruption.
constexpr std::uint64_t kMaxContentsBytes = std::uint64_t{1} << 30;

}  // namespace

std::string TableFileName(std::uint64_t number) {
  return absl::StrCat("table-", absl::Dec(number, absl::kZeroPad8));
}

std::optional<std::uint64_t> ParseTableFileName(Slice name) {
  constexpr Slice kPrefix = "table-";
  std::uint64_t number = 0;
  if (!absl::StartsWith(name, kPrefix) ||
      !absl::SimpleAtoi(name.substr(kPrefix.size()), &number) ||
      TableFileName(number) != name) {
    return std::nullopt;
  }
  return number;
}

absl::Status TableCorruptionError(std::uint64_t number, std::uint64_t offset,
                                  Slice what) {
  WR_MARK(kLsmDamaged);
  return absl::DataLossError(
      absl::StrCat(TableFileName(number), " at byte ", offset, ": ", what));
}

// ---- sections ----

void Zstd::ContextDeleter::operator()(ZSTD_CCtx* context) const {
  ZSTD_freeCCtx(context);
}

void Zstd::ContextDeleter::operator()(ZSTD_DCtx* context) const {
  ZSTD_freeDCtx(context);
}

bool Zstd::AppendCompressed(Slice contents, std::string* out) {
  if (compressor_ == nullptr) compressor_.reset(ZSTD_createCCtx());
  const std::size_t before = out->size();
  out->resize(before + ZSTD_compressBound(contents.size()));
  const std::size_t size = ZSTD_compressCCtx(
      compressor_.get(), out->data() + before, out->size() - before,
      contents.data(), contents.size(), kZstdLevel);
  const bool good =
      ZSTD_isError(size) == 0 && size < contents.size() - contents.size() / 8;
  out->resize(good ? before + size : before);
  return good;
}

bool Zstd::Decompress(Slice bytes, std::string* out) {
  if (decompressor_ == nullptr) decompressor_.reset(ZSTD_createDCtx());
  const std::uint64_t size =
      ZSTD_getFrameContentSize(bytes.data(), bytes.size());
  // This also rejects zstd's error codes, which are very large numbers.
  if (size > kMaxContentsBytes) return false;
  out->resize(size);
  return ZSTD_decompressDCtx(decompressor_.get(), out->data(), size,
                             bytes.data(), bytes.size()) == size;
}

void AppendSection(std::uint64_t number, std::uint64_t offset, Slice contents,
                   Zstd* zstd, std::string* out) {
  const std::size_t before = out->size();
  out->reserve(before + contents.size() + kSectionTrailerBytes);
  const bool compressed =
      zstd != nullptr && zstd->AppendCompressed(contents, out);
  if (!compressed) out->append(contents.data(), contents.size());
  out->push_back(compressed ? 1 : 0);
  const std::uint32_t crc =
      CrcWithLocation(number, offset, Slice(*out).substr(before));
  out->append(reinterpret_cast<const char*>(&crc), sizeof crc);
}

absl::Status CheckSection(std::uint64_t number, std::uint64_t offset,
                          Slice section) {
  if (section.size() < kSectionTrailerBytes) {
    return TableCorruptionError(number, offset, "the section is too short");
  }
  const Slice covered = section.substr(0, section.size() - 4);
  Reader r(section.substr(covered.size()));
  if (r.U32() == CrcWithLocation(number, offset, covered))
    return absl::OkStatus();
  return TableCorruptionError(number, offset, "wrong checksum");
}

absl::StatusOr<Slice> DecodeSection(std::uint64_t number, std::uint64_t offset,
                                    Slice section, Zstd* zstd,
                                    std::string* buffer) {
  WR_RETURN_IF_ERROR(CheckSection(number, offset, section));
  const Slice contents =
      section.substr(0, section.size() - kSectionTrailerBytes);
  const char compression = section[contents.size()];
  if (compression == 0) return contents;
  if (compression != 1 || !zstd->Decompress(contents, buffer)) {
    return TableCorruptionError(number, offset, "malformed compression");
  }
  return Slice(*buffer);
}

// ---- footer ----

std::string EncodeFooter(const Footer& footer) {
  std::string bytes;
  Writer w(&bytes);
  w.U64(kTableMagic);
  w.U32(kTableVersion);
  w.U64(footer.table_number);
  w.U64(footer.entries);
  w.U32(footer.filter_bytes);
  w.U32(footer.ranges_bytes);
  w.U32(footer.index_bytes);
  w.Flush();
  w.U32(Crc32c(bytes));
  w.Flush();
  WR_CHECK(bytes.size() == kFooterBytes);
  return bytes;
}

std::optional<Footer> DecodeFooter(Slice bytes) {
  Reader r(bytes);
  const std::uint64_t magic = r.U64();
  const std::uint32_t version = r.U32();
  Footer footer;
  footer.table_number = r.U64();
  footer.entries = r.U64();
  footer.filter_bytes = r.U32();
  footer.ranges_bytes = r.U32();
  footer.index_bytes = r.U32();
  const std::uint32_t crc = r.U32();
  if (!r.done() || magic != kTableMagic || version != kTableVersion ||
      crc != Crc32c(bytes.substr(0, kFooterBytes - 4))) {
    return std::nullopt;
  }
  return footer;
}

// ---- index ----

void BlockIndex::Add(Slice separator, std::uint32_t section_bytes) {
  keys_.append(separator.data(), separator.size());
  key_offsets_.push_back(static_cast<std::uint32_t>(keys_.size()));
  handles_.push_back({.offset = data_end_offset_, .bytes = section_bytes});
  data_end_offset_ += section_bytes;
}

std::string BlockIndex::Encode() const {
  std::string bytes;
  Writer w(&bytes);
  w.Varint(size());
  for (std::size_t i = 0; i < size(); ++i) {
    w.Bytes(separator(i));
    w.Varint(handles_[i].bytes);
  }
  w.Flush();
  return bytes;
}

bool BlockIndex::Decode(Slice bytes, std::uint64_t data_bytes) {
  Reader r(bytes);
  const std::size_t count = r.Count(/*min_bytes=*/2);
  key_prefixes_.reserve(count);
  handles_.reserve(count);
  key_offsets_.reserve(count + 1);
  Slice last;
  for (std::size_t i = 0; i < count; ++i) {
    const Slice separator = r.Bytes();
    const std::uint64_t section = r.Varint();
    if (!r.ok() || (i > 0 && separator <= last) || section > data_bytes ||
        section < kSectionTrailerBytes) {
      return false;
    }
    Add(separator, static_cast<std::uint32_t>(section));
    last = separator;
  }
  if (!r.done() || data_end_offset_ != data_bytes) return false;
  BuildKeyPrefixes();
  return true;
}

void BlockIndex::BuildKeyPrefixes() {
  if (size() == 0) return;
  common_prefix_bytes_ =
      CommonPrefixLength(separator(0), separator(size() - 1));
  for (std::size_t i = 0; i < size(); ++i) {
    key_prefixes_.push_back(
        KeyPrefixAsInt(separator(i).substr(common_prefix_bytes_)));
  }
}

std::size_t BlockIndex::Find(Slice key) const {
  const Slice common = separator(0).substr(0, common_prefix_bytes_);
  const int order = CompareKeys(key.substr(0, common_prefix_bytes_), common);
  if (order != 0) return order < 0 ? 0 : size() - 1;
  const std::uint64_t head = KeyPrefixAsInt(key.substr(common_prefix_bytes_));
  // Count the entries of key_prefixes_ below `head`. The binary search is
  // branchless, because the CPU would mispredict the branches.
  std::size_t low = 0;
  for (std::size_t n = key_prefixes_.size(); n > 0;) {
    const std::size_t half = n / 2;
    const bool below = key_prefixes_[low + half] < head;
    low = below ? low + half + 1 : low;
    n = below ? n - half - 1 : half;
  }
  // Where the heads are equal, the full separators must be compared.
  std::size_t high = low;
  if (low < size() && key_prefixes_[low] == head) {
    high = std::size_t(
        std::upper_bound(key_prefixes_.begin(), key_prefixes_.end(), head) -
        key_prefixes_.begin());
  }
  while (low < high) {
    const std::size_t middle = low + (high - low) / 2;
    if (CompareKeys(separator(middle), key) <= 0) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low == 0 ? 0 : low - 1;
}

}  // namespace wringer::storage::lsm
