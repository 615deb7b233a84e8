// A running hash over all events of a run. It saves intermediate values
// (DigestCheckpoint), so that a binary search can find the first difference
// between two runs.
//
// The fields of an event are combined first, then folded into the hash with one
// multiplication: about two nanoseconds per event. Only the fields of the event
// record may enter the hash: no pointer, no size, no host time. The seed does
// not enter either: if two seeds give equal digests, the seed had no influence
// on the run.
#ifndef WR_SIM_WORLD_CORE_DIGEST_H_
#define WR_SIM_WORLD_CORE_DIGEST_H_

#include <algorithm>
#include <cstdint>
#include <vector>

#include "engine/base/hash.h"
#include "engine/base/random.h"
#include "sim/world/core/event.h"

namespace wringer::sim {

// The digest after `event_number` events.
struct DigestCheckpoint {
  std::uint64_t event_number = 0;
  Nanos at = 0;
  std::uint64_t digest = 0;
};

class EventDigest {
 public:
  // Saves a DigestCheckpoint every 2^mark_shift events. The first ones are
  // closer together, at powers of two, to locate differences in short runs too.
  explicit EventDigest(int mark_shift)
      : checkpoint_interval_(std::uint64_t{1} << mark_shift),
        next_checkpoint_(std::min(checkpoint_interval_, kFirstCheckpoint)) {}

  // Adds one event to the hash. `e` is an Event or an EventRecord.
  template <typename E>
  [[gnu::always_inline]] void Fold(const E& e, std::uint64_t event_number) {
    const std::uint64_t who =
        (std::uint64_t{e.node.value()} << 32) | e.incarnation.value();
    const std::uint64_t what =
        MulFold(std::uint64_t(e.at) ^ kTimeKey, e.op ^ kOpKey) ^
        MulFold(who ^ kNodeKey, std::uint64_t(e.kind) ^ kKindKey);
    value_ = MulFold(value_ ^ what, kChainKey);
    if (event_number == next_checkpoint_) [[unlikely]] {
      AddCheckpoint(event_number, e.at);
    }
  }

  std::uint64_t value() const { return value_; }
  const std::vector<DigestCheckpoint>& checkpoints() const {
    return checkpoints_;
  }

 private:
  [[gnu::noinline]] void AddCheckpoint(std::uint64_t event_number, Nanos at) {
    checkpoints_.push_back({event_number, at, value_});
    next_checkpoint_ += std::min(event_number, checkpoint_interval_);
  }

  static constexpr std::uint64_t kFirstCheckpoint = 32;

  // Odd, random-looking constants. They are part of the digest format: changing
  // one changes every stored digest.
  static constexpr std::uint64_t kTimeKey = 0xa0761d6478bd642fu;
  static constexpr std::uint64_t kOpKey = 0xe7037ed1a0b428dbu;
  static constexpr std::uint64_t kNodeKey = 0x8ebc6af09c88c6e3u;
  static constexpr std::uint64_t kKindKey = 0x589965cc75374cc3u;
  static constexpr std::uint64_t kChainKey = 0x1d8e4e27c47d124fu;

  std::uint64_t value_ = PurposeId("wringer.digest.1");
  std::uint64_t checkpoint_interval_;
  std::uint64_t next_checkpoint_;
  std::vector<DigestCheckpoint> checkpoints_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_CORE_DIGEST_H_
