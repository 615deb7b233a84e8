// The experiment for a node that may have hung until a later fault restarted
// it. A node is suspected if a call timed out after its last success, and it
// then served nothing until it was killed. The rerun omits the faults from that
// kill on, and shows whether the node would have come back by itself.
#ifndef WR_SIM_HARNESS_LIVENESS_HIDDEN_HANGS_H_
#define WR_SIM_HARNESS_LIVENESS_HIDDEN_HANGS_H_

#include "sim/harness/liveness/experiments.h"

namespace wringer::sim {

// Sets LivenessFacts::hidden_hangs. REQUIRES: the run is complete.
void TestHiddenHangs(const RerunInputs& inputs, RunResult* result);

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_LIVENESS_HIDDEN_HANGS_H_
