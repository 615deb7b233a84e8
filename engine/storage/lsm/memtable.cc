#include "engine/storage/lsm/memtable.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <limits>
#include <new>
#include <utility>

#include "engine/base/check.h"
#include "engine/base/hash.h"

namespace wringer::storage::lsm {
namespace {

constexpr std::size_t kAlignment = 8;
constexpr std::uint64_t kTypicalEntryBytes = 160;
// Limits one call of LinkPendingNodes to a few milliseconds.
constexpr std::size_t kMaxUnlinkedNodes = 64 << 10;
constexpr std::uint32_t kTombstoneSize =
    std::numeric_limits<std::uint32_t>::max();

// Prefetches both cache lines that a search reads: the tower (next pointers)
// before the node, and the key after it.
void PrefetchNode(const void* node) {
  if (node == nullptr) return;
  const char* const at = static_cast<const char*>(node);
  __builtin_prefetch(at - 8);
  __builtin_prefetch(at + 32);
}

}  // namespace

// ---- arena ----

char* Arena::Allocate(std::size_t bytes) {
  bytes = (bytes + kAlignment - 1) & ~(kAlignment - 1);
  bytes_ += bytes;
  if (bytes > remaining_bytes_) [[unlikely]] {
    return AllocateBlock(bytes);
  }
  char* const at = next_free_;
  next_free_ += bytes;
  remaining_bytes_ -= bytes;
  // Prefetch the memory for the next allocations.
  if (remaining_bytes_ > 512) {
    for (int i = 320; i < 512; i += 64) __builtin_prefetch(next_free_ + i, 1);
  }
  return at;
}

char* Arena::AllocateBlock(std::size_t bytes) {
  // A large allocation gets its own block, and the current block stays in use.
  const bool large = bytes > block_bytes_ / 4;
  const std::size_t size = large ? bytes : block_bytes_;
  blocks_.push_back(std::make_unique_for_overwrite<char[]>(size));
  char* const block = blocks_.back().get();
  if (!large) {
    next_free_ = block + bytes;
    remaining_bytes_ = size - bytes;
  }
  return block;
}

// ---- skip list ----

// The assumed size of a pointer. The size of a memtable decides when it is
// flushed, so it must not depend on the machine.
constexpr std::size_t kPointerBytes = 8;

// In memory, the next pointers come before this struct. The key and the value
// come after it.
struct MemTable::Node {
  std::uint32_t key_size;
  std::uint32_t value_size;  // kTombstoneSize: the key is deleted
  std::uint64_t ordinal;

