#include "engine/storage/memory/table.h"

#include <utility>

#include "engine/base/check.h"

namespace wringer::storage::memory {

void Table::Consume(WriteBatch* batch, SequenceNumber seq) {
  WR_CHECK(!IsVisibleToReader(seq));
  for (Write& write : batch->writes()) {
    switch (write.kind) {
      case Write::Kind::kPut:
        Put(write.key, &write.value, seq);
        break;
      case Write::Kind::kDelete:
        Delete(write.key, seq);
        break;
      case Write::Kind::kDeleteRange:
        DeleteRange(write.key, write.value, seq);
        break;
    }
  }
}

Node* Table::Find(Slice key) const {
  const auto it = nodes_by_key_.find(key);
  return it == nodes_by_key_.end() ? nullptr : *it;
}

const std::string* Table::Get(Slice key) const {
  const Node* const node = Find(key);
  return node != nullptr && node->has_value ? &node->value : nullptr;
}

namespace {

// The value of `node` at `at`, or null.
const std::string* ValueAt(const Node& node, SequenceNumber at) {
  if (node.seq <= at) return node.has_value ? &node.value : nullptr;
  const Version* version = node.older.get();
  while (version != nullptr && version->seq > at)
    version = version->older.get();
  return version != nullptr && version->has_value ? &version->value : nullptr;
}

// Gives `*stored` the contents of `*value`. A small value is copied, so that
// the batch keeps its buffer, which is in the CPU cache.
void Replace(std::string* stored, std::string* value) {
  constexpr std::size_t kSmall = 256;
  const std::size_t most = 2 * value->size() + 64;  // limits unused capacity
  if (value->size() <= kSmall && stored->capacity() <= most) {
    stored->assign(value->data(), value->size());
    return;
  }
  // A batch reuses its strings, so this one may have held a large value.
  if (value->capacity() > most) value->shrink_to_fit();
  stored->swap(*value);
}

}  // namespace

const std::string* Table::GetAt(Slice key, SequenceNumber at) const {
  const Node* const node = Find(key);
  return node == nullptr ? nullptr : ValueAt(*node, at);
}

void Table::Put(Slice key, std::string* value, SequenceNumber seq) {
  Node* node = Find(key);
  const bool fresh = node == nullptr;
  if (!fresh && node->has_value) {
    live_bytes_ -= node->value.size();
  } else {
    ++key_count_;
    live_bytes_ += key.size();
  }
  if (fresh) {
    auto owned = std::make_unique<Node>(key);
    node = owned.get();
    nodes_by_key_.insert(node);
    map_.emplace(node->key, std::move(owned));
    ++structure_version_;
    node->value = *value;  // a copy has no unused capacity
  } else {
    PreserveForReaders(*node);
    Replace(&node->value, value);
  }
  node->seq = seq;
  node->has_value = true;
  live_bytes_ += node->value.size();
}

void Table::Delete(Slice key, SequenceNumber seq) {
  const auto it = map_.find(key);
  if (it != map_.end()) DeleteAt(it, seq);
}

void Table::DeleteRange(Slice begin, Slice end, SequenceNumber seq) {
  auto it = map_.lower_bound(begin);
  while (it != map_.end() && it->first < end) it = DeleteAt(it, seq);
}

Table::Map::iterator Table::DeleteAt(Map::iterator it, SequenceNumber seq) {
  Node& node = *it->second;
  if (node.has_value) {
    --key_count_;
    live_bytes_ -= node.key.size() + node.value.size();
  }
  PreserveForReaders(node);
  if (node.older == nullptr) {
    keys_to_trim_.erase(node.key);
    return Erase(it);
  }
  node.value.clear();
  node.has_value = false;
  node.seq = seq;
  return ++it;
}

Table::Map::iterator Table::Erase(Map::iterator it) {
  nodes_by_key_.erase(it->first);
  // The map's key is a slice of the node, so the node must live longer.
  const std::unique_ptr<Node> node = std::move(it->second);
  ++structure_version_;
  return map_.erase(it);
}

void Table::PreserveForReaders(Node& node) {
  if (!IsVisibleToReader(node.seq)) return;
  auto old = std::make_unique<Version>();
  old->seq = node.seq;
  old->has_value = node.has_value;
  old->value = std::move(node.value);
  old->older = std::move(node.older);
  node.older = std::move(old);
  ++old_versions_;
  keys_to_trim_.insert(node.key);
}

void Table::Unpin(SequenceNumber at) {
  const auto pin = pin_counts_.find(at);
  WR_CHECK(pin != pin_counts_.end());
  const bool was_oldest = pin == pin_counts_.begin();
  if (--pin->second > 0) return;
  pin_counts_.erase(pin);
  if (!was_oldest) return;
  // If no read view is left, only the newest versions must be kept.
  const SequenceNumber oldest = pin_counts_.empty()
                                    ? SequenceNumber{~std::uint64_t{0}}
                                    : pin_counts_.begin()->first;
  const StringSet untidy = std::exchange(keys_to_trim_, {});
  for (const std::string& key : untidy) TrimOldVersions(key, oldest);
}

// Drops the versions of `key` that no reader at or after `oldest` can see.
void Table::TrimOldVersions(const std::string& key, SequenceNumber oldest) {
  const auto it = map_.find(key);
  if (it == map_.end()) return;
  Node& node = *it->second;
  std::unique_ptr<Version>* link = &node.older;
  SequenceNumber newer = node.seq;
  while (*link != nullptr && newer > oldest) {
    newer = (*link)->seq;
    link = &(*link)->older;
  }
  for (const Version* v = link->get(); v != nullptr; v = v->older.get()) {
    --old_versions_;
  }
  link->reset();
  if (node.older != nullptr) {
    keys_to_trim_.insert(key);
  } else if (!node.has_value) {
    Erase(it);
  }
}

void Table::Cursor::Seek(Slice target) {
  it_ = table_->map_.lower_bound(target);
  structure_version_ = table_->structure_version_;
  prefetched_next_ = prefetched_end_ = 0;
  SkipToVisible();
}

void Table::Cursor::Next() {
  WR_CHECK(valid_);
  if (structure_version_ != table_->structure_version_) {
    it_ = table_->map_.upper_bound(key_);
    structure_version_ = table_->structure_version_;
    prefetched_next_ = prefetched_end_ = 0;
  }
  SkipToVisible();
}

void Table::Cursor::SeekBefore(const Slice* target) {
  const Map& map = table_->map_;
  it_ = target == nullptr ? map.end() : map.lower_bound(*target);
  structure_version_ = table_->structure_version_;
  prefetched_next_ = prefetched_end_ = 0;
  valid_ = false;
  while (!valid_ && it_ != map.begin()) {
    --it_;
    const std::string* const value = ValueAt(*it_->second, read_sequence_);
    if (value == nullptr) continue;
    valid_ = true;
    SetCurrent(it_->first, *value);
  }
  if (valid_) ++it_;  // where Next begins
}

// Prefetches the next nodes together, because most are not in the CPU cache.
void Table::Cursor::PrefetchNodes() {
  prefetched_next_ = prefetched_end_ = 0;
  for (; prefetched_end_ < prefetched_.size() && it_ != table_->map_.end();
       ++it_) {
    const Node* const node = it_->second.get();
    __builtin_prefetch(node);
    __builtin_prefetch(&node->older);
    prefetched_[prefetched_end_++] = {it_->first, node};
  }
}

// Skips keys that are invisible at `read_sequence_`, up to the first visible
// one.
void Table::Cursor::SkipToVisible() {
  while (true) {
    if (prefetched_next_ == prefetched_end_) PrefetchNodes();
    valid_ = prefetched_next_ < prefetched_end_;
    if (!valid_) return;
    const auto& [key, node] = prefetched_[prefetched_next_++];
    const std::string* const value = ValueAt(*node, read_sequence_);
    if (value == nullptr) continue;
    return SetCurrent(key, *value);
  }
}

void Table::Cursor::SetCurrent(Slice key, const std::string& value) {
  key_ = key;
  value_ = value;
  // Copy a short value: it is stored inside the std::string object, which a
  // write may move.
  if (value.capacity() < sizeof(std::string)) value_ = short_value_ = value;
}

}  // namespace wringer::storage::memory
