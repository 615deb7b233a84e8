// Which nodes a deployment has, and what `up` must do. Functions without side
// effects.
#ifndef WR_ENGINE_DEPLOY_DEPLOYMENT_H_
#define WR_ENGINE_DEPLOY_DEPLOYMENT_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "engine/daemon/node_file.h"
#include "engine/deploy/deployment_spec.h"
#include "engine/deploy/node_state.h"
#include "engine/deploy/roster.h"

namespace wringer::deploy {

struct DeployedNode {
  enum class Stay : std::uint8_t { kStays, kJoins, kLeaves };
  std::uint32_t number = 1;
  std::string name;          // "n1"
  std::string folder;        // its data folder
  std::string host{};        // its machine, for ssh; empty: this one
  bool systemd = false;      // it is a service of systemd
  daemon::NodeFile options;  // node.toml
  Stay stay = Stay::kStays;
};

// `settings` are common to all nodes.
std::vector<DeployedNode> NodesOf(const DeploymentSpec& spec,
                                  const daemon::NodeFile& settings,
                                  const Roster& roster);
// The address at which the other nodes reach `node`.
std::string PeerAddressOf(const DeployedNode& node);
// Why the addresses of the nodes cannot be used; nothing if they can.
std::optional<Refusal> CheckAddresses(const std::vector<DeployedNode>& nodes);

enum class Step : std::uint8_t {
  kNothing,
  kStart,
  kCreate,   // and start
  kRestore,  // as kCreate, but the node has lost its data
  kRestart,  // it runs with other options
  kHangs,    // it runs but does not answer: the user must kill it
  kAway,     // its machine cannot be reached
  kChange,   // it joins or leaves: left to add, replace or remove
};

struct Plan {
  std::vector<Step> steps;  // of each node
  // Reasons why the nodes cannot run as configured. If any, no step is
  // executed.
  std::vector<Refusal> refusals;
};

// `states[i]` is the state of `nodes[i]`. `spare` is the number of nodes that
// may lose their data while the other nodes still have all of it.
Plan MakePlan(const std::vector<DeployedNode>& nodes,
              const std::vector<NodeState>& states, std::size_t spare);

// Whether clients can use the cluster.
struct Service {
  std::size_t voters = 0;   // without a leader: all non-joining nodes
  std::size_t serving = 0;  // voters that serve clients
  std::size_t needed = 0;   // voters that must serve
  bool works = false;
};
// `spare(n)` returns how many of n nodes may fail.
Service ServiceOf(const std::vector<DeployedNode>& nodes,
                  const std::vector<NodeState>& states,
                  const std::function<std::size_t(std::size_t)>& spare);

// Returns a refusal if split_at differs from the split of the node's data.
std::optional<Refusal> CheckSplit(const DeployedNode& node,
                                  const NodeState& state);

}  // namespace wringer::deploy

#endif  // WR_ENGINE_DEPLOY_DEPLOYMENT_H_
