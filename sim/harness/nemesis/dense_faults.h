// The rule of the search: many independent faults, each at a random time, or at
// the first visit of a site after a random time. A run costs about the same
// with one fault or with many, and the code for recovery runs only after
// another fault.
//
// All functions are pure, and REQUIRE that the system has a service.
#ifndef WR_SIM_HARNESS_NEMESIS_DENSE_FAULTS_H_
#define WR_SIM_HARNESS_NEMESIS_DENSE_FAULTS_H_

#include <span>
#include <vector>

#include "sim/harness/nemesis/draw.h"
#include "sim/harness/nemesis/parameters.h"
#include "sim/harness/nemesis/search.h"
#include "sim/harness/system/default_faults.h"

namespace wringer::sim::swarm {

// Uses a few actions of the mix, and the sites of one service. Consecutive
// seeds take the services in turn, however many sites each of them has.
std::vector<FaultSpec> DrawDenseFaults(const FaultSearchInput& input,
                                       FaultMix mix);

// For the first round of probes, which must reach much code in two runs. Uses
// the service clock, and all actions of the mix but I/O errors, after which a
// program may exit for good.
std::vector<FaultSpec> DrawBroadFaults(const FaultSearchInput& input,
                                       FaultMix mix);

// The kinds of all actions that apply to the system. Those that none of `mixes`
// can draw for it have a reason.
DefaultFaults KindsOfDenseFaults(const FaultSearchInput& input,
                                 std::span<const FaultMix> mixes);

// The sites of the service whose turn this seed is, and that service.
struct ServiceSites {
  const ServiceNodes* service = nullptr;  // null if there are no sites
  std::vector<Site> sites{};
};
ServiceSites SitesForSeed(const FaultSearchInput& input);

// Like TriggerAtSite, but limited to one node of `service` unless that has all.
FaultTrigger TriggerAtSiteInService(const ServiceNodes& service,
                                    const Site& site, const Scenario& scenario,
                                    Draw* draw);

// False if no thread can be held at the site.
bool CanStallAt(const Site& site, const NemesisFacts& facts);

}  // namespace wringer::sim::swarm

#endif  // WR_SIM_HARNESS_NEMESIS_DENSE_FAULTS_H_
