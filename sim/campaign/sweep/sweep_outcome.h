// The result of a sweep, from which summary, files and exit code are made.
#ifndef WR_SIM_CAMPAIGN_SWEEP_SWEEP_OUTCOME_H_
#define WR_SIM_CAMPAIGN_SWEEP_SWEEP_OUTCOME_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "reports/report/run_report.h"
#include "sim/campaign/campaign.h"
#include "sim/campaign/results_dir.h"
#include "sim/campaign/seed_plan.h"
#include "sim/campaign/sweep/left_out_faults.h"
#include "sim/campaign/tally.h"
#include "sim/verdict/exit_code.h"

namespace wringer::sim {

// A required step of a timeline that some runs missed.
struct StepCoverage {
  std::string file;
  std::string id;
  std::uint64_t happened = 0;
  std::uint64_t runs = 0;
  std::string reason;  // why one run missed it
};

// A failure bucket, and its saved example.
struct SweepFailure {
  const FailureBucket* bucket = nullptr;
  std::string name;            // "lost-ack-7f3a9c"
  std::string headline;        // of the example as it was found
  std::string directory;       // of the finding (sim/explain/finding.h)
  std::string replay_command;  // the command that replays it
  // That of the saved run. Null if it was not repeated: then `directory` has
  // only the capsule.
  std::shared_ptr<const reports::RunReport> report{};
  std::string keep_command{};  // the command that makes it known; may be empty
};

// The result for one file with a [known] table.
struct KnownFailureResult {
  // More runs of a scenario match than KnownFailuresSpec::max_rate allows.
  struct Excess {
    std::string scenario;
    std::uint64_t matched = 0;
    std::uint64_t runs = 0;
  };
  const KnownFailure* failure = nullptr;
  std::uint64_t runs = 0;  // that match, without its own
  bool stale = false;      // its own run did not match: it is fixed or stale
  std::optional<Excess> excess{};  // fails the sweep
  // The rules of its patterns that have no other field, if it has no max_rate.
  // Such a pattern hides every failure of its rule.
  std::vector<std::string> broad_rules{};
};

// CPU time, with that of guests. Each run counts once, on whichever machine.
struct SweepCpu {
  std::int64_t runs_ns = 0;
  std::int64_t probes_ns = 0;   // the runs that fuzzing makes to aim its faults
  std::int64_t replays_ns = 0;  // of passing runs, to test determinism
  std::int64_t failures_ns = 0;  // saving, shrinking and experiments
  std::int64_t other_ns = 0;  // planning, reports, and runs that were abandoned

  std::int64_t total_ns() const {
    return runs_ns + probes_ns + replays_ns + failures_ns + other_ns;
  }
};

struct SweepOutcome {
  const SeedPlan* plan = nullptr;
  const Tally* tally = nullptr;
  std::uint64_t resumed = 0;
  std::uint64_t corrupt_lines = 0;
  // Runs without a record; see Campaign::lost_runs.
  std::vector<PlannedRun> lost;
  // Parts of the campaign that did not finish their runs.
  std::vector<Part> missing_parts;
  std::int64_t real_ns = 0;  // elapsed real time of this process
  int workers = 1;
  bool interrupted = false;
  bool stopped_at_failure = false;  // by --fail-fast
  bool is_fuzzing = false;          // the runs are those of `fuzz`
  // This process only collected results, and planned runs are missing. Always
  // false if the sweep began with --for or --runs.
  bool unfinished = false;

  std::string command;            // repeats the sweep
  std::string results_directory;  // results directory; empty: nothing was saved
  SweepCpu cpu;
  std::vector<SweepFailure> failures;  // the most severe first
  std::vector<KnownFailureResult> known;
  // Returns the command that repeats any run of the sweep; may be unset.
  std::function<std::string(const RunKey&)> replay_command_of;
  // Failure buckets and passing runs whose repetition had another digest.
  std::vector<std::string> nondeterministic_runs;
  // Lines that say where such runs differ; may be empty.
  std::string divergence;
  std::vector<std::string> warnings;  // about the sweep itself
  // Kinds of fault that never had an effect; see kMinIdleFaults.
  std::vector<std::string> without_effect;
  std::vector<LeftOutFaults> left_out;
  // Marks expected by scenarios and never reached.
  std::vector<std::string> marks_missed;
  std::vector<StepCoverage> missed_steps;

  // Scenarios in which every run tested nothing (Verdict::untested).
  std::vector<std::string> untested_scenarios;
  // Planted bugs that no run of their scenario executed: "PATH: name".
  std::vector<std::string> unreached_mutants;

  // The number of planned scenarios that did not run at all.
  std::size_t CountScenariosNotRun() const;
  // True if a known failure is much more frequent than its file allows.
  bool ExceedsKnownFailureRate() const;
  // True if a kind of fault, a mark or a step counted in no run.
  bool HasCoverageGap() const;
  ExitCode exit_code() const;
};

// The sweep is inconclusive if a kind of fault never had an effect, and was
// idle at least this often. Masked faults do not count. Neither do generated
// ones, because the system may have no use for a network or a disk.
inline constexpr std::uint64_t kMinIdleFaults = 20;

// Returns the marks that a scenario expects but none of its runs reached, as
// "PATH: mark". Ignores scenarios that have a fixed seed, did not run, or had
// only inconclusive runs.
std::vector<std::string> MarksMissed(const SeedPlan& plan, const Tally& tally);
// One for each known file of the plan, sorted by path.
std::vector<KnownFailureResult> KnownFailureResults(const SeedPlan& plan,
                                                    const Tally& tally);

// The scenarios in which every run tested nothing, if that matters.
std::vector<std::string> UntestedScenarios(const SeedPlan& plan,
                                           const Tally& tally);

// The steps that some runs missed, in the order of the plan.
std::vector<StepCoverage> StepsMissed(const SeedPlan& plan, const Tally& tally);

// Returns the marks that no run reached. Ignores the marks of replication
// models that the plan does not use. Sets `*possible` to the number of marks
// that are not ignored.
std::vector<std::string> MarksNotReached(const SeedPlan& plan,
                                         const Tally& tally,
                                         std::size_t* possible);

}  // namespace wringer::sim

#endif  // WR_SIM_CAMPAIGN_SWEEP_SWEEP_OUTCOME_H_
