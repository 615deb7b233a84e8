#include "engine/storage/btree/changes.h"

#include <algorithm>
#include <new>

#include "engine/base/hash.h"

namespace wringer::storage::btree {

Changes::Changes() : filter_(kFilterWords) {
  head_ = NewItem(Slice(), Slice(), false, kMaxHeight);
}

// ---- memory ----

char* Changes::Allocate(std::size_t bytes) {
  bytes = (bytes + 7) & ~std::size_t{7};
  if (bytes > free_bytes_) {
    // Start with small blocks, because most lists of a simulated node are
    // short.
    const std::size_t block =
        std::max(bytes, std::clamp<std::size_t>(bytes_, 1 << 10, kBlockBytes));
    blocks_.push_back(std::make_unique_for_overwrite<char[]>(block));
    alloc_ptr_ = blocks_.back().get();
    free_bytes_ = block;
  }
  char* const at = alloc_ptr_;
  alloc_ptr_ += bytes;
  free_bytes_ -= bytes;
  bytes_ += bytes;
  return at;
}

Changes::Item* Changes::NewItem(Slice key, Slice value, bool put,
                                std::uint32_t height) {
  char* const at =
      Allocate(sizeof(Item) + height * kLinkBytes + key.size() + value.size());
  auto* const item = new (at) Item{.write_number = last_write_,
                                   .key_bytes = key.size(),
                                   .value_bytes = value.size(),
                                   .height = height,
                                   .put = put};
  std::fill_n(item->links(), height, nullptr);
  char* const bytes = const_cast<char*>(item->bytes());
  std::copy(key.begin(), key.end(), bytes);
  std::copy(value.begin(), value.end(), bytes + key.size());
  return item;
}

// False only if the list has no item for `key`; this saves most searches. It is
// a Bloom filter: each key sets two bits, chosen by its hash.
bool Changes::FilterMayContain(Slice key) const {
  const std::uint64_t hash = Hash64(key);
  const std::uint64_t bits =
      std::uint64_t{1} << (hash & 63) | std::uint64_t{1} << (hash >> 6 & 63);
  return (filter_[(hash >> 12) % kFilterWords] & bits) == bits;
}

void Changes::AddToFilter(Slice key) {
  const std::uint64_t hash = Hash64(key);
  filter_[(hash >> 12) % kFilterWords] |=
      std::uint64_t{1} << (hash & 63) | std::uint64_t{1} << (hash >> 6 & 63);
}

// ---- writes ----

void Changes::Apply(const WriteBatch& batch) {
  for (const Write& write : batch.writes()) {
    ++last_write_;
    switch (write.kind) {
      case Write::Kind::kPut:
        AddKey(write.key, write.value, true);
        break;
      case Write::Kind::kDelete:
        AddKey(write.key, Slice(), false);
        break;
      case Write::Kind::kDeleteRange:
        if (write.key < write.value) AddRangeDelete(write.key, write.value);
        break;
    }
  }
}

void Changes::AddKey(Slice key, Slice value, bool put) {
  Item* before[kMaxHeight];
  const Item* const former = Seek(key, before);
  const bool lived =
      former != nullptr && former->key() == key && Visible(*former);
  if (put && !lived) ++live_keys_;
  if (!put && lived) --live_keys_;
  // Each level of the skip list links a quarter of the items of the level
  // below. The height is a hash of the write's number (`last_write_`) and not
  // random, so that equal runs build equal lists.
  std::uint64_t chance = MulFold(last_write_ ^ 0x9e3779b97f4a7c15,
                                 0xd1342543de82ef95 + key.size());
  std::uint32_t height = 1;
  for (; height < kMaxHeight && (chance & 3) == 0; chance >>= 2) ++height;
  Item* const item = NewItem(key, value, put, height);
  for (std::uint32_t h = 0; h < height; ++h) {
    item->links()[h] = before[h]->links()[h];
    before[h]->links()[h] = item;
  }
  AddToFilter(key);
}

void Changes::AddRangeDelete(Slice begin, Slice end) {
  Slice last;
  bool any = false;
  for (const Item* item = Seek(begin, nullptr);
       item != nullptr && item->key() < end; item = item->next()) {
    // The newest version of a key comes first, and only that one counts.
    if (any && item->key() == last) continue;
    last = item->key();
    any = true;
    if (Visible(*item)) --live_keys_;
  }
  range_deletes_.push_back({std::string(begin.data(), begin.size()),
                            std::string(end.data(), end.size()), last_write_});
  IndexRangeDelete(begin, end);
  bytes_ += kRangeBytes + begin.size() + end.size();
}

// Adds [begin, end) to `delete_fragments_`. Shortens or removes the parts that
// it overlaps.
void Changes::IndexRangeDelete(Slice begin, Slice end) {
  auto part = delete_fragments_.lower_bound(begin);
  if (part != delete_fragments_.begin()) --part;
  while (part != delete_fragments_.end() && Slice(part->first) < end) {
    const DeleteFragment former = part->second;
    if (Slice(former.end) <= begin) {
      ++part;
      continue;
    }
    if (Slice(part->first) < begin) {
      part->second.end.assign(begin.data(), begin.size());
      ++part;
    } else {
      part = delete_fragments_.erase(part);
    }
    if (end < Slice(former.end)) {
      delete_fragments_.emplace(std::string(end.data(), end.size()), former);
      break;
    }
  }
  delete_fragments_.insert_or_assign(
      std::string(begin.data(), begin.size()),
      DeleteFragment{std::string(end.data(), end.size()), last_write_});
}

// ---- reads ----

Changes::Item* Changes::Seek(Slice key, Item** before) const {
  Item* at = head_;
  const Item* known = nullptr;  // an item that is not below `key`
  for (int h = kMaxHeight - 1; h >= 0; --h) {
    Item* next = at->links()[h];
    // Prefetch the item that the search needs next if it goes down one level
    // here.
    if (h > 0) __builtin_prefetch(at->links()[h - 1]);
    while (next != nullptr && next != known && next->key() < key) {
      at = next;
      next = at->links()[h];
    }
    known = next;
    if (before != nullptr) before[h] = at;
  }
  return at->next();
}

const Changes::Item* Changes::LastItemBefore(const Slice* key) const {
  Item* at = head_;
  for (int h = kMaxHeight - 1; h >= 0; --h) {
    Item* next = at->links()[h];
    while (next != nullptr && (key == nullptr || next->key() < *key)) {
      at = next;
      next = at->links()[h];
    }
  }
  return at == head_ ? nullptr : at;
}

Changes::CoveringDelete Changes::LastCoveringDelete(Slice key,
                                                    WriteNumber at) const {
  if (range_deletes_.empty()) return {};
  if (at >= range_deletes_.back().write_number) {
    auto part = delete_fragments_.upper_bound(key);
    if (part == delete_fragments_.begin()) return {};
    --part;
    if (Slice(part->second.end) <= key) return {};
    return {{part->first, part->second.end}, part->second.write_number};
  }
  for (auto range = range_deletes_.rbegin(); range != range_deletes_.rend();
       ++range) {
    if (range->write_number <= at && Slice(range->begin) <= key &&
        key < Slice(range->end)) {
      return {{range->begin, range->end}, range->write_number};
    }
  }
  return {};
}

Changes::LookupResult Changes::Search(Slice key, WriteNumber at,
                                      Slice* value) const {
  const Item* item = Seek(key, nullptr);
  while (item != nullptr && item->write_number > at && item->key() == key) {
    item = item->next();
  }
  const WriteNumber deleted = LastCoveringDelete(key, at).write_number;
  if (item == nullptr || item->key() != key || item->write_number < deleted) {
    return deleted > 0 ? LookupResult::kDeleted : LookupResult::kNothing;
  }
  if (!item->put) return LookupResult::kDeleted;
  *value = item->value();
  return LookupResult::kPut;
}

void Changes::Cursor::SkipToVisible() {
  while (item_ != nullptr && item_->write_number > visible_upto_)
    item_ = item_->next();
  put_ =
      item_ != nullptr && item_->put &&
      changes_->LastCoveringDelete(item_->key(), visible_upto_).write_number <
          item_->write_number;
}

void Changes::Cursor::Next() {
  const Slice key = item_->key();
  do {
    item_ = item_->next();
  } while (item_ != nullptr && item_->key() == key);
  SkipToVisible();
}

void Changes::Cursor::SeekBefore(const Slice* key) {
  const Item* before = changes_->LastItemBefore(key);
  while (before != nullptr) {
    const Slice last = before->key();
    Seek(last);
    if (item_ != nullptr && item_->key() == last) return;
    before = changes_->LastItemBefore(&last);  // all its versions are too new
  }
  item_ = nullptr;
}

// ---- listing all changes ----

std::vector<RangeDelete> Changes::RangeDeletes() const {
  std::vector<RangeDelete> ranges;
  for (const auto& [begin, part] : delete_fragments_) {
    if (!ranges.empty() && ranges.back().end == begin) {
      ranges.back().end = part.end;
    } else {
      ranges.push_back({begin, part.end});
    }
  }
  return ranges;
}

std::vector<KeyChange> Changes::Keys() const {
  std::vector<KeyChange> keys;
  Cursor cursor(this, last_write_);
  for (cursor.Seek(Slice()); cursor.valid(); cursor.Next()) {
    keys.push_back({cursor.key(), cursor.value(), cursor.put()});
  }
  return keys;
}

}  // namespace wringer::storage::btree
