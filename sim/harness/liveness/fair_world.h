// Distinguishes a system that is stuck from one that is only slow: an outage is
// a liveness violation if it continues in a fair world.
//
// In a fair world no fault begins, the network, disks and CPUs are fast and
// reliable, and the load is light. Nodes and clients keep their state and their
// timers. Stopped nodes stay stopped and cut links stay cut, as far as the
// system can do without them. TigerBeetle's simulator judges liveness in a
// similar way ("Simulation Testing For Liveness", 2023).
//
// It needs a system that knows which nodes a request needs
// (SystemTraits::white_box).
#ifndef WR_SIM_HARNESS_LIVENESS_FAIR_WORLD_H_
#define WR_SIM_HARNESS_LIVENESS_FAIR_WORLD_H_

#include <set>

#include "sim/harness/deployment.h"

namespace wringer::sim {

// Makes the world of a run fair from now on, heals faults until the system must
// serve all of `suspects`, and watches the clients after the recovery time.
// Runs the world. The run can have no verdict of its own afterwards.
// REQUIRES: the clients are running.
FairRerun RunFairWorldPhase(const std::set<Stream>& suspects, Testbed* testbed,
                            Deployment* deployment);

// Decides on the calls that were made in a fair world after the recovery time.
// With `faults_remain`, clients may try a dead node again now and then, so half
// of the calls must succeed instead of nine in ten. Two failures are allowed.
bool FailsTooOften(const reports::Tally& calls, bool faults_remain);

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_LIVENESS_FAIR_WORLD_H_
