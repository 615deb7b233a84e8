// The format of the B-tree engine's file, except for nodes: node pointers and
// the file header.
//
// The file is an array of pages. A pointer names the pages of a node, and holds
// their checksum. So a read of a node detects a page that was never written, or
// that was written to the wrong place.
//
//   pointer (16 bytes)
//     u32 page     the first page
//     u32 crc      CRC-32C of all its bytes, padding included
//     u64          keys in subtree << 24 | level << 19 | pages << 1 | values
//
//   header: stored twice, in "slots" at the offsets 0 and 4096
//     u64 magic   u32 version   u32 page bytes
//     u64 transaction   u64 generation   u64 sequence   u64 id of the journal
//     pointer to the root (zeros: no keys)   u64 live bytes
//     u32 chunks of the page map   u32 page and u32 CRC of the list of chunks
//     u32 CRC-32C of all before
#ifndef WR_ENGINE_STORAGE_BTREE_FORMAT_H_
#define WR_ENGINE_STORAGE_BTREE_FORMAT_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "engine/base/slice.h"
#include "engine/base/types.h"

namespace wringer::storage::btree {

// Consecutive pages of the file.
struct Extent {
  std::uint32_t first_page = 0;
  std::uint32_t page_count = 0;
  friend bool operator==(const Extent&, const Extent&) = default;
};

inline constexpr std::size_t kPointerBytes = 16;
inline constexpr int kMaxLevel = 31;
inline constexpr std::uint32_t kMaxNodePages = (1u << 18) - 1;

// The location of a node. `first_page` 0 means no node, since the file header
// is there.
struct NodePointer {
  std::uint32_t page = 0;
  std::uint32_t crc = 0;
  std::uint32_t page_count = 0;
  int level = 0;                     // 0: a leaf
  bool has_overflow_values = false;  // the subtree has values in separate pages
  std::uint64_t entries = 0;         // keys in the subtree

  bool is_null() const { return page == 0; }
  Extent extent() const { return {page, page_count}; }
  friend bool operator==(const NodePointer&, const NodePointer&) = default;
};

// Both use kPointerBytes bytes.
void EncodePointer(const NodePointer& pointer, char* out);
NodePointer DecodePointer(const char* bytes);

inline constexpr std::size_t kHeaderSlotBytes = 4096;
inline constexpr std::size_t kHeaderSlots = 2;

// The file header, which describes one durable state of the engine.
struct FileHeader {
  std::uint32_t page_bytes = 0;
  std::uint64_t commit_number = 0;  // counts the headers written
  std::uint64_t generation = 0;     // generation of the journal
  SequenceNumber sequence{};        // the last batch in the tree
  std::uint64_t journal_id = 0;     // id of the journal; 0: none
  NodePointer root{};
  std::uint64_t live_bytes = 0;
  std::uint32_t map_chunk_count = 0;  // chunks of the page map (page_map.h)
  // First page of the list of these chunks.
  std::uint32_t map_directory_page = 0;
  std::uint32_t map_directory_crc = 0;
  friend bool operator==(const FileHeader&, const FileHeader&) = default;
};

// Returns kHeaderSlotBytes bytes.
std::string EncodeFileHeader(const FileHeader& head);
// False for anything that EncodeFileHeader did not write.
bool DecodeFileHeader(Slice slot, FileHeader* head);

}  // namespace wringer::storage::btree

#endif  // WR_ENGINE_STORAGE_BTREE_FORMAT_H_
