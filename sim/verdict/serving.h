// Checks whether the cluster served its clients after the faults had ended.
//
// A cluster that keeps all data but answers no requests violates liveness. A
// short fault may cause that: clients that got no answer retry, the nodes spend
// their time on requests that have already timed out, and the overload
// continues after the fault ("metastable failure": Bronson et al., HotOS 2021;
// Huang et al., OSDI 2022). Such a cluster recovers when the load ends, so the
// final state does not show the problem.
#ifndef WR_SIM_VERDICT_SERVING_H_
#define WR_SIM_VERDICT_SERVING_H_

#include "sim/run/run.h"
#include "sim/scenario/scenario.h"
#include "sim/verdict/judge.h"
#include "sim/verdict/streams.h"

namespace wringer::sim {

// Judges the part of the load that begins when the last fault has ended and the
// design's repair time has passed. If almost no operation of a stream
// (streams.h) succeeded in that part, adds one of these violations:
//
//   liveness/metastable  an overload that began with a fault
//   liveness/unserved    another reason
//
// If nodes halted, or the faults exceeded what the design survives, it only
// reports the outage. If the load was too high from the beginning, the run
// proves nothing and is inconclusive.
void JudgeServing(const Scenario& scenario, const RunResult& result,
                  const Streams& streams, Verdict* verdict);

}  // namespace wringer::sim

#endif  // WR_SIM_VERDICT_SERVING_H_
