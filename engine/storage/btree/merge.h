// Merges changes into a version of the tree, which makes the next version.
//
// The tree is walked in key order. A subtree without changes becomes part of
// the new tree as it is, unless it must fill up a nearly empty node before it.
// A subtree that lies in a deleted range is dropped without being read. All
// other nodes are read, and their entries are written to new nodes together
// with the changes.
#ifndef WR_ENGINE_STORAGE_BTREE_MERGE_H_
#define WR_ENGINE_STORAGE_BTREE_MERGE_H_

#include <cstddef>
#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "engine/base/slice.h"
#include "engine/storage/btree/changes.h"
#include "engine/storage/btree/page_store.h"
#include "engine/storage/btree/tree_builder.h"

namespace wringer::storage::btree {

class Merge {
 public:
  // Ranges and keys ascend, and the ranges do not overlap. Ranges are deleted
  // before keys are put.
  Merge(PageStore* store, Edit* edit, absl::Span<const RangeDelete> ranges,
        absl::Span<const KeyChange> keys)
      : store_(store),
        edit_(edit),
        builder_(edit, store->page_bytes()),
        range_deletes_(ranges),
        keys_(keys) {}

  // Returns the root of the new tree, whose pages are all written. May yield.
  absl::StatusOr<NodePointer> Run(const NodePointer& root);

  // nullopt: above all keys.
 private:
  using Bound = std::optional<Slice>;

  // The subtree holds the keys from `begin` up to `end`, excluded.
  absl::Status Visit(const NodePointer& tree, Slice begin, Bound end);
  absl::Status VisitChildren(const Node& node, Slice begin, Bound end);
  absl::Status VisitLeaf(const Node& leaf, Bound end);
  absl::Status AddKeysBelow(Bound end);
  bool IsRangeDeleted(Slice key);
  void AccountForRemoval(Slice key, const Value& value);

  PageStore* const store_;
  Edit* const edit_;
  TreeBuilder builder_;
  // The changes that are not merged yet.
  absl::Span<const RangeDelete> range_deletes_;
  absl::Span<const KeyChange> keys_;
};

}  // namespace wringer::storage::btree

#endif  // WR_ENGINE_STORAGE_BTREE_MERGE_H_
