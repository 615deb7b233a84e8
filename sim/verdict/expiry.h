// Checks the times to live of the values that transactions wrote
// (`workload.ttl`).
//
// The checker of transactions does not notice when a value expires, because the
// version stays the same. So these rules are needed in addition:
//
//   early-expiry   a value expired before its time, or without a time to live
//   revived-value  a value was read again after a read had found it expired
//   no-expiry      a value still exists at the end, long after its time
#ifndef WR_SIM_VERDICT_EXPIRY_H_
#define WR_SIM_VERDICT_EXPIRY_H_

#include "reports/check/check_result.h"
#include "sim/run/run.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

// Leaders measure a time to live with their wall clocks. So the rules about
// time are skipped if a fault has changed a clock. `linearizable`: true if
// reads must see the newest state; revived-value is checked only then.
reports::CheckResult CheckExpiry(const Scenario& scenario,
                                 const RunResult& result, bool linearizable);

}  // namespace wringer::sim

#endif  // WR_SIM_VERDICT_EXPIRY_H_
