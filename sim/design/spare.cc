#include "sim/design/spare.h"

#include <vector>

#include "sim/design/cluster_state.h"
#include "sim/design/design.h"

namespace wringer::sim {
namespace {

// All replicas are in sync, and the first `lost` of them fail permanently.
class InSync final : public ClusterState {
 public:
  InSync(std::uint32_t nodes, std::uint32_t lost) : lost_(lost) {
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
  std::optional<LogPosition> VotesFrom(NodeId) const override {
    return LogPosition();
  }
  LogPosition DurableLog(NodeId) const override { return {}; }
  bool IsLost(NodeId node) const override { return node.value() <= lost_; }
  bool Refuses(NodeId) const override { return false; }
  const char* HowLost() const override { return " failed"; }

 private:
  const std::uint32_t lost_;
  std::vector<NodeId> replicas_;
  replication::ClusterView view_;
  replication::Status status_;
};

}  // namespace

std::uint32_t NodesItCanLose(const Scenario& scenario) {
  const std::uint32_t nodes = scenario.cluster.groups > 1
                                  ? scenario.cluster.copies
                                  : scenario.cluster.nodes;
  std::uint32_t lost = 0;
  while (lost + 1 < nodes &&
         DesignOf(scenario).CanSpareLost(scenario, InSync(nodes, lost + 1))) {
    ++lost;
  }
  return lost;
}

}  // namespace wringer::sim
