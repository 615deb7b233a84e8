#include "engine/server/deploy/processes.h"

#include <poll.h>
#include <sys/wait.h>

#include <chrono>
#include <filesystem>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "engine/server/deploy/certificates.h"
#include "engine/server/deploy/tasks.h"

namespace wringer::deploy {
namespace {

namespace fs = std::filesystem;

constexpr int kPollIntervalMs = 20;

// Removes zombies: child processes that have exited.
void Reap() {
  while (::waitpid(-1, nullptr, WNOHANG) > 0) {
  }
}

std::vector<std::string> SystemdArguments(const DeployedNode& node) {
  if (node.systemd) return {"systemd"};
  return {};
}

absl::Status PrefixWithNodeName(const DeployedNode& node,
                                const absl::Status& status) {
  if (status.ok()) return status;
  return absl::Status(status.code(),
                      absl::StrCat(node.name, ": ", status.message()));
}

}  // namespace

absl::StatusOr<std::string> Deployment::RunOn(
    const DeployedNode& node, Slice task, const std::vector<std::string>& words,
    const std::string& input) const {
  std::vector<std::string> line = {std::string(task), node.folder};
  line.insert(line.end(), words.begin(), words.end());
  return DoTaskOn(node.host, line, input, binary);
}

NodeState Deployment::Inspect(std::size_t i) const {
  const DeployedNode& node = nodes[i];
  const std::string& metrics = node.options.listen.metrics;
  if (node.host.empty()) return InspectNode(binary, node.folder, metrics);
  const absl::StatusOr<std::string> text = RunOn(node, "look", {metrics});
  if (text.ok()) return DecodeState(*text);
  NodeState state;
  state.unreachable_reason = std::string(text.status().message());
  return state;
}

std::vector<NodeState> Deployment::InspectAll() const {
  std::vector<NodeState> states;
  for (std::size_t i = 0; i < nodes.size(); ++i) states.push_back(Inspect(i));
  return states;
}

absl::Status PrepareDataDir(const Deployment& deployment,
                            const DeployedNode& node, const NodeState& state,
                            const DeployedNode* like, bool lost) {
  if (!state.formatted) {
    std::string input = "\n";
    if (like != nullptr) {
      WR_ASSIGN_OR_RETURN(input, deployment.RunOn(*like, "pattern"));
    }
    input += daemon::NodeFileText(node.options);
    const absl::StatusOr<std::string> done = deployment.RunOn(
        node, "format", {absl::StrCat(node.number), lost ? "lost" : "new"},
        input);
    WR_RETURN_IF_ERROR(PrefixWithNodeName(node, done.status()));
  }
  if (deployment.authority_dir.empty() ||
      (state.formatted && !state.lacks_certificate)) {
    return absl::OkStatus();
  }
  if (std::error_code error;
      !fs::exists(deployment.authority_dir + "/ca.pem", error)) {
    for (const NodeState& other : deployment.InspectAll()) {
      if (!other.formatted || other.lacks_certificate) continue;
      return absl::FailedPreconditionError(absl::StrCat(
          deployment.authority_dir, " is missing, and ", other.name,
          " would reject a new certificate authority. Restore it; or run "
          "`down`, "
          "remove ca.pem from the directory of each node, and run `up`"));
    }
  }
  WR_ASSIGN_OR_RETURN(const std::string certificate,
                      NewCertificate(deployment.authority_dir, node));
  return deployment.RunOn(node, "certify", {}, certificate).status();
}

absl::Status DistributeAddresses(const Deployment& deployment) {
  for (std::size_t i = 0; i < deployment.nodes.size(); ++i) {
    const DeployedNode& node = deployment.nodes[i];
    NodeState state = deployment.Inspect(i);
    if (!state.formatted) continue;
    // No members means that the node's options file is corrupt. Replace it.
    if (state.options.members.empty()) state.options = node.options;
    // Leave the other options alone: only a restart applies them.
    state.options.members = node.options.members;
    state.options.announce = node.options.announce;
    WR_RETURN_IF_ERROR(
        deployment.RunOn(node, "write", {}, daemon::NodeFileText(state.options))
            .status());
  }
  return absl::OkStatus();
}

std::optional<Refusal> CheckPorts(const Deployment& deployment,
                                  const DeployedNode& node) {
  const daemon::ListenAddresses& listen = node.options.listen;
  const absl::StatusOr<std::string> taken = DoTaskOn(
      node.host, {"ports", listen.clients, PeerAddressOf(node), listen.metrics},
      "", deployment.binary);
  if (!taken.ok() || taken->empty()) return {};
  return Refusal{
      absl::StrCat(node.name, " cannot start: another program uses ", *taken),
      "stop that program, or change the ports in [deployment]"};
}

absl::Status Start(const Deployment& deployment, const DeployedNode& node) {
  return PrefixWithNodeName(node,
                            deployment
                                .RunOn(node, "start", SystemdArguments(node),
                                       daemon::NodeFileText(node.options))
                                .status());
}

absl::Status Stop(const Deployment& deployment, const DeployedNode& node) {
  return PrefixWithNodeName(
      node, deployment.RunOn(node, "stop", SystemdArguments(node)).status());
}

bool WaitUntil(int seconds, const std::function<bool()>& done) {
  using Clock = std::chrono::steady_clock;
  const Clock::time_point end = Clock::now() + std::chrono::seconds(seconds);
  while (Clock::now() < end) {
    Reap();
    if (done()) return true;
    ::poll(nullptr, 0, kPollIntervalMs);
  }
  return false;
}

std::string LastLogLine(const Deployment& deployment,
                        const DeployedNode& node) {
  const absl::StatusOr<std::string> line =
      deployment.RunOn(node, "why", SystemdArguments(node));
  return line.ok() ? *line : std::string(line.status().message());
}

absl::StatusOr<std::string> RenameAside(const Deployment& deployment,
                                        const std::string& folder, Slice why) {
  // Rename the local directory last. It holds the list of nodes, which a
  // repeated command needs after an interruption.
  std::set<std::string, std::greater<>> hosts = {""};
  for (const DeployedNode& node : deployment.nodes) hosts.insert(node.host);
  std::string last;
  for (const std::string& host : hosts) {
    WR_ASSIGN_OR_RETURN(const std::string moved,
                        DoTaskOn(host, {"move", folder, std::string(why)}, "",
                                 deployment.binary));
    if (!moved.empty()) last = moved;
  }
  // Copy the certificate authority back from the renamed directory. Errors are
  // ignored: at worst a new authority is created.
  std::error_code error;
  const std::string authority = last + "/authority";
  if (!deployment.authority_dir.empty() && fs::exists(authority, error)) {
    fs::create_directories(folder, error);
    fs::copy(authority, deployment.authority_dir, error);
  }
  return last;
}

}  // namespace wringer::deploy
