#include "engine/server/gateway/cursors.h"

#include <utility>

namespace wringer::gateway {
namespace {

// About the memory of one cursor, without its key.
constexpr std::size_t kCursorOverheadBytes = 192;

}  // namespace

std::uint64_t Cursors::Create(std::uint64_t owner, std::string next_key) {
  bytes_ += kCursorOverheadBytes + next_key.size();
  next_keys_.emplace_hint(next_keys_.end(), ++last_cursor_,
                          std::move(next_key));
  CursorList& owned = cursors_by_owner_[owner];
  if (!owned.empty()) eviction_order_.erase(RankOf(owner, owned));
  owned.push_back(last_cursor_);
  eviction_order_.insert(RankOf(owner, owned));
  while (bytes_ > kMaxBytes) DropOne();
  return last_cursor_;
}

void Cursors::DropOne() {
  const EvictionRank first =
      eviction_order_.extract(eviction_order_.begin()).value();
  bytes_ -=
      kCursorOverheadBytes + next_keys_.extract(first.oldest).mapped().size();
  CursorList& owned = cursors_by_owner_.at(first.owner);
  owned.pop_front();
  if (owned.empty()) {
    cursors_by_owner_.erase(first.owner);
  } else {
    eviction_order_.insert(RankOf(first.owner, owned));
  }
}

const std::string* Cursors::Find(std::uint64_t cursor) const {
  const auto next_key = next_keys_.find(cursor);
  return next_key == next_keys_.end() ? nullptr : &next_key->second;
}

}  // namespace wringer::gateway
