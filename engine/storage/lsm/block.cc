// block.h explains the format, and the words "tail" and "restart".
#include "engine/storage/lsm/block.h"

#include <algorithm>
#include <array>
#include <cstring>

#include "engine/base/check.h"

namespace wringer::storage::lsm {
namespace {

constexpr std::size_t kRestartInterval = 16;

char* PutVarint(std::uint64_t v, char* to) {
  for (; v >= 0x80; v >>= 7) *to++ = static_cast<char>(v | 0x80);
  *to++ = static_cast<char>(v);
  return to;
}

// Null if the varint does not end before `end`, or has more than 35 bits.
const char* GetVarint(const char* at, const char* end, std::uint64_t* v) {
  *v = 0;
  for (int shift = 0; at < end && shift <= 28; shift += 7) {
    const auto byte = static_cast<std::uint8_t>(*at++);
    *v |= std::uint64_t(byte & 0x7f) << shift;
    if (byte < 0x80) return at;
  }
  return nullptr;
}

std::uint32_t LoadU32(const char* at) {
  std::uint32_t v;
  std::memcpy(&v, at, sizeof v);
  return v;
}

struct EntryHeader {
  std::uint64_t shared = 0;
  std::uint64_t tail = 0;
  std::uint64_t value = 0;  // size + 1; 0: deleted
  std::uint64_t value_size() const { return value == 0 ? 0 : value - 1; }
};

// Returns where the tail of the key begins, or null if the entry does not fit.
inline const char* DecodeEntryHeader(const char* at, const char* end,
                                     EntryHeader* head) {
  if (end - at < 3) return nullptr;
  const auto a = static_cast<std::uint8_t>(at[0]);
  const auto b = static_cast<std::uint8_t>(at[1]);
  const auto c = static_cast<std::uint8_t>(at[2]);
  if ((a | b | c) < 0x80) [[likely]] {
    *head = {a, b, c};
    at += 3;
  } else {
    at = GetVarint(at, end, &head->shared);
    if (at != nullptr) at = GetVarint(at, end, &head->tail);
    if (at != nullptr) at = GetVarint(at, end, &head->value);
    if (at == nullptr) return nullptr;
  }
  const bool fits = std::uint64_t(end - at) >= head->tail + head->value_size();
  return fits ? at : nullptr;
}

// The two parts of a block.
struct Layout {
  const char* begin = nullptr;
  const char* end = nullptr;  // end of the entries; the restarts follow
  std::uint32_t restarts = 0;

