// A read of a value with a time to live, outside of a transaction. Such reads
// are not in the history: only sim/systems/kv/verdict/expiry.h judges them.
#ifndef WR_SIM_SYSTEMS_KV_WORKLOAD_EXPIRY_READ_H_
#define WR_SIM_SYSTEMS_KV_WORKLOAD_EXPIRY_READ_H_

#include <cstdint>
#include <optional>
#include <string>

#include "engine/base/types.h"
#include "reports/history/history.h"

namespace wringer::sim {

// The ways in which a replica reads a value for a client. Transactions use the
// remaining one, the read of a list of keys.
enum class ReadPath : std::uint8_t { kGet, kRange, kQuery, kCas, kBatch };

struct ExpiryRead {
  enum class Observed : std::uint8_t {
    kValue,
    kExpired,
    kNothing,  // the response names no version
  };

  ReadPath path = ReadPath::kGet;
  std::uint32_t client = 0;
  std::string key{};
  reports::Moment called{};
  reports::Moment returned{};
  Observed observed = Observed::kNothing;
  reports::Tag version = reports::kInitialTag;  // unless kNothing
  bool strong = false;  // it read at that level, or through the log
  // Set if ExpiryReader::Write wrote the key: when the value expires, on the
  // scenario's clock.
  std::optional<Nanos> expires_at{};
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_WORKLOAD_EXPIRY_READ_H_
