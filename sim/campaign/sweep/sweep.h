// A sweep: the work of `wringer sweep` and `wringer fuzz`. It makes the runs of
// a plan as a Campaign, saves one example of each failure bucket, and writes
// the summaries.
#ifndef WR_SIM_CAMPAIGN_SWEEP_SWEEP_H_
#define WR_SIM_CAMPAIGN_SWEEP_SWEEP_H_

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/fiber/stack_pool.h"
#include "sim/campaign/campaign.h"
#include "sim/campaign/sweep/options.h"
#include "sim/campaign/sweep/probes.h"
#include "sim/campaign/sweep/sweep_outcome.h"
#include "sim/triage/causes.h"

namespace wringer::sim {

// How the runs of a sweep have ended.
struct SweepEnd {
  std::int64_t real_ns = 0;
  std::vector<Part> missing_parts{};  // parts that did not end
  bool unfinished = false;            // see SweepOutcome
  // Returns how a command line refers to the finding with this name and
  // directory.
  std::function<std::string(const std::string&, const std::string&)>
      reference{};
  // Called at least ten times a second during reruns, with the name of the
  // failure or "", and its reruns so far. Returns false if the user has
  // interrupted.
  std::function<bool(const std::string&, std::uint64_t)> tick{};
};

class Sweep {
 public:
  // `part`: make only the runs of this part. The pointers must outlive the
  // sweep.
  Sweep(const SweepOptions* options, const SeedPlan* plan,
        const ResultsDir* results, std::optional<Part> part);

  Campaign& campaign() { return campaign_; }
  int workers() const { return campaign_options_.pool.workers; }
  // Call it with each record of the campaign.
  void OnRecord(const RunRecord& record);

  // Repeats some runs, saves the failures, and writes the summaries. Returns
  // kUnavailable if a file cannot be written.
  absl::StatusOr<SweepOutcome> Conclude(const SweepEnd& end);
  // Makes all runs again without workers, for their side effects. REQUIRES: the
  // plan is finite, and no run has killed its worker.
  void RepeatInThisProcess();

 private:
  SwarmFlags FlagsOf(const PlannedScenario& planned) const;
  std::string RunCommandLineOf(const PlannedScenario& planned,
                               std::uint64_t seed) const;
  // True if the run gets a full ending only because it is the campaign's first.
  bool ForcesFullEnding(const PlannedScenario& planned,
                        std::uint64_t seed) const;
  // `is_fatal`: see ScenarioOfFatalSeed.
  ParseResult ScenarioOf(const PlannedScenario& planned, std::uint64_t seed,
                         bool is_fatal = false);
  // Runs in a worker.
  RunRecord RunSeed(const PlannedScenario& planned, std::uint64_t seed);
  void RepeatPassedRuns(const SweepEnd& end, SweepOutcome* outcome);
  absl::Status SaveFailures(const SweepEnd& end, SweepOutcome* outcome);
  absl::Status Save(const SweepEnd& end, bool may_rerun, SweepFailure* failure,
                    SweepOutcome* outcome);
  void TryFixesOnFailedRuns(const FailureBucket& bucket,
                            const RerunOptions& reruns, Causes* causes);
  CapsuleSpec OriginOf(const FailureBucket& bucket) const;

  const SweepOptions& options_;
  const SeedPlan& plan_;
  const ResultsDir& results_;
  const CampaignOptions campaign_options_;
  Campaign campaign_;
  std::map<std::string, Probes> probes_;  // by path, if it has any
  fiber::StackSlabCache stacks_;          // used in workers
  SystemData coverage_;                   // likewise
  // The digests of the passed runs with the highest seeds. They do not depend
  // on the order in which runs end.
  std::map<RunKey, std::uint64_t> passed_run_digests_;
  // The first few of each failure, by its signature and file.
  std::map<std::pair<Signature, std::string>, std::set<RunKey>> failed_runs_;
  // Failed runs of another build or scenario, which --force accepts.
  std::set<RunKey> outdated_failed_runs_;
  std::map<std::string, FailureBucket> failures_;  // the outcome points to them
};

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_SWEEP_SWEEP_H_
