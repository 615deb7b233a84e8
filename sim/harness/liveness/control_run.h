// The control run has the same seed, and no faults or load bursts. It shows
// whether the load is simply too high, or a failure has outlived its cause
// ("metastable failure": Bronson et al., HotOS 2021; Huang et al., OSDI 2022).
#ifndef WR_SIM_HARNESS_LIVENESS_CONTROL_RUN_H_
#define WR_SIM_HARNESS_LIVENESS_CONTROL_RUN_H_

#include "sim/harness/liveness/experiments.h"

namespace wringer::sim {

struct ControlPlan {
  Scenario scenario;
  RunOptions options;
  bool can_overload = false;  // see Workload::service_prober
};

// `deployment` is that of the run that has made `result`.
ControlPlan PlanControlRun(const RerunInputs& inputs, const RunResult& result,
                           Deployment* deployment);

// Sets LivenessFacts::control_run and TestedOutage::control. Makes no run if
// none could change the verdict.
void TestAgainstControlRun(const ControlPlan& control,
                           const RerunInputs& inputs, RunResult* result);

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_LIVENESS_CONTROL_RUN_H_
