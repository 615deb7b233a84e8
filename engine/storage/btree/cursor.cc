#include "engine/storage/btree/cursor.h"

#include <algorithm>
#include <utility>

#include "engine/base/status_macros.h"

namespace wringer::storage::btree {

void TreeCursor::Reset() {
  valid_ = false;
  leaves_since_seek_ = 0;
  read_ahead_bytes_ = 0;
  path_.clear();
}

// Goes down from `pointer`. `choose` returns the index of the child to take in
// each inner node, and of the entry in the leaf. An index outside the leaf
// makes the cursor invalid.
template <typename Choose>
absl::Status TreeCursor::Descend(NodePointer pointer, const Choose& choose) {
  while (true) {
    WR_ASSIGN_OR_RETURN(NodeRef node, store_->Load(pointer));
    const std::size_t at = choose(*node);
    if (node->level() == 0) {
      if (at < node->size()) EnterLeaf(std::move(node), at);
      return absl::OkStatus();
    }
    pointer = node->ChildAt(at);
    path_.push_back({std::move(node), at});
  }
}

absl::Status TreeCursor::Seek(Slice key) {
  Reset();
  if (root_.is_null()) return absl::OkStatus();
  WR_RETURN_IF_ERROR(Descend(root_, [key](const Node& node) {
    return node.level() == 0 ? node.LowerBound(key) : node.ChildOf(key);
  }));
  return valid_ ? absl::OkStatus() : NextLeaf();
}

absl::Status TreeCursor::NextLeaf() {
  valid_ = false;
  while (!path_.empty() &&
         ++path_.back().child_index == path_.back().node->size()) {
    path_.pop_back();
  }
  if (path_.empty()) return absl::OkStatus();
  const PathEntry& step = path_.back();
  if (step.node->level() > 1) {
    return Descend(step.node->ChildAt(step.child_index),
                   [](const Node&) { return std::size_t{0}; });
  }
  if (++leaves_since_seek_ >= kLeavesBeforeReadAhead) {
    read_ahead_bytes_ =
        std::clamp(2 * read_ahead_bytes_, 2 * store_->page_bytes(),
                   std::max(kMaxReadAheadBytes, 2 * store_->page_bytes()));
  }
  WR_ASSIGN_OR_RETURN(NodeRef leaf,
                      store_->LoadWithReadAhead(*step.node, step.child_index,
                                                read_ahead_bytes_));
  EnterLeaf(std::move(leaf), 0);
  return absl::OkStatus();
}

absl::Status TreeCursor::SeekBefore(const Slice* key) {
  Reset();
  if (root_.is_null()) return absl::OkStatus();
  WR_RETURN_IF_ERROR(Descend(root_, [key](const Node& node) {
    if (key == nullptr) return node.size() - 1;
    // If no key in the leaf is smaller, the index wraps and is outside the
    // leaf.
    return node.level() == 0 ? node.LowerBound(*key) - 1 : node.ChildOf(*key);
  }));
  return valid_ ? absl::OkStatus() : PrevLeaf();
}

absl::Status TreeCursor::Prev() {
  if (at_ == 0) return PrevLeaf();
  --at_;
  LoadCurrentEntry();
  return absl::OkStatus();
}

absl::Status TreeCursor::PrevLeaf() {
  valid_ = false;
  while (!path_.empty() && path_.back().child_index == 0) path_.pop_back();
  if (path_.empty()) return absl::OkStatus();
  PathEntry& step = path_.back();
  return Descend(step.node->ChildAt(--step.child_index),
                 [](const Node& node) { return node.size() - 1; });
}

void TreeCursor::EnterLeaf(NodeRef leaf, std::size_t at) {
  leaf_ = std::move(leaf);
  at_ = at;
  const Slice prefix = leaf_->prefix();
  prefix_bytes_ = prefix.size();
  if (prefix_bytes_ > key_.size()) key_.resize(2 * prefix_bytes_);
  if (prefix_bytes_ > 0) {
    std::memcpy(key_.data(), prefix.data(), prefix_bytes_);
  }
  valid_ = true;
  LoadCurrentEntry();
}

}  // namespace wringer::storage::btree
