// Measures how old the versions are that reads return.
//
// A read is stale if it missed a write. Suppose it sees the value of write A.
// It missed write B if B was called after A was answered, and B was answered
// before the read was called. The read's age is the time from the earliest
// response to a missed write until the call of the read; its age in versions is
// the number of missed writes. In a simulation, the ages are exact. A register
// without stale reads is called "regular" (Lamport 1986).
//
// A scan counts as a read of each key in its range, and gets the highest age.
#ifndef WR_REPORTS_CHECK_STALENESS_H_
#define WR_REPORTS_CHECK_STALENESS_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "reports/check/check_result.h"
#include "reports/check/facts/index.h"

namespace wringer::reports {

// The age of one answered read. `ns` and `versions_behind` are 0 if it was
// fresh.
struct ReadAge {
  OpIndex read = kNoOp;  // kNoOp for a scan
  const Scan* scan = nullptr;
  // A write of the key was acknowledged before, so the read could be stale.
  bool could_be_stale = false;
  OpIndex missed_write = kNoOp;  // the first newer write it should have seen
  std::int64_t ns = 0;
  std::uint32_t versions_behind = 0;
  // The log orders concurrent writes too. By that order, it has missed a write
  // that was acknowledged before it began. Only for a single log.
  bool is_stale_in_log_order = false;
};

// Measures every answered read whose version is known. The result is grouped by
// key, and in order of call within a key.
std::vector<ReadAge> MeasureAges(const HistoryIndex& index);
// Like MeasureAges, but also appends the age of every answered scan, except
// scans that only count keys.
std::vector<ReadAge> MeasureAgesWithScans(const HistoryIndex& index);

// Checks that no read is stale.
CheckResult CheckRegular(const HistoryIndex& index,
                         const std::vector<ReadAge>& ages);

struct StalenessBound {
  std::optional<std::int64_t> ns{};  // unset: no bound
};

// Checks that no read is older than `bound`. Without a bound, the ages are only
// measured, and the check never fails.
CheckResult CheckStaleness(const HistoryIndex& index,
                           const std::vector<ReadAge>& ages,
                           const StalenessBound& bound);

}  // namespace wringer::reports

#endif  // WR_REPORTS_CHECK_STALENESS_H_
