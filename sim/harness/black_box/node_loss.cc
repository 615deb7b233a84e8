// The last test of a full ending: does the system still tolerate the loss of a
// node? A replica that has never rejoined after a fault may look healthy, and
// the others serve without it. That shows only when another node is lost too.
#include <algorithm>
#include <vector>

#include "absl/algorithm/container.h"
#include "sim/harness/black_box/black_box.h"
#include "sim/scenario/names.h"

namespace wringer::sim {
namespace {

std::vector<LinkEnds> LinksBetween(NodeId node,
                                   const std::vector<NodeId>& others) {
  std::vector<LinkEnds> links;
  for (const NodeId other : others) {
    links.emplace_back(node, other);
    links.emplace_back(other, node);
  }
  return links;
}

}  // namespace

// If clients use only some nodes, the others may be services of their own, and
// not replicas of these.
std::vector<NodeId> BlackBox::NodesThatMayBeLost() {
  const ExpectSpec& expect = scenario().expect;
  std::vector<NodeId> nodes;
  if (expect.tolerates_loss_of) {
    for (const std::string& name : *expect.tolerates_loss_of)
      nodes.push_back(ParseNodeName(name));
    return nodes;
  }
  const std::size_t needed =
      expect.serves == ServiceExpectation::kAlways ? 1
      : expect.serves == ServiceExpectation::kWithMajority
          ? servers_.size() / 2 + 1
          : servers_.size();
  const bool implied = needed < servers_.size() && expect.nodes_recover &&
                       workload().UsesAllNodes();
  return implied ? servers_ : nodes;
}

bool BlackBox::AllNodesAreReady() const {
  return absl::c_all_of(servers_, [this](NodeId node) {
    return IsDriver(node) ||
           (Up(node) && WhyNotReady(node).value_or("").empty());
  });
}

// The node is paused and disconnected, so to the others it is a dead machine. A
// restart could cure a replica that has never rejoined, before the loss of the
// next node shows that. Nothing shows when the node has caught up again, so it
// gets the whole recovery time.
std::optional<UnservedRequest> BlackBox::TestServiceWithout(NodeId node) {
  const RecoveryPolicy policy = recovery_policy();
  // As in RequiredService, a request may first wait for the silent node.
  const Nanos time = policy.recovery_time + scenario().workload.timeout;
  const Nanos noticed = world().now() + time;
  node_lost_until_ = kNever;
  Pause(node);
  const LinkFaultId cut = network().AddFault({.kind = LinkFault::Kind::kHold},
                                             LinksBetween(node, servers_));
  std::optional<UnservedRequest> unserved =
      workload().TestServiceWithout(node, time);
  if (!unserved) {
    // The others may stop serving only when they notice the loss.
    loop().RunTo(std::max(noticed, world().now()));
    if (!loop().has_ended_early())
      unserved = workload().TestServiceWithout(node, time);
  }
  network().RemoveFault(cut);
  if (loop().has_ended_early()) return std::nullopt;
  node_lost_until_ = world().now();
  Resume(node);
  loop().RunFor(policy.max_grace, [this] { return AllNodesAreReady(); });
  loop().RunTo(world().now() + policy.recovery_time);
  return unserved;
}

void BlackBox::TestNodeLoss() {
  LivenessFacts& facts = testbed_.result.liveness;
  NodeLossFacts& loss = facts.node_loss;
  loss.nodes_to_tolerate = NodesThatMayBeLost();
  if (testbed_.has_short_ending() || !facts.unserved_requests.empty() ||
      !facts.unready_nodes.empty() ||
      facts.final_reads.status != FinalReadFacts::Status::kComplete) {
    return;
  }
  for (const NodeId node : loss.nodes_to_tolerate) {
    if (!AllNodesAreReady()) return;
    loss.unserved = TestServiceWithout(node);
    if (loss.unserved || loop().has_ended_early()) return;
    ++loss.tolerated_count;
  }
}

}  // namespace wringer::sim
