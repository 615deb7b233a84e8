#include "engine/storage/btree/tree_builder.h"

#include <algorithm>

#include "engine/base/check.h"
#include "engine/base/marks.h"
#include "engine/base/status_macros.h"

namespace wringer::storage::btree {

// ---- pending entries ----

void PendingEntries::Add(int level, const Entry& entry) {
  const std::size_t before =
      entries_.empty() ? dropped_bytes_ : entries_.back().cumulative_bytes;
  entries_.push_back({.key_offset = bytes_.size(),
                      .key_bytes = entry.key.size(),
                      .cumulative_bytes = before + EntryBytes(level, entry),
                      .value = entry.value,
                      .child = entry.child});
  bytes_.append(entry.key.data(), entry.key.size());
  bytes_.append(entry.value.bytes.data(), entry.value.bytes.size());
}

Entry PendingEntries::At(std::size_t i) const {
  const PendingEntry& place = entries_[i];
  Entry entry{.key = KeyAt(i), .value = place.value, .child = place.child};
  entry.value.bytes = {entry.key.data() + entry.key.size(),
                       place.value.bytes.size()};
  return entry;
}

void PendingEntries::DropFirst(std::size_t n) {
  dropped_bytes_ = entries_[n - 1].cumulative_bytes;
  const std::size_t bytes = n < size() ? entries_[n].key_offset : bytes_.size();
  bytes_.erase(0, bytes);
  entries_.erase(entries_.begin(),
                 entries_.begin() + static_cast<std::ptrdiff_t>(n));
  for (PendingEntry& place : entries_) place.key_offset -= bytes;
}

std::size_t PendingEntries::BytesOf(std::size_t n) const {
  if (n == 0) return 0;
  // The prefix that all keys share is stored once.
  const std::size_t shared = SharedPrefixLength(KeyAt(0), KeyAt(n - 1));
  return kNodeHeaderBytes + entries_[n - 1].cumulative_bytes - dropped_bytes_ -
         (n - 1) * shared;
}

std::size_t PendingEntries::CountFitting(std::size_t bytes,
                                         std::size_t least) const {
  std::size_t n = std::min(least, size());
  while (n < size() && BytesOf(n + 1) <= bytes) ++n;
  return n;
}

// ---- nodes ----

absl::Status TreeBuilder::Add(Slice key, Slice value) {
  if (key.size() + value.size() > page_bytes_ / 4 && value.size() > 32) {
    Value overflow;
    WR_MARK(kBtreeOverflowPage);
    WR_RETURN_IF_ERROR(edit_->WriteValue(value, &overflow).status());
    return Add(key, overflow);
  }
  return Add(key, Value{.bytes = value, .length = value.size()});
}

absl::Status TreeBuilder::Add(Slice key, const Value& value) {
  return AddEntry(0, {.key = key, .value = value});
}

absl::Status TreeBuilder::AddEntry(int level, const Entry& entry) {
  WR_CHECK(level <= kMaxLevel);
  PendingEntries& pending = pending_[std::size_t(level)];
  pending.Add(level, entry);
  const std::size_t least = level == 0 ? 1 : 2;
  while (pending.size() > least && pending.Bytes() > 2 * page_bytes_) {
    WR_RETURN_IF_ERROR(
        EmitFirst(level, pending.CountFitting(page_bytes_, least)));
  }
  return absl::OkStatus();
}

absl::Status TreeBuilder::EmitFirst(int level, std::size_t n) {
  PendingEntries& pending = pending_[std::size_t(level)];
  std::vector<Entry> entries;
  entries.reserve(n);
  for (std::size_t i = 0; i < n; ++i) entries.push_back(pending.At(i));
  const Slice first = entries.front().key;
  std::string separator(first.data(), first.size());
  if (level == 0) {
    if (next_separator_.has_value()) {
      separator = *next_separator_;
    } else if (last_key_.has_value()) {
      // The shortest string s with *last_key_ < s <= first.
      separator.resize(SharedPrefixLength(*last_key_, first) + 1);
    }
    next_separator_.reset();
    const Slice last = entries.back().key;
    last_key_.emplace(last.data(), last.size());
  }
  WR_ASSIGN_OR_RETURN(const NodePointer child,
                      edit_->WriteNode(level, entries));
  pending.DropFirst(n);
  return AddEntry(level + 1, {.key = separator, .child = child});
}

absl::Status TreeBuilder::EmitAll(int level) {
  PendingEntries& pending = pending_[std::size_t(level)];
  const std::size_t least = level == 0 ? 1 : 2;
  while (pending.size() > 0) {
    const std::size_t bytes = pending.Bytes();
    std::size_t n = pending.size();
    if (bytes > page_bytes_ && n > least) {
      WR_MARK(kBtreePageSplit);
      n = pending.CountFitting(std::min(page_bytes_, bytes / 2 + 1), least);
    }
    WR_RETURN_IF_ERROR(EmitFirst(level, n));
  }
  return absl::OkStatus();
}

bool TreeBuilder::CanAdd(int level) const {
  for (std::size_t l = 0; l <= std::size_t(level); ++l) {
    const PendingEntries& pending = pending_[l];
    if (pending.size() > 0 && pending.Bytes() < page_bytes_ / 4) return false;
  }
  return true;
}

absl::Status TreeBuilder::AddTree(const NodePointer& tree, Slice begin,
                                  std::optional<Slice> end) {
  for (int level = 0; level <= tree.level; ++level) {
    WR_RETURN_IF_ERROR(EmitAll(level));
  }
  last_key_.reset();
  next_separator_.reset();
  if (end.has_value()) next_separator_.emplace(end->data(), end->size());
  return AddEntry(tree.level + 1, {.key = begin, .child = tree});
}

bool TreeBuilder::HasEntriesAbove(int level) const {
  for (std::size_t l = std::size_t(level) + 1; l < pending_.size(); ++l) {
    if (pending_[l].size() > 0) return true;
  }
  return false;
}

absl::StatusOr<NodePointer> TreeBuilder::Finish() {
  int level = 0;
  while (HasEntriesAbove(level) || pending_[std::size_t(level)].size() > 0) {
    const PendingEntries& pending = pending_[std::size_t(level)];
    if (level > 0 && pending.size() == 1 && !HasEntriesAbove(level)) {
      return pending.At(0).child;
    }
    WR_RETURN_IF_ERROR(EmitAll(level));
    ++level;
  }
  return NodePointer();
}

}  // namespace wringer::storage::btree
