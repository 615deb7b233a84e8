#include "sim/cli/library/serve.h"

#include <cstdlib>
#include <memory>
#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/hash.h"
#include "engine/posix/world.h"
#include "sim/cli/commands.h"
#include "sim/cli/errors.h"
#include "sim/cli/load.h"
#include "sim/cli/terminal.h"
#include "sim/scenario/names.h"
#include "sim/systems/library/node_host.h"

namespace wringer::sim {
namespace {

constexpr char kServeUsage[] =
    "serve NODE DIR ADDRESS... [--client], with the address of each server: "
    "serve n1 data1 127.0.0.1:7001 127.0.0.1:7002";

class RealHost final : public NodeHost {
 public:
  RealHost(std::vector<NodeId> servers, posix::Loop* loop)
      : servers_(std::move(servers)), loop_(loop) {}

  const std::vector<NodeId>& servers() const override { return servers_; }
  void OnLog(NodeId node, Slice text) override {
    cli::PrintStderr(absl::StrCat(NodeName(node), " ", text, "\n"));
  }
  void OnState(NodeId node, Slice state) override {
    if (std::exchange(states_[node], std::string(state)) == state) return;
    OnLog(node, absl::StrCat("is ", state));
  }
  void OnCheck(Rule rule, Slice name, bool condition, NodeId node,
               Slice detail) override {
    if (condition || rule == Rule::kSometimes) return;
    OnLog(node, absl::StrCat("violated \"", name, "\" ", detail));
    loop_->Stop();
  }
  CallRecorder* recorder() override { return nullptr; }

 private:
  const std::vector<NodeId> servers_;
  posix::Loop* const loop_;
  std::map<NodeId, std::string> states_;
};

struct RealNode {
  RealNode(posix::World* world, NodeId id, NodeHost* host,
           const Simulation::Body* body)
      : bus(world->network().Join(id)),
        env(world->EnvOf(id, bus.get())),
        node(&env, host) {
    node.Spawn([this, body] { (*body)(node); });
  }
  std::unique_ptr<env::MessageBus> bus;
  env::Env env;
  Node node;
};

}  // namespace

int Serve(const Simulation::Parts& parts, std::vector<std::string> words) {
  const bool with_client = std::erase(words, "--client") > 0;
  const NodeId self = words.empty() ? kNoNode : ParseNodeName(words[0]);
  if (!IsReplica(self) || words.size() < 2 + std::size_t{self.value()}) {
    return cli::PrintError(
        "serve requires a node name, a data directory and the server addresses",
        kServeUsage);
  }
  if (with_client && !parts.client) {
    return cli::PrintError("--client requires a client defined with Clients()",
                           "omit --client");
  }
  posix::WorldOptions options{.folder = words[1], .network = {.self = self}};
  posix::NetworkOptions& network = options.network;
  network.cluster = Hash64(parts.name);
  if (const char* secret = std::getenv("WRINGER_SECRET")) {
    network.secret = secret;
  }
  std::vector<NodeId> servers;
  for (std::uint32_t i = 2; i < words.size(); ++i) {
    if (network.secret.empty() && !absl::StartsWith(words[i], "127.")) {
      return cli::PrintError(
          absl::StrCat(
              "WRINGER_SECRET is required for the non-loopback address ",
              words[i]),
          "set WRINGER_SECRET to the same value on all servers");
    }
    servers.push_back(NodeId(i - 1));
    (servers.back() == self ? network.listen_address
                            : network.peers[servers.back()]) = words[i];
  }
  const absl::Status made = sim::CreateDirectories(options.folder);
  const auto world = made.ok() ? posix::World::Create(options) : made;
  if (!world.ok())
    return cli::PrintError(world.status().message(), kServeUsage);
  RealHost host(std::move(servers), &(*world)->loop());
  RealNode server(world->get(), self, &host, &parts.server);
  std::optional<RealNode> client;
  if (with_client) {
    client.emplace(world->get(), posix::FirstClientOf(self), &host,
                   &parts.client);
  }
  (*world)->loop().Run();
  (*world)->Stop();
  return sim::kFinding;
}

}  // namespace wringer::sim
