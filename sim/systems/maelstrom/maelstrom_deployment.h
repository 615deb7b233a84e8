// Programs that speak Maelstrom's protocol as a Deployment. They are guests
// (sim/linux). Each line that one writes to stdout travels as a datagram of the
// simulated network, and is then written to the stdin of its receiver.
#ifndef WR_SIM_SYSTEMS_MAELSTROM_MAELSTROM_DEPLOYMENT_H_
#define WR_SIM_SYSTEMS_MAELSTROM_MAELSTROM_DEPLOYMENT_H_

#include <memory>
#include <vector>

#include "sim/harness/deployment.h"

namespace wringer::sim::maelstrom {

// The content of GuestRunResult::subclass_results.
struct ExerciseResult {
  std::vector<ScriptedOp> script;
  bool exited = false;  // a program has ended by itself
};
const ExerciseResult& ExerciseResultOf(const RunResult& result);

// Fails if this machine cannot run guests. `testbed` must outlive the result.
absl::StatusOr<std::unique_ptr<Deployment>> DeployExercise(Testbed* testbed);

}  // namespace wringer::sim::maelstrom

#endif  // WR_SIM_SYSTEMS_MAELSTROM_MAELSTROM_DEPLOYMENT_H_
