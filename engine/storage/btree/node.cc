#include "engine/storage/btree/node.h"

#include <algorithm>
#include <bit>

#include "engine/base/check.h"
#include "engine/base/coding.h"

namespace wringer::storage::btree {
namespace {

// The first four bytes as a big-endian number, which sorts like the bytes.
// Shorter keys are padded with zeros, so different keys may have equal heads.
std::uint32_t HeadOf(Slice suffix) {
  std::uint32_t head = 0;
  if (suffix.size() >= 4) [[likely]] {
    std::memcpy(&head, suffix.data(), 4);
    return std::byteswap(head);
  }
  for (std::size_t i = 0; i < suffix.size(); ++i) {
    head |= std::uint32_t{static_cast<std::uint8_t>(suffix[i])} << (24 - 8 * i);
  }
  return head;
}

// Null if no varint ends before `end`.
const char* CheckedVarint(const char* at, const char* end,
                          std::uint64_t* value) {
  *value = 0;
  for (int shift = 0; at < end && shift < 64; shift += 7) {
    const auto byte = static_cast<std::uint8_t>(*at++);
    *value |= std::uint64_t{byte & 0x7fu} << shift;
    if (byte < 0x80) return at;
  }
  return nullptr;
}

void PutWord(std::string* image, std::size_t at, std::size_t word) {
  const auto value = static_cast<std::uint32_t>(word);
  std::memcpy(image->data() + at, &value, 4);
}

std::size_t VarintBytes(std::uint64_t v) {
  std::size_t bytes = 1;
  for (; v >= 0x80; v >>= 7) ++bytes;
  return bytes;
}

// Returns a negative number if `key` is below all keys with `prefix`, a
// positive one if it is above them, and 0 if it has the prefix.
int CompareWithPrefix(Slice key, Slice prefix) {
  const std::size_t shared = std::min(prefix.size(), key.size());
  const int order =
      shared == 0 ? 0 : std::memcmp(key.data(), prefix.data(), shared);
  if (order != 0) return order;
  return shared < prefix.size() ? -1 : 0;
}

}  // namespace

std::size_t SharedPrefixLength(Slice a, Slice b) {
  const std::size_t limit = std::min(a.size(), b.size());
  std::size_t n = 0;
  while (n < limit && a[n] == b[n]) ++n;
  return n;
}

// ---- reading ----

bool Node::Parse(Slice image, Node* node) {
  Reader r(image);
  const std::uint32_t level = r.U32();
  node->size_ = r.U32();
  const std::uint32_t prefix = r.U32();
  const std::size_t used = r.U32();
  if (!r.ok() || level > std::uint32_t{kMaxLevel} || used > image.size()) {
    return false;
  }
  node->level_ = static_cast<int>(level);
  const std::size_t fixed = level == 0 ? 8 : 8 + kPointerBytes;
  const std::size_t room =
      used < kNodeHeaderBytes ? 0 : used - kNodeHeaderBytes;
  if (node->size_ == 0 || node->size_ > room / fixed ||
      prefix > room - node->size_ * fixed) {
    return false;
  }
  node->image_ = image.data();
  node->prefix_bytes_ = prefix;
  return node->CheckCells(used);
}

// Runs for every page that is read, so for speed it compares whole keys only if
// their first four bytes (heads) are equal.
bool Node::CheckCells(std::size_t used) const {
  const std::size_t begin = kNodeHeaderBytes + prefix_bytes_ +
                            size_ * (level_ == 0 ? 8 : 8 + kPointerBytes);
  const char* const end = image_ + used;
  // In an inner node the first key is empty, so the order begins at the second.
  const std::size_t first = level_ == 0 ? 0 : 1;
  Slice last;
  std::uint32_t last_head = 0;
  for (std::size_t i = 0; i < size_; ++i) {
    const std::size_t offset = WordAt(offsets(), i);
    if (offset < begin || offset > used) return false;
    std::uint64_t key_bytes = 0;
    std::uint64_t tag = 0;
    const char* at = CheckedVarint(image_ + offset, end, &key_bytes);
    if (at != nullptr && level_ == 0) at = CheckedVarint(at, end, &tag);
    if (at == nullptr) return false;
    const auto room = static_cast<std::uint64_t>(end - at);
    const std::uint64_t value_bytes = (tag & 1) != 0 ? 8 : tag >> 1;
    if (key_bytes > room || value_bytes > room - key_bytes) return false;
    const Slice suffix(at, key_bytes);
    const std::uint32_t head = HeadOf(suffix);
    if (head != WordAt(key_heads(), i)) return false;
    const bool ordered =
        i <= first || last_head < head || (last_head == head && last < suffix);
    if (!ordered || (i < first && !suffix.empty())) return false;
    last = suffix;
    last_head = head;
  }
  return level_ == 0 || CheckChildren();
}

bool Node::CheckChildren() const {
  for (std::size_t i = 0; i < size_; ++i) {
    const NodePointer child = ChildAt(i);
    if (child.is_null() || child.page_count == 0 || child.level != level_ - 1) {
      return false;
    }
  }
  return true;
}

std::size_t Node::ValueOffset(std::size_t i) const {
  const char* at = image_ + WordAt(offsets(), i);
  const std::uint64_t key_bytes = ReadVarint(&at);
  ReadVarint(&at);
  return std::size_t(at - image_) + key_bytes;
}

std::size_t Node::LowerBoundOfSuffix(Slice suffix, std::size_t from) const {
  const std::uint32_t head = HeadOf(suffix);
  std::size_t at = from;
  // Binary search without branches on the keys, which the CPU would mispredict.
  for (std::size_t n = size_ - from; n > 0;) {
    const std::size_t half = n / 2;
    const bool below = WordAt(key_heads(), at + half) < head;
    at = below ? at + half + 1 : at;
    n = below ? n - half - 1 : half;
  }
  if (at == size_ || WordAt(key_heads(), at) != head) return at;
  std::size_t end = size_;
  while (at < end) {
    const std::size_t middle = (at + end) / 2;
    if (WordAt(key_heads(), middle) == head && Suffix(middle) < suffix) {
      at = middle + 1;
    } else {
      end = middle;
    }
  }
  return at;
}

std::size_t Node::LowerBound(Slice key) const {
  const int order = CompareWithPrefix(key, prefix());
  if (order != 0) return order < 0 ? 0 : size_;
  return LowerBoundOfSuffix(key.substr(prefix_bytes_), 0);
}

std::size_t Node::Find(Slice key) const {
  if (key.size() < prefix_bytes_ || key.substr(0, prefix_bytes_) != prefix()) {
    return size_;
  }
  const Slice suffix = key.substr(prefix_bytes_);
  const std::size_t at = LowerBoundOfSuffix(suffix, 0);
  return at < size_ && Suffix(at) == suffix ? at : size_;
}

std::size_t Node::ChildOf(Slice key) const {
  const int order = CompareWithPrefix(key, prefix());
  if (order != 0) return order < 0 ? 0 : size_ - 1;
  const Slice suffix = key.substr(prefix_bytes_);
  const std::size_t at = LowerBoundOfSuffix(suffix, 1);
  return at < size_ && Suffix(at) == suffix ? at : at - 1;
}

// ---- writing ----

std::size_t EntryBytes(int level, const Entry& entry) {
  const std::size_t key = VarintBytes(entry.key.size()) + entry.key.size();
  if (level > 0) return 8 + kPointerBytes + key;
  return 8 + key + VarintBytes(entry.value.length * 2) +
         (entry.value.overflow ? 8 : entry.value.bytes.size());
}

std::string EncodeNode(int level, absl::Span<const Entry> entries,
                       std::size_t page_bytes) {
  WR_CHECK(!entries.empty());
  const std::size_t first = level == 0 ? 0 : 1;  // the first entry with a key
  Slice prefix;
  if (first < entries.size()) {
    prefix = entries[first].key;
    prefix = prefix.substr(0, SharedPrefixLength(prefix, entries.back().key));
  }
  const std::size_t fixed = level == 0 ? 8 : 8 + kPointerBytes;
  const std::size_t n = entries.size();
  std::string image;
  image.reserve(page_bytes);
  image.resize(kNodeHeaderBytes);
  image.append(prefix.data(), prefix.size());
  const std::size_t heads = image.size();
  image.resize(heads + n * fixed);
  for (std::size_t i = 0; i < n; ++i) {
    const Entry& entry = entries[i];
    const Slice suffix = i < first ? Slice() : entry.key.substr(prefix.size());
    PutWord(&image, heads + 4 * i, HeadOf(suffix));
    PutWord(&image, heads + 4 * (n + i), image.size());
    if (level > 0) {
      EncodePointer(entry.child,
                    image.data() + heads + 8 * n + kPointerBytes * i);
    }
    Writer w(&image);
    w.Varint(suffix.size());
    if (level == 0)
      w.Varint(entry.value.length * 2 + (entry.value.overflow ? 1 : 0));
    w.Raw(suffix);
    if (level > 0) continue;
    if (entry.value.overflow) {
      w.U32(entry.value.page);
      w.U32(entry.value.crc);
    } else {
      w.Raw(entry.value.bytes);
    }
  }
  PutWord(&image, 0, static_cast<std::size_t>(level));
  PutWord(&image, 4, n);
  PutWord(&image, 8, prefix.size());
  PutWord(&image, 12, image.size());
  image.resize((image.size() + page_bytes - 1) / page_bytes * page_bytes, '\0');
  return image;
}

}  // namespace wringer::storage::btree
