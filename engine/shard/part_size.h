// Chooses how many records one part of a moving range has.
//
// A part is one log entry of the new owner. That group's heartbeats and client
// writes wait behind the entry, so on a slow link a large part would cause an
// election. Parts begin small and double as long as they cause no queueing,
// that is, as long as a part takes only a little longer than the fastest one
// (as in Brakmo and Peterson, "TCP Vegas", IEEE JSAC 1995, section III).
#ifndef WR_ENGINE_SHARD_PART_SIZE_H_
#define WR_ENGINE_SHARD_PART_SIZE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>

#include "engine/base/types.h"

namespace wringer::shard {

class PartSizeController {
 public:
  std::uint32_t records() const { return records_; }

  // Call when the import of `records` records has taken the time `took`.
  void OnImported(std::size_t records, Nanos took) {
    fastest_import_ = std::min(fastest_import_, took);
    const Nanos queued = took - fastest_import_;
    if (queued > 2 * kTolerableDelay) {
      records_ = std::max(records_ / 2, kMinRecords);
    } else if (queued <= kTolerableDelay && records >= records_) {
      records_ *= 2;
    }
  }

 private:
  static constexpr std::uint32_t kMinRecords = 8;
  static constexpr Nanos kTolerableDelay = 25 * kMillisecond;

  std::uint32_t records_ = kMinRecords;
  Nanos fastest_import_ = std::numeric_limits<Nanos>::max();
};

}  // namespace wringer::shard

#endif  // WR_ENGINE_SHARD_PART_SIZE_H_
