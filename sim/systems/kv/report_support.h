// The functions of the built-in database that reports call.
// sim/harness/system/system.h describes these functions.
#ifndef WR_SIM_SYSTEMS_KV_REPORT_SUPPORT_H_
#define WR_SIM_SYSTEMS_KV_REPORT_SUPPORT_H_

#include <string>
#include <vector>

#include "sim/harness/run.h"
#include "sim/harness/system/system.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {

SystemDescription DescribeDesign(const Scenario& scenario);
std::vector<SettingsChange> SaferSettings(const Scenario& scenario,
                                          Slice violation);

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_REPORT_SUPPORT_H_
