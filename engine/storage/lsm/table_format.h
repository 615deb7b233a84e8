// The bytes of a table file.
//
//   table    data block*, filter?, ranges?, index, footer
//   section  every part of the file except the footer: contents, u8 compression
//            (0: none, 1: zstd), u32 CRC-32C of (u64 table number, u64 file
//            offset, contents, compression)
//   filter   a Bloom filter of the keys (filter.h)
//   ranges   the deleted key ranges (KeyRanges::Encode)
//   index    varint count, then for each data block: bytes separator, varint
//            section size. Sections follow each other from offset 0. A
//            separator is > all keys of earlier blocks, and <= all keys of its
//            own block. The first separator is the first key.
//   footer   u64 magic, u32 format version, u64 table number, u64 entries, u32
//            section sizes of filter, ranges and index (0: absent), u32 CRC-32C
//            of the preceding fields
// Integers are little-endian. A table holds each key once, and its entries are
// newer than its deleted ranges.
#ifndef WR_ENGINE_STORAGE_LSM_TABLE_FORMAT_H_
#define WR_ENGINE_STORAGE_LSM_TABLE_FORMAT_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"

struct ZSTD_CCtx_s;
struct ZSTD_DCtx_s;

namespace wringer::storage::lsm {

inline constexpr std::size_t kSectionTrailerBytes = 1 + 4;
inline constexpr std::size_t kFooterBytes = 8 + 4 + 8 + 8 + 3 * 4 + 4;

// Example: "table-00000012". Parsing accepts only names that TableFileName
// makes.
std::string TableFileName(std::uint64_t number);
std::optional<std::uint64_t> ParseTableFileName(Slice name);

// Returns kDataLoss with the file and the offset, and sets a coverage mark.
absl::Status TableCorruptionError(std::uint64_t number, std::uint64_t offset,
                                  Slice what);

// Caches the zstd contexts, because creating one takes longer than
// decompressing a block. They are created on first use.
class Zstd {
 public:
  // Appends the compressed contents. Returns false and appends nothing if
  // compression saves less than an eighth.
  bool AppendCompressed(Slice contents, std::string* out);
  // False if `bytes` are malformed.
  bool Decompress(Slice bytes, std::string* out);

 private:
  struct ContextDeleter {
    void operator()(ZSTD_CCtx_s* context) const;
    void operator()(ZSTD_DCtx_s* context) const;
  };
  std::unique_ptr<ZSTD_CCtx_s, ContextDeleter> compressor_;
  std::unique_ptr<ZSTD_DCtx_s, ContextDeleter> decompressor_;
};

// Appends `contents` as the section at `offset` of the table. If `zstd` is
// null, the contents are not compressed.
void AppendSection(std::uint64_t number, std::uint64_t offset, Slice contents,
                   Zstd* zstd, std::string* out);

// kDataLoss if the checksum of the section is wrong.
absl::Status CheckSection(std::uint64_t number, std::uint64_t offset,
                          Slice section);

// Checks a section and returns its contents. They point into `section`, or into
// `*buffer` if they were compressed.
absl::StatusOr<Slice> DecodeSection(std::uint64_t number, std::uint64_t offset,
                                    Slice section, Zstd* zstd,
                                    std::string* buffer);

struct Footer {
  std::uint64_t table_number = 0;
  std::uint64_t entries = 0;
  std::uint32_t filter_bytes = 0;
  std::uint32_t ranges_bytes = 0;
  std::uint32_t index_bytes = 0;
  // Size of the sections that are read when a table is opened.
  std::uint64_t metadata_bytes() const {
    return std::uint64_t{filter_bytes} + ranges_bytes + index_bytes;
  }
  bool operator==(const Footer&) const = default;
};
std::string EncodeFooter(const Footer& footer);
std::optional<Footer> DecodeFooter(Slice bytes);

struct BlockHandle {
  std::uint64_t offset = 0;
  std::uint32_t bytes = 0;  // size of the section
};

// Finds the data block that may hold a key.
class BlockIndex {
 public:
  void Add(Slice separator, std::uint32_t section_bytes);
  std::string Encode() const;
  // Returns false if `bytes` is malformed, or if the block sizes do not add up
  // to `data_bytes`.
  bool Decode(Slice bytes, std::uint64_t data_bytes);

  std::size_t size() const { return handles_.size(); }
  const BlockHandle& handle(std::size_t block) const { return handles_[block]; }
  // REQUIRES: size() > 0.
  std::size_t Find(Slice key) const;

 private:
  Slice separator(std::size_t block) const {
    return Slice(keys_).substr(key_offsets_[block],
                               key_offsets_[block + 1] - key_offsets_[block]);
  }
  // Fills `common_prefix_bytes_` and `key_prefixes_`, which make Find fast.
  void BuildKeyPrefixes();

  std::string keys_;
  std::vector<std::uint32_t> key_offsets_ = {
      0};  // offsets in keys_, plus its end
  std::vector<BlockHandle> handles_;
  std::uint64_t data_end_offset_ = 0;  // file offset after the last block
  // Length of the separators' common prefix.
  std::size_t common_prefix_bytes_ = 0;
  // For each separator: the 8 bytes after the common prefix, as a number.
  std::vector<std::uint64_t> key_prefixes_;
};

}  // namespace wringer::storage::lsm

#endif  // WR_ENGINE_STORAGE_LSM_TABLE_FORMAT_H_
