// Finds the causes of an incident by experiment, for any system under test.
// Runs are deterministic, so this repeats the run with fewer faults and with
// other settings, and guesses nothing.
//
// The needed faults are a 1-minimal set (sim/triage/shrink/ddmin.h): the run
// shows the incident with only these, and not if any one of them is missing.
// Another set may be enough, too.
//
// Any change of a setting changes the timing of a run, and may hide a failure
// by chance. So a setting counts only if the incident appears with several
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

#include "sim/explain/experiments.h"
#include "sim/harness/system/system.h"

namespace wringer::sim {

struct CausingFault {
  std::string id;
  // False if the budget ended before a run without this fault.
  bool proven = false;
};

// A change with which the run does not show the incident.
struct Prevention {
  Alternative change;
  // If the change resets one setting to its default: `wal.sync = "none"`.
  std::string needed_setting{};
  WriteCost price{};
  std::uint64_t clients = 0;  // if it was also tested with more clients
};

// What happens if the last needed crash comes a little earlier or later.
enum class Timing : std::uint8_t { kNotTested, kMatters, kDoesNotMatter };
inline constexpr Nanos kCrashShift = 30 * kMillisecond;

struct Causes {
  std::uint64_t runs = 0;
  std::vector<CausingFault> faults;  // in the order in which they fired
  std::size_t faults_fired = 0;
  // The run breaks a guarantee of the design, or has a planted bug. Other
  // settings then only avoid the bug.
  bool bug = false;
  bool needs_planted_bug = false;  // the run passes without `mutants`
  std::vector<Prevention> preventions;
  // The seeds with which the scenario showed the incident, the original one
  // included. Each prevention passed with all of them.
  std::uint64_t seeds = 1;
  Timing timing = Timing::kNotTested;
  // The log templates of the experiments that passed; unset if none did.
  std::optional<std::set<std::string>> passing_log;
  bool depends_on_seed = false;  // another seed did not show it
  bool budget_ended = false;     // before all experiments were made

  bool minimal() const;
  const CausingFault* Find(Slice id) const;
};

// Makes at most options.runs runs. The result depends only on the arguments.
Causes FindCauses(const JudgedRun& run, const Incident& incident,
                  const ExperimentOptions& options);

}  // namespace wringer::sim

#endif  // WR_SIM_TRIAGE_CAUSES_H_
