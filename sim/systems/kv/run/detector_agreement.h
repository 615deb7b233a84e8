// Checks that failure detectors stop suspecting healthy nodes after all faults
// have ended.
//
// A detector may be wrong at any single moment, and on a slow network its
// result changes often. So the check does not demand that all detectors are
// right at the same time. But each node must consider each other node alive at
// least once during the check. For example, the rule is broken if an old
// message that a node is dead overrides all newer messages. For the SWIM
// failure detector, see its paper (DSN 2002, section 4.2).
#ifndef WR_SIM_SYSTEMS_KV_RUN_DETECTOR_AGREEMENT_H_
#define WR_SIM_SYSTEMS_KV_RUN_DETECTOR_AGREEMENT_H_

#include <string>
#include <utility>
#include <vector>

#include "engine/base/types.h"
#include "sim/scenario/scenario.h"
#include "sim/systems/kv/cluster/sim_node.h"

namespace wringer::sim {

class DetectorAgreement {
 public:
  // Checks the nodes of `core`, whose faults are healed. REQUIRES: these nodes
  // outlive this object.
  DetectorAgreement(const Scenario& scenario,
                    const std::vector<const SimNode*>& core);

  // How long the detectors may take. SWIM needs time to probe every node once.
  Nanos timeout() const { return timeout_; }
  // Checks all detectors. Returns true if by now each node has considered each
  // other node alive in at least one call. A pair of nodes also passes if one
  // of them does not serve.
  bool Reached();
  // Returns a text like "n1 considers n3 dead", as of the last call of Reached.
  // Empty if Reached returned true.
  std::string DescribeFalseSuspicion() const;

 private:
  struct Suspicion {
    const SimNode* observer;
    const SimNode* suspect;
  };

  Nanos timeout_;
  // Suspected in every call so far.
  std::vector<Suspicion> remaining_suspicions_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RUN_DETECTOR_AGREEMENT_H_
