// Visits the keys of one version of the tree. The longer a scan runs, the more
// leaves it reads at once, because each read may cost a disk seek.
#ifndef WR_ENGINE_STORAGE_BTREE_CURSOR_H_
#define WR_ENGINE_STORAGE_BTREE_CURSOR_H_

#include <cstddef>
#include <cstring>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/storage/btree/page_store.h"

namespace wringer::storage::btree {

// The tree's version must be pinned (PageStore::Pin) while the cursor lives.
class TreeCursor {
 public:
  TreeCursor(PageStore* store, const NodePointer& root)
      : store_(store), root_(root) {}

  // Goes to the first key that is not below `key`. May yield.
  absl::Status Seek(Slice key);
  // Goes to the last key below `*key`, or to the last one if `key` is null. May
  // yield.
  absl::Status SeekBefore(const Slice* key);
  // REQUIRES: valid(). Both may yield at the end of a leaf.
  absl::Status Prev();
  absl::Status Next() { return NextInLeaf() ? absl::OkStatus() : NextLeaf(); }
  // Like Next, but does not yield: returns false at the last key of a leaf, and
  // stays there.
  bool NextInLeaf() {
    if (at_ + 1 == leaf_->size()) [[unlikely]] {
      return false;
    }
    ++at_;
    LoadCurrentEntry();
    return true;
  }
  // How many keys follow in this leaf. With `limit`, only keys below it count.
  std::size_t LeftInLeaf() const { return leaf_->size() - 1 - at_; }
  std::size_t LeftInLeaf(Slice limit) const {
    return leaf_->LowerBound(limit) - 1 - at_;
  }
  bool valid() const { return valid_; }
  Slice key() const { return {key_.data(), key_bytes_}; }
  // The value as stored in the leaf. A large value must still be read from its
  // own pages.
  const Value& value() const { return value_; }

 private:
  struct PathEntry {
    NodeRef node;
    std::size_t child_index;
  };
  static constexpr std::size_t kMaxReadAheadBytes = 256 << 10;
  // Short scans read one leaf at a time. A scan reads ahead once it has moved
  // to a next leaf this many times.
  static constexpr std::size_t kLeavesBeforeReadAhead = 4;
  absl::Status NextLeaf();
  absl::Status PrevLeaf();
  template <typename Choose>
  absl::Status Descend(NodePointer pointer, const Choose& choose);
  void Reset();
  void EnterLeaf(NodeRef leaf, std::size_t at);
  void LoadCurrentEntry() {
    Slice suffix;
    leaf_->CellAt(at_, &suffix, &value_);
    key_bytes_ = prefix_bytes_ + suffix.size();
    if (key_bytes_ > key_.size()) [[unlikely]] {
      key_.resize(2 * key_bytes_);
    }
    std::memcpy(key_.data() + prefix_bytes_, suffix.data(), suffix.size());
  }

  PageStore* const store_;
  const NodePointer root_;
  std::size_t leaves_since_seek_ = 0;  // leaves entered since the last Seek
  std::size_t read_ahead_bytes_ = 0;
  std::vector<PathEntry> path_;  // inner nodes, from the root down
  NodeRef leaf_;
  std::size_t at_ = 0;  // index in the leaf
  bool valid_ = false;
  std::string key_;  // its first key_bytes_ are the current key
  std::size_t key_bytes_ = 0;
  std::size_t prefix_bytes_ = 0;  // length of the leaf's key prefix
  Value value_;
};

}  // namespace wringer::storage::btree

#endif  // WR_ENGINE_STORAGE_BTREE_CURSOR_H_
