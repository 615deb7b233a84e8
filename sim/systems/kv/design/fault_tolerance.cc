#include "sim/systems/kv/design/fault_tolerance.h"

#include <algorithm>
#include <vector>

#include "sim/systems/kv/design/cluster_state.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/oracle/oracle_guarantees.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {
namespace {

// All replicas are in sync, and the first `lost` of them fail permanently.
class InSyncClusterState final : public ClusterState {
 public:
  InSyncClusterState(std::uint32_t nodes, std::uint32_t lost) : lost_(lost) {
    for (std::uint32_t i = 1; i <= nodes; ++i) replicas_.emplace_back(i);
    view_.members = replicas_;
    view_.in_sync = replicas_;
    status_.voters = replicas_;
  }

  const std::vector<NodeId>& Replicas() const override { return replicas_; }
  std::vector<NodeId> ConfigGroup() const override { return {}; }
  const replication::ClusterView* ConfigView() const override { return &view_; }
  const replication::Status* StatusOf(NodeId node) const override {
    return IsLost(node) ? nullptr : &status_;
  }
  std::optional<LogPosition> MinLogPositionForVote(NodeId) const override {
    return LogPosition();
  }
  LogPosition DurableLogEnd(NodeId) const override { return {}; }
  bool IsLost(NodeId node) const override { return node.value() <= lost_; }
  bool HaltedOnCorruption(NodeId) const override { return false; }
  const char* DescribeLoss() const override { return " failed"; }

 private:
  const std::uint32_t lost_;
  std::vector<NodeId> replicas_;
  replication::ClusterView view_;
  replication::Status status_;
};

// For models without a log: how many nodes can fail while new writes still
// succeed. Design::ToleratesLostNodes is too strict for this, because it also
// requires that a copy of each earlier write remains.
std::uint32_t FailuresToleratedByWrites(const Scenario& scenario) {
  const Design& design = DesignOf(scenario);
  const CopyGuarantees copies = design.GuaranteesOfCopies(scenario);
  if (copies.leaders_by_region) return 0;
  const std::uint32_t owners = design.ReplicationFactor(scenario);
  const bool any_node =
      copies.hints_count_as_copies ||
      scenario.workload.levels.write.kind == WriteLevelSpec::Kind::kAny;
  const std::uint32_t spare = (any_node ? scenario.cluster.nodes : owners) -
                              design.CopiesWhenAcknowledged(scenario);
  return copies.WritesReadFirst()
             ? std::min(spare, owners - Kv(scenario).replication.quorum.r)
             : spare;
}

}  // namespace

std::uint32_t ToleratedNodeFailures(const Scenario& scenario) {
  if (!DesignOf(scenario).facts().has_log) {
    return FailuresToleratedByWrites(scenario);
  }
  const std::uint32_t nodes = Kv(scenario.cluster).groups > 1
                                  ? Kv(scenario.cluster).copies
                                  : scenario.cluster.nodes;
  std::uint32_t lost = 0;
  while (lost + 1 < nodes &&
         DesignOf(scenario).ToleratesLostNodes(
             scenario, InSyncClusterState(nodes, lost + 1))) {
    ++lost;
  }
  return lost;
}

}  // namespace wringer::sim
