#include "sim/library/simulated.h"

#include <map>
#include <memory>

#include "absl/algorithm/container.h"
#include "sim/harness/black_box/black_box.h"
#include "sim/library/node_host.h"

namespace wringer::sim {
namespace {

constexpr Nanos kDefaultLength = 5 * kSecond;

class LibraryRun final : public BlackBox, private NodeHost {
 public:
  LibraryRun(const Simulation::Parts* parts, const Scenario* scenario,
             const RunOptions* options)
      : BlackBox(scenario, options), parts_(*parts) {}

 private:
  // ---- BlackBox ----
  void StartNode(Machine* host) override {
    host->Boot([this](env::Env* env) { StartProcess(env); });
  }
  void StartProcess(env::Env* env) {
    auto& node = nodes_[env->self];
    node = std::make_unique<Node>(env, static_cast<NodeHost*>(this));
    const Simulation::Body& body =
        IsClient(env->self) ? parts_.client : parts_.server;
    node->Spawn([&body, self = node.get()] { body(*self); });
  }
  DeathReport StopNode(Machine* host, Death death,
                       const PowerLossChoice& choice) override {
    // The disk of a node that is down is hit in an incarnation without process.
    if (!host->up()) host->Boot([](env::Env*) {});
    return host->Kill(death, choice, [&] { nodes_.erase(host->id()); });
  }
  bool ClientsFinished() const override {
    return absl::c_all_of(Clients(), [this](NodeId client) {
      return nodes_.at(client)->finished();
    });
  }
  bool EndHolds(bool record) override {
    bool all = true;
    for (const Simulation::End& end : parts_.ends) {
      const bool holds = end.holds(shared);
      if (record) Check(Rule::kInTheEnd, end.name, holds, kNoNode, "");
      all &= holds;
    }
    return all;
  }

  // ---- NodeHost ----
  const std::vector<NodeId>& servers() const override { return Replicas(); }
  void OnLog(NodeId node, Slice text) override { Log(node, text); }
  void OnState(NodeId node, Slice state) override { NoteState(node, state); }
  void OnCheck(Rule rule, Slice name, bool condition, NodeId node,
               Slice detail) override {
    Check(rule, name, condition, node, detail);
  }
  std::optional<Nanos> TrueTime() override { return world().now(); }
  CallRecorder* recorder() override { return &calls(); }

  const Simulation::Parts& parts_;
  std::map<NodeId, std::unique_ptr<Node>> nodes_;
};

}  // namespace

LibrarySystem::LibrarySystem(const Simulation::Parts* parts)
    : parts_(*parts), table_(BlackBoxSystem::table()) {
  if (parts->clients > 0) return;
  std::erase_if(table_.fields, [](const settings::Field& field) {
    return field.key == "workload";
  });
}

void LibrarySystem::SetDefaults(const DocValue& document,
                                Scenario* scenario) const {
  BlackBoxSystem::SetDefaults(document, scenario);
  if (!IsWritten(document, "run.length")) scenario->run.length = kDefaultLength;
  if (!IsWritten(document, "cluster.nodes")) {
    scenario->cluster.nodes = parts_.servers;
  }
  if (!IsWritten(document, "workload.clients")) {
    scenario->workload.clients = parts_.clients;
  }
}

absl::StatusOr<RunResult> LibrarySystem::Run(const Scenario& scenario,
                                             const RunOptions& options) const {
  return LibraryRun(&parts_, &scenario, &options).Run();
}

}  // namespace wringer::sim
