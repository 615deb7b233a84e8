#include "engine/storage/btree/read_view.h"

#include <algorithm>

namespace wringer::storage::btree {

BtreeIterator::BtreeIterator(const std::shared_ptr<PageStore>& store,
                             ViewState contents)
    : store_(store.get()),
      view_(store, std::move(contents)),
      recent_(view_.state().recent.get(), view_.state().visible_upto),
      merging_(view_.state().merging.get(),
               view_.state().merging == nullptr
                   ? 0
                   : view_.state().merging->last_write()),
      tree_(store_, view_.state().root),
      has_range_deletes_(view_.state().recent->has_range_deletes() ||
                         (view_.state().merging != nullptr &&
                          view_.state().merging->has_range_deletes())) {}

void BtreeIterator::Seek(Slice target) {
  backward_ = false;
  recent_.Seek(target);
  if (view_.state().merging != nullptr) merging_.Seek(target);
  status_ = tree_.Seek(target);
  SkipToVisible();
}

void BtreeIterator::SeekBack(const Slice* target) {
  backward_ = true;
  recent_.SeekBefore(target);
  if (view_.state().merging != nullptr) merging_.SeekBefore(target);
  status_ = tree_.SeekBefore(target);
  SkipToVisible();
}

void BtreeIterator::NextFromAllSources() {
  if (backward_) {
    std::string after(key_.data(), key_.size());
    after.push_back('\0');  // the smallest key above it
    return Seek(after);
  }
  AdvanceSources(current_sources_);
  SkipToVisible();
}

void BtreeIterator::Prev() {
  if (!backward_) return SeekBefore(key_);
  AdvanceSources(current_sources_);
  SkipToVisible();
}

void BtreeIterator::SkipToVisible() {
  valid_ = false;
  tree_only_keys_ = 0;
  while (status_.ok()) {
    if (has_range_deletes_ && SkipDeletedRange()) continue;
    current_sources_ = SourcesAtNextKey();
    if (!current_sources_.recent && !current_sources_.merging &&
        !current_sources_.tree)
      return;
    if (LoadFromSources(current_sources_)) {
      valid_ = status_.ok();
      tree_only_keys_ = CountTreeOnlyKeys();
      return;
    }
    AdvanceSources(current_sources_);
  }
}

BtreeIterator::SourceSet BtreeIterator::SourcesAtNextKey() const {
  SourceSet places{.tree = tree_.valid()};
  if (!recent_.valid() && !merging_.valid()) [[likely]] {
    return places;
  }
  Slice first = places.tree ? tree_.key() : Slice();
  const auto compare = [&](const Changes::Cursor& cursor, bool* here) {
    if (!cursor.valid()) return;
    const bool none = !places.tree && !places.merging && !places.recent;
    int order = none ? -1 : cursor.key().compare(first);
    if (backward_ && !none) order = -order;
    if (order > 0) return;
    if (order < 0) places = {};
    first = cursor.key();
    *here = true;
  };
  compare(merging_, &places.merging);
  compare(recent_, &places.recent);
  return places;
}

void BtreeIterator::AdvanceSources(const SourceSet& places) {
  if (backward_) {
    if (places.recent) recent_.Prev();
    if (places.merging) merging_.Prev();
    if (places.tree) status_ = tree_.Prev();
    return;
  }
  if (places.recent) recent_.Next();
  if (places.merging) merging_.Next();
  if (places.tree) status_ = tree_.Next();
}

// Takes key and value from the newest source that has the key. False if the key
// is deleted.
bool BtreeIterator::LoadFromSources(const SourceSet& places) {
  const ViewState& contents = view_.state();
  if (places.recent) {
    key_ = recent_.key();
    value_ = recent_.value();
    return recent_.put();
  }
  if (places.merging) {
    key_ = merging_.key();
    value_ = merging_.value();
    return merging_.put() &&
           !contents.recent->CoveringRangeDelete(key_, contents.visible_upto)
                .has_value();
  }
  LoadFromTree();
  return true;
}

void BtreeIterator::LoadFromTree() {
  key_ = tree_.key();
  const Value& value = tree_.value();
  if (!value.overflow) [[likely]] {
    value_ = value.bytes;
    return;
  }
  status_ = store_->ReadValue(value, &overflow_value_);
  value_ = overflow_value_;
  valid_ = status_.ok();
}

std::size_t BtreeIterator::CountTreeOnlyKeys() const {
  if (backward_ || has_range_deletes_ || current_sources_.recent ||
      current_sources_.merging)
    return 0;
  std::size_t keys = tree_.LeftInLeaf();
  for (const Changes::Cursor* cursor : {&recent_, &merging_}) {
    if (cursor->valid() && keys > 0) {
      keys = std::min(keys, tree_.LeftInLeaf(cursor->key()));
    }
  }
  return keys;
}

bool BtreeIterator::SkipDeletedRange() {
  if (!tree_.valid()) return false;
  const ViewState& contents = view_.state();
  auto range =
      contents.recent->CoveringRangeDelete(tree_.key(), contents.visible_upto);
  if (!range.has_value() && contents.merging != nullptr) {
    range = contents.merging->CoveringRangeDelete(
        tree_.key(), contents.merging->last_write());
  }
  if (!range.has_value()) return false;
  // Copy the bound, because the range may move in memory while the tree is
  // read.
  const std::string bound(backward_ ? range->begin : range->end);
  const Slice target = bound;
  status_ = backward_ ? tree_.SeekBefore(&target) : tree_.Seek(target);
  return true;
}

}  // namespace wringer::storage::btree