  const char* bytes() const { return reinterpret_cast<const char*>(this + 1); }
  Slice key() const { return {bytes(), key_size}; }
  bool deleted() const { return value_size == kTombstoneSize; }
  Slice value() const {
    return {bytes() + key_size, deleted() ? 0 : value_size};
  }
  Node*& next(int level) {
    return *(reinterpret_cast<Node**>(this) - 1 - level);
  }
  const Node* next(int level) const {
    return *(reinterpret_cast<Node* const*>(this) - 1 - level);
  }
  // True if this node is ordered before (key, at).
  bool Before(Slice k, std::uint64_t at) const {
    const int order = CompareKeys(key(), k);
    return order < 0 || (order == 0 && ordinal > at);
  }
};

MemTable::MemTable(std::uint64_t expected_bytes)
    : arena_(std::clamp<std::size_t>(expected_bytes / 8, 1 << 10, 256 << 10)),
      head_(NewNode({}, {}, false, Ordinal{0}, kMaxHeight)),
      initial_arena_bytes_(arena_.bytes()) {
  newest_nodes_.reserve(
      std::min<std::uint64_t>(expected_bytes / kTypicalEntryBytes, 1 << 19));
}

std::size_t MemTable::KeyHashAndEqual::operator()(NewestNode newest) const {
  return Hash64(newest.node->key());
}

bool MemTable::KeyHashAndEqual::operator()(NewestNode a,
                                           const HashedKey& b) const {
  return a.node->key() == b.key;
}

MemTable::Node* MemTable::NewNode(Slice key, Slice value, bool deleted,
                                  Ordinal ordinal, int height) {
  WR_CHECK(key.size() < kTombstoneSize && value.size() < kTombstoneSize);
  const std::size_t tower = kPointerBytes * std::size_t(height);
  char* const memory =
      arena_.Allocate(tower + sizeof(Node) + key.size() + value.size());
  std::memset(memory, 0, tower);
  Node* const node = ::new (memory + tower)
      Node{.key_size = std::uint32_t(key.size()),
           .value_size = deleted ? kTombstoneSize : std::uint32_t(value.size()),
           .ordinal = ordinal.value()};
  char* const bytes = memory + tower + sizeof(Node);
  if (!key.empty()) std::memcpy(bytes, key.data(), key.size());
  if (!value.empty()) {
    std::memcpy(bytes + key.size(), value.data(), value.size());
  }
  return node;
}

// One node in four reaches the next level.
int MemTable::RandomHeight() {
  const std::uint64_t draw =
      MulFold(++random_counter_ * 0x9e3779b97f4a7c15, 0xd6e8feb86659fd93);
  const int height = 1 + std::countr_zero(draw | (1ull << 62)) / 2;
  return std::min(height, kMaxHeight);
}

void MemTable::Insert(const Write& write, std::uint64_t hash, Ordinal ordinal) {
  if (write.kind == Write::Kind::kDeleteRange) {
    return DeleteRange(write.key, write.value, ordinal);
  }
  const bool deletes = write.kind == Write::Kind::kDelete;
  const int height = RandomHeight();
  Node* const added = NewNode(write.key, deletes ? Slice() : Slice(write.value),
                              deletes, ordinal, height);
  newest_nodes_
      .lazy_emplace(HashedKey{write.key, hash},
                    [added](const auto& make) { make(NewestNode{added}); })
      ->node = added;
  unlinked_nodes_.push_back(
      {.node = added, .height = height, .sort_prefix = 0});
  ++entries_;
  deletions_ += deletes;
}

void MemTable::Apply(absl::Span<const Write> writes, Ordinal* last) {
  // Prefetch the hash table slots of several keys, so the cache misses overlap.
  std::array<std::uint64_t, 16> hashes;
  while (!writes.empty()) {
    const auto part = writes.subspan(0, hashes.size());
    writes.remove_prefix(part.size());
    for (std::size_t i = 0; i < part.size(); ++i) {
      hashes[i] = Hash64(part[i].key);
      newest_nodes_.prefetch(HashedKey{part[i].key, hashes[i]});
    }
    for (std::size_t i = 0; i < part.size(); ++i) {
      Insert(part[i], hashes[i], ++*last);
    }
  }
  if (unlinked_nodes_.size() >= kMaxUnlinkedNodes) LinkPendingNodes();
}

// Each pass copies the eight key bytes after the common prefix into
// `sort_prefix` and sorts by them, so comparisons do not have to read the
// nodes.
void MemTable::Sort(absl::Span<UnlinkedNode> nodes, std::size_t common,
                    int passes) {
  constexpr std::size_t kFew = 8;
  if (nodes.size() <= kFew || passes == 0) {
    return std::sort(nodes.begin(), nodes.end(), [](auto& a, auto& b) {
      return a.node->Before(b.node->key(), b.node->ordinal);
    });
  }
  Slice prefix = nodes.front().node->key().substr(common);
  for (const UnlinkedNode& one : nodes) {
    const Slice rest = one.node->key().substr(common);
    prefix = prefix.substr(0, CommonPrefixLength(prefix, rest));
  }
  common += prefix.size();
  for (UnlinkedNode& one : nodes)
    one.sort_prefix = KeyPrefixAsInt(one.node->key().substr(common));
  std::sort(nodes.begin(), nodes.end(),
            [](auto& a, auto& b) { return a.sort_prefix < b.sort_prefix; });
  for (std::size_t begin = 0, end = 0; begin < nodes.size(); begin = end) {
    while (end < nodes.size() &&
           nodes[end].sort_prefix == nodes[begin].sort_prefix)
      ++end;
    if (end - begin == 1) continue;
    Sort(nodes.subspan(begin, end - begin), common,
         end - begin == nodes.size() ? 0 : passes - 1);
  }
}

void MemTable::LinkPendingNodes() const {
  constexpr int kPasses = 4;
  constexpr std::size_t kAhead = 8;
  Sort(absl::MakeSpan(unlinked_nodes_), 0, kPasses);
  // For each level, the last node at or before the most recently linked node.
  std::array<Node*, kMaxHeight> before;
  before.fill(head_);
  for (std::size_t i = 0; i < unlinked_nodes_.size(); ++i) {
    if (i + kAhead < unlinked_nodes_.size())
      PrefetchNode(unlinked_nodes_[i + kAhead].node);
    Node* const added = unlinked_nodes_[i].node;
    const auto passes = [added](Node* node, int level) {
      const Node* const next = node->next(level);
      return next != nullptr && next->Before(added->key(), added->ordinal);
    };
    // If the search need not advance on one level, it need not advance on any
    // higher level.
    int level = 0;
    while (level < height_ && passes(before[std::size_t(level)], level)) {
      ++level;
    }
    Node* node = level > 0 ? before[std::size_t(level - 1)] : nullptr;
    while (--level >= 0) {
      while (passes(node, level)) node = node->next(level);
      before[std::size_t(level)] = node;
    }
    for (level = 0; level < unlinked_nodes_[i].height; ++level) {
      Node*& left = before[std::size_t(level)];
      added->next(level) = std::exchange(left->next(level), added);
      left = added;
    }
    height_ = std::max(height_, level);
  }
  unlinked_nodes_.clear();
}

const MemTable::Node* MemTable::Find(Slice key, Ordinal at) const {
  const Node* node = head_;
  const Node* known = nullptr;
  for (int level = height_ - 1; level >= 0; --level) {
    const Node* next = node->next(level);
    // Prefetch the next node of the level below, in case the search descends
    // here.
    if (level > 0) __builtin_prefetch(node->next(level - 1));
    while (next != nullptr && next != known && next->Before(key, at.value())) {
      node = next;
      next = node->next(level);
    }
    known = next;
  }
  return known;
}

const MemTable::Node* MemTable::FindBefore(const Slice* key) const {
  const Node* node = head_;
  for (int level = height_ - 1; level >= 0; --level) {
    const Node* next = node->next(level);
    while (next != nullptr &&
           (key == nullptr || CompareKeys(next->key(), *key) < 0)) {
      node = next;
      next = node->next(level);
    }
  }
  return node == head_ ? nullptr : node;
}

void MemTable::DeleteRange(Slice begin, Slice end, Ordinal ordinal) {
  range_tombstones_.Add(begin, end, ordinal);
  range_bytes_ += begin.size() + end.size() + sizeof ordinal;
}

KeyLookupResult MemTable::Get(Slice key, std::uint64_t hash, Ordinal at,
                              Slice* value) const {
  const auto newest = newest_nodes_.find(HashedKey{key, hash});
  bool found = newest != newest_nodes_.end();
  const Node* node = found ? newest->node : nullptr;
  if (found && node->ordinal > at.value()) {
    LinkPendingNodes();
    node = Find(key, at);
    found = node != nullptr && node->key() == key;
  }
  if (!range_tombstones_.empty()) [[unlikely]] {
    const std::uint64_t deleted =
        range_tombstones_.NewestCovering(key, at).value();
    if (deleted > (found ? node->ordinal : 0)) return KeyLookupResult::kDeleted;
  }
  if (!found) return KeyLookupResult::kNotFound;
  if (node->deleted()) return KeyLookupResult::kDeleted;
  *value = node->value();
  return KeyLookupResult::kValue;
}

// ---- source ----

void MemTableSource::Seek(Slice target) {
  prefetched_node_ = table_->Find(target, read_ordinal_);
  prefetch_distance_ = 0;
  SkipToVisible(prefetched_node_);
}

void MemTableSource::SeekToFirst() {
  prefetched_node_ = table_->head_->next(0);
  prefetch_distance_ = 0;
  SkipToVisible(prefetched_node_);
}

const MemTable::Node* MemTableSource::NextWithPrefetch(
    const MemTable::Node* node) {
  // Advance prefetched_node_ by two nodes per call until it is kDistance nodes
  // ahead, which is enough to hide the memory latency.
  constexpr int kDistance = 6;
  for (int i = 0; i < 2 && prefetched_node_ != nullptr; ++i) {
    if (i == 1 && prefetch_distance_ >= kDistance) break;
    prefetched_node_ = prefetched_node_->next(0);
    prefetch_distance_ += i;
    PrefetchNode(prefetched_node_);
  }
  return node->next(0);
}

void MemTableSource::Next() {
  const Slice key = node_->key();
  const MemTable::Node* node = NextWithPrefetch(node_);
  while (node != nullptr && CompareKeys(node->key(), key) == 0) {
    node = NextWithPrefetch(node);
  }
  SkipToVisible(node);
}

void MemTableSource::SkipToVisible(const MemTable::Node* node) {
  while (node != nullptr) {
    if (node->ordinal > read_ordinal_.value()) {
      node = NextWithPrefetch(node);
      continue;
    }
    if (!has_range_deletes_ || !IsRangeDeleted(*node)) break;
    const Slice key = node->key();
    while (node != nullptr && node->key() == key) node = NextWithPrefetch(node);
  }
  SetCurrentNode(node);
}

void MemTableSource::Prev() { SeekBefore(node_->key()); }

void MemTableSource::SkipBackToVisible(const MemTable::Node* node) {
  while (node != nullptr) {
    const Slice key = node->key();
    const MemTable::Node* const newest = table_->Find(key, read_ordinal_);
    if (newest != nullptr && newest->key() == key &&
        (!has_range_deletes_ || !IsRangeDeleted(*newest))) {
      node = newest;
      break;
    }
    node = table_->FindBefore(&key);
  }
  SetCurrentNode(node);
}

bool MemTableSource::IsRangeDeleted(const MemTable::Node& node) const {
  return table_->range_tombstones()
             .NewestCovering(node.key(), read_ordinal_)
             .value() > node.ordinal;
}

void MemTableSource::SetCurrentNode(const MemTable::Node* node) {
  node_ = node;
  valid_ = node != nullptr;
  if (valid_) {
    entry_ = {
        .key = node->key(), .value = node->value(), .deleted = node->deleted()};
  }
}

bool MemTableSource::RangeDeletionCovers(Slice key, KeyRange* range) {
  if (table_->range_tombstones().NewestCovering(key, read_ordinal_) ==
      Ordinal{0})
    return false;
  if (range != nullptr) *range = table_->range_tombstones().FragmentOf(key);
  return true;
}

}  // namespace wringer::storage::lsm
