#include "sim/world/fault/resolve.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/hash.h"
#include "engine/base/random.h"

namespace wringer::sim {
namespace {

using Nodes = std::vector<NodeId>;

void SortAndDeduplicate(Nodes* nodes) {
  std::sort(nodes->begin(), nodes->end());
  nodes->erase(std::unique(nodes->begin(), nodes->end()), nodes->end());
}

bool Contains(const Nodes& sorted, NodeId node) {
  return std::binary_search(sorted.begin(), sorted.end(), node);
}

// `count` members of `from`, drawn without replacement, ascending.
Nodes SampleNodes(Nodes from, std::size_t count, RandomStream* random) {
  for (std::size_t i = 0; i < count; ++i) {
    const std::size_t j = i + random->Below(from.size() - i);
    std::swap(from[i], from[j]);
  }
  from.resize(count);
  std::sort(from.begin(), from.end());
  return from;
}

class Resolver {
 public:
  Resolver(const FaultTarget& cluster, FaultKind kind, NodeId old_leader,
           std::uint64_t key)
      : cluster_(cluster),
        excludes_drivers_(InfoOf(kind).fault_class != FaultClass::kPartition),
        replicas_(Eligible(cluster.Replicas())),
        old_leader_(old_leader),
        random_(RandomKey(key, PurposeId("fault.target"))),
        undrawn_(replicas_) {}

  // Keeps "any" away from the single nodes that `list` names.
  void Reserve(const std::vector<Target>& list) {
    for (const Target& target : list) {
      if (target.kind == Target::Kind::kNode ||
          target == Target::Of(Role::kLeader) ||
          target == Target::Of(Role::kOldLeader)) {
        for (const NodeId node : NodesOf(target)) reserved_.push_back(node);
      }
    }
    SortAndDeduplicate(&reserved_);
  }

  // Replaces each target of `*list` by nodes. ResolveOthers handles `others`.
  void ResolveList(std::vector<Target>* list) {
    Nodes nodes;
    bool others = false;
    for (const Target& target : *list) {
      if (target.kind == Target::Kind::kRole && target.role == Role::kOthers) {
        others = true;
        continue;
      }
      const Nodes some = Eligible(NodesOf(target));
      if (some.empty() && IsOneNode(target)) unfilled_role_ = target.role;
      nodes.insert(nodes.end(), some.begin(), some.end());
    }
    SortAndDeduplicate(&nodes);
    named_.insert(named_.end(), nodes.begin(), nodes.end());
    list->clear();
    for (const NodeId node : nodes) list->push_back(Target::Node(node));
    if (others) waiting_.push_back(list);
  }

  void ResolveOne(std::optional<Target>* target) {
    if (!target->has_value()) return;
    std::vector<Target> list{**target};
    ResolveList(&list);
    if (list.empty()) {
      target->reset();
    } else {
      *target = list.front();
    }
  }

  // `others` means every replica that the fault does not name elsewhere.
  void ResolveOthers() {
    SortAndDeduplicate(&named_);
    for (std::vector<Target>* list : waiting_) {
      for (const NodeId node : replicas_) {
        if (!Contains(named_, node)) list->push_back(Target::Node(node));
      }
      std::sort(
          list->begin(), list->end(),
          [](const Target& a, const Target& b) { return a.node < b.node; });
    }
  }

  std::optional<Role> unfilled_role() const { return unfilled_role_; }

 private:
  static bool IsOneNode(const Target& target) {
    using enum Role;
    return std::ranges::count(
               std::array{kLeader, kOldLeader, kFollower, kAny, kConfigLeader},
               target, &Target::Of) > 0;
  }

  Nodes Eligible(Nodes nodes) const {
    std::erase_if(nodes, [this](NodeId node) {
      return excludes_drivers_ && cluster_.IsDriver(node);
    });
    return nodes;
  }

