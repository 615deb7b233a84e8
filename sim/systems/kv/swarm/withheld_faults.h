// Which kinds of faults the swarm withholds from a design, unless the user gave
// --beyond. A written guarantee is tested with the faults that a design with
// this guarantee must survive, so a weakness of the configured design withholds
// a fault only if the fault threatens no written guarantee.
#ifndef WR_SIM_SYSTEMS_KV_SWARM_WITHHELD_FAULTS_H_
#define WR_SIM_SYSTEMS_KV_SWARM_WITHHELD_FAULTS_H_

#include "sim/harness/system/default_faults.h"
#include "sim/systems/kv/swarm/swarm.h"

namespace wringer::sim::swarm {

// True if the replicas of the design need not converge after such a fault, and
// the fault threatens no guarantee that [expect] states.
bool IsWithheldAsUntolerated(const Scenario& scenario, FaultKind kind);

// True if damage to one disk may destroy the only copy of a write. A single
// node without a written guarantee gets it anyway, to test that it notices.
// `others`: the run has other faults too.
bool MustSpareDisks(const Scenario& scenario, bool others);

// True if [expect] states a guarantee about reads that use leases. Clocks may
// then drift further than the design's bound allows.
bool WrittenGuaranteeRestsOnLeases(const Scenario& scenario);

// See System::DefaultFaultsOf. If seeds draw a part of the design, a kind has a
// reason only if it is withheld from all designs of a fixed sample.
DefaultFaults KindsOfSwarm(const FixedKeys& fixed, const SwarmOptions& options);

}  // namespace wringer::sim::swarm

#endif  // WR_SIM_SYSTEMS_KV_SWARM_WITHHELD_FAULTS_H_
