// Creates, starts and stops real nodes, on this machine and on others.
#ifndef WR_ENGINE_SERVER_DEPLOY_PROCESSES_H_
#define WR_ENGINE_SERVER_DEPLOY_PROCESSES_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/server/deploy/deployment.h"

namespace wringer::deploy {

struct Deployment {
  std::string binary;  // wringerd, on this machine
  // Directory of the authority that signs node certificates; empty if not
  // needed.
  std::string authority_dir;
  std::vector<DeployedNode> nodes;

  // Runs a task (tasks.h) for the node's directory on the node's machine.
  absl::StatusOr<std::string> RunOn(const DeployedNode& node, Slice task,
                                    const std::vector<std::string>& words = {},
                                    const std::string& input = "") const;
  NodeState Inspect(std::size_t i) const;
  std::vector<NodeState> InspectAll() const;
};

// Creates the directory of `node` and its certificates, if `state` says that
// they are missing. The node joins the cluster of node `like`; if `like` is
// null, it starts a new cluster. Set `lost` if the cluster already has data
// that this node lacks.
absl::Status PrepareDataDir(const Deployment& deployment,
                            const DeployedNode& node, const NodeState& state,
                            const DeployedNode* like, bool lost);

// Tells all nodes, whether they run or not, the addresses of the others. Skips
// nodes that have no directory or whose machine cannot be reached.
absl::Status DistributeAddresses(const Deployment& deployment);

// Returns a refusal if a port of the node is in use. The node must be stopped.
std::optional<Refusal> CheckPorts(const Deployment& deployment,
                                  const DeployedNode& node);

// Writes node.toml and starts the node, which keeps running when this process
// ends.
absl::Status Start(const Deployment& deployment, const DeployedNode& node);

// Asks the node to stop, and waits until it has. It finishes open requests, and
// a leader first transfers its leadership.
absl::Status Stop(const Deployment& deployment, const DeployedNode& node);

// Polls `done` until it returns true. Returns false after `seconds`.
bool WaitUntil(int seconds, const std::function<bool()>& done);

// The last line that the node has logged.
std::string LastLogLine(const Deployment& deployment, const DeployedNode& node);

// Renames `folder` on all machines, including this one. Returns its new name on
// this machine, or on another one if this machine has no such directory. Keeps
// the certificate authority, so that certificates stay valid.
absl::StatusOr<std::string> RenameAside(const Deployment& deployment,
                                        const std::string& folder, Slice why);

}  // namespace wringer::deploy

#endif  // WR_ENGINE_SERVER_DEPLOY_PROCESSES_H_