  Nodes NodesOf(const Target& target) {
    if (target.kind == Target::Kind::kNode) return {target.node};
    if (target.kind == Target::Kind::kZone) return cluster_.Zone(target.zone);
    return ResolveRole(target.role);
  }

  // A random replica that `fits`, and that the fault does not name elsewhere.
  template <typename Predicate>
  Nodes DrawOne(Predicate fits) {
    Nodes candidates = undrawn_;
    while (!candidates.empty()) {
      const Nodes one = SampleNodes(candidates, 1, &random_);
      std::erase(candidates, one.front());
      if (!fits(one.front())) continue;
      std::erase(undrawn_, one.front());
      if (!Contains(reserved_, one.front())) return one;
    }
    return {};
  }

  Nodes ResolveRole(Role role) {
    const Nodes& replicas = replicas_;
    const NodeId leader = cluster_.Leader();
    switch (role) {
      case Role::kLeader:
        return leader == kNoNode ? Nodes{} : Nodes{leader};
      case Role::kOldLeader:
        return old_leader_ == kNoNode ? Nodes{} : Nodes{old_leader_};
      case Role::kFollowers: {
        if (!cluster_.HasRoles()) return {};
        Nodes followers = replicas;
        std::erase(followers, leader);
        return followers;
      }
      case Role::kMinority:
        if (replicas.empty()) return {};
        return SampleNodes(replicas, (replicas.size() - 1) / 2, &random_);
      case Role::kFollower:
        if (!cluster_.HasRoles()) return {};
        return DrawOne([&](NodeId node) {
          return node != leader && cluster_.Up(node) && !cluster_.Paused(node);
        });
      case Role::kAny:
        return DrawOne([](NodeId) { return true; });
      case Role::kAll:
        return replicas;
      case Role::kClients:
        return cluster_.Clients();
      case Role::kConfig:
        return cluster_.ConfigNodes();
      case Role::kConfigLeader: {
        const NodeId config_leader = cluster_.ConfigLeader();
        return config_leader == kNoNode ? Nodes{} : Nodes{config_leader};
      }
      case Role::kLeaders:
        return cluster_.Leaders();
      case Role::kOthers:       // ResolveOthers handles this role
      case Role::kTriggerNode:  // the trigger had no node
        break;
    }
    return {};
  }

