// Records the roles of the nodes in one group, for the HTML report.
#ifndef WR_SIM_SYSTEMS_KV_CLUSTER_ROLE_RECORDER_H_
#define WR_SIM_SYSTEMS_KV_CLUSTER_ROLE_RECORDER_H_

#include "engine/base/group.h"
#include "engine/replica/contract/introspection.h"
#include "reports/history/history.h"
#include "sim/systems/kv/oracle/oracle.h"
#include "sim/world/core/world.h"

namespace wringer::sim {

reports::NodeEventKind KindOf(replication::Role role);

class RoleRecorder final : public Oracle {
 public:
  // `world` and `history` must outlive the recorder.
  RoleRecorder(GroupId group, const World* world, reports::History* history)
      : group_(group), world_(world), history_(history) {}

  void OnRoleChanged(const replica::RoleChanged& change) override;

 private:
  const GroupId group_;
  const World* const world_;
  reports::History* const history_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_CLUSTER_ROLE_RECORDER_H_
