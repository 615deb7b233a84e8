#include "sim/systems/library/simulated.h"

#include <map>
#include <memory>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/base/status_macros.h"
#include "sim/harness/black_box/black_box.h"
#include "sim/harness/workloads/client_workload.h"
#include "sim/harness/workloads/store_client.h"
#include "sim/scenario/schema/schema.h"
#include "sim/systems/library/host_calls.h"
#include "sim/systems/library/library_model.h"
#include "sim/systems/library/node_host.h"

namespace wringer::sim {
namespace {

constexpr Nanos kDefaultLength = 5 * kSecond;

// Clients that the user has written entirely: they choose their own operations,
// so the harness cannot make them read the final data.
class CustomWorkload final : public Workload {
 public:
  struct Hooks {
    std::function<void(NodeId)> start;
    std::function<void(NodeId)> stop;
    std::function<bool(NodeId)> finished;
  };
  CustomWorkload(BlackBox* system, Hooks hooks)
      : system_(*system), hooks_(std::move(hooks)) {}

  void Start() override { absl::c_for_each(system_.Clients(), hooks_.start); }
  void Stop() override { absl::c_for_each(system_.Clients(), hooks_.stop); }
  bool Finished() const override {
    return absl::c_all_of(system_.Clients(), hooks_.finished);
  }
  WorkloadCounts Counts() const override { return system_.calls().Counts(); }
  CallsView Calls() const override {
    return {system_.calls().history(), nullptr,
            static_cast<std::uint32_t>(system_.Clients().size())};
  }
  void RunFinalReadPhase() override {}

 private:
  BlackBox& system_;
  const Hooks hooks_;
};

class LibraryDeployment final : public BlackBox,
                                private NodeHost,
                                private StoreClients,
                                private HostCallGuard::Nodes {
 public:
  LibraryDeployment(const Simulation::Parts* parts, Testbed* testbed)
      : BlackBox(testbed),
        StoreClients(testbed, &calls()),
        parts_(*parts),
        generated_(testbed, &calls(), this, StorePlanOf(testbed->scenario)),
        custom_(this, {[this](NodeId id) { StartProcess(id, parts_.client); },
                       [this](NodeId id) { StopClient(id); },
                       [this](NodeId id) {
                         return !nodes_.contains(id) ||
                                nodes_.at(id)->finished();
                       }}) {}

 private:
  // ---- Deployment ----
  Workload& workload() override {
    if (parts_.store) return generated_;
    return custom_;
  }
  absl::Status Boot() override {
    RestartNodes();
    if (!parts_.store) return absl::OkStatus();
    const absl::Status first =
        generated_.AwaitFirstRequest([] { return false; });
    if (first.ok() || loop().has_ended_early()) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat(
        "the first request did not succeed within 60 simulated seconds: ",
        first.message()));
  }
  void RunFinalChecks() override {
    const auto holds = [this](const Simulation::End& end) {
      return end.holds(shared);
    };
    if (!absl::c_all_of(parts_.ends, holds))
      testbed().RunToFullEndingTime(scenario().run.settle);
    loop().RunFor(scenario().run.settle,
                  [&] { return absl::c_all_of(parts_.ends, holds); });
    // The node has caught the exception of the failed assertion.
    if (!test_had_failed_ && !has_uncaught_exception_ && TestHasFailed()) {
      assertions().Check(
          {Rule::kAlways, false, "no GoogleTest assertion fails"}, kNoNode);
    }
    if (loop().has_ended_early()) return;
    for (const Simulation::End& end : parts_.ends) {
      assertions().Check({Rule::kInTheEnd, holds(end), end.name}, kNoNode);
    }
    if (!parts_.new_model) return;
    auto verdict = JudgeCalls(calls().history(), parts_.new_model().get());
    if (verdict.ok()) {
      testbed().result.model = *std::move(verdict);
    } else {
      assertions().Check(
          {Rule::kAlways, false, "the model works", verdict.status().message()},
          kNoNode);
    }
  }
  void ShutDown() override {
    for (const NodeId client : Clients()) StopClient(client);
    BlackBox::ShutDown();
  }

  // ---- BlackBox ----
  void StartServer(Machine* host) override {
    StartProcess(host->id(), parts_.server);
  }
  void StartProcess(NodeId id, const Simulation::Body& body) {
    machine(id).Boot([&](env::Env* env) {
      auto& node = nodes_[id];
      node = std::make_unique<Node>(env, static_cast<NodeHost*>(this));
      node->Spawn([body, self = node.get()] { body(*self); });
    });
  }
  NodeCrashReport StopServer(Machine* host, CrashType death,
                             const PowerLossChoice& choice) override {
    // The disk of a node that is down is hit in an incarnation without process.
    if (!host->up()) host->Boot([](env::Env*) {});
    return host->Kill(death, choice, [&] { nodes_.erase(host->id()); });
  }

