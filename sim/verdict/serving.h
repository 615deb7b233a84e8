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

// The label of a warning about an outage that does not fail the run.
inline constexpr char kNotJudged[] = "NOT JUDGED";

// Judges each quiet part of the load. Such a part begins when all earlier
// faults have ended and the design has had time to repair itself
// (Design::RepairTime). It ends with the next fault. If there are faults, parts
// shorter than 2 s are skipped. A burst of load counts as a fault if enough
// time follows to judge the cluster. A pause or a delay that is far shorter
// than the timeouts excuses no outage.
//
// A stream (streams.h) is not served if it has enough operations to judge, and
// at most a tenth of them succeed. If that holds for a whole part, or for at
// least the repair time at the end of a part, the function adds one of these
// violations:
//
//   liveness/metastable  an overload that began with a fault
//   liveness/unserved    another reason
//
// In these cases the outage is not a violation:
//  - It is only reported if the faults exceeded what the design survives, or if
//    a node was halted during the outage or in the repair time before it.
//  - The run is inconclusive if the load was too high from the beginning.
//  - It is only a warning if an overload began later without a fault.
//  - It is also only a warning if the cluster served again after a later fault,
//    or if the load ended before the repair time had passed. But if the load
//    then ends with a long outage caused by overload, the run is inconclusive.
//
// The function also judges final reads that fail after the cluster has settled:
//  - liveness/dead (only with expect.survives), if disks lost data unnoticed,
//    and the directory now names the wrong group for a key;
//  - liveness/unserved, if the design must answer them, and a read fails again
//    when it is repeated (RunResult::stays_unread);
//  - otherwise a warning.
void JudgeServing(const Scenario& scenario, const RunResult& result,
                  const Streams& streams, Verdict* verdict);

}  // namespace wringer::sim

#endif  // WR_SIM_VERDICT_SERVING_H_
