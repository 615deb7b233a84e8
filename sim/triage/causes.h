// Finds the causes of a failure by experiment, for any system under test.
// Runs are deterministic, so this repeats the run with fewer faults and with
// other settings, and guesses nothing.
//
// The needed faults are a 1-minimal set (sim/triage/shrink/ddmin.h): the run
// shows the failure with only these, and not if any one of them is missing.
// Another set may be enough, too.
//
// Any change of a setting changes the timing of a run, and may hide a failure
// by chance. So a setting counts only if the failure appears with several
// seeds, and the change prevents it with each of them. A change that only
// slows the clients down hides it too. So the changed run must complete at
// least half as much work, with more clients if necessary.
#ifndef WR_SIM_TRIAGE_CAUSES_H_
#define WR_SIM_TRIAGE_CAUSES_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/harness/system/system.h"
#include "sim/triage/trial_runner.h"

namespace wringer::sim {

struct CausingFault {
  std::string id;
  // False if the budget ended before a run without this fault.
  bool proven = false;
};

// A change with which the run does not show the failure.
struct Prevention {
  SettingsChange change;
  // If the change resets one setting to its default: `wal.sync = "none"`.
  std::string needed_setting{};
  WriteCost write_cost{};
  std::uint64_t clients = 0;  // if it was also tested with more clients
  // The failed runs that were repeated with the change, and those that passed.
  std::uint64_t runs_tried = 1;
  std::uint64_t runs_repaired = 1;
};

// What happens if the last needed crash comes a little earlier or later.
enum class TimingSensitivity : std::uint8_t {
  kNotTested,
  kMatters,
  kDoesNotMatter
};
inline constexpr Nanos kCrashShift = 30 * kMillisecond;

struct Causes {
  std::uint64_t runs = 0;
  std::vector<CausingFault> faults;  // in the order in which they fired
  std::size_t faults_fired = 0;
  // The run breaks a guarantee of the design, or has a planted bug. Other
  // settings then only avoid the bug.
  bool is_bug = false;
  bool needs_planted_bug = false;  // the run passes without `mutants`
  bool recovers_late = false;      // it passes with a longer run.settle
  std::vector<Prevention> preventions;
  // The run passes without each of them: `network.split = "3%"`.
  std::vector<std::string> needed_kernel_choices{};
  // The seeds with which the scenario showed the failure, the original one
  // included. Each prevention passed with all of them.
  std::uint64_t failing_seeds = 1;
  TimingSensitivity timing = TimingSensitivity::kNotTested;
  bool depends_on_seed = false;  // another seed did not show it
  bool budget_ended = false;     // before all experiments were made

  bool minimal() const;
  const CausingFault* Find(Slice id) const;
};

// If the principal violation is a long outage, a variant shows it only if its
// own outage is at least this long: half as long. Otherwise 0. A limit that is
// just missed has other causes than a cluster that is dead.
Nanos MinOutageToReproduce(const JudgedRun& run);

// Which changes of the settings are tried.
enum class SettingTrials : std::uint8_t {
  kSuggestedFixes,  // System::SuggestedFixes, with the run's own seed
  kAll,  // also options and each changed setting, with two more seeds
};

// The causes of the run's principal violation, as far as the budget of `reruns`
// lasts. The result depends only on the arguments. REQUIRES: `reruns` looks for
// TargetFailureOf(run).
Causes FindCauses(const JudgedRun& run, SettingTrials settings,
                  TrialRunner* reruns);
// The same with reruns of its own. No causes
// unless HasTargetFailure.
Causes FindCauses(const JudgedRun& run, SettingTrials settings,
                  RerunOptions options = {});

}  // namespace wringer::sim

#endif  // WR_SIM_TRIAGE_CAUSES_H_
