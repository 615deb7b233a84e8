// Builds the nodes of a tree from sorted entries and from whole subtrees of an
// older tree.
//
// The entries of each level are buffered until they fill two pages. Then the
// first page of entries becomes a node, and the node's pointer becomes an entry
// of the level above. So consecutive nodes are full. When a subtree is added,
// the buffered entries are written first. If they exceed one page, they are
// split evenly.
//
// The builder tries to fill each node to at least a quarter. If the buffered
// entries of a level fill less, CanAdd() is false: the caller must add the
// subtree's entries one by one, so that they share a node with the buffered
// ones.
#ifndef WR_ENGINE_STORAGE_BTREE_TREE_BUILDER_H_
#define WR_ENGINE_STORAGE_BTREE_TREE_BUILDER_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "engine/storage/btree/format.h"
#include "engine/storage/btree/node.h"
#include "engine/storage/btree/page_store.h"

namespace wringer::storage::btree {

// Copies of the entries of one level that are not in a node yet.
class PendingEntries {
 public:
  void Add(int level, const Entry& entry);
  void DropFirst(std::size_t n);

  std::size_t size() const { return entries_.size(); }
  Entry At(std::size_t i) const;
  // Upper bound of the size of a node with the first `n` entries.
  std::size_t BytesOf(std::size_t n) const;
  std::size_t Bytes() const { return BytesOf(size()); }
  // How many of the first entries fit into `bytes`, but at least `least`.
  std::size_t CountFitting(std::size_t bytes, std::size_t least) const;

 private:
  struct PendingEntry {
    std::size_t key_offset;  // offset in bytes_; the value follows the key
    std::size_t key_bytes;
    // Sum of EntryBytes up to and including this entry.
    std::size_t cumulative_bytes;
    Value value;
    NodePointer child;
  };
  Slice KeyAt(std::size_t i) const {
    return {bytes_.data() + entries_[i].key_offset, entries_[i].key_bytes};
  }

  std::vector<PendingEntry> entries_;
  std::string bytes_;
  // `cumulative_bytes` of the last entry that was dropped.
  std::size_t dropped_bytes_ = 0;
};

class TreeBuilder {
 public:
  TreeBuilder(Edit* edit, std::size_t page_bytes)
      : edit_(edit), page_bytes_(page_bytes) {}

  // Keys must ascend over all calls. Each call may yield.
  absl::Status Add(Slice key, Slice value);
  // Adds a value of an older tree. If it has pages of its own, they are kept.
  absl::Status Add(Slice key, const Value& value);
  // Adds a subtree with the keys from `begin` up to `end`, excluded; without
  // `end` it is the last one. REQUIRES: CanAdd(tree.level).
  absl::Status AddTree(const NodePointer& tree, Slice begin,
                       std::optional<Slice> end);
  bool CanAdd(int level) const;
  // Returns the root of the new tree; a none() pointer if nothing was added.
  absl::StatusOr<NodePointer> Finish();

 private:
  absl::Status AddEntry(int level, const Entry& entry);
  absl::Status EmitFirst(int level, std::size_t n);
  absl::Status EmitAll(int level);
  bool HasEntriesAbove(int level) const;

  Edit* const edit_;
  const std::size_t page_bytes_;
  std::array<PendingEntries, kMaxLevel + 1> pending_;
  // The separator key of the next leaf is derived from one of these: the last
  // key of the previous leaf, or the end of the previous subtree.
  std::optional<std::string> last_key_;
  std::optional<std::string> next_separator_;
};

}  // namespace wringer::storage::btree

#endif  // WR_ENGINE_STORAGE_BTREE_TREE_BUILDER_H_
