#include "engine/storage/lsm/key_ranges.h"

#include <algorithm>
#include <iterator>

#include "engine/base/coding.h"

namespace wringer::storage::lsm {

void KeyRanges::Add(Slice begin, Slice end) {
  if (begin >= end) return;
  // The ranges that overlap or touch the new one become part of it.
  const auto first = std::lower_bound(
      ranges_.begin(), ranges_.end(), begin,
      [](const KeyRange& r, Slice key) { return Slice(r.end) < key; });
  const auto last = std::upper_bound(
      first, ranges_.end(), end,
      [](Slice key, const KeyRange& r) { return key < Slice(r.begin); });
  KeyRange range{std::string(begin.data(), begin.size()),
                 std::string(end.data(), end.size())};
  if (first == last) {
    ranges_.insert(first, std::move(range));
    return;
  }
  range.begin = std::min(range.begin, first->begin);
  range.end = std::max(range.end, std::prev(last)->end);
  *first = std::move(range);
  ranges_.erase(std::next(first), last);
}

bool KeyRanges::Contains(Slice key, KeyRange* range) const {
  const auto after = std::upper_bound(
      ranges_.begin(), ranges_.end(), key,
      [](Slice k, const KeyRange& r) { return k < Slice(r.begin); });
  if (after == ranges_.begin() || key >= Slice(std::prev(after)->end))
    return false;
  if (range != nullptr) *range = *std::prev(after);
  return true;
}

void KeyRanges::AddAll(const KeyRanges& other) {
  for (const KeyRange& range : other.ranges_) Add(range.begin, range.end);
}

KeyRanges KeyRanges::Within(Slice begin, const Slice* end) const {
  KeyRanges part;
  for (const KeyRange& range : ranges_) {
    const Slice from = std::max<Slice>(range.begin, begin);
    const Slice to =
        end == nullptr ? Slice(range.end) : std::min<Slice>(range.end, *end);
    if (from < to) {
      part.ranges_.push_back({std::string(from), std::string(to)});
    }
  }
  return part;
}

std::string KeyRanges::Encode() const {
  std::string bytes;
  Writer w(&bytes);
  w.Varint(ranges_.size());
  for (const KeyRange& range : ranges_) {
    w.Bytes(range.begin);
    w.Bytes(range.end);
  }
  w.Flush();
  return bytes;
}

bool KeyRanges::Decode(Slice bytes) {
  ranges_.clear();
  Reader r(bytes);
  const std::size_t count = r.Count(/*min_bytes=*/2);
  Slice last;
  for (std::size_t i = 0; i < count && r.ok(); ++i) {
    const Slice begin = r.Bytes();
    const Slice end = r.Bytes();
    if (begin >= end || (i > 0 && begin <= last)) r.Fail();
    if (r.ok()) ranges_.push_back({std::string(begin), std::string(end)});
    last = end;
  }
  return r.done();
}

void RangeTombstones::SplitAt(Slice key) {
  const auto after = fragments_.upper_bound(key);
  Ordinals inherited;
  if (after != fragments_.begin()) {
    const auto piece = std::prev(after);
    if (Slice(piece->first) == key) return;
    inherited = piece->second;
  }
  fragments_.emplace(std::string(key.data(), key.size()), std::move(inherited));
}

void RangeTombstones::Add(Slice begin, Slice end, Ordinal ordinal) {
  if (begin >= end) return;
  SplitAt(begin);
  SplitAt(end);
  for (auto it = fragments_.find(begin); Slice(it->first) < end; ++it) {
    it->second.push_back(ordinal);
  }
}

Ordinal RangeTombstones::NewestCovering(Slice key, Ordinal at) const {
  const auto after = fragments_.upper_bound(key);
  if (after == fragments_.begin()) return Ordinal{0};
  const Ordinals& ordinals = std::prev(after)->second;
  const auto later = std::upper_bound(ordinals.begin(), ordinals.end(), at);
  return later == ordinals.begin() ? Ordinal{0} : *std::prev(later);
}

KeyRange RangeTombstones::FragmentOf(Slice key) const {
  const auto after = fragments_.upper_bound(key);
  return {std::prev(after)->first, after->first};
}

KeyRanges RangeTombstones::DeletedRangesAt(Ordinal at) const {
  KeyRanges all;
  for (auto it = fragments_.begin(); it != fragments_.end(); ++it) {
    if (it->second.empty() || it->second.front() > at) continue;
    all.Add(it->first, std::next(it)->first);
  }
  return all;
}

}  // namespace wringer::storage::lsm
