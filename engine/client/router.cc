#include "engine/client/router.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/check.h"

namespace wringer::client {

using wire::ReadLevelKind;

Router::Router(const ClientOptions& options, NodeId self, RandomStream draws)
    : options_(options), random_(draws) {
  const std::size_t n = options.nodes.size();
  WR_CHECK(n > 0);
  leader_ = options.nodes[random_.Below(n)];
  lease_reader_ = leader_;
  read_leaders_.fill(leader_);
  home_node_ = IsKnownNode(options.home_node) ? options.home_node
                                              : options.nodes[self.value() % n];
}

bool Router::IsKnownNode(NodeId node) const {
  return absl::c_linear_search(options_.nodes, node);
}

bool Router::AnyNodeMayServe(const Operation& operation) const {
  if (options_.leaderless) return true;
  if (!wire::IsRead(operation.kind)) return false;
  switch (operation.read_level.kind) {
    case ReadLevelKind::kLocal:
    case ReadLevelKind::kSession:
    case ReadLevelKind::kBounded:
      return options_.read_routing != ReadRouting::kLeader;
    case ReadLevelKind::kLease:
      return options_.lease_reader == wire::LeaseReader::kAnyReplica &&
             options_.read_routing != ReadRouting::kLeader;
    case ReadLevelKind::kLeader:
    case ReadLevelKind::kQuorum:
    case ReadLevelKind::kStrong:
      return false;
  }
  return false;
}

NodeId& Router::PreferredNode(const Operation& operation) {
  if (AnyNodeMayServe(operation)) return home_node_;
  if (!wire::IsRead(operation.kind)) return leader_;
  const ReadLevelKind level = operation.read_level.kind;
  const bool at_reader =
      options_.lease_reader == wire::LeaseReader::kOneReplica &&
      level == ReadLevelKind::kLease;
  return at_reader ? lease_reader_
                   : read_leaders_.at(std::to_underlying(level));
}

void Router::Prefer(const Operation& operation, NodeId node) {
  NodeId& preferred = PreferredNode(operation);
  if (&preferred == &lease_reader_) {
    lease_reader_ = node;
  } else if (&preferred != &home_node_) {
    leader_ = node;
    read_leaders_.fill(node);
  }
}

NodeId Router::FirstTarget(const Operation& operation, Nanos now) {
  if (!AnyNodeMayServe(operation)) return PreferredNode(operation);
  if (options_.read_routing == ReadRouting::kRandomNode &&
      wire::IsRead(operation.kind)) {
    return FirstUsableNode(options_.nodes[random_.Below(options_.nodes.size())],
                           now);
  }
  return FirstUsableNode(home_node_, now);
}

Router::NodeSearch Router::BeginSearch(const Operation& operation,
                                       NodeId first) const {
  const bool continues = !abandoned_search_.followed_hints.empty() &&
                         abandoned_search_.followed_hints.back() == first &&
                         !AnyNodeMayServe(operation);
  NodeSearch search = abandoned_search_;
  if (continues) return search;
  search.ring_position = first;
  search.followed_hints.clear();
  return search;
}

void Router::OnGaveUp(const Operation& operation, const NodeSearch& search) {
  if (!AnyNodeMayServe(operation)) abandoned_search_ = search;
}

// The node after `node` in the ring of all nodes.
NodeId Router::NextInRing(NodeId node) const {
  const auto& nodes = options_.nodes;
  const auto it = std::find(nodes.begin(), nodes.end(), node);
  if (it == nodes.end() || it + 1 == nodes.end()) return nodes.front();
  return *(it + 1);
}

void Router::AvoidNode(NodeId node, Nanos now) {
  if (IsAvoided(node, now)) return;  // count simultaneous failures once
  AvoidedNode& avoided = avoided_nodes_[node];
  avoided.backoff = avoided.backoff == 0 ? options_.node_backoff_min
                                         : std::min(2 * avoided.backoff,
                                                    options_.node_backoff_max);
  avoided.until = now + avoided.backoff;
}

bool Router::IsAvoided(NodeId node, Nanos now) const {
  const auto it = avoided_nodes_.find(node);
  return it != avoided_nodes_.end() && now < it->second.until;
}

NodeId Router::FirstUsableNode(NodeId node, Nanos now) const {
  NodeId open = node;
  for (std::size_t i = 0; i < options_.nodes.size(); ++i) {
    if (!IsAvoided(open, now)) return open;
    open = NextInRing(open);
  }
  for (std::size_t i = 0; i < options_.nodes.size(); ++i) {
    if (!IsSilent(open)) return open;
    open = NextInRing(open);
  }
  return node;
}

NodeId Router::FallbackForRead(const Operation& operation, Nanos now) const {
  const bool usable = !options_.leaderless && AnyNodeMayServe(operation) &&
                      !IsAvoided(leader_, now);
  return usable ? leader_ : kNoNode;
}

NodeId Router::NextTarget(const Operation& operation, NodeId failed,
                          NodeId hint, Nanos now, NodeSearch* search) {
  // A search for the leader avoids no node, because any of them may lead.
  const bool avoids = AnyNodeMayServe(operation);
  if (options_.leaderless || (avoids && silent_nodes_.contains(failed)))
    AvoidNode(failed, now);
  NodeId& preferred = PreferredNode(operation);
  // Another operation may have found a better node in the meantime: use it.
  if (preferred != failed && hint == kNoNode &&
      !silent_nodes_.contains(preferred) &&
      !(avoids && IsAvoided(preferred, now))) {
    return preferred;
  }
  // Do not require IsKnownNode(hint), because the leader may be a new member of
  // the group.
  const auto silence = silent_nodes_.find(hint);
  const bool seems_dead =
      silence != silent_nodes_.end() && silence->second.timed_out_again;
  const bool believable = hint != kNoNode && hint != failed && !seems_dead &&
                          !absl::c_linear_search(search->followed_hints, hint);
  if (believable) {
    search->followed_hints.push_back(hint);
    Prefer(operation, hint);
  } else {
    // A silent node outside the ring would never be asked again, although it
    // may lead. So allow hints to it again after each round.
    if (search->ring_position == options_.nodes.back()) {
      std::erase_if(silent_nodes_, [this](const auto& one) {
        return !IsKnownNode(one.first);
      });
    }
    search->ring_position = NextInRing(search->ring_position);
    if (avoids)
      search->ring_position = FirstUsableNode(search->ring_position, now);
    search->followed_hints.clear();
  }
  const NodeId next = believable ? hint : search->ring_position;
  // Never change home_node_: later operations return to the home node.
  if (&preferred != &home_node_) preferred = next;
  return next;
}

void Router::OnAttemptTimeout(NodeId node, Nanos sent, Nanos now) {
  const auto [silence, first] =
      silent_nodes_.try_emplace(node, SilentNode{now});
  silence->second.timed_out_again |=
      !first && sent >= silence->second.first_timeout_at;
}

void Router::OnWriteTimedOut(NodeId node, Nanos waited, Nanos now) {
  if (!options_.leaderless || !silent_nodes_.contains(node)) return;
  AvoidedNode& avoided = avoided_nodes_[node];
  avoided.backoff = std::min(std::max(avoided.backoff, 2 * waited),
                             options_.node_backoff_max);
  avoided.until = now + avoided.backoff;
}

void Router::OnLastAttemptTimeout(NodeId node, Nanos now) {
  if (options_.leaderless) return;
  avoided_nodes_[node] = {.until = now + options_.node_backoff_max,
                          .backoff = options_.node_backoff_max};
}

void Router::OnMessageFrom(NodeId node) {
  if (silent_nodes_.erase(node) > 0 && !options_.leaderless)
    avoided_nodes_.erase(node);
}

void Router::OnExecutedBy(const Operation& operation, NodeId node) {
  if (!AnyNodeMayServe(operation)) {
    // A read that a deposed leader serves must not call the writes back to it.
    if (node != std::exchange(last_executing_node_, node))
      Prefer(operation, node);
    PreferredNode(operation) = node;
    abandoned_search_.followed_hints.clear();
  }
  avoided_nodes_.erase(node);
}

void Router::OnNodesChanged() {
  WR_CHECK(!options_.nodes.empty());
  if (!IsKnownNode(leader_)) leader_ = options_.nodes.front();
  for (NodeId& node : read_leaders_) {
    if (!IsKnownNode(node)) node = leader_;
  }
  if (!IsKnownNode(lease_reader_)) lease_reader_ = leader_;
  if (!IsKnownNode(home_node_)) home_node_ = options_.nodes.front();
}

}  // namespace wringer::client
