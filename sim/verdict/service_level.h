// What a scenario expects of the service that its clients get: how many
// operations were answered, and how fast. Only stated expectations are judged.
#ifndef WR_SIM_VERDICT_SERVICE_LEVEL_H_
#define WR_SIM_VERDICT_SERVICE_LEVEL_H_

#include "sim/run/run.h"
#include "sim/scenario/scenario.h"
#include "sim/verdict/judge.h"
#include "sim/verdict/streams.h"

namespace wringer::sim {

// Name of the verdict's line about replicas that need many snapshots.
inline constexpr char kSnapshotLoop[] = "snapshots";

// Checks the limits that the scenario sets in [expect]. For each expectation
// below that the scenario sets, adds a line of text to `*verdict`. If it is not
// met, also adds the violation "expectation/NAME".
//
// A "window" is any time interval of the length `window` during the load.
//
//   availability  In every window, each group answers at least the share `min`
//                 of its reads. It also serves reads for at least this share
//                 of the time. The same holds for writes. See
//                 reports/stats/availability.h.
//   throughput    Every window has at least `min` operations per second.
//                 The time of planned pauses of the load does not count.
//   lag           A replica may be more than `max` log entries behind (keys,
//                 if there is no log), but not for longer than `catch_up`.
//                 A short dip below `max` does not count as catching up.
//   space         At least the share `disk_free` of each disk is always free.
//   latency       Half of the operations take at most `p50`, 99% take at most
//                 `p99`, and all take at most `max`. Operations that fail can
//                 only raise these figures.
//
// By default, all checks except "space" skip the windows, times and operations
// that overlap an effective fault. If nothing is left to measure, the run is
// inconclusive: it does not pass, but this is no violation.
void JudgeServiceLevel(const Scenario& scenario, const RunResult& result,
                       const Streams& streams, Verdict* verdict);

}  // namespace wringer::sim

#endif  // WR_SIM_VERDICT_SERVICE_LEVEL_H_
