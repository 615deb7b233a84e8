// Computes which nodes a deployment has, and what `wringer deploy up` must do.
// These functions have no side effects.
#ifndef WR_ENGINE_SERVER_DEPLOY_DEPLOYMENT_H_
#define WR_ENGINE_SERVER_DEPLOY_DEPLOYMENT_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "engine/server/daemon/node_file.h"
#include "engine/server/deploy/deployment_spec.h"
#include "engine/server/deploy/node_state.h"
#include "engine/server/deploy/roster.h"

namespace wringer::deploy {

struct DeployedNode {
  enum class Membership : std::uint8_t { kStable, kJoining, kLeaving };
  std::uint32_t number = 1;
  std::string name;          // "n1"
  std::string folder;        // its data directory
  std::string host{};        // its machine, for ssh; empty: the local machine
  bool systemd = false;      // true if it runs as a systemd service
  daemon::NodeFile options;  // node.toml
  Membership membership = Membership::kStable;
};

// `settings` are common to all nodes.
std::vector<DeployedNode> NodesOf(const DeploymentSpec& spec,
                                  const daemon::NodeFile& settings,
                                  const Roster& roster);
// The address at which the other nodes reach `node`.
std::string PeerAddressOf(const DeployedNode& node);
// True if the node's directory already has the address PeerAddressOf(node).
bool HasPeerAddress(const DeployedNode& node, const NodeState& state);
// Returns why a node would refuse to start with its node.toml, or nullopt.
std::optional<Refusal> CheckSettings(const DeployedNode& node);
// Returns why the addresses of the nodes cannot be used, or nullopt if they
// can.
std::optional<Refusal> CheckAddresses(const std::vector<DeployedNode>& nodes);

// Names the settings in the node's node.toml that the next start by `wringer
// deploy` overwrites: "password, users". Empty if there are none.
std::string ChangedOptions(const DeployedNode& node, const NodeState& state);

enum class Step : std::uint8_t {
  kNothing,
  kStart,
  kCreate,        // create the directory, then start
  kRestore,       // as kCreate, but the node has lost its data
  kRestart,       // the node runs with outdated options
  kUnresponsive,  // the node runs but does not respond: the user must kill it
  kUnreachable,   // the node's machine cannot be reached
  kJoinOrLeave,   // the node joins or leaves: add, replace or remove handles it
};

struct Plan {
  std::vector<Step> steps;  // one for each node
  // Reasons why the nodes cannot run as configured. If there are any, no step
  // is executed.
  std::vector<Refusal> refusals;

  bool Has(Step step) const { return absl::c_linear_search(steps, step); }
};

// `states[i]` is the state of `nodes[i]`. `spare` is the number of nodes that
// may lose their data while the other nodes still have all of it.
Plan MakePlan(const std::vector<DeployedNode>& nodes,
              const std::vector<NodeState>& states, std::size_t spare);

// Whether clients can use the cluster.
struct ServiceStatus {
  std::size_t voters = 0;          // leaderless: all nodes that are not joining
  std::size_t serving_voters = 0;  // voters that serve and do not recover data
  std::size_t required_voters = 0;  // voters that must serve
  bool available = false;
};
// `spare(n)` returns how many of n nodes may fail.
ServiceStatus ComputeServiceStatus(
    const std::vector<DeployedNode>& nodes,
    const std::vector<NodeState>& states,
    const std::function<std::size_t(std::size_t)>& spare);

// Returns a refusal if a node that stays has no readable node.id, or if the
// directories belong to different clusters.
std::optional<Refusal> CheckIdentities(const std::vector<DeployedNode>& nodes,
                                       const std::vector<NodeState>& states);

// Returns a refusal if split_at differs from the split of the node's data.
std::optional<Refusal> CheckSplit(const DeployedNode& node,
                                  const NodeState& state);

// Returns a refusal if a running node could not work together with nodes that
// have the settings of the file.
std::optional<Refusal> CheckRunning(const std::vector<DeployedNode>& nodes,
                                    const std::vector<NodeState>& states);

}  // namespace wringer::deploy

#endif  // WR_ENGINE_SERVER_DEPLOY_DEPLOYMENT_H_
