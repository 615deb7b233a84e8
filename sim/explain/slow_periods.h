// Finds the periods of the load ("spells") in which calls failed or clients
// waited much longer than usual, and the cause of each: an election, an
// unavailable node, a compaction, a snapshot, a full queue.
#ifndef WR_SIM_EXPLAIN_SLOW_PERIODS_H_
#define WR_SIM_EXPLAIN_SLOW_PERIODS_H_

#include <cstddef>
#include <string>
#include <vector>

#include "reports/stats/availability.h"
#include "sim/harness/run.h"
#include "sim/scenario/scenario.h"
#include "sim/verdict/streams.h"

namespace wringer::sim {

struct SlowPeriod {
  reports::Interval time;
  std::string what;  // "no writes completed for 1.2 s"
  std::string why;   // "there was no leader"
  // False: the cause is unknown, and `why` only describes the symptom.
  bool known = true;
};

// The longest spells, at most eight, sorted by time. Empty if few calls failed
// and no client had to wait unusually long. Delays that follow each other and
// have the same cause are one spell. Sets `*left_out`, unless it is null, to
// the number of other spells.
std::vector<SlowPeriod> SlowPeriods(const Scenario& scenario,
                                    const RunResult& result,
                                    const Streams& streams,
                                    std::size_t* left_out = nullptr);

}  // namespace wringer::sim

#endif  // WR_SIM_EXPLAIN_SLOW_PERIODS_H_
