// What one directed link does to a message, as plain numbers.
//
// Each random value comes from a stream for (seed, purpose, link), indexed by
// the message's sequence number on that link. So removing a fault, or sending a
// message on another link, does not change the random values of this link.
#ifndef WR_SIM_WORLD_NET_LINK_MODEL_H_
#define WR_SIM_WORLD_NET_LINK_MODEL_H_

#include <cstdint>

#include "engine/base/types.h"

namespace wringer::sim {

// How long a message takes: uniform in [low, high], plus an exponential tail
// of mean `tail` (0: none). Invariant: 0 <= low <= high.
struct Latency {
  Nanos low = 0;
  Nanos high = 0;
  Nanos tail = 0;
  bool operator==(const Latency&) const = default;
};

// Probabilities are parts per million.
struct LinkModel {
  Latency latency{80 * kMicrosecond, 160 * kMicrosecond, 20 * kMicrosecond};
  std::uint32_t loss_ppm = 0;
  std::uint32_t duplicate_ppm = 0;
  // Fraction of messages that get an extra delay of up to `reorder_by`. Ignored
  // in a fifo network (sim_network.h), which delivers in order like TCP.
  std::uint32_t reorder_ppm = 0;
  Nanos reorder_by = 1 * kMillisecond;
  std::uint64_t bytes_per_second = 1'250'000'000;  // 0: unlimited
  bool operator==(const LinkModel&) const = default;
};

// What a fault adds to a link, on top of its model and of other faults.
struct LinkDegradation {
  Latency latency{};                      // added to the model's own
  std::uint32_t delayed_ppm = 1'000'000;  // share of messages that get it
  std::uint32_t loss_ppm = 0;
  std::uint32_t duplicate_ppm = 0;
  std::uint32_t reorder_ppm = 0;
  std::uint32_t corrupt_ppm = 0;       // share of messages with one bit flipped
  std::uint64_t bytes_per_second = 0;  // 0: unchanged; the lowest rate applies
  bool operator==(const LinkDegradation&) const = default;
};

// A fault on a set of links. One of cut, hold, worsen.
struct LinkFault {
  enum class Kind : std::uint8_t {
    kCut,       // nothing gets through; a fifo connection is reset
    kHold,      // keeps messages until the fault ends, then releases them
    kDegraded,  // see LinkDegradation
  };
  Kind kind = Kind::kCut;
  // Key of the fault's random draws. It does not depend on other faults.
  std::uint64_t random_key = 0;
  LinkDegradation degradation{};
};

// What a link fault really did: evidence for the fault ledger.
struct LinkFaultEffect {
  std::uint64_t stopped = 0;     // sent, or due, while the link was cut
  std::uint64_t reset = 0;       // in flight when the cut came
  std::uint64_t held = 0;        // kept back
  std::uint64_t released = 0;    // held, then sent when the fault ended
  std::uint64_t lost = 0;        // by added loss
  std::uint64_t duplicated = 0;  // by added duplication
  std::uint64_t reordered = 0;
  std::uint64_t corrupted = 0;
  std::uint64_t delayed = 0;    // messages given added latency
  Nanos delay_total = 0;        // sum of the added latency
  std::uint64_t throttled = 0;  // messages that waited for bandwidth
  // fifo: how long delayed messages block their links after the fault ended.
  Nanos lingered_for = 0;

  bool any() const {
    return stopped + reset + held + lost + duplicated + reordered + corrupted +
               delayed + throttled >
           0;
  }
};

// Identifies an active link fault; 0: none.
using LinkFaultId = StrongInt<struct LinkFaultIdTag, std::uint32_t>;

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_NET_LINK_MODEL_H_
