// The result of a sweep, from which summary, files and exit code are made.
#ifndef WR_SIM_CAMPAIGN_SWEEP_SWEEP_OUTCOME_H_
#define WR_SIM_CAMPAIGN_SWEEP_SWEEP_OUTCOME_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "sim/campaign/campaign.h"
#include "sim/campaign/findings_file.h"
#include "sim/campaign/results_dir.h"
#include "sim/campaign/seed_plan.h"
#include "sim/campaign/tally.h"
#include "sim/explain/report/exit_code.h"

namespace wringer::sim {

// A required step of a timeline that some runs missed.
struct StepCoverage {
  std::string file;
  std::string id;
  std::uint64_t happened = 0;
  std::uint64_t runs = 0;
  std::string reason;  // why one run missed it
};

struct SweepOutcome {
  const SeedPlan* plan = nullptr;
  const Tally* tally = nullptr;
  std::uint64_t resumed = 0;
  std::uint64_t torn = 0;
  // Runs without a record; see Campaign::lost.
  std::vector<PlannedRun> lost;
  // Parts of the campaign that did not finish their runs.
  std::vector<Part> missing;
  std::int64_t real_ns = 0;  // elapsed real time of this process
  int workers = 1;
  bool interrupted = false;
  bool generated = false;  // the runs are those of `fuzz`
  // This process only collected results, and planned runs are missing. Always
  // false if the sweep began with --for or --runs.
  bool unfinished = false;

  std::string command;   // repeats the sweep
  std::string folder;    // results directory; empty: nothing was saved
  std::string baseline;  // the results compared with; empty: none
  // True if the user gave the baseline. Then the failure buckets in the
  // baseline do not fail this sweep.
  bool baseline_asked = false;
  std::vector<ComparedKind> kinds;
  // Replay commands, by ComparedKind::Id(). If further scenarios fail in the
  // same way, their key is that id, a space and the scenario's path.
  std::map<std::string, std::string> replays;
  // Returns the command that repeats any run of the sweep; may be unset.
  std::function<std::string(const RunName&)> replay_of;
  // Replay commands for Tally::undecided, in the same order.
  std::vector<std::string> undecided_replays;

  // Paths of the HTML pages about failures, by ComparedKind::Id().
  std::map<std::string, std::string> pages;
  // Failure buckets whose repeated run had a different digest or fingerprint.
  std::vector<std::string> unstable;

  // Kinds of fault that never had an effect; see kFiredOften.
  std::vector<std::string> without_effect;
  // Marks expected by scenarios and never reached.
  std::vector<std::string> marks_missed;
  std::vector<StepCoverage> steps;

  // Scenarios in which every run tested nothing (Verdict::untested).
  std::vector<std::string> untested;
  // Planted bugs that no run of their scenario executed: "PATH: name".
  std::vector<std::string> unreached;

  std::size_t Count(KindStatus status) const;
  // The number of planned scenarios that did not run at all.
  std::size_t NeverRan() const;
  // The number of kinds that make the sweep fail.
  std::size_t Blamed() const;
  // True if a kind of fault, a mark or a step counted in no run.
  bool HasCoverageGap() const;
  ExitCode exit_code() const;
};

// The sweep is inconclusive if a kind of fault never had an effect, and was
// idle at least this often. Masked faults do not count.
inline constexpr std::uint64_t kFiredOften = 20;
// The swarm may put dozens of faults on one idle link in a single run.
inline constexpr std::uint64_t kDrawnOften = 200;

// Returns the marks that a scenario expects but none of its runs reached, as
// "PATH: mark". Ignores scenarios that have a fixed seed, did not run, or had
// only inconclusive runs.
std::vector<std::string> MarksMissed(const SeedPlan& plan, const Tally& tally);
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
