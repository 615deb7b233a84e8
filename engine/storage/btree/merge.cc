#include "engine/storage/btree/merge.h"

#include <cstdint>
#include <string>

#include "engine/base/marks.h"
#include "engine/base/status_macros.h"

namespace wringer::storage::btree {

absl::StatusOr<NodePointer> Merge::Run(const NodePointer& root) {
  if (root.is_null()) {
    WR_RETURN_IF_ERROR(AddKeysBelow(std::nullopt));
  } else {
    WR_RETURN_IF_ERROR(Visit(root, Slice(), std::nullopt));
  }
  WR_ASSIGN_OR_RETURN(const NodePointer merged, builder_.Finish());
  WR_RETURN_IF_ERROR(edit_->Flush());
  return merged;
}

absl::Status Merge::Visit(const NodePointer& tree, Slice begin, Bound end) {
  while (!range_deletes_.empty() && range_deletes_.front().end <= begin) {
    range_deletes_.remove_prefix(1);
  }
  const auto starts_below_end = [&end](Slice key) {
    return !end.has_value() || key < *end;
  };
  const bool range =
      !range_deletes_.empty() && starts_below_end(range_deletes_.front().begin);
  if (range && end.has_value() && range_deletes_.front().begin <= begin &&
      *end <= range_deletes_.front().end) {
    edit_->RemoveSubtree(tree);
    return AddKeysBelow(end);
  }
  const bool changes =
      range || (!keys_.empty() && starts_below_end(keys_.front().key));
  if (!changes) {
    if (builder_.CanAdd(tree.level)) return builder_.AddTree(tree, begin, end);
    WR_MARK(kBtreePagesMerged);
  }
  WR_ASSIGN_OR_RETURN(const NodeRef node, store_->Load(tree));
  edit_->Remove(tree.extent());
  return tree.level == 0 ? VisitLeaf(*node, end)
                         : VisitChildren(*node, begin, end);
}

absl::Status Merge::VisitChildren(const Node& node, Slice begin, Bound end) {
  std::string from(begin.data(), begin.size());
  std::string to;
  for (std::size_t i = 0; i < node.size(); ++i) {
    const bool last = i + 1 == node.size();
    if (!last) node.KeyAt(i + 1, &to);
    WR_RETURN_IF_ERROR(Visit(node.ChildAt(i), from, last ? end : Bound(to)));
    from.swap(to);
  }
  return absl::OkStatus();
}

absl::Status Merge::VisitLeaf(const Node& leaf, Bound end) {
  std::string key;
  for (std::size_t i = 0; i < leaf.size(); ++i) {
    leaf.KeyAt(i, &key);
    WR_RETURN_IF_ERROR(AddKeysBelow(Slice(key)));
    const Value value = leaf.ValueAt(i);
    // If the key has a new value, the next call of AddKeysBelow adds it.
    const bool changed = !keys_.empty() && keys_.front().key == key;
    if (changed || IsRangeDeleted(key)) {
      AccountForRemoval(key, value);
    } else {
      WR_RETURN_IF_ERROR(builder_.Add(key, value));
    }
  }
  return AddKeysBelow(end);
}

absl::Status Merge::AddKeysBelow(Bound end) {
  while (!keys_.empty() && (!end.has_value() || keys_.front().key < *end)) {
    const KeyChange& change = keys_.front();
    keys_.remove_prefix(1);
    if (!change.put) continue;
    edit_->live_bytes_delta +=
        static_cast<std::int64_t>(change.key.size() + change.value.size());
    WR_RETURN_IF_ERROR(builder_.Add(change.key, change.value));
  }
  return absl::OkStatus();
}

bool Merge::IsRangeDeleted(Slice key) {
  while (!range_deletes_.empty() && range_deletes_.front().end <= key) {
    range_deletes_.remove_prefix(1);
  }
  return !range_deletes_.empty() && range_deletes_.front().begin <= key;
}

void Merge::AccountForRemoval(Slice key, const Value& value) {
  edit_->live_bytes_delta -=
      static_cast<std::int64_t>(key.size() + value.length);
  if (value.overflow) edit_->Remove(store_->ExtentOf(value));
}

}  // namespace wringer::storage::btree
