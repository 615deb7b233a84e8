// Finds out why clients were not served in a part of a run, for example: no
// leader, full disks, evicted sessions, overload.
#ifndef WR_SIM_SYSTEMS_KV_EXPLAIN_WHY_UNSERVED_H_
#define WR_SIM_SYSTEMS_KV_EXPLAIN_WHY_UNSERVED_H_

#include "reports/stats/availability.h"
#include "sim/explain/explainer.h"

namespace wringer::sim {

// REQUIRES: `stream` is one of `streams`.
Reason WhyClusterUnserved(const Scenario& scenario, const RunResult& result,
                          const Streams& streams,
                          const reports::ServedStream& stream,
                          const reports::Interval& time);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_EXPLAIN_WHY_UNSERVED_H_
