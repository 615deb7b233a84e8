// Says, while clients are active, when the design must serve them. It must
// serve if the nodes that it needs are up and connected. Otherwise a waiver
// says why it need not.
#ifndef WR_SIM_SYSTEMS_KV_RUN_REQUIRED_SERVICE_H_
#define WR_SIM_SYSTEMS_KV_RUN_REQUIRED_SERVICE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "sim/harness/deployment.h"
#include "sim/systems/kv/cluster/cluster.h"
#include "sim/systems/kv/run/recoverability.h"
#include "sim/world/fault/fault_driver.h"
#include "sim/world/fault/impaired_nodes.h"

namespace wringer::sim {

class DesignRequirement {
 public:
  // All arguments must outlive this object.
  DesignRequirement(const Scenario* scenario, Cluster* cluster,
                    FaultDriver* driver, Recoverability* core)
      : scenario_(*scenario),
        cluster_(cluster),
        driver_(driver),
        recoverability_(core) {}

  // See Deployment::RequiredService.
  ServiceRequirement RequirementUnder(const FaultState& faults);

 private:
  struct GroupWaivers {
    std::optional<Waiver> writes;
    std::optional<Waiver> reads;
    std::optional<Waiver> transactions;  // which read at the level "strong"

    // Takes the waivers of `other` for the requests that have none.
    void Add(const GroupWaivers& other);
  };

  // A hang may block no call, or only background work. A leader is then not
  // replaced, and may wait for nodes that a new leader would leave out. So
  // service is required only if the design can give it in both cases.
  enum class LeaderHang : std::uint8_t { kStopsIt, kHarmless };

  // Applies to all groups.
  std::optional<Waiver> CommonWaiver(const FaultState& faults) const;
  ImpairedNodes ImpairedNodesOf(const client::GroupNodes& group,
                                LeaderHang hang) const;
  GroupWaivers WaiversOf(const client::GroupNodes& group,
                         const ImpairedNodes& trouble) const;
  // True if a fault is on a link between the leaders of two groups.
  bool LeadersArePartitioned() const;
  // True if the workload needs a format that some group cannot have yet.
  bool WaitsForUpgrade() const;

  const Scenario& scenario_;
  Cluster* const cluster_;
  FaultDriver* const driver_;
  Recoverability* const recoverability_;
  bool silent_loss_ = false;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RUN_REQUIRED_SERVICE_H_
