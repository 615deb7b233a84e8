// Holds the newest writes in memory. The nodes live in an arena and are indexed
// by a hash table and a skip list.
//
//   node   [tower: next pointers, highest first] key size, value size, ordinal,
//          key bytes, value bytes
//
// The ordinal is the sequence number of the write. With this layout, the bytes
// that a search reads are adjacent in memory. Nodes are ordered by key, and
// nodes with equal keys from the newest to the oldest. Nodes are never changed
// or removed, so writes do not disturb a reader of an older point in time.
//
// A write updates only the hash table, which serves reads of the newest value.
// Nodes are added to the skip list in one batch when a reader needs key order
// or many nodes are waiting, because sorting them is much faster than one
// search per node.
#ifndef WR_ENGINE_STORAGE_LSM_MEMTABLE_H_
#define WR_ENGINE_STORAGE_LSM_MEMTABLE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/types/span.h"
#include "engine/base/slice.h"
#include "engine/storage/lsm/key.h"
#include "engine/storage/lsm/key_ranges.h"
#include "engine/storage/lsm/source.h"
#include "engine/storage/write_batch.h"

namespace wringer::storage::lsm {

// An allocator whose memory is freed all at once.
class Arena {
 public:
  explicit Arena(std::size_t block_bytes) : block_bytes_(block_bytes) {}
  // Aligned to 8 bytes.
  char* Allocate(std::size_t bytes);
  // The sum of all allocations.
  std::size_t bytes() const { return bytes_; }

 private:
  char* AllocateBlock(std::size_t bytes);

  const std::size_t block_bytes_;
  std::vector<std::unique_ptr<char[]>> blocks_;
  char* next_free_ = nullptr;
  std::size_t remaining_bytes_ = 0;
  std::size_t bytes_ = 0;
};

class MemTable {
 public:
  // `expected_bytes` is about how large the memtable will grow.
  explicit MemTable(std::uint64_t expected_bytes);

  // Applies the writes in order. Each write increments `*last` and uses the
  // result as its ordinal. REQUIRES: ordinals ascend over all calls.
  void Apply(absl::Span<const Write> writes, Ordinal* last);

  // Looks up `key` as it was after the write with ordinal `at`. `hash` is
  // Hash64(key). `*value` points into this memtable.
  KeyLookupResult Get(Slice key, std::uint64_t hash, Ordinal at,
                      Slice* value) const;

  const RangeTombstones& range_tombstones() const { return range_tombstones_; }
  bool empty() const { return arena_.bytes() == initial_arena_bytes_; }
  std::uint64_t bytes() const { return arena_.bytes() + range_bytes_; }
  std::uint64_t entries() const { return entries_; }
  std::uint64_t deletions() const { return deletions_; }

 private:
  friend class MemTableSource;
  static constexpr int kMaxHeight = 12;
  struct Node;

  // An element of `newest_nodes_`. A write replaces `node` by a node with the
  // same key.
  struct NewestNode {
    mutable const Node* node;
  };
  struct HashedKey {
    Slice key;
    std::uint64_t hash;
  };
  // The hash function and the equality of `newest_nodes_`.
  struct KeyHashAndEqual {
    using is_transparent = void;
    std::size_t operator()(const HashedKey& key) const { return key.hash; }
    std::size_t operator()(NewestNode newest) const;
    bool operator()(NewestNode a, const HashedKey& b) const;
    bool operator()(NewestNode a, NewestNode b) const {
      return a.node == b.node;
    }
  };
  // A node that is not in the skip list yet.
  struct UnlinkedNode {
    Node* node;
    int height;
    std::uint64_t sort_prefix;  // the bytes of its key that Sort compares now
  };

  void Insert(const Write& write, std::uint64_t hash, Ordinal ordinal);
  // Puts all nodes into the skip list. Call it before a search.
  void LinkPendingNodes() const;
  // REQUIRES: the first `common` bytes of all keys are equal.
  static void Sort(absl::Span<UnlinkedNode> nodes, std::size_t common,
                   int passes);
  void DeleteRange(Slice begin, Slice end, Ordinal ordinal);
  Node* NewNode(Slice key, Slice value, bool deleted, Ordinal ordinal,
                int height);
  int RandomHeight();
  // The first node that is not ordered before (key, at).
  const Node* Find(Slice key, Ordinal at) const;
  // The last node with a key below `*key` (null: no limit), or null if none.
  const Node* FindBefore(const Slice* key) const;

  Arena arena_;
  absl::flat_hash_set<NewestNode, KeyHashAndEqual, KeyHashAndEqual>
      newest_nodes_;  // one for each key
  mutable std::vector<UnlinkedNode> unlinked_nodes_;
  RangeTombstones range_tombstones_;
  std::uint64_t range_bytes_ = 0;
  std::uint64_t entries_ = 0;
  std::uint64_t deletions_ = 0;  // range deletions are not counted
  std::uint64_t random_counter_ = 0;
  mutable int height_ = 1;
  Node* const head_;
  std::size_t initial_arena_bytes_;
};

// Visits the entries of a memtable as they were after the write with ordinal
// `at`.
class MemTableSource : public Source {
 public:
  MemTableSource(std::shared_ptr<const MemTable> table, Ordinal at)
      : table_(std::move(table)), read_ordinal_(at) {
    table_->LinkPendingNodes();
    has_range_deletes_ = !table_->range_tombstones().empty();
  }
  void Seek(Slice target) override;
  void SeekToFirst() override;
  void Next() override;
  void SeekBefore(Slice target) override {
    SkipBackToVisible(table_->FindBefore(&target));
  }
  void SeekToLast() override { SkipBackToVisible(table_->FindBefore(nullptr)); }
  void Prev() override;
  bool RangeDeletionCovers(Slice key, KeyRange* range) override;

 private:
  // Goes to the newest visible node of the first key at or after `node`.
  void SkipToVisible(const MemTable::Node* node);
  // Like `SkipToVisible`, but backwards: finds the last visible key <= the key
  // of `node`.
  void SkipBackToVisible(const MemTable::Node* node);
  void SetCurrentNode(const MemTable::Node* node);
  // True if this reader sees a later range deletion that deletes the node's
  // key.
  bool IsRangeDeleted(const MemTable::Node& node) const;
  // Returns the node after `node`. Also prefetches a later node, because a
  // flush visits nodes that are no longer in the CPU caches.
  const MemTable::Node* NextWithPrefetch(const MemTable::Node* node);

  const std::shared_ptr<const MemTable> table_;
  const Ordinal read_ordinal_;
  const MemTable::Node* node_ = nullptr;
  // `prefetch_distance_` nodes after node_.
  const MemTable::Node* prefetched_node_ = nullptr;
  int prefetch_distance_ = 0;
};

}  // namespace wringer::storage::lsm

#endif  // WR_ENGINE_STORAGE_LSM_MEMTABLE_H_
