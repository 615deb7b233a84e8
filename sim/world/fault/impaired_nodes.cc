#include "sim/world/fault/impaired_nodes.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"

namespace wringer::sim {
namespace {

using Links = std::set<LinkEnds>;

// Returns nodes that touch all `links`: a greedy vertex cover.
std::set<NodeId> GreedyVertexCover(Links links, NodeId leader) {
  std::set<NodeId> cover;
  while (!links.empty()) {
    std::map<NodeId, int> degrees;
    for (const auto& [from, to] : links) {
      ++degrees[from];
      ++degrees[to];
    }
    const auto rank = [leader](const auto& node) {
      return std::pair(node.second, node.first != leader);
    };
    const NodeId worst = std::ranges::max_element(degrees, {}, rank)->first;
    cover.insert(worst);
    std::erase_if(links, [worst](const LinkEnds& link) {
      return link.first == worst || link.second == worst;
    });
  }
  return cover;
}

// Adds the nodes to blame for the links that are `cut` or `worse`.
void BlameLinks(const std::vector<NodeId>& servers, NodeId leader,
                const Links& cut, const Links& worse, ImpairedNodes* trouble) {
  const auto sound = [&](NodeId node) {
    return absl::c_linear_search(servers, node) &&
           !trouble->nodes.contains(node);
  };
  Links all = cut;
  all.insert(worse.begin(), worse.end());
  Links between_servers = all;
  std::erase_if(between_servers, [&](const LinkEnds& link) {
    return !sound(link.first) || !sound(link.second);
  });
  const std::set<NodeId> blamed =
      GreedyVertexCover(std::move(between_servers), leader);
  trouble->nodes.insert(blamed.begin(), blamed.end());
  for (const NodeId node : blamed) {
    for (const NodeId other : servers) {
      if (!sound(other)) continue;
      if (cut.contains({node, other}) && cut.contains({other, node})) continue;
      trouble->gray_nodes.insert(node);
      if (worse.contains({node, other}) || worse.contains({other, node})) {
        trouble->slow_nodes.insert(node);
      }
    }
  }
  for (const auto& [from, to] : all) {
    trouble->has_impaired_client |=
        (IsClient(from) && sound(to)) || (IsClient(to) && sound(from));
    // Clients cannot tell that a leader is out of their reach, and neither can
    // the leader.
    trouble->has_impaired_client |=
        (IsClient(from) && trouble->gray_nodes.contains(to)) ||
        (IsClient(to) && trouble->gray_nodes.contains(from));
  }
}

}  // namespace

ImpairedNodes FindImpairedNodes(
    const std::vector<NodeId>& servers, const std::set<NodeId>& down,
    NodeId leader, const std::vector<const ResolvedFault*>& faults) {
  ImpairedNodes trouble{.nodes = down, .gray_nodes = {}, .slow_nodes = {}};
  Links cut;
  Links worse;
  std::set<NodeId> impaired;
  for (const ResolvedFault* fault : faults) {
    const FaultKindInfo& kind = InfoOf(fault->pinned.kind);
    if (kind.targets == FaultTargets::kLinks) {
      Links& links = fault->pinned.kind == FaultKind::kPartition ? cut : worse;
      links.insert(fault->links.begin(), fault->links.end());
      continue;
    }
    if (kind.takes_effect_at_end) continue;
    for (const NodeId node : fault->nodes) {
      trouble.has_impaired_client |= IsClient(node);
      if (!absl::c_linear_search(servers, node)) continue;
      // A crash ends a pause early, so only `down` tells whether it lasts.
      if (fault->pinned.kind == FaultKind::kPause) continue;
      (kind.resulting_state == NodeState::kRunning ? impaired : trouble.nodes)
          .insert(node);
    }
  }
  for (const NodeId node : impaired) {
    if (!trouble.nodes.insert(node).second) continue;
    trouble.gray_nodes.insert(node);
    trouble.slow_nodes.insert(node);
  }
  BlameLinks(servers, leader, cut, worse, &trouble);
  return trouble;
}

}  // namespace wringer::sim
