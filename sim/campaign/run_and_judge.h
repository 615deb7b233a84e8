// Executes and judges one run and returns its record. Called in worker
// processes.
#ifndef WR_SIM_CAMPAIGN_RUN_AND_JUDGE_H_
#define WR_SIM_CAMPAIGN_RUN_AND_JUDGE_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "sim/campaign/known_failures.h"
#include "sim/campaign/run_record.h"
#include "sim/explain/verdict_messages.h"
#include "sim/harness/run.h"
#include "sim/scenario/scenario.h"
#include "sim/verdict/judge.h"

namespace wringer::sim {

// In RunRecord::checks, this begins the name of an invariant that must be true
// in some run.
inline constexpr Slice kSometimesPrefix = "sometimes: ";

struct RunRequest {
  const Scenario& scenario;
  std::uint64_t seed = 0;
  // The command that repeats the run; printed when a WR_CHECK fails.
  std::string replay_command;
  // If true, a run that misses a mark or a step does not fail, and a run that
  // tested nothing is not inconclusive, because other runs of the sweep may
  // reach the mark or test something. RunRecord::untested says if the run
  // tested nothing.
  bool defers_coverage_checks = false;
  fiber::StackSlabCache* stacks = nullptr;  // reused between runs; may be null
  // If set, RunRecord::new_functions is filled in for systems whose nodes are
  // programs. See HostSystem::MeasureCoverage.
  SystemData* coverage = nullptr;
  std::span<const KnownFailure> known_failures{};
  // If set, called with RunRecord::reached if the run has counted its sites.
  std::function<void(const RunResult&, const std::vector<swarm::Site>&)>
      on_sites{};
};

// The record of a run that could not start. It is no failure of the system.
RunRecord RecordOfStartFailure(Slice why);

// Leaves the record's scenario, identity, seed, build and environment for the
// caller to fill in.
RunRecord RunAndJudge(const RunRequest& run);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_RUN_AND_JUDGE_H_