  bool Parse(Slice block) {
    if (block.size() < 8) return false;
    restarts = LoadU32(block.data() + block.size() - 4);
    const std::uint64_t tail = 4 * (std::uint64_t{restarts} + 1);
    if (restarts == 0 || tail > block.size()) return false;
    begin = block.data();
    end = block.data() + block.size() - tail;
    return true;
  }
  // Null if the restart is malformed.
  const char* Restart(std::uint32_t i) const {
    const std::uint32_t offset = LoadU32(end + 4 * std::size_t{i});
    return offset < std::uint64_t(end - begin) ? begin + offset : nullptr;
  }
  // Returns the last restart whose key is <= `target` (< if `below` is true),
  // or else the first restart. Returns null if the block is malformed.
  const char* RestartFor(Slice target, bool below = false) const {
    std::uint32_t low = 0;
    std::uint32_t high = restarts - 1;
    while (low < high) {
      const std::uint32_t middle = high - (high - low) / 2;
      const char* at = Restart(middle);
      EntryHeader head;
      if (at != nullptr) at = DecodeEntryHeader(at, end, &head);
      if (at == nullptr || head.shared != 0) return nullptr;
      if (CompareKeys({at, head.tail}, target) < (below ? 0 : 1)) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return Restart(low);
  }
};

}  // namespace

// ---- writing ----

void BlockBuilder::Add(const Entry& entry) {
  std::size_t shared = 0;
  if (entry_count_ % kRestartInterval == 0) {
    restarts_.push_back(static_cast<std::uint32_t>(bytes_.size()));
  } else {
    shared = CommonPrefixLength(last_key_, entry.key);
  }
  const std::size_t tail = entry.key.size() - shared;
  std::array<char, 32> head;
  char* at = PutVarint(shared, head.data());
  at = PutVarint(tail, at);
  at = PutVarint(entry.deleted ? 0 : entry.value.size() + 1, at);
  bytes_.append(head.data(), std::size_t(at - head.data()));
  bytes_.append(entry.key.data() + shared, tail);
  if (!entry.deleted) bytes_.append(entry.value.data(), entry.value.size());
  last_key_.resize(shared);
  last_key_.append(entry.key.data() + shared, tail);
  ++entry_count_;
}

Slice BlockBuilder::Finish() {
  WR_CHECK(entry_count_ > 0);
  restarts_.push_back(static_cast<std::uint32_t>(restarts_.size()));
  bytes_.append(reinterpret_cast<const char*>(restarts_.data()),
                4 * restarts_.size());
  return bytes_;
}

void BlockBuilder::Clear() {
  bytes_.clear();
  restarts_.clear();
  entry_count_ = 0;
}

// ---- looking up ----

// `matched` is the length of the common prefix of `key` and the previous entry,
// which is less than `key`. If the next entry shares more than `matched` bytes
// with the previous entry, it differs from `key` at the same byte, so it is
// less than `key` too. If it shares fewer, it is greater than `key`.
bool FindInBlock(Slice block, Slice key, KeyLookupResult* found, Slice* value) {
  *found = KeyLookupResult::kNotFound;
  Layout layout;
  if (!layout.Parse(block)) return false;
  const char* at = layout.RestartFor(key);
  if (at == nullptr) return false;
  // The address of an entry is known only after the previous one is decoded, so
  // each entry would cause its own cache miss. Prefetch the next entries.
  const std::ptrdiff_t ahead = std::min<std::ptrdiff_t>(layout.end - at, 1536);
  for (std::ptrdiff_t i = 64; i < ahead; i += 64) __builtin_prefetch(at + i);
  std::uint64_t matched = 0;
  while (at < layout.end) {
    EntryHeader head;
    at = DecodeEntryHeader(at, layout.end, &head);
    if (at == nullptr) return false;
    if (head.shared < matched) return true;
    if (head.shared == matched) {
      const Slice rest = key.substr(matched);
      const std::size_t same = CommonPrefixLength({at, head.tail}, rest);
      matched += same;
      if (same == rest.size()) {  // the entry's key starts with `key`
        if (same < head.tail) return true;
        *found = head.value == 0 ? KeyLookupResult::kDeleted
                                 : KeyLookupResult::kValue;
        *value = Slice(at + head.tail, head.value_size());
        return true;
      }
      const bool above =
          same < head.tail && std::uint8_t(at[same]) > std::uint8_t(rest[same]);
      if (above) return true;
    }
    at += head.tail + head.value_size();
  }
  return true;
}

// ---- walking ----

void BlockCursor::Reset(Slice block) {
  block_ = block;
  corrupt_ = false;
  valid_ = false;
  entry_ = {};
  Layout layout;
  if (!layout.Parse(block)) return Stop(/*corrupt=*/true);
  end_ = layout.end;
  restart_count_ = layout.restarts;
  position_ = end_;
}

void BlockCursor::Stop(bool corrupt) {
  valid_ = false;
  corrupt_ = corrupt_ || corrupt;
  position_ = end_;
}

void BlockCursor::SeekToRestart(const char* restart) {
  if (restart == nullptr) return Stop(/*corrupt=*/true);
  entry_.key = {};
  position_ = restart;
  DecodeEntry();
}

void BlockCursor::SeekToFirst() {
  if (!corrupt_) SeekToRestart(block_.data());
}

void BlockCursor::Seek(Slice target) {
  if (corrupt_) return;
  const Layout layout{block_.data(), end_, restart_count_};
  SeekToRestart(layout.RestartFor(target));
  while (valid_ && CompareKeys(entry_.key, target) < 0) DecodeEntry();
}

// A key can only be decoded by going forward from a restart. So first count the
// entries before `target`, then decode that many again.
void BlockCursor::SeekBefore(Slice target) {
  if (corrupt_) return;
  const Layout layout{block_.data(), end_, restart_count_};
  const char* const restart = layout.RestartFor(target, /*below=*/true);
  SeekToRestart(restart);
  std::size_t entries = 0;
  for (; valid_ && CompareKeys(entry_.key, target) < 0; ++entries)
    DecodeEntry();
  if (corrupt_) return;
  if (entries == 0) return Stop(/*corrupt=*/false);
  SeekToRestart(restart);
  while (--entries > 0) DecodeEntry();
}

void BlockCursor::SeekToLast() {
  if (corrupt_) return;
  const Layout layout{block_.data(), end_, restart_count_};
  SeekToRestart(layout.Restart(restart_count_ - 1));
  while (valid_ && position_ < end_) DecodeEntry();
}

void BlockCursor::Prev() {
  previous_key_.assign(entry_.key.data(), entry_.key.size());
  SeekBefore(previous_key_);
}

void BlockCursor::Next() { DecodeEntry(); }

char* BlockCursor::ReserveKeyBuffer(std::size_t bytes, std::size_t keep) {
  if (bytes > key_capacity_) [[unlikely]] {
    key_capacity_ = std::max<std::size_t>(2 * bytes, 64);
    auto larger = std::make_unique_for_overwrite<char[]>(key_capacity_);
    if (keep > 0) std::memcpy(larger.get(), entry_.key.data(), keep);
    key_buffer_ = std::move(larger);
  } else if (entry_.key.data() != key_buffer_.get() && keep > 0) {
    std::memcpy(key_buffer_.get(), entry_.key.data(), keep);
  }
  return key_buffer_.get();
}

void BlockCursor::DecodeEntry() {
  if (position_ >= end_) return Stop(/*corrupt=*/false);
  EntryHeader head;
  const char* const tail = DecodeEntryHeader(position_, end_, &head);
  if (tail == nullptr || head.shared > entry_.key.size()) {
    return Stop(/*corrupt=*/true);
  }
  if (head.shared == 0) {
    entry_.key = Slice(tail, head.tail);
  } else {
    char* const key = ReserveKeyBuffer(head.shared + head.tail, head.shared);
    std::memcpy(key + head.shared, tail, head.tail);
    entry_.key = Slice(key, head.shared + head.tail);
  }
  entry_.value = Slice(tail + head.tail, head.value_size());
  entry_.deleted = head.value == 0;
  position_ = tail + head.tail + head.value_size();
  valid_ = true;
}

}  // namespace wringer::storage::lsm
