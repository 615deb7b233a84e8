#include "engine/client/router.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/check.h"

namespace wringer::client {

using wire::Outcome;
using wire::ReadLevelKind;

namespace {

constexpr Nanos kProbeInterval = 100 * kMillisecond;
constexpr Nanos kMaxProbeInterval = 800 * kMillisecond;

}  // namespace

Router::Router(const ClientOptions& options, NodeId self, RandomStream draws)
    : options_(options), random_(draws) {
  const std::size_t n = options.nodes.size();
  WR_CHECK(n > 0);
  lease_reader_ = leader_ = options.nodes[random_.Below(n)];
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

bool Router::GoesToLeaseReader(const Operation& operation) const {
  return options_.lease_reader == wire::LeaseReader::kOneReplica &&
         wire::IsRead(operation.kind) &&
         operation.read_level.kind == ReadLevelKind::kLease;
}

// ---- choosing a node ----

bool Router::IsSilent(NodeId node) const {
  const auto health = health_.find(node);
  return health != health_.end() && health->second.silent;
}

// A probe is overdue before an attempt would be, so no operation is spent.
bool Router::Responds(NodeId node, Nanos now) const {
  const auto health = health_.find(node);
  if (health == health_.end()) return true;
  return !health->second.silent &&
         now - health->second.probed_at.value_or(now) <=
             options_.attempt_timeout / 2;
}

bool Router::IsUsable(const Operation& operation, NodeId node,
                      Nanos now) const {
  const auto health = health_.find(node);
  return health == health_.end() ||
         (Responds(node, now) &&
          !(health->second.refuses && AnyNodeMayServe(operation)));
}

NodeId Router::NextInRing(NodeId node) const {
  const auto& nodes = options_.nodes;
  const auto it = std::find(nodes.begin(), nodes.end(), node);
  if (it == nodes.end() || it + 1 == nodes.end()) return nodes.front();
  return *(it + 1);
}

NodeId Router::FirstUsableNode(const Operation& operation, NodeId node,
                               Nanos now) const {
  NodeId responsive = kNoNode;
  NodeId next = node;
  for (std::size_t i = 0; i <= options_.nodes.size(); ++i) {
    if (IsUsable(operation, next, now)) return next;
    if (responsive == kNoNode && Responds(next, now)) responsive = next;
    next = NextInRing(next);
  }
  if (IsUsable(operation, leader_, now)) return leader_;
  return responsive != kNoNode ? responsive : node;
}

NodeId Router::FirstTarget(const Operation& operation, Nanos now) {
  if (!AnyNodeMayServe(operation)) {
    const NodeId guess = GoesToLeaseReader(operation) ? lease_reader_ : leader_;
    doubts_leader_ |= !Responds(guess, now);
    return FirstUsableNode(operation, guess, now);
  }
  const bool random = options_.read_routing == ReadRouting::kRandomNode &&
                      wire::IsRead(operation.kind);
  return FirstUsableNode(
      operation,
      random ? options_.nodes[random_.Below(options_.nodes.size())]
             : home_node_,
      now);
}

NodeId Router::ClaimantFor(const Operation& operation) const {
  return leader_term_ > 0 && !AnyNodeMayServe(operation) &&
                 !GoesToLeaseReader(operation)
             ? leader_
             : kNoNode;
}

NodeId Router::ReviseTarget(const Operation& operation, NodeId target,
                            Nanos now, NodeSearch* search) const {
  const NodeId claimant = ClaimantFor(operation);
  if (claimant == target || claimant == kNoNode ||
      !IsUsable(operation, claimant, now) ||
      absl::c_linear_search(search->followed_hints, claimant)) {
    return FirstUsableNode(operation, target, now);
  }
  search->followed_hints.push_back(claimant);
  return claimant;
}

NodeId Router::NextTarget(const Operation& operation, NodeId failed,
                          NodeId hint, Nanos now, NodeSearch* search) const {
  // A claim is better than a hint. A hint may name a new member of the group,
  // which is not in the ring.
  for (const NodeId node : {ClaimantFor(operation), hint}) {
    if (node == kNoNode || node == failed || !IsUsable(operation, node, now) ||
        absl::c_linear_search(search->followed_hints, node))
      continue;
    search->followed_hints.push_back(node);
    return node;
  }
  search->followed_hints.clear();
  search->ring_position =
      FirstUsableNode(operation, NextInRing(search->ring_position), now);
  return search->ring_position;
}

// ---- learning ----

void Router::NoteFailure(const Operation& operation) {
  (AnyNodeMayServe(operation) ? doubts_replicas_ : doubts_leader_) = true;
}

void Router::NoteLeaderClaim(NodeId node, std::uint64_t term) {
  if (term + 1 < leader_term_) return;
  leader_ = node;
  leader_term_ = term + 1;
}

void Router::NoteLeaderHint(NodeId from, NodeId hint) {
  if (from == leader_) leader_term_ = 0;
  if (leader_term_ == 0 && hint != kNoNode) leader_ = hint;
}

void Router::OnNoResponse(const Operation& operation, NodeId node) {
  health_[node].silent = true;
  NoteFailure(operation);
}

void Router::OnRefused(const Operation& operation, NodeId node, NodeId hint) {
  // A redirect to a node that has never failed is no reason for probes.
  if (AnyNodeMayServe(operation) || hint == kNoNode || health_.contains(hint))
    NoteFailure(operation);
  if (AnyNodeMayServe(operation)) {
    health_[node].refuses = true;
  } else if (!GoesToLeaseReader(operation)) {
    NoteLeaderHint(node, hint);
  }
}

void Router::OnExecutedBy(const Operation& operation, NodeId node,
                          std::uint64_t term) {
  if (AnyNodeMayServe(operation)) {
    health_.erase(node);
  } else if (GoesToLeaseReader(operation)) {
    lease_reader_ = node;
  } else {
    // A deposed leader may still serve reads, but no writes.
    if (!wire::IsRead(operation.kind)) leader_term_ = 0;
    NoteLeaderClaim(node, term);
    round_interval_ = std::min(round_interval_, kProbeInterval);
  }
}

void Router::OnMessageFrom(NodeId node) {
  const auto health = health_.find(node);
  if (health == health_.end()) return;
  if (health->second.refuses) {
    health->second = {.refuses = true, .probed_at = {}};
  } else {
    health_.erase(health);
  }
}

void Router::OnDisconnected(NodeId node) {
  const auto health = health_.find(node);
  if (health != health_.end() && health->second.probed_at)
    health->second.silent = true;
}

void Router::OnNodesChanged() {
  WR_CHECK(!options_.nodes.empty());
  if (!IsKnownNode(leader_)) NoteLeaderHint(leader_, options_.nodes.front());
  if (!IsKnownNode(lease_reader_)) lease_reader_ = leader_;
  if (!IsKnownNode(home_node_)) home_node_ = options_.nodes.front();
  std::erase_if(health_,
                [this](const auto& one) { return !IsKnownNode(one.first); });
}

// ---- probes ----

std::vector<Router::Probe> Router::TakeDueProbes(const Operation& operation,
                                                 Nanos now) {
  const bool of_replicas =
      (doubts_replicas_ || !health_.empty()) && AnyNodeMayServe(operation);
  const Nanos waited = now - last_round_at_;
  if ((!of_replicas && !doubts_leader_) || waited < round_interval_) return {};
  std::vector<NodeId> nodes = options_.nodes;
  if (!IsKnownNode(leader_)) nodes.push_back(leader_);
  for (const auto& [node, health] : health_) {
    if (!absl::c_linear_search(nodes, node)) nodes.push_back(node);
  }
  if (nodes.size() == 1) return {};
  last_round_at_ = now;
  round_interval_ =
      waited > 2 * kMaxProbeInterval
          ? kProbeInterval
          : std::clamp(2 * round_interval_, kProbeInterval, kMaxProbeInterval);
  const wire::ReadLevel level =
      options_.leaderless ? wire::ReadLevel{.kind = ReadLevelKind::kQuorum}
                          : operation.read_level;
  std::vector<Probe> probes;
  for (const NodeId node : nodes) {
    if (doubts_leader_)
      probes.push_back({node, {.kind = ReadLevelKind::kLeader}, true});
    if (of_replicas && (doubts_replicas_ || health_.contains(node)))
      probes.push_back({node, level, false});
  }
  for (const Probe& probe : probes) {
    std::optional<Nanos>& probed_at = health_[probe.node].probed_at;
    probed_at = probed_at.value_or(now);
  }
  if (std::exchange(doubts_leader_, false)) leader_term_ = 0;
  doubts_replicas_ &= !of_replicas;
  return probes;
}

void Router::OnProbeReply(NodeId node, bool seeks_leader,
                          const wire::ClientReply& reply) {
  const bool cannot_serve = reply.outcome == Outcome::kNotLeader ||
                            reply.outcome == Outcome::kUnavailable ||
                            reply.outcome == Outcome::kUnknown;
  if (!seeks_leader) {
    if (cannot_serve) health_[node].refuses = true;
    if (!cannot_serve) health_.erase(node);
  } else if (cannot_serve || reply.outcome == Outcome::kOverloaded) {
    NoteLeaderHint(node, reply.leader_hint);
  } else {
    NoteLeaderClaim(node, reply.token.version);
  }
}

}  // namespace wringer::client
