// Reruns that confirm or refute the suspicions of a run. Runs are
// deterministic, so a rerun differs from the original only in what it changes.
// Each one adds a result to the RunResult, and outage_facts.h decides what the
// results mean.
//
//   fair_world.h   Does the outage continue in a fair world? Only for systems
//                  that know which nodes they need.
//   fault_rerun.h  For other systems: does it remain without the faults that
//                  seem to waive it?
//   control_run.h  Does the system serve this load without any fault?
//   hidden_hangs.h Would a silent node have come back without its restart?
//   halts.h        Does a program also exit without its faults?
//
// sim::Run (sim/harness/run.h) chooses and makes them.
#ifndef WR_SIM_HARNESS_LIVENESS_EXPERIMENTS_H_
#define WR_SIM_HARNESS_LIVENESS_EXPERIMENTS_H_

#include <vector>

#include "sim/harness/runner.h"

namespace wringer::sim {

// What is needed to repeat a run. Only one Runner may exist at a time, because
// a process can host only one set of guests.
struct RerunInputs {
  const Scenario& scenario;
  RunOptions options;  // see OptionsForRerun
  const std::vector<FaultSpec>& plan;
};

// A rerun that has reached the limit of real time leaves `result` without a
// verdict.
void NoteWallLimit(const RunResult& rerun, RunResult* result);

// When a rerun changes the faults. Those that cause an outage may follow each
// other closely, so it waits for InterventionDelay after the outage has begun.
Nanos InterventionTime(const Suspicion& outage);
inline Nanos InterventionDelay(const Suspicion& outage) {
  return outage.recovery_time / 8;
}

// False for a waiver that describes lasting damage, which no rerun undoes.
bool DependsOnActiveFaults(Waiver waiver);

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_LIVENESS_EXPERIMENTS_H_
