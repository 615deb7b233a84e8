#include "engine/server/gateway/cursors.h"

#include <utility>

namespace wringer::gateway {
namespace {

// About the memory of one cursor, without its key.
constexpr std::size_t kCursorBytes = 192;

}  // namespace

std::uint64_t Cursors::Keep(std::uint64_t owner, std::string next_key) {
  bytes_ += kCursorBytes + next_key.size();
  next_keys_.emplace_hint(next_keys_.end(), ++last_, std::move(next_key));
  Owned& owned = owned_[owner];
  if (!owned.empty()) ranks_.erase(RankOf(owner, owned));
  owned.push_back(last_);
  ranks_.insert(RankOf(owner, owned));
  while (bytes_ > kMaxBytes) DropOne();
  return last_;
}

void Cursors::DropOne() {
  const Rank first = ranks_.extract(ranks_.begin()).value();
  bytes_ -= kCursorBytes + next_keys_.extract(first.oldest).mapped().size();
  Owned& owned = owned_.at(first.owner);
  owned.pop_front();
  if (owned.empty()) {
    owned_.erase(first.owner);
  } else {
    ranks_.insert(RankOf(first.owner, owned));
  }
}

const std::string* Cursors::Find(std::uint64_t cursor) const {
  const auto next_key = next_keys_.find(cursor);
  return next_key == next_keys_.end() ? nullptr : &next_key->second;
}

}  // namespace wringer::gateway
