// Which replicas are still fetching what they missed during the faults.
//
// A node that is back may first need a replica snapshot or many log entries.
// That takes a time that depends on the data, so no recovery time covers it.
// Until then, a design that waits for this replica does not have its nodes.
//
// The goal is fixed when the faults change: the newest entry that a replica had
// executed then. So a replica that never catches up with the load, or that
// makes no progress, is not waived for long.
#ifndef WR_SIM_SYSTEMS_KV_RUN_CATCH_UP_H_
#define WR_SIM_SYSTEMS_KV_RUN_CATCH_UP_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "engine/base/group.h"
#include "engine/base/types.h"
#include "sim/systems/kv/cluster/cluster.h"

namespace wringer::sim {

class CatchUp {
 public:
  // `cluster` must outlive this object.
  explicit CatchUp(const Cluster* cluster) : cluster_(*cluster) {}

  // Call when a fault has begun or ended.
  void SetGoals();
  // Notes the progress of the replicas that have not reached their goal.
  void Look();
  // Those among them that have made progress lately.
  std::set<NodeId> NodesOf(GroupId group) const;

 private:
  struct Behind {
    LogPosition goal;
    // Changes with each entry or snapshot part. Unset until the replica serves.
    std::optional<std::uint64_t> progress{};
    std::optional<Nanos> progressed_at{};
  };

  const Cluster& cluster_;
  std::map<std::pair<GroupId, NodeId>, Behind> behind_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RUN_CATCH_UP_H_
