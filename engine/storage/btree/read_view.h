// A read view of the B-tree engine, and the iterator over its keys.
#ifndef WR_ENGINE_STORAGE_BTREE_READ_VIEW_H_
#define WR_ENGINE_STORAGE_BTREE_READ_VIEW_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "engine/base/slice.h"
#include "engine/base/types.h"
#include "engine/storage/btree/changes.h"
#include "engine/storage/btree/cursor.h"
#include "engine/storage/btree/page_store.h"
#include "engine/storage/storage_engine.h"

namespace wringer::storage::btree {

// The newest writes are in `recent`, older ones in `merging` (if not null), and
// the oldest in the tree. Some writes of `merging` may already be in the tree,
// with the same values.
struct ViewState {
  std::shared_ptr<const Changes> recent{};
  // Writes in `recent` after this stamp are ignored.
  Changes::WriteNumber visible_upto = 0;
  std::shared_ptr<const Changes> merging{};
  NodePointer root{};
  std::uint64_t version = 0;  // of the tree
  SequenceNumber sequence{};
};

// Prevents the pages of the contents from being reused.
class PinnedView : public ReadView {
 public:
  PinnedView(std::shared_ptr<PageStore> store, ViewState contents)
      : store_(std::move(store)), state_(std::move(contents)) {
    store_->Pin(state_.version);
  }
  ~PinnedView() override { store_->Unpin(state_.version); }
  SequenceNumber sequence() const override { return state_.sequence; }
  const ViewState& state() const { return state_; }

 private:
  const std::shared_ptr<PageStore> store_;
  const ViewState state_;
};

class BtreeIterator : public Iterator {
 public:
  BtreeIterator(const std::shared_ptr<PageStore>& store, ViewState contents);

  void Seek(Slice target) override;
  void SeekToFirst() override { Seek(Slice()); }
  void SeekBefore(Slice target) override { SeekBack(&target); }
  void SeekToLast() override { SeekBack(nullptr); }
  void Next() override {
    if (tree_only_keys_ == 0 || !tree_.NextInLeaf())
      return NextFromAllSources();
    --tree_only_keys_;
    LoadFromTree();
  }
  void Prev() override;
  bool Valid() const override { return valid_; }
  Slice key() const override { return key_; }
  Slice value() const override { return value_; }
  absl::Status status() const override { return status_; }

 private:
  // Which of the three sources (see ViewState) have the current key.
  struct SourceSet {
    bool recent = false;
    bool merging = false;
    bool tree = false;
  };
  void NextFromAllSources();
  void SeekBack(const Slice* target);
  // Moves to the next key that is not deleted, starting at the lowest current
  // key of the three sources (the highest when iterating backwards).
  void SkipToVisible();
  SourceSet SourcesAtNextKey() const;
  void AdvanceSources(const SourceSet& places);
  // If a range delete covers the tree's current key, moves the tree's cursor
  // out of the range and returns true.
  bool SkipDeletedRange();
  bool LoadFromSources(const SourceSet& places);
  void LoadFromTree();
  // How many keys follow in this leaf before the next key of `recent_` or
  // `merging_`. Next() takes these from the tree alone. 0 if that is not safe,
  // for example with range deletes.
  std::size_t CountTreeOnlyKeys() const;

  PageStore* const store_;
  const PinnedView view_;
  Changes::Cursor recent_;
  Changes::Cursor merging_;
  TreeCursor tree_;
  const bool has_range_deletes_;  // there are range deletes
  bool backward_ = false;         // the direction of the three cursors
  SourceSet current_sources_;
  std::size_t tree_only_keys_ = 0;  // see CountTreeOnlyKeys; 0 if backward
  bool valid_ = false;
  Slice key_;
  Slice value_;
  // Holds a value that was read from its own pages.
  std::string overflow_value_;
  absl::Status status_;
};

}  // namespace wringer::storage::btree

#endif  // WR_ENGINE_STORAGE_BTREE_READ_VIEW_H_
