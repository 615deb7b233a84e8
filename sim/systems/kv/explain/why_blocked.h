// Two reasons for an outage although enough nodes are up: locks of abandoned
// transactions, and a witness that can elect nobody. Each function returns a
// phrase for why_unserved.h, or "" if its reason does not apply.
#ifndef WR_SIM_SYSTEMS_KV_EXPLAIN_WHY_BLOCKED_H_
#define WR_SIM_SYSTEMS_KV_EXPLAIN_WHY_BLOCKED_H_

#include <string>
#include <vector>

#include "reports/stats/availability.h"
#include "sim/harness/run.h"

namespace wringer::sim {

std::string AbandonedLocksText(const RunResult& result,
                               const reports::Interval& time);

// `up`: the members of a group that were up in `time`, and elected no leader.
std::string WitnessText(const RunResult& result, const std::vector<NodeId>& up,
                        const reports::Interval& time);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_EXPLAIN_WHY_BLOCKED_H_
