// Executes and judges one run and returns its record. Called in worker
// processes.
#ifndef WR_SIM_VERDICT_RUN_AND_JUDGE_H_
#define WR_SIM_VERDICT_RUN_AND_JUDGE_H_

#include <cstdint>
#include <string>

#include "sim/explore/run_record.h"
#include "sim/run/run.h"
#include "sim/scenario/scenario.h"
#include "sim/verdict/judge.h"

namespace wringer::sim {

struct OneRun {
  const Scenario& scenario;
  std::uint64_t seed = 0;
  // The command that repeats the run, printed with a failed check.
  std::string replay;
  // If true, a run that misses a mark does not fail, and a run that tested
  // nothing is not inconclusive, because other runs of the campaign may do
  // better. RunRecord::untested says if the run tested nothing.
  bool marks_over_all = false;
  fiber::StackReserve* stacks = nullptr;  // reused between runs; may be null
};

// The caller fills in scenario, identity, seed, build and the environment.
RunRecord RunAndJudge(const OneRun& run);

// Why a run neither passed nor failed: "settles: still busy after 202 s: ...".
// REQUIRES: verdict.undecided().
std::string WhyUndecided(const Verdict& verdict);

}  // namespace wringer::sim

#endif  // WR_SIM_VERDICT_RUN_AND_JUDGE_H_
