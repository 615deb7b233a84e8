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
bool CanSpare(const Scenario& scenario, const Cluster& cluster,
              const std::set<NodeId>& damaged, const std::set<NodeId>& lost) {
  return absl::c_all_of(cluster.all_groups(), [&](const auto& group) {
    return CanServeWithoutLost(
        scenario, cluster, ClusterWithout(&cluster, &group, &damaged, &lost));
  });
}

// How a node fails permanently. kDeaf: it receives nothing from other nodes.
// kMute: they receive nothing from it. kAsIs: it gets no new fault, but keeps
// the faults of its process, clock and disk.
enum class Fate : std::uint8_t { kDown, kCutOff, kPaused, kDeaf, kMute, kAsIs };

Fate DrawFate(const Scenario& scenario, NodeId node, std::uint64_t seed,
              bool kept_down) {
  constexpr Fate kFates[] = {Fate::kDown,   Fate::kDown, Fate::kCutOff,
                             Fate::kPaused, Fate::kAsIs, Fate::kDeaf,
                             Fate::kMute};
  RandomStream draw(seed, Purpose("core.fate"), node.value());
  const Fate fate = kFates[draw.Below(std::size(kFates))];
  if (kept_down) return Fate::kAsIs;
  const bool one_way = fate == Fate::kDeaf || fate == Fate::kMute;
  const bool withstood = DesignOf(scenario).WithstandsOneWayLinks(scenario);
  return one_way && !withstood ? Fate::kCutOff : fate;
}

std::vector<Target> EverybodyBut(NodeId node, const Cluster& cluster) {
  std::vector<Target> others;
  for (const Nodes* nodes : {&cluster.Replicas(), &cluster.ConfigNodes()}) {
    for (const NodeId other : *nodes) {
      if (other != node) others.push_back(Target::Node(other));
    }
  }
  return others;
}

FaultSpec Failure(Fate fate, NodeId node, const Cluster& cluster) {
  FaultSpec fault;
  fault.id = absl::StrCat("for-good-", NodeName(node));
  switch (fate) {
    case Fate::kPaused:
      fault.kind = FaultKind::kPause;
      fault.nodes = {Target::Node(node)};
      break;
    case Fate::kCutOff:
      fault.kind = FaultKind::kPartition;
      fault.partition.sides = {{Target::Node(node)},
                               EverybodyBut(node, cluster)};
      break;
    case Fate::kDeaf:
    case Fate::kMute: {
      fault.kind = FaultKind::kPartition;
      fault.partition.shape = PartitionShape::kOneWay;
      fault.partition.from = EverybodyBut(node, cluster);
      fault.partition.to = {Target::Node(node)};
      if (fate == Fate::kMute) {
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
  return Remaining(configs, group).size() >= MajorityOf(configs) &&
         design.CanSpareLost(scenario, group);
}

std::optional<Waived> WhyGroupCannotAnswer(const Scenario& scenario,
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

std::set<NodeId> DrawLost(const Scenario& scenario, const Cluster& cluster,
                          const std::set<NodeId>& damaged, std::uint64_t seed) {
  Nodes order = cluster.Replicas();
  const Nodes& configs =
      cluster.config_members().empty() ? Nodes{} : cluster.ConfigNodes();
  order.insert(order.end(), configs.begin(), configs.end());
  RandomStream draw(seed, Purpose("core.lost"));
  for (std::size_t i = order.size(); i > 1; --i) {
    std::swap(order[i - 1], order[draw.Below(i)]);
  }
  // Damaged nodes are tried first.
  absl::c_stable_partition(
      order, [&damaged](NodeId node) { return damaged.contains(node); });
  std::set<NodeId> lost;
  std::set<NodeId> without = damaged;
  for (const NodeId node : order) {
    without.insert(node);
    if (CanSpare(scenario, cluster, damaged, without)) {
      lost.insert(node);
    } else if (!damaged.contains(node)) {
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
    Fate fate = DrawFate(scenario, node, seed, driver->KeptDown(node));
    // A leader whose clock is stopped remains leader as long as it gets
    // requests. But its timers never fire, so it neither continues shard moves
    // nor appoints a new primary. So such a node is cut off.
    const bool idle =
        (cluster.sharded() || IsConfigNode(node)) && driver->ClockStands(node);
    if (fate == Fate::kAsIs && idle) fate = Fate::kCutOff;
    if (fate != Fate::kAsIs) driver->Strike(Failure(fate, node, cluster));
  }
}

}  // namespace wringer::sim
