#include "sim/systems/kv/run/healthy_core.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/random.h"
#include "sim/systems/kv/design/common.h"
#include "sim/systems/kv/run/group_state.h"

namespace wringer::sim {
namespace {

using Nodes = std::vector<NodeId>;

// True if the cluster can serve without the nodes in `lost`.
bool ToleratesLossOf(const Scenario& scenario, const Cluster& cluster,
                     const std::set<NodeId>& corrupt,
                     const std::set<NodeId>& lost) {
  return absl::c_all_of(cluster.all_groups(), [&](const auto& group) {
    return CanServeWithoutLost(
        scenario, cluster,
        GroupStateWithLostNodes(&cluster, &group, &corrupt, &lost));
  });
}

// How a node fails permanently. kInboundBlocked: it receives nothing from other
// nodes. kOutboundBlocked: they receive nothing from it. kAsIs: it gets no new
// fault, but keeps the faults of its process, clock and disk.
enum class FailureMode : std::uint8_t {
  kDown,
  kCutOff,
  kPaused,
  kInboundBlocked,
  kOutboundBlocked,
  kAsIs
};

FailureMode DrawFailureMode(const Scenario& scenario, NodeId node,
                            std::uint64_t seed, bool kept_down) {
  constexpr FailureMode kFates[] = {
      FailureMode::kDown,           FailureMode::kDown,
      FailureMode::kCutOff,         FailureMode::kPaused,
      FailureMode::kAsIs,           FailureMode::kInboundBlocked,
      FailureMode::kOutboundBlocked};
  RandomStream draw(seed, PurposeId("core.fate"), node.value());
  const FailureMode fate = kFates[draw.Below(std::size(kFates))];
  if (kept_down) return FailureMode::kAsIs;
  const bool one_way = fate == FailureMode::kInboundBlocked ||
                       fate == FailureMode::kOutboundBlocked;
  const bool withstood = DesignOf(scenario).WithstandsOneWayLinks(scenario);
  return one_way && !withstood ? FailureMode::kCutOff : fate;
}

std::vector<Target> AllNodesExcept(NodeId node, const Cluster& cluster) {
  std::vector<Target> others;
  for (const Nodes* nodes : {&cluster.Replicas(), &cluster.ConfigNodes()}) {
    for (const NodeId other : *nodes) {
      if (other != node) others.push_back(Target::Node(other));
    }
  }
  return others;
}

FaultSpec PermanentFailureFault(FailureMode fate, NodeId node,
                                const Cluster& cluster) {
  FaultSpec fault;
  fault.id = absl::StrCat("for-good-", NodeName(node));
  switch (fate) {
    case FailureMode::kPaused:
      fault.kind = FaultKind::kPause;
      fault.nodes = {Target::Node(node)};
      break;
    case FailureMode::kCutOff:
      fault.kind = FaultKind::kPartition;
      fault.partition.sides = {{Target::Node(node)},
                               AllNodesExcept(node, cluster)};
      break;
    case FailureMode::kInboundBlocked:
    case FailureMode::kOutboundBlocked: {
      fault.kind = FaultKind::kPartition;
      fault.partition.shape = PartitionShape::kOneWay;
      fault.partition.from = AllNodesExcept(node, cluster);
      fault.partition.to = {Target::Node(node)};
      if (fate == FailureMode::kOutboundBlocked) {
        std::swap(fault.partition.from, fault.partition.to);
      }
      break;
    }
    default:
      fault.kind = FaultKind::kCrash;
      fault.nodes = {Target::Node(node)};
  }
  return fault;
}

}  // namespace

bool CanServeWithoutLost(const Scenario& scenario, const Cluster& cluster,
                         const ClusterState& group) {
  const Design& design = DesignOf(scenario);
  const Nodes& configs = cluster.ConfigNodes();
  return RemainingNodes(configs, group).size() >= MajorityOf(configs) &&
         design.ToleratesLostNodes(scenario, group);
}

std::optional<DetailedWaiver> WhyGroupCannotServe(const Scenario& scenario,
                                                  const ClusterState& group,
                                                  bool reads) {
  const Design& design = DesignOf(scenario);
  auto why = design.WhyNoRecovery(scenario, group);
  // These two keep the replicas from agreeing, but not from serving.
  if (why && why->waiver != Waiver::kNoRepair &&
      why->waiver != Waiver::kDamagedDisk) {
    return why;
  }
  return reads ? design.WhyNoReads(scenario, group) : std::nullopt;
}

std::set<NodeId> DrawNodesToFail(const Scenario& scenario,
                                 const Cluster& cluster,
                                 const std::set<NodeId>& corrupt,
                                 std::uint64_t seed) {
  Nodes order = cluster.Replicas();
  const Nodes& configs =
      cluster.config_members().empty() ? Nodes{} : cluster.ConfigNodes();
  order.insert(order.end(), configs.begin(), configs.end());
  RandomStream draw(seed, PurposeId("core.lost"));
  for (std::size_t i = order.size(); i > 1; --i) {
    std::swap(order[i - 1], order[draw.Below(i)]);
  }
  // Damaged nodes are tried first.
  absl::c_stable_partition(
      order, [&corrupt](NodeId node) { return corrupt.contains(node); });
  std::set<NodeId> lost;
  std::set<NodeId> without = corrupt;
  for (const NodeId node : order) {
    without.insert(node);
    if (ToleratesLossOf(scenario, cluster, corrupt, without)) {
      lost.insert(node);
    } else if (!corrupt.contains(node)) {
      without.erase(node);
    }
  }
  return lost;
}

void FailPermanently(const Scenario& scenario, const Cluster& cluster,
                     const std::set<NodeId>& lost, std::uint64_t seed,
                     FaultDriver* driver) {
  driver->HealAllBut(lost);
  for (const NodeId node : lost) {
    FailureMode fate =
        DrawFailureMode(scenario, node, seed, driver->IsKeptDown(node));
    // A leader whose clock is stopped remains leader as long as it gets
    // requests. But its timers never fire, so it neither continues shard moves
    // nor appoints a new primary. So such a node is cut off.
    const bool idle = (cluster.sharded() || IsConfigNode(node)) &&
                      driver->IsClockFrozen(node);
    if (fate == FailureMode::kAsIs && idle) fate = FailureMode::kCutOff;
    if (fate != FailureMode::kAsIs)
      driver->FireNow(PermanentFailureFault(fate, node, cluster));
  }
}

}  // namespace wringer::sim
