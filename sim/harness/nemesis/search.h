// The faults that fuzzing generates for a black box: programs, C++ code and
// Maelstrom nodes.
//
// A run has many independent faults. Each fires at a random time, or at a site
// that the probes reached under faults (dense_faults.h).
//
//   seeds 1 and 2   all nodes restart once, so that the system also serves
//   seeds 3 and 4   the rule, at random times only
//   seeds 5 to 8    the rule, with the sites of 1 to 4
//   all others      the rule, with the sites of 1 to 8. Some seeds of a cluster
//                   run patterns instead (patterns.h)
//
// parameters.h has all the numbers.
#ifndef WR_SIM_HARNESS_NEMESIS_SEARCH_H_
#define WR_SIM_HARNESS_NEMESIS_SEARCH_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/harness/nemesis/sites.h"
#include "sim/harness/system/default_faults.h"
#include "sim/harness/system/nemesis_facts.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim::swarm {

struct FaultSearchInput {
  std::uint64_t seed = 0;
  const Scenario& scenario;  // its nodes, clients and run.length are final
  const NemesisFacts& facts;
  const std::vector<Site>& sites;  // see LastProbeFor; may be empty
  bool beyond_tolerance = false;   // see GenerationOptions
};

// The mixes, "patterns", and the name of each pattern.
std::vector<std::string> SearchFeatures();

// Returns an ordinary timeline. `feature` is empty, or one of SearchFeatures,
// which then replaces the choice of all seeds but the probes. Returns nothing
// if the system cannot have that feature. A pure function.
std::optional<std::vector<FaultSpec>> DrawTimeline(
    const FaultSearchInput& input, Slice feature = "");

// See System::DefaultFaultsOf. The seed and the sites of `input` do not matter.
DefaultFaults KindsOfTimelines(const FaultSearchInput& input);

// True if the fault may fire before the load begins.
inline bool MayHitFirstStart(const FaultSpec& fault) {
  return WatchesProgram(fault.trigger) && !fault.trigger.from;
}

}  // namespace wringer::sim::swarm

#endif  // WR_SIM_HARNESS_NEMESIS_SEARCH_H_
