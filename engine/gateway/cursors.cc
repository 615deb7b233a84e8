#include "engine/gateway/cursors.h"

#include <utility>

namespace wringer::gateway {

void Cursors::Expire() {
  const Nanos now = clock_->Monotonic();
  while (!places_.empty() &&
         (places_.size() > kMost || places_.begin()->second.until <= now)) {
    places_.erase(places_.begin());
  }
}

std::uint64_t Cursors::Keep(std::string next_key) {
  places_.emplace_hint(places_.end(), ++last_,
                       Place{.next_key = std::move(next_key),
                             .until = clock_->Monotonic() + kKeptFor});
  Expire();
  return last_;
}

const std::string* Cursors::Find(std::uint64_t cursor) {
  Expire();
  const auto place = places_.find(cursor);
  return place == places_.end() ? nullptr : &place->second.next_key;
}

}  // namespace wringer::gateway
