// What a scenario expects of the service that its clients get: how many
// operations were answered, and how fast. Only stated expectations are judged.
#ifndef WR_SIM_VERDICT_SERVICE_LEVEL_H_
#define WR_SIM_VERDICT_SERVICE_LEVEL_H_

#include "sim/run/run.h"
#include "sim/scenario/scenario.h"
#include "sim/verdict/judge.h"
#include "sim/verdict/streams.h"

namespace wringer::sim {

// Adds a line for each stated expectation to `*verdict`, and a violation
// expectation/NAME for each that is not met.
//
//   availability  in every sliding window of the load, each group serves at
//                 least the share `min` of its reads and of its writes, both
//                 by count and by time (reports/stats/availability.h)
//   throughput    at least `min` operations per second in every window
//   lag           no replica lags by more than `max` for longer than `catch_up`
//   space         the share `disk_free` of each disk is always free
//   latency       the answered operations meet `p50`, `p99` and `max`
//
// Windows and operations that touch an effective fault are left out, unless the
// scenario says otherwise. If nothing is left to measure, the run is
// inconclusive.
void JudgeServiceLevel(const Scenario& scenario, const RunResult& result,
                       const Streams& streams, Verdict* verdict);

}  // namespace wringer::sim

#endif  // WR_SIM_VERDICT_SERVICE_LEVEL_H_
