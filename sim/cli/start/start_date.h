// The `start_date` that `wringer init` writes into a scenario.
#ifndef WR_SIM_CLI_START_START_DATE_H_
#define WR_SIM_CLI_START_START_DATE_H_

#include <string>

#include "absl/time/clock.h"
#include "absl/time/time.h"

namespace wringer::cli {

// Tomorrow in UTC, so that a certificate that is made at any time today is
// valid when the run starts.
inline std::string NewStartDate() {
  return absl::FormatCivilTime(
      absl::ToCivilDay(absl::Now(), absl::UTCTimeZone()) + 1);
}

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_START_START_DATE_H_
