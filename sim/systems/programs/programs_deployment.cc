#include "sim/systems/programs/programs_deployment.h"

#include <map>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "engine/base/status_macros.h"
#include "sim/harness/system/runs_on_host.h"
#include "sim/harness/workloads/store_workload.h"
#include "sim/linux/deployment/guest_deployment.h"
#include "sim/linux/python_client.h"
#include "sim/scenario/names.h"
#include "sim/systems/programs/clients/built_in_stores.h"
#include "sim/systems/programs/clients/client_program.h"
#include "sim/systems/programs/connection_log.h"
#include "sim/systems/programs/operator_commands.h"

namespace wringer::sim {
namespace {

using Phase = CommandTime::Phase;

// How long each step before and after the load may take.
constexpr Nanos kStepLimit = 60 * kSecond;
constexpr char kStepLimitText[] = " within 60 simulated seconds";

class ProgramsDeployment final : public GuestDeployment, private StoreClients {
 public:
  explicit ProgramsDeployment(Testbed* testbed)
      : GuestDeployment(testbed),
        spec_(Programs(testbed->scenario)),
        workload_(testbed, &calls(), this) {}

  absl::Status Create(SetupCache* setups);

 private:
  // ---- Deployment ----
  Workload& workload() override { return workload_; }
  absl::Status Boot() override;
  void OnLoadBegins() override;
  void Observe() override;
  std::optional<std::string> WhyNotReady(NodeId node) const override;
  void AwaitConvergence() override;
  void RunFinalChecks() override;
  absl::Status Report() override;
  void ShutDown() override;

  // ---- GuestDeployment ----
  DeathReport StopServer(Machine* host, Death death,
                         const PowerLossChoice& choice) override;
  bool TakeMessage(const guest::OutputLine& line) override;
  void OnLogLine(const guest::OutputLine& line) override;
  void OnExit(const guest::CommandExit& exit) override;

  // ---- StoreClients ----
  std::vector<NodeId> ServersOf(NodeId client) const override {
    return ServersFor(scenario(), client);
  }
  bool CanPinClients() const override { return sim::CanPinClients(scenario()); }
  void StartClient(NodeId client, std::vector<NodeId> servers,
                   std::function<void(Store*)> body) override;
  void StopClient(NodeId client) override;
  bool Aborted() const override { return !status().ok(); }

  bool clients_are_guests() const {
    return spec_.client && spec_.client->protocol == "command";
  }
  guest::GuestOptions OptionsForGuests() const;
  void UseCachedSetup(const guest::GuestOptions& options, SetupCache* setups,
                      guest::GuestNode* node);
  bool StartFailed() const { return last_exit() || Aborted(); }
  // Runs the world until `done`, and returns it. Gives up at kStepLimit, or if
  // the start has failed.
  bool AwaitStep(absl::FunctionRef<bool()> done);
  bool IsListening(NodeId node, std::uint32_t port) const {
    return guests().IsListening(node, static_cast<std::uint16_t>(port));
  }
  bool HasSaidReady(NodeId node) const {
    return GuestOf(scenario(), node).ready.says.empty() ||
           said_ready_.contains(node);
  }
  // These return what is wrong, or "".
  std::string StartGroups();
  std::string AwaitFirstWrite();

