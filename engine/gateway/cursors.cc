#include "engine/gateway/cursors.h"

#include <utility>

namespace wringer::gateway {

// Cursors count up from the start time in seconds (32 bits), shifted left by 20
// bits. So a restarted process is unlikely to reuse the old cursors.
Cursors::Cursors(const env::Clock* clock)
    : clock_(clock),
      last_((std::uint64_t(clock->Wall() / kSecond) & 0xffff'ffff) << 20) {}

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
