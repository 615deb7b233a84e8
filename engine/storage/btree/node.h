// The bytes of a node of the tree, and how to search in them.
//
// A node is written once and never changes. The prefix that all its keys share
// is stored once. The next four bytes of every key are in an array of their
// own, so that a search reads one or two cache lines before it looks at a key.
//
//   u8 level (0: a leaf)   u8 x 3 zero   u32 entries   u32 prefix bytes
//   u32 bytes in use   the prefix
//   u32 x entries   head: the first four bytes after the prefix, big-endian
//   u32 x entries   offset of the cell, which holds the entry's key and value
//   pointer x entries   inner nodes: the children
//   the cells, then zeros up to a whole number of pages
//
//   cell of a leaf:  varint key bytes after the prefix,
//                    varint value bytes * 2 + overflow, the key,
//                    then the value, or (if overflow) u32 page and u32 CRC
//   inner cell:      varint key bytes after the prefix, the key
//
// `overflow` is 1 if the value is large and is stored in separate pages.
//
// In an inner node, a child holds the keys from the key of its entry up to the
// key of the next entry, excluded. The first entry has an empty key, so the
// first child holds every key below the second entry's. Most nodes fill at most
// one page; a node with a huge key takes several.
#ifndef WR_ENGINE_STORAGE_BTREE_NODE_H_
#define WR_ENGINE_STORAGE_BTREE_NODE_H_

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>

#include "absl/types/span.h"
#include "engine/base/slice.h"
#include "engine/storage/btree/format.h"

namespace wringer::storage::btree {

inline constexpr std::size_t kNodeHeaderBytes = 16;

// A value of a leaf, or where to read it.
struct Value {
  Slice bytes{};             // the value, unless `overflow`
  std::uint64_t length = 0;  // set even if `overflow`
  bool overflow = false;     // stored in separate pages
  std::uint32_t page = 0;
  std::uint32_t crc = 0;  // CRC of the value's bytes
};

struct Entry {
  Slice key{};
  Value value{};        // leaves
  NodePointer child{};  // inner nodes
};

class Node {
 public:
  // Makes `*node` a view of `image`. False if these bytes are not a node.
  static bool Parse(Slice image, Node* node);

  int level() const { return level_; }
  std::size_t size() const { return size_; }
  Slice prefix() const { return {image_ + kNodeHeaderBytes, prefix_bytes_}; }
  // The key of entry `i` without the prefix.
  Slice Suffix(std::size_t i) const {
    const char* at = image_ + WordAt(offsets(), i);
    const std::size_t bytes = ReadVarint(&at);
    if (level_ == 0) ReadVarint(&at);
    return {at, bytes};
  }
  void KeyAt(std::size_t i, std::string* key) const {
    const Slice suffix = Suffix(i);
    key->assign(prefix().data(), prefix_bytes_);
    key->append(suffix.data(), suffix.size());
  }
  // REQUIRES: a leaf.
  Value ValueAt(std::size_t i) const {
    Slice suffix;
    Value value;
    CellAt(i, &suffix, &value);
    return value;
  }
  // The key without the prefix, and the value. REQUIRES: a leaf.
  void CellAt(std::size_t i, Slice* suffix, Value* value) const {
    const char* at = image_ + WordAt(offsets(), i);
    const std::size_t key_bytes = ReadVarint(&at);
    const std::uint64_t tag = ReadVarint(&at);
    *suffix = {at, key_bytes};
    at += key_bytes;
    value->length = tag >> 1;
    value->overflow = (tag & 1) != 0;
    if (!value->overflow) [[likely]] {
      value->bytes = {at, value->length};
      return;
    }
    value->page = WordAt(at, 0);
    value->crc = WordAt(at, 1);
  }
  // REQUIRES: an inner node.
  NodePointer ChildAt(std::size_t i) const {
    return DecodePointer(children() + i * kPointerBytes);
  }

  // The offset in the image of the page number of child `i`, or of value `i` if
  // that value is stored in separate pages.
  std::size_t ChildOffset(std::size_t i) const {
    return std::size_t(children() - image_) + i * kPointerBytes;
  }
  std::size_t ValueOffset(std::size_t i) const;

  // The first entry whose key is not below `key`, or size().
  std::size_t LowerBound(Slice key) const;
  // The entry with this key, or size().
  std::size_t Find(Slice key) const;
  // The child that this key belongs to.
  std::size_t ChildOf(Slice key) const;

 private:
  const char* key_heads() const {
    return image_ + kNodeHeaderBytes + prefix_bytes_;
  }
  const char* offsets() const { return key_heads() + 4 * size_; }
  const char* children() const { return key_heads() + 8 * size_; }
  static std::uint32_t WordAt(const char* words, std::size_t i) {
    std::uint32_t word = 0;
    std::memcpy(&word, words + 4 * i, 4);
    return word;
  }
  static std::uint64_t ReadVarint(const char** at) {
    auto byte = static_cast<std::uint8_t>(*(*at)++);
    if (byte < 0x80) [[likely]] {
      return byte;
    }
    std::uint64_t value = byte & 0x7f;
    for (int shift = 7; byte >= 0x80; shift += 7) {
      byte = static_cast<std::uint8_t>(*(*at)++);
      value |= std::uint64_t(byte & 0x7f) << shift;
    }
    return value;
  }
  std::size_t LowerBoundOfSuffix(Slice suffix, std::size_t from) const;
  bool CheckCells(std::size_t used) const;
  bool CheckChildren() const;

  // These fields are small, so that a Node fits into the first CPU cache line
  // of its cache entry (Frame in node_cache.h).
  const char* image_ = nullptr;
  std::uint32_t size_ = 0;
  std::uint32_t prefix_bytes_ = 0;
  int level_ = 0;
};

std::size_t SharedPrefixLength(Slice a, Slice b);

// Upper bound of an entry's size in a node; assumes no shared key prefix.
std::size_t EntryBytes(int level, const Entry& entry);

// Returns the bytes of a node, padded to whole pages. REQUIRES: keys ascend.
std::string EncodeNode(int level, absl::Span<const Entry> entries,
                       std::size_t page_bytes);

}  // namespace wringer::storage::btree

#endif  // WR_ENGINE_STORAGE_BTREE_NODE_H_
