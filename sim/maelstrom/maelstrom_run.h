// One run of programs that speak Maelstrom's protocol. They are guests
// (sim/guest). Each line that one writes to stdout travels as a datagram of the
// simulated network, and is then written to the stdin of its receiver.
#ifndef WR_SIM_MAELSTROM_MAELSTROM_RUN_H_
#define WR_SIM_MAELSTROM_MAELSTROM_RUN_H_

#include <vector>

#include "sim/harness/run.h"
#include "sim/maelstrom/checks/checks.h"
#include "sim/maelstrom/protocol/transcript.h"

namespace wringer::sim::maelstrom {

// The content of RunResult::own.
struct ExerciseResult {
  Transcript transcript;
  std::vector<ScriptedOp> script;
  Judgement judgement;
};

// Fails if this machine cannot run guests, or if a program made a call that the
// supervisor cannot simulate.
absl::StatusOr<RunResult> RunExercise(const Scenario& scenario,
                                      const RunOptions& options);

}  // namespace wringer::sim::maelstrom

#endif  // WR_SIM_MAELSTROM_MAELSTROM_RUN_H_