  // ---- StoreClients ----
  std::vector<NodeId> ServersOf(NodeId client) const override {
    std::vector<NodeId> servers = Replicas();
    const auto first = (client.value() - kClientNodeBase - 1) % servers.size();
    absl::c_rotate(servers, servers.begin() + std::ptrdiff_t(first));
    return servers;
  }
  void StartClient(NodeId client, std::vector<NodeId> servers,
                   std::function<void(Store*)> body) override {
    StartProcess(client, [=, this](Node& node) {
      body(parts_.store(node, servers).get());
    });
  }
  void StopClient(NodeId client) override {
    if (Up(client)) StopServer(&machine(client), CrashType::kProcess, {});
  }

  // ---- NodeHost ----
  const std::vector<NodeId>& servers() const override { return Replicas(); }
  void OnLog(NodeId node, Slice text) override { Log(node, text); }
  void OnState(NodeId node, Slice state) override { NoteState(node, state); }
  void OnCheck(Rule rule, Slice name, bool condition, NodeId node,
               Slice detail) override {
    has_uncaught_exception_ |= rule == Rule::kNoException;
    Assert({rule, condition, name, detail}, node);
  }
  void BeforeDiskCall(NodeId node, Slice call, Slice file) override {
    if (IsClient(node)) return;
    NodeRuntime& runtime = machine(node).runtime();
    const auto release = [&runtime, fiber = runtime.self(),
                          life = runtime.incarnation()] {
      if (runtime.alive() && runtime.incarnation() == life)
        runtime.Unpark(fiber);
    };
    if (OnSyscallSite(node, call, file, world().now(), release)) runtime.Park();
  }
  std::optional<Nanos> TrueTime() override { return world().now(); }
  CallRecorder* recorder() override { return &calls(); }

  // ---- HostCallGuard::Nodes ----
  const env::Clock* GuardedNodeClock() override {
    if (world().fibers().current() == nullptr) return nullptr;
    for (const auto& [id, node] : nodes_) {
      const NodeRuntime& runtime = machine(id).runtime();
      if (runtime.self() == env::FiberId{}) continue;
      return fibers_on_host.contains({id, runtime.self()}) ? nullptr : &runtime;
    }
    return nullptr;
  }

  bool TestHasFailed() const {
    return parts_.test_has_failed && parts_.test_has_failed();
  }

  const Simulation::Parts& parts_;
  const bool test_had_failed_ = TestHasFailed();  // before this run
  bool has_uncaught_exception_ = false;
  ClientWorkload generated_;
  CustomWorkload custom_;
  std::map<NodeId, std::unique_ptr<Node>> nodes_;
  HostCallGuard host_call_guard_{this};
};

// Custom clients may need the whole recovery time for their work, so their runs
// have no short ending.
const Table& CustomRunTable() {
  static const Table kTable =
      WithOnlyKeys(RunTable(), {"length", "settle", "limits"});
  return kTable;
}

void CheckSyscallTriggers(const Scenario& scenario,
                          DiagnosticsByPath* diagnostics) {
  const std::vector<FaultSpec>& timeline = scenario.faults.timeline;
  for (std::size_t i = 0; i < timeline.size(); ++i) {
    const FaultTrigger& trigger = timeline[i].trigger;
    if (trigger.kind != FaultTrigger::Kind::kCall ||
        absl::c_linear_search(kDiskCalls, trigger.text)) {
      continue;
    }
    diagnostics->Error(
        absl::StrCat("faults.timeline.", i, ".when.call"),
        absl::StrCat("the C++ library does not support the syscall \"",
                     trigger.text, "\""),
        "use one of " + absl::StrJoin(kDiskCalls, ", "));
  }
}

}  // namespace

LibrarySystem::LibrarySystem(const Simulation::Parts* parts)
    : parts_(*parts), table_(BlackBoxSystem::table()) {
  for (settings::Field& field : table_.fields) {
    if (field.key == "workload" && parts->store)
      field.table = StoreWorkloadTable;
    if (field.key == "run" && !parts->store) field.table = CustomRunTable;
  }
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

std::vector<CrossCheck> LibrarySystem::SystemChecks() const {
  std::vector<CrossCheck> checks = BlackBoxSystem::SystemChecks();
  checks.push_back({CheckSyscallTriggers, {"faults"}});
  return checks;
}

NemesisFacts LibrarySystem::NemesisFactsOf(const Scenario& scenario) const {
  NemesisFacts facts = BlackBoxSystem::NemesisFactsOf(scenario);
  facts.handles_io_errors = parts_.handles_disk_errors;
  facts.follows_workload_mix = parts_.store != nullptr;
  facts.max_pinned_clients_per_node = parts_.store ? 4 : 0;
  facts.max_clients = parts_.store ? 12 : 0;
  return facts;
}

absl::StatusOr<std::unique_ptr<Deployment>> LibrarySystem::Deploy(
    Testbed* testbed) const {
  auto deployment = std::make_unique<LibraryDeployment>(&parts_, testbed);
  WR_RETURN_IF_ERROR(deployment->CreateMachines());
  return deployment;
}

}  // namespace wringer::sim
