// Durations in the sentences of the ledger and of oracles.
#ifndef WR_SIM_WORLD_CORE_ROUNDED_TIME_H_
#define WR_SIM_WORLD_CORE_ROUNDED_TIME_H_

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "engine/base/types.h"

namespace wringer::sim {

// "412 us", "247 ms", "2.18 s". REQUIRES: `t` is not negative.
inline std::string RoundedTime(Nanos t) {
  if (t < 10 * kMillisecond) return absl::StrCat(t / kMicrosecond, " us");
  if (t < kSecond) return absl::StrCat(t / kMillisecond, " ms");
  const Nanos hundredths = t % kSecond / (10 * kMillisecond);
  return hundredths == 0
             ? absl::StrCat(t / kSecond, " s")
             : absl::StrFormat("%d.%02d s", t / kSecond, hundredths);
}

}  // namespace wringer::sim

#endif  // WR_SIM_WORLD_CORE_ROUNDED_TIME_H_
