// Decides for each response whether the faults of the run waive it.
//
// A design that may lose writes in a failover may lose only the writes that the
// next leader does not have. The logs of the replicas show which writes these
// were. So only these responses are waived:
//
//  - a write whose log entry the next leader did not have;
//  - a compare-and-set or deletion that was answered with "nothing changed", if
//    its entry was lost and the next leader executed a retry of it with
//    success;
//  - a read that saw a lost write;
//  - a read from a leader whose term has no entry in the final log, or from a
//    follower of that leader, such as the end of its chain;
//  - a read from an old leader, after another node had become leader.
//
// All other responses must be as correct as without faults. If the logs do not
// show what was lost, we find the first fault under which the design allows
// violations. From that time on, these violations are waived.
#ifndef WR_SIM_SYSTEMS_KV_VERDICT_WAIVED_RESPONSES_H_
#define WR_SIM_SYSTEMS_KV_VERDICT_WAIVED_RESPONSES_H_

#include <cstdint>

#include "reports/history/history.h"
#include "sim/harness/run.h"
#include "sim/verdict/coverage.h"

namespace wringer::sim {

// True if the entries that the logs lost (KvResult::forks) show which responses
// are waived. False if these entries are unknown, or if an old-disk fault may
// bring back data that a wipe or another old-disk fault has removed.
bool ForksDetermineWaivers(const RunResult& result);

// Returns the history without the waived responses: a waived write gets an
// unknown outcome, and a waived read counts as failed. Sets `*coverage`; only
// the remaining responses count as judged. `from_ns` is the time of the first
// fault that can waive a response. After a loss of data, a group may use a term
// again, so that different entries have the same position. In that case the
// returned history is cut at the first fault that destroyed data.
// REQUIRES: ForksDetermineWaivers(result).
reports::History WithoutWaivedResponses(std::int64_t from_ns,
                                        const RunResult& result,
                                        Coverage* coverage);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_VERDICT_WAIVED_RESPONSES_H_
