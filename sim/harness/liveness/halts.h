// Reruns that decide what the exit of a program means.
#ifndef WR_SIM_HARNESS_LIVENESS_HALTS_H_
#define WR_SIM_HARNESS_LIVENESS_HALTS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "sim/harness/liveness/experiments.h"

namespace wringer::sim {

// The ids of the faults to which the halt may be a deliberate reaction.
std::vector<std::string> FaultsThatWaive(const Halt& halt,
                                         const Scenario& scenario,
                                         const Ledger& ledger);

// Sets Halt::remains_without_faults for each exit that also occurs without the
// disk faults that seem to waive it.
void TestWaivedHalts(const RerunInputs& inputs, RunResult* result);

// The exits with code 0 of programs that may have completed their work.
// REQUIRES: the runner has made its run, which has these halts.
std::vector<Halt> PossibleCompletions(const std::vector<Halt>& halts,
                                      Runner* runner);

// Such a program has completed its work if it also does so without faults. Its
// exit is then no halt, and is removed from `result`. Fails like Runner::Run.
absl::Status TestCompletions(const std::vector<Halt>& completions,
                             const RerunInputs& inputs, RunResult* result);

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_LIVENESS_HALTS_H_