  const FaultTarget& cluster_;
  const bool excludes_drivers_;
  const Nodes replicas_;  // that the fault may hit
  NodeId old_leader_;
  RandomStream random_;
  Nodes undrawn_;   // so that each "any" of a fault gets a different node
  Nodes reserved_;  // ascending
  Nodes named_;
  std::optional<Role> unfilled_role_;
  std::vector<std::vector<Target>*> waiting_;
};

Nodes AsNodes(const std::vector<Target>& targets) {
  Nodes nodes;
  for (const Target& target : targets) nodes.push_back(target.node);
  return nodes;
}

std::string Join(const std::vector<Target>& targets) {
  constexpr std::size_t kMaxListedClients = 8;  // more are a range: "c1..c51"
  std::string text;
  for (std::size_t i = 0; i < targets.size(); ++i) {
    const NodeId first = targets[i].node;
    absl::StrAppend(&text, text.empty() ? "" : " ", NodeName(first));
    std::size_t end = i + 1;
    while (IsClient(first) && end < targets.size() &&
           targets[end].node.value() == first.value() + (end - i)) {
      ++end;
    }
    if (end - i <= kMaxListedClients) continue;
    i = end - 1;
    absl::StrAppend(&text, "..", NodeName(targets[i].node));
  }
  return text.empty() ? "no node" : text;
}

void AddOneWay(const Nodes& from, const Nodes& to,
               std::vector<LinkEnds>* links) {
  for (const NodeId a : from) {
    for (const NodeId b : to) {
      if (a != b) links->push_back({a, b});
    }
  }
}

void AddBothWays(const Nodes& a, const Nodes& b, std::vector<LinkEnds>* links) {
  AddOneWay(a, b, links);
  AddOneWay(b, a, links);
}

// The two groups that `bridge` connects: as given, or the other replicas split
// in the middle.
std::pair<Nodes, Nodes> BridgeSides(const PartitionParams& partition,
                                    const FaultTarget& cluster) {
  if (partition.sides.size() == 2) {
    return {AsNodes(partition.sides[0]), AsNodes(partition.sides[1])};
  }
  Nodes rest = cluster.Replicas();
  if (partition.bridge) std::erase(rest, partition.bridge->node);
  const auto middle =
      rest.begin() + static_cast<std::ptrdiff_t>(rest.size() / 2);
  return {Nodes(rest.begin(), middle), Nodes(middle, rest.end())};
}

void PartitionLinks(const PartitionParams& partition,
                    const FaultTarget& cluster, std::vector<LinkEnds>* links) {
  switch (partition.shape) {
    case PartitionShape::kSides:
      for (std::size_t i = 0; i < partition.sides.size(); ++i) {
        for (std::size_t j = i + 1; j < partition.sides.size(); ++j) {
          AddBothWays(AsNodes(partition.sides[i]), AsNodes(partition.sides[j]),
                      links);
        }
      }
      break;
    case PartitionShape::kIsolate: {
      // Also cut the links to the config service. Otherwise it would still get
      // the heartbeats of an isolated primary, and see it as alive.
      Nodes rest = cluster.Replicas();
      rest.insert(rest.end(), cluster.ConfigNodes().begin(),
                  cluster.ConfigNodes().end());
      const Nodes isolated = AsNodes(partition.isolate);
      for (const NodeId node : isolated) std::erase(rest, node);
      for (const Target& node : partition.except) std::erase(rest, node.node);
      AddBothWays(isolated, rest, links);
      break;
    }
    case PartitionShape::kOneWay:
      AddOneWay(AsNodes(partition.from), AsNodes(partition.to), links);
      break;
    case PartitionShape::kBridge: {
      if (!partition.bridge) break;  // no node has its role
      auto [left, right] = BridgeSides(partition, cluster);
      std::erase(left, partition.bridge->node);
      std::erase(right, partition.bridge->node);
      AddBothWays(left, right, links);
      break;
    }
  }
}

bool HasEndpoints(const LinkParams& link) {
  return !link.from.empty() || !link.to.empty();
}

void AddDegradedLinks(const LinkParams& link, const Nodes& left,
                      const Nodes& right, const FaultTarget& cluster,
                      std::vector<LinkEnds>* links) {
  if (!link.between.empty()) {
    AddBothWays(left, right, links);
  } else if (HasEndpoints(link)) {
    AddOneWay(AsNodes(link.from), AsNodes(link.to), links);
  } else {
    AddOneWay(cluster.Replicas(), cluster.Replicas(), links);
  }
}

std::string DescribePartition(const PartitionParams& partition) {
  std::string text;
  switch (partition.shape) {
    case PartitionShape::kIsolate:
      text = absl::StrCat(Join(partition.isolate), " | the rest");
      if (!partition.except.empty()) {
        absl::StrAppend(&text, " but ", Join(partition.except));
      }
      return text;
    case PartitionShape::kOneWay:
      return absl::StrCat(Join(partition.from), " -> ", Join(partition.to));
    case PartitionShape::kBridge:
      if (!partition.bridge) return "no node";
      return absl::StrCat("two halves bridged by ",
                          NodeName(partition.bridge->node));
    case PartitionShape::kSides:
      for (const auto& side : partition.sides) {
        absl::StrAppend(&text, text.empty() ? "" : " | ", Join(side));
      }
  }
  return text;
}

// Resolves all targets except `link.between`, whose two groups stay separate.
void PinTargets(FaultSpec* pinned, Resolver* resolver) {
  PartitionParams& partition = pinned->partition;
  std::vector<std::vector<Target>*> lists = {&pinned->nodes};
  for (auto& side : partition.sides) lists.push_back(&side);
  lists.insert(lists.end(),
               {&partition.isolate, &partition.except, &partition.from,
                &partition.to, &pinned->link.from, &pinned->link.to});
  resolver->Reserve(pinned->link.between);
  for (const auto* list : lists) resolver->Reserve(*list);
  resolver->ResolveOne(&partition.bridge);
  for (auto* list : lists) resolver->ResolveList(list);
}

Nodes AllNodes(const FaultSpec& pinned) {
  Nodes nodes = AsNodes(pinned.nodes);
  const auto add = [&nodes](const std::vector<Target>& targets) {
    for (const Target& target : targets) nodes.push_back(target.node);
  };
  for (const auto& side : pinned.partition.sides) add(side);
  add(pinned.partition.isolate);
  add(pinned.partition.from);
  add(pinned.partition.to);
  if (pinned.partition.bridge) nodes.push_back(pinned.partition.bridge->node);
  add(pinned.link.from);
  add(pinned.link.to);
  return nodes;
}

std::string DescribeLink(const LinkParams& link,
                         const std::vector<Target>& left,
                         const std::vector<Target>& right) {
  if (!link.between.empty()) {
    return absl::StrCat(Join(left), " <-> ", Join(right));
  }
  if (!HasEndpoints(link)) return "every replica's links";
  return absl::StrCat(Join(link.from), " -> ", Join(link.to));
}

}  // namespace

std::uint64_t FaultKey(std::uint64_t seed, const FaultSpec& fault) {
  return RandomKey(seed, PurposeId("fault"), Hash64(fault.id));
}

ResolvedFault Resolve(const FaultSpec& fault, const FaultTarget& cluster,
                      NodeId old_leader, std::uint64_t key) {
  ResolvedFault result;
  FaultSpec& pinned = result.pinned;
  pinned = fault;
  Resolver resolver(cluster, fault.kind, old_leader, key);
  std::vector<Target> left;
  std::vector<Target> right;
  if (pinned.link.between.size() == 2) {
    left = {pinned.link.between[0]};
    right = {pinned.link.between[1]};
  }
  PinTargets(&pinned, &resolver);
  resolver.ResolveList(&left);
  resolver.ResolveList(&right);
  resolver.ResolveOthers();
  result.unfilled_role = resolver.unfilled_role();
  if (left.size() == 1) pinned.link.between[0] = left[0];
  if (right.size() == 1) pinned.link.between[1] = right[0];

  result.nodes = AllNodes(pinned);
  for (const Target& target : left) result.nodes.push_back(target.node);
  for (const Target& target : right) result.nodes.push_back(target.node);
  SortAndDeduplicate(&result.nodes);
  if (pinned.kind == FaultKind::kPartition) {
    PartitionLinks(pinned.partition, cluster, &result.links);
    result.target = DescribePartition(pinned.partition);
  } else if (HasEndpoints(fault.link) && !HasEndpoints(pinned.link)) {
    // No node has the roles in `from` and `to`. Keep the roles, because two
    // empty lists would mean every link between replicas.
    pinned.link = fault.link;
    result.target = "no node";
  } else if (pinned.kind == FaultKind::kLink) {
    AddDegradedLinks(pinned.link, AsNodes(left), AsNodes(right), cluster,
                     &result.links);
    result.target = DescribeLink(pinned.link, left, right);
  } else if (pinned.kind == FaultKind::kHeal) {
    result.target =
        pinned.faults.empty()
            ? "all faults"
            : absl::StrCat("[", absl::StrJoin(pinned.faults, "] ["), "]");
  } else if (IsShardFault(pinned.kind)) {
    result.target = absl::StrCat("the shard of ", pinned.key);
  } else {
    result.target = Join(pinned.nodes);
  }
  std::sort(result.links.begin(), result.links.end());
  result.links.erase(std::unique(result.links.begin(), result.links.end()),
                     result.links.end());
  return result;
}

}  // namespace wringer::sim