  const ProgramsSpec& spec_;
  Later later_{&world()};
  ConnectionLog connections_{&testbed().trace, [this](NodeId node, Slice text) {
                               Trace(node, kConnectionWord, text);
                             }};
  StoreWorkload workload_;
  std::map<NodeId, std::unique_ptr<guest::NetworkStack>> stacks_;  // of clients
  std::map<NodeId, std::unique_ptr<ClientProgram>> client_programs_;
  std::optional<OperatorCommands> commands_;
  std::vector<guest::Audit> setup_audits_;  // of cached setups
  std::set<NodeId> running_clients_;
  std::set<NodeId> said_ready_;  // since their last start
  // The port on which each node must listen again after the faults.
  std::map<NodeId, std::uint32_t> service_ports_;
  std::set<NodeId> listening_;  // on those ports, while no fault is active
  std::map<NodeId, std::size_t> stops_without_fault_;
};

guest::GuestOptions ProgramsDeployment::OptionsForGuests() const {
  guest::GuestOptions options;
  StringSet folders;
  const auto show = [&](const std::vector<std::string>& wanted) {
    for (const std::string& folder : wanted) {
      folders.insert(Filled(scenario(), Replicas().front(), folder));
    }
  };
  for (const GuestSpec& row : spec_.guests) show(row.folders);
  if (spec_.client) show(spec_.client->folders);
  options.host_folders.assign(folders.begin(), folders.end());
  options.files[guest::kPythonClientName] = guest::kPythonClientText;
  for (const FileSpec& file : spec_.files)
    options.files[file.name] = WithOptions(scenario(), file.text);
  return options;
}

void ProgramsDeployment::UseCachedSetup(const guest::GuestOptions& options,
                                        SetupCache* setups,
                                        guest::GuestNode* node) {
  if (node->setup.empty()) return;
  const FinishedSetup* const setup =
      setups->Get({.node = node->runtime->id(),
                   .servers = scenario().cluster.nodes,
                   .command = node->setup,
                   .environment = node->environment,
                   .host_folders = options.host_folders,
                   .files = options.files});
  if (setup == nullptr) return;
  node->disk->Restore(setup->disk);
  node->is_set_up = true;
  setup_audits_.push_back(setup->audit);
}

absl::Status ProgramsDeployment::Create(SetupCache* setups) {
  // Python would keep its log and assertions in a buffer that a kill destroys.
  const std::vector<std::string> environment = {"PYTHONUNBUFFERED=1"};
  WR_RETURN_IF_ERROR(CreateMachines());
  guest::GuestOptions options = OptionsForGuests();
  std::vector<guest::GuestNode> nodes;
  for (const NodeId node : Replicas()) {
    const GuestSpec& row = GuestOf(scenario(), node);
    nodes.push_back({.runtime = &machine(node).runtime(),
                     .disk = &machine(node).disk(),
                     .setup = Filled(scenario(), node, row.setup),
                     .command = Filled(scenario(), node, row.run),
                     .environment = environment});
    for (const std::string& variable : row.environment) {
      nodes.back().environment.push_back(Filled(scenario(), node, variable));
    }
    UseCachedSetup(options, setups, &nodes.back());
  }
  for (const NodeId client : Clients()) {
    if (!clients_are_guests()) break;
    nodes.push_back(
        {.runtime = &machine(client).runtime(), .environment = environment});
  }
  WR_RETURN_IF_ERROR(CreateGuests(std::move(nodes), std::move(options)));
  commands_.emplace(&scenario(), this, &guests(), &later_);
  if (testbed().options.trace_sink) network().AddWatcher(&connections_);
  return absl::OkStatus();
}

// ---- the boot ----

bool ProgramsDeployment::AwaitStep(absl::FunctionRef<bool()> done) {
  loop().RunFor(kStepLimit, [&] { return done() || StartFailed(); });
  return done();
}

std::string ProgramsDeployment::StartGroups() {
  for (const GuestSpec& row : spec_.guests) {
    for (const std::string& name : row.nodes) {
      if (!Up(ParseNodeName(name))) Restart(ParseNodeName(name));
    }
    for (const std::string& name : row.nodes) {
      const NodeId node = ParseNodeName(name);
      const auto ready = [&] {
        return HasSaidReady(node) &&
               (row.ready.port == 0 || IsListening(node, row.ready.port));
      };
      if (AwaitStep(ready)) continue;
      return absl::StrCat(
          name,
          HasSaidReady(node) ? absl::StrCat(" has not listened on port ",
                                            row.ready.port, " (ready.port)")
                             : absl::StrCat(" has not printed \"",
                                            row.ready.says, "\" (ready.says)"),
          kStepLimitText, ". Its last lines:", output(node).Tail(),
          guests().ExplainFailedStart(node));
    }
  }
  return "";
}

std::string ProgramsDeployment::AwaitFirstWrite() {
  const absl::Status first =
      workload_.AwaitFirstRequest([this] { return StartFailed(); });
  if (first.ok()) return "";
  std::string text = absl::StrCat("the first write has not succeeded",
                                  kStepLimitText, ": ", first.message());
  const NodeId client = Clients().front();
  std::vector<NodeId> shown = {ServersOf(client).front()};
  if (clients_are_guests()) shown.push_back(client);
  for (const NodeId node : shown) {
    absl::StrAppend(&text, "\n  The last lines of ", NodeName(node), ":",
                    output(node).Tail());
  }
  return text + guests().ExplainFailedStart(shown.front());
}

absl::Status ProgramsDeployment::Boot() {
  ForgetLastExit();
  std::string problem = StartGroups();
  if (problem.empty()) {
    commands_->Begin(Phase::kStart);
    AwaitStep([this] { return !commands_->busy(); });
    problem = commands_->FirstProblem(Phase::kStart);
  }
  if (problem.empty()) problem = AwaitFirstWrite();
  if (const std::optional<Halt>& exit = last_exit()) {
    problem = absl::StrCat(NodeName(exit->node), " did not start: ",
                           exit->why.substr(0, exit->why.find(" after: ")),
                           ". Its last lines:", output(exit->node).Tail(),
                           guests().ExplainFailedStart(exit->node));
  }
  if (!problem.empty() && !loop().over()) {
    return absl::FailedPreconditionError(problem);
  }
  for (const NodeId node : Replicas()) {
    if (spec_.sync_before_load) guests().SyncDisk(node);
  }
  return *status();
}

void ProgramsDeployment::OnLoadBegins() {
  if (!testbed().result.liveness.start_failure.empty()) return;
  const std::uint32_t client_port = spec_.client ? spec_.client->port : 0;
  for (const NodeId node : Replicas()) {
    if (const auto port = GuestOf(scenario(), node).ready.port; port != 0) {
      service_ports_[node] = port;
    } else if (client_port != 0 && Up(node) && IsListening(node, client_port)) {
      service_ports_[node] = client_port;
    }
  }
  commands_->Begin(Phase::kLoad);
  commands_->Begin(Phase::kRandom);
}

// A wrapper that restarts the server hides its exits, but not its closed port.
// Some systems restart a server on purpose, so this is only a remark.
void ProgramsDeployment::Observe() {
  if (!testbed().driver->InForce().empty()) return listening_.clear();
  for (const auto& [node, port] : service_ports_) {
    if (IsListening(node, port)) {
      listening_.insert(node);
    } else if (listening_.erase(node) > 0 && Up(node)) {
      ++stops_without_fault_[node];
    }
  }
}

// What a node prints may depend on its role, so a port is the better test. A
// node that has exited is reported as a halt.
std::optional<std::string> ProgramsDeployment::WhyNotReady(NodeId node) const {
  if (!Up(node)) return std::nullopt;
  if (const auto port = service_ports_.find(node);
      port != service_ports_.end()) {
    return IsListening(node, port->second)
               ? ""
               : absl::StrCat("does not listen on port ", port->second);
  }
  const std::string& says = GuestOf(scenario(), node).ready.says;
  if (says.empty()) return std::nullopt;
  return HasSaidReady(node) ? ""
                            : absl::StrCat("has not printed \"", says, "\"");
}

// ---- clients ----

void ProgramsDeployment::StartClient(NodeId client, std::vector<NodeId> servers,
                                     std::function<void(Store*)> body) {
  NodeRuntime& runtime = machine(client).runtime();
  running_clients_.insert(client);
  if (!clients_are_guests()) {
    runtime.Boot();
    stacks_[client] =
        std::make_unique<guest::NetworkStack>(&network(), &runtime);
    runtime.Spawn("client", [=, this] {
      body(NewBuiltInStore(scenario(), servers, stacks_[client].get()).get());
    });
    return;
  }
  auto& program = client_programs_[client];
  program = std::make_unique<ClientProgram>(
      &scenario(), Filled(scenario(), client, spec_.client->run, servers),
      &runtime, &guests(), &later_, status());
  if (!runtime.alive()) return;
  runtime.Spawn("client", [body, store = program.get()] { body(store); });
}

void ProgramsDeployment::StopClient(NodeId client) {
  if (running_clients_.erase(client) == 0) return;
  if (clients_are_guests()) {
    guests().PowerOff(client, [](SimDisk&) {});
    return;
  }
  NodeRuntime& runtime = machine(client).runtime();
  stacks_[client]->PowerOff();
  runtime.Fence();
  runtime.UnwindFibers();
  stacks_.erase(client);
  runtime.CheckNothingLeft();
}

// ---- servers ----

DeathReport ProgramsDeployment::StopServer(Machine* host, Death death,
                                           const PowerLossChoice& choice) {
  said_ready_.erase(host->id());
  commands_->OnNodeStopped(host->id());
  return GuestDeployment::StopServer(host, death, choice);
}

bool ProgramsDeployment::TakeMessage(const guest::OutputLine& line) {
  const NodeId node = line.command.node;
  return IsClient(node) && client_programs_[node]->TakeAnswer(line);
}

void ProgramsDeployment::OnLogLine(const guest::OutputLine& line) {
  const NodeId node = line.command.node;
  if (IsClient(node)) return;
  commands_->OnLine(line);
  if (!Up(node)) return;
  const GuestSpec& row = GuestOf(scenario(), node);
  if (absl::StrContains(line.text, row.ready.says)) said_ready_.insert(node);
  if (row.leader_says.empty() ||
      !absl::StrContains(line.text, row.leader_says)) {
    return;
  }
  if (Leader() != node && Leader() != kNoNode && Up(Leader())) {
    NoteState(Leader(), "up");
  }
  NoteState(node, "leader");
}

void ProgramsDeployment::OnExit(const guest::CommandExit& exit) {
  const NodeId node = exit.command.node;
  if (IsClient(node)) return client_programs_[node]->OnExit(exit);
  commands_->OnExit(exit);
  GuestDeployment::OnExit(exit);
}

// ---- the end ----

void ProgramsDeployment::AwaitConvergence() {
  // Without clients, the programs' own assertions are the whole test.
  if (Clients().empty()) loop().RunTo(world().now() + scenario().run.settle);
  loop().RunFor(kStepLimit, [this] { return !commands_->busy(); });
}

void ProgramsDeployment::RunFinalChecks() {
  commands_->Begin(Phase::kEnd);
  loop().RunFor(kStepLimit, [this] { return !commands_->busy(); });
}

absl::Status ProgramsDeployment::Report() {
  if (!loop().over() && testbed().result.liveness.start_failure.empty()) {
    for (auto& remark : commands_->Conclude()) {
      guest_result().remarks.push_back(std::move(remark));
    }
  }
  for (const auto& [node, count] : stops_without_fault_) {
    guest_result().remarks.emplace_back(
        "restarts",
        absl::StrCat(NodeName(node), " stopped listening on port ",
                     service_ports_[node], " ", Counted(count, "time"),
                     " while no fault was active"));
  }
  const absl::Status status = GuestDeployment::Report();
  for (const guest::Audit& audit : setup_audits_) {
    guest_result().audit.AddHostFilesOf(audit);
  }
  return status;
}

void ProgramsDeployment::ShutDown() {
  workload_.ShutDown();
  GuestDeployment::ShutDown();
}

}  // namespace

absl::StatusOr<std::unique_ptr<Deployment>> DeployPrograms(Testbed* testbed,
                                                           SetupCache* setups) {
  auto deployment = std::make_unique<ProgramsDeployment>(testbed);
  WR_RETURN_IF_ERROR(deployment->Create(setups));
  return deployment;
}

}  // namespace wringer::sim
