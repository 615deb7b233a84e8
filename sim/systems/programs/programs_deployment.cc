#include "sim/systems/programs/programs_deployment.h"

#include <algorithm>
#include <map>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "engine/base/counted.h"
#include "engine/base/status_macros.h"
#include "engine/settings/units.h"
#include "reports/history/describe.h"
#include "reports/history/utf8.h"
#include "sim/harness/system/host_system.h"
#include "sim/harness/workloads/client_workload.h"
#include "sim/harness/workloads/store_client.h"
#include "sim/linux/deployment/guest_deployment.h"
#include "sim/linux/python_client.h"
#include "sim/scenario/names.h"
#include "sim/systems/programs/certificate_dates.h"
#include "sim/systems/programs/clients/built_in_stores.h"
#include "sim/systems/programs/clients/client_program.h"
#include "sim/systems/programs/connection_log.h"
#include "sim/systems/programs/driver_requests.h"
#include "sim/systems/programs/drivers/antithesis.h"
#include "sim/systems/programs/drivers/operation_log.h"
#include "sim/systems/programs/health_checks.h"
#include "sim/systems/programs/model_program.h"
#include "sim/systems/programs/operator_commands.h"
#include "sim/systems/programs/program_restarts.h"
#include "sim/systems/programs/start_advice.h"

namespace wringer::sim {
namespace {

using Phase = CommandTime::Phase;

// How long each step before and after the load may take.
constexpr Nanos kStepLimit = 60 * kSecond;
constexpr char kStepLimitText[] = " within 60 simulated seconds";

// A Compose file does not say which services are one-shot. So any container may
// be, unless the scenario marks it as a server. Its image's HEALTHCHECK does
// not, because a migration often shares its image with a server.
bool MayBeOneShot(const GuestSpec& group) {
  if (group.role) return group.role == NodeRole::kJob;
  return !group.image.empty() && group.restart != RestartPolicy::kAlways &&
         !HasReadyCondition(group);
}

class ProgramsDeployment final : public GuestDeployment, private StoreClients {
 public:
  explicit ProgramsDeployment(Testbed* testbed)
      : GuestDeployment(testbed),
        StoreClients(testbed, &calls()),
        spec_(ProgramsSpecOf(testbed->scenario)),
        workload_(testbed, &calls(), this, StorePlanOf(testbed->scenario)) {
    for (const NodeId node : Replicas()) {
      groups_[node] = &GuestOf(scenario(), node);
    }
  }

  absl::Status Create(SetupCache* setups, ImageStore* images);

 private:
  // ---- Deployment ----
  Workload& workload() override { return workload_; }
  absl::Status Boot() override;
  void OnLoadBegins() override;
  void Observe() override;
  ServiceRequirement RequiredService(const FaultState& faults) override;
  std::optional<std::string> WhyNotReady(NodeId node) const override;
  void AwaitConvergence() override;
  void RunFinalChecks() override;
  absl::Status Report() override;
  void ShutDown() override;

  // ---- FaultTarget ----
  bool IsDriver(NodeId node) const override {
    return groups_.contains(node) &&
           (RoleOf(group(node)) != NodeRole::kServer ||
            finished_jobs_.contains(node));
  }
  bool IsExternal(NodeId node) const override {
    return groups_.contains(node) && RoleOf(group(node)) == NodeRole::kExternal;
  }
  void Terminate(NodeId node) override;
  bool IsContainer(NodeId node) const override {
    return groups_.contains(node) && !group(node).image.empty();
  }
  std::string Recreate(NodeId node, bool keep_root) override;

  // ---- GuestDeployment ----
  NodeCrashReport StopServer(Machine* host, CrashType death,
                             const PowerLossChoice& choice) override;
  bool HasFinished(NodeId node) const override {
    return finished_jobs_.contains(node);
  }
  bool ConsumeProtocolLine(const guest::OutputLine& line) override;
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

  const GuestSpec& group(NodeId node) const { return *groups_.at(node); }
  bool clients_are_guests() const {
    return spec_.client && spec_.client->protocol == "command";
  }
  Nanos wall_offset() const {
    return *ParseStartDate(StartDateOf(scenario())) - kWallEpoch;
  }
  guest::GuestOptions OptionsForGuests() const;
  void UseCachedSetup(const guest::GuestOptions& options, SetupCache* setups,
                      guest::GuestNode* node);
  bool StartFailed() const {
    return last_exit() || Aborted() || health_->UnhealthyAtStart() != kNoNode;
  }
  // Runs the world until `done`, and returns it. Gives up after kStepLimit and
  // `extra_time`, or if the start has failed.
  bool AwaitStep(absl::FunctionRef<bool()> done, Nanos extra_time = 0);
  void AwaitCommands(Phase phase);
  void RecheckNodes();
  void NoteSparedNodes();
  void OnRecord(const guest::OutputLine& record);
  void ReadOtherRecords(NodeId node);
  void OnOperation(const guest::OutputLine& line, Slice json);
  void NoteUndeclaredJob(const guest::CommandExit& exit);
  // Returns true if the node stays up.
  bool TakeProgramExit(const guest::CommandExit& exit);
  // See ProgramRestarts::OnExit.
  Nanos LastShutdownTime();
  bool IsListening(NodeId node, std::uint32_t port) const {
    return guests().IsListening(node, static_cast<std::uint16_t>(port));
  }
  bool HasPrintedReadyText(NodeId node) const {
    return group(node).ready.says.empty() || printed_ready_text_.contains(node);
  }
  bool IsReadyForCommands(NodeId node) const;
  std::string AdviceAboutHealth(NodeId node) const {
    const bool applies = health_specs_.at(node).from_image &&
                         !health_->WhyUnhealthy(node).empty();
    return applies ? kImageCheckAdvice : "";
  }
  // These return what is wrong, or "".
  std::string WhyNotStarted(NodeId node) const;
  std::string StartGroups();
  std::string ExplainLateStart(NodeId node);
  std::string ExplainUnhealthyStart(NodeId node);
  std::string AwaitFirstWrite();

  const ProgramsSpec& spec_;
  std::map<NodeId, const GuestSpec*> groups_;  // of the servers
  DeferredCalls deferred_{&world()};
  ConnectionLog connections_{&testbed().trace, [this](NodeId node, Slice text) {
                               Trace(node, kConnectionTraceEvent, text);
                             }};
  ClientWorkload workload_;
  std::map<NodeId, std::unique_ptr<guest::NetworkStack>> stacks_;  // of clients
  std::map<NodeId, std::unique_ptr<ClientProgram>> client_programs_;
  std::optional<OperatorCommands> commands_;
  std::map<NodeId, HealthSpec> health_specs_;  // of the servers
  std::optional<HealthChecks> health_;
  std::optional<ProgramRestarts> restarts_;
  OperationLog operations_{&calls(), spec_.model.has_value()};
  std::optional<ModelProgram> model_;
  bool history_closed_ = false;  // the final checks are over
  std::string date_advice_;      // see AdviceAboutDate
  std::set<NodeId> finished_jobs_;
  std::vector<guest::Audit> setup_audits_;  // of cached setups
  std::set<NodeId> running_clients_;
  std::set<NodeId> printed_ready_text_;  // since their last start
  // The port on which each node must listen again after the faults.
  std::map<NodeId, std::uint32_t> service_ports_;
  // How often those ports had closed at the last look without a fault.
  std::map<NodeId, std::uint64_t> closings_;
  // FaultDriver::change_count at that time.
  std::uint64_t observed_changes_ = 0;
  std::map<NodeId, std::size_t> stops_without_fault_;
  std::map<NodeId, std::uint64_t> stops_;  // the calls of StopServer
  Nanos last_shutdown_end_ = 0;
};

guest::GuestOptions ProgramsDeployment::OptionsForGuests() const {
  guest::GuestOptions options;
  StringSet folders;
  const auto show = [&](const std::vector<std::string>& wanted) {
    for (const std::string& folder : wanted) {
      folders.insert(GuestPathOf(scenario(), folder));
    }
  };
  for (const GuestSpec& row : spec_.guests) show(row.folders);
  if (spec_.client) show(spec_.client->folders);
  options.host_directories.assign(folders.begin(), folders.end());
  options.host_view = HostViewOf(scenario());
  options.files[guest::kPythonClientName] = guest::kPythonClientText;
  for (const FileSpec& file : spec_.files)
    options.files[file.name] = ExpandOptions(scenario(), file.text);
  return options;
}

void ProgramsDeployment::UseCachedSetup(const guest::GuestOptions& options,
                                        SetupCache* setups,
                                        guest::GuestNode* node) {
  if (node->setup.empty() || !ServersSharingDisk(node->runtime->id()).empty())
    return;
  std::vector<std::vector<std::string>> host_names;
  for (const auto& [id, row] : groups_) {
    host_names.push_back(row->aliases);
    host_names.back().insert(host_names.back().begin(), NodeName(id));
  }
  const FinishedSetup* const setup = setups->Get(
      {.node = node->runtime->id(),
       .host_names = std::move(host_names),
       .command = node->setup,
       .environment = node->environment,
       .host_directories = options.host_directories,
       .files = options.files,
       .view = options.host_view,
       .container = node->container,
       .wall_offset = wall_offset(),
       .audit = testbed().options.system_options.As<GuestRunOptions>().audit});
  if (setup == nullptr) return;
  node->disk->Restore(setup->disk);
  node->setup_is_done = true;
  setup_audits_.push_back(setup->audit);
}

absl::Status ProgramsDeployment::Create(SetupCache* setups,
                                        ImageStore* images) {
  const std::vector<std::string> environment = {
      // Python would keep its output in a buffer that a kill destroys.
      "PYTHONUNBUFFERED=1",
      // glibc's search paths and math functions depend on these CPU features.
      "GLIBC_TUNABLES=glibc.cpu.hwcaps=-AVX2,-AVX512F",
      // OpenSSL and BoringSSL would mix in rdrand and rdseed.
      "OPENSSL_ia32cap=~0x4000000000000000:~0x40000",
      // The leak check needs ptrace, and a thread has only one tracer.
      "LSAN_OPTIONS=detect_leaks=0",
      absl::StrCat("ANTITHESIS_SDK_LOCAL_OUTPUT=", guest::kRecordFile),
      absl::StrCat("ANTITHESIS_OUTPUT_DIR=", guest::kRecordDirectory)};
  WR_RETURN_IF_ERROR(CreateMachines());
  for (const auto* parties : {&Replicas(), &Clients()}) {
    for (const NodeId node : *parties)
      machine(node).runtime().StepWall(wall_offset());
  }
  guest::GuestOptions options = OptionsForGuests();
  options.on_record = [this](const auto& record) { OnRecord(record); };
  std::vector<guest::GuestNode> nodes;
  for (const NodeId node : Replicas()) {
    const GuestSpec& row = group(node);
    nodes.push_back(
        {.runtime = &machine(node).runtime(),
         .disk = &machine(node).disk(),
         .aliases = row.aliases,
         .setup = ExpandPlaceholders(scenario(), node, row.setup),
         .command = ExpandPlaceholders(scenario(), node, row.run),
         .environment = environment,
         .stop_signal = ParseSignal(row.stop_signal).value_or(SIGTERM)});
    for (const std::string& variable : row.environment) {
      nodes.back().environment.push_back(
          ExpandPlaceholders(scenario(), node, variable));
    }
    image::ImageHealthCheck image_check;
    if (!row.image.empty()) {
      WR_ASSIGN_OR_RETURN(const image::Image* const root,
                          images->Get(scenario(), row));
      WR_RETURN_IF_ERROR(UseImage(scenario(), *root, &nodes.back()));
      image_check = root->health_check;
    }
    WR_ASSIGN_OR_RETURN(health_specs_[node],
                        HealthSpecOf(scenario(), node, std::move(image_check)));
  }
  WR_ASSIGN_OR_RETURN(const auto shared, ArrangeDisks(scenario(), &nodes));
  for (const auto& [node, owner] : shared) ShareDisk(node, owner);
  for (guest::GuestNode& node : nodes) UseCachedSetup(options, setups, &node);
  for (const NodeId client : Clients()) {
    if (!clients_are_guests()) break;
    nodes.push_back(
        {.runtime = &machine(client).runtime(), .environment = environment});
  }
  WR_RETURN_IF_ERROR(CreateGuests(std::move(nodes), std::move(options)));
  commands_.emplace(
      &testbed(), this, &guests(), &deferred_,
      [this](NodeId node) { return IsReadyForCommands(node); }, &operations_);
  model_.emplace(&testbed(), &loop(), &guests());
  health_.emplace(&testbed(), &health_specs_, &guests(), &deferred_);
  restarts_.emplace(&testbed(), this, &guests(), &deferred_, status(),
                    [this](NodeId node) { health_->OnStart(node); });
  if (testbed().options.trace_sink) network().AddWatcher(&connections_);
  return absl::OkStatus();
}

// ---- the boot ----

bool ProgramsDeployment::AwaitStep(absl::FunctionRef<bool()> done,
                                   Nanos extra_time) {
  loop().RunFor(kStepLimit + extra_time,
                [&] { return done() || StartFailed(); });
  return done();
}

std::string ProgramsDeployment::WhyNotStarted(NodeId node) const {
  const ReadySpec& ready = group(node).ready;
  if (RoleOf(group(node)) == NodeRole::kJob) {
    return finished_jobs_.contains(node) ? "" : "did not exit with code 0";
  }
  if (!HasPrintedReadyText(node)) {
    return absl::StrCat("did not print \"", ready.says, "\" (ready.log)");
  }
  if (ready.port != 0 && !IsListening(node, ready.port)) {
    return absl::StrCat("did not listen on port ", ready.port, " (ready.port)");
  }
  return health_->WhyUnhealthy(node);
}

bool ProgramsDeployment::IsReadyForCommands(NodeId node) const {
  if (IsShuttingDown(node)) return false;
  if (testbed().driver->started()) {
    return WhyNotReady(node).value_or("").empty();
  }
  return std::ranges::all_of(Replicas(), [this](NodeId one) {
    return Up(one) && WhyNotStarted(one).empty();
  });
}

std::string ProgramsDeployment::ExplainLateStart(NodeId node) {
  const ReadySpec& ready = group(node).ready;
  const std::string advice =
      ready.port == 0 || IsListening(node, ready.port)
          ? AdviceAboutHealth(node)
          : AdviceAboutPort(guests(), node, ready.port, "ready.port");
  return absl::StrCat(
      NodeName(node), " ", WhyNotStarted(node), " within ",
      settings::FormatQuantity(health_specs_.at(node).start_limit,
                               settings::Dimension::kDuration),
      " of simulated time (ready.within)\n  Last output:", output(node).Tail(),
      guests().ExplainFailedStart(node, advice));
}

std::string ProgramsDeployment::ExplainUnhealthyStart(NodeId node) {
  return absl::StrCat(
      NodeName(node), " is unhealthy: it ", health_->WhyUnhealthy(node), " ",
      Pluralize(health_specs_.at(node).retries, "time"),
      " in a row (ready.retries)\n  Last output:", output(node).Tail(),
      guests().ExplainFailedStart(node, AdviceAboutHealth(node)));
}

std::string ProgramsDeployment::StartGroups() {
  std::vector<NodeId> waiting;
  std::map<NodeId, std::set<NodeId>> awaited;  // by the waiting nodes
  for (const GuestSpec& row : spec_.guests) {
    for (const std::string& name : row.nodes) {
      std::set<NodeId>& others =
          awaited[waiting.emplace_back(ParseNodeName(name))];
      for (const std::string& dependency : row.depends_on) {
        for (const NodeId other : NodesWithNameOrAlias(scenario(), dependency))
          others.insert(other);
      }
    }
  }
  std::map<NodeId, Nanos> deadlines;  // of the nodes that are starting
  const auto is_ready = [this](const auto& entry) {
    return WhyNotStarted(entry.first).empty();
  };
  while (!waiting.empty() || !deadlines.empty()) {
    for (const NodeId node : std::exchange(waiting, {})) {
      if (!awaited[node].empty()) {
        waiting.push_back(node);
        continue;
      }
      if (!Up(node)) Restart(node);
      health_->OnStart(node);
      deadlines[node] = world().now() + health_specs_.at(node).start_limit;
    }
    const auto [next, deadline] = *std::ranges::min_element(
        deadlines, {}, [](const auto& entry) { return entry.second; });
    loop().RunFor(std::max<Nanos>(deadline - world().now(), 0), [&] {
      return std::ranges::any_of(deadlines, is_ready) || StartFailed();
    });
    const auto ready = std::ranges::find_if(deadlines, is_ready);
    if (ready == deadlines.end()) return ExplainLateStart(next);
    for (auto& [node, others] : awaited) others.erase(ready->first);
    deadlines.erase(ready);
  }
  return "";
}

std::string ProgramsDeployment::AwaitFirstWrite() {
  const absl::Status first =
      workload_.AwaitFirstRequest([this] { return StartFailed(); });
  if (first.ok()) return "";
  std::string text = absl::StrCat("the first write did not succeed",
                                  kStepLimitText, ": ", first.message());
  const NodeId client = Clients().front();
  std::vector<NodeId> shown = {ServersOf(client).front()};
  if (clients_are_guests()) shown.push_back(client);
  for (const NodeId node : shown) {
    absl::StrAppend(&text, "\n  Last output of ", NodeName(node), ":",
                    output(node).Tail());
  }
  const NodeId server = shown.front();
  const std::string advice =
      clients_are_guests()
          ? AdviceAboutPort(guests(), server, group(server).ready.port,
                            "ready.port")
          : AdviceAboutPort(guests(), server, spec_.client->port,
                            "client.port");
  return text + guests().ExplainFailedStart(server, advice);
}

absl::Status ProgramsDeployment::Boot() {
  ClearLastExit();
  std::string problem = StartGroups();
  if (problem.empty()) {
    commands_->Begin(Phase::kStart);
    AwaitStep([this] { return !commands_->busy(); },
              commands_->TotalTimeoutOf(Phase::kStart));
    problem = commands_->FirstProblem(Phase::kStart);
  }
  if (problem.empty()) problem = AwaitFirstWrite();
  if (const NodeId node = health_->UnhealthyAtStart(); node != kNoNode)
    problem = ExplainUnhealthyStart(node);
  if (const std::optional<Halt>& exit = last_exit()) {
    const bool succeeded =
        std::get<ProcessExit::Code>(exit->exit->status).value == 0;
    const Slice advice = succeeded ? kForegroundAdvice : "";
    problem =
        absl::StrCat(NodeName(exit->node), " did not start: ", exit->Reason(),
                     "\n  Last output:", output(exit->node).Tail(),
                     guests().ExplainFailedStart(exit->node, advice));
  }
  if (!problem.empty() && !loop().has_ended_early()) {
    if (!date_advice_.empty()) problem += guest::kAdvicePrefix + date_advice_;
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
    if (const auto port = group(node).ready.port; port != 0) {
      service_ports_[node] = port;
    } else if (client_port != 0 && Up(node) && IsListening(node, client_port)) {
      service_ports_[node] = client_port;
    }
  }
  commands_->Begin(Phase::kLoad);
  commands_->Begin(Phase::kRandom);
}

// A wrapper that restarts the server hides its exits, but not its closed port.
// A command of the scenario may restart a server on purpose.
void ProgramsDeployment::Observe() {
  FaultDriver& faults = *testbed().driver;
  if (std::exchange(observed_changes_, faults.change_count()) !=
      faults.change_count())
    closings_.clear();
  if (!faults.ActiveFaults().empty()) return closings_.clear();
  for (const auto& [node, port] : service_ports_) {
    if (!Up(node) || IsShuttingDown(node) ||
        !restarts_->PendingFailure(node).empty()) {
      closings_.erase(node);
      continue;
    }
    const std::uint64_t now = guests().CountClosings(node, std::uint16_t(port));
    if (std::exchange(closings_.emplace(node, now).first->second, now) == now)
      continue;
    ++stops_without_fault_[node];
    if (!commands_->busy() && (spec_.commands.empty() ||
                               world().scenario_now() > scenario().run.length))
      restarts_->OnPortClosed(node, std::uint16_t(port), LastShutdownTime());
  }
}

Nanos ProgramsDeployment::LastShutdownTime() {
  return IsAnyNodeShuttingDown()
             ? world().now()
             : std::max(last_shutdown_end_, LastNodeLossTime());
}

// A container may go on stopping after its fault has ended, for at most its
// grace period. The fault counts as active until then.
ServiceRequirement ProgramsDeployment::RequiredService(
    const FaultState& faults) {
  ServiceRequirement required = GuestDeployment::RequiredService(faults);
  if (IsAnyNodeShuttingDown() && testbed().driver->ActiveFaults().empty())
    required.waiver = Waiver::kFaultActive;
  return required;
}

// What a node prints may depend on its role, so a port is the better test. A
// node that has exited is reported as a halt.
std::optional<std::string> ProgramsDeployment::WhyNotReady(NodeId node) const {
  if (!Up(node)) return std::nullopt;
  if (std::string why = restarts_->PendingFailure(node); !why.empty())
    return why;
  if (std::string why = health_->WhyUnhealthy(node); !why.empty()) return why;
  if (const auto port = service_ports_.find(node);
      port != service_ports_.end()) {
    return IsListening(node, port->second)
               ? ""
               : absl::StrCat("is not listening on port ", port->second);
  }
  if (!group(node).ready.command.empty()) return "";
  const std::string& says = group(node).ready.says;
  if (says.empty() && !health_specs_.at(node).from_image) return std::nullopt;
  return HasPrintedReadyText(node)
             ? ""
             : absl::StrCat("has not printed \"", says, "\"");
}

// ---- clients ----

void ProgramsDeployment::StartClient(NodeId client, std::vector<NodeId> servers,
                                     std::function<void(Store*)> body) {
  NodeRuntime& runtime = machine(client).runtime();
  running_clients_.insert(client);
  if (!clients_are_guests()) {
    runtime.Boot();
    stacks_[client] = std::make_unique<guest::NetworkStack>(
        &network(), &runtime,
        guest::TcpBehavior{scenario().network.split,
                           scenario().network.unreachable});
    stacks_[client]->StartDnsServer([this] { return guests().DnsRecords(); },
                                    nullptr);
    runtime.Spawn("client", [=, this] {
      body(NewBuiltInStore(scenario(), servers, stacks_[client].get()).get());
    });
    return;
  }
  auto& program = client_programs_[client];
  program = std::make_unique<ClientProgram>(
      &scenario(),
      ExpandPlaceholders(scenario(), client, spec_.client->run, servers),
      &runtime, &guests(), &deferred_, status());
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

NodeCrashReport ProgramsDeployment::StopServer(Machine* host, CrashType death,
                                               const PowerLossChoice& choice) {
  ++stops_[host->id()];
  if (IsShuttingDown(host->id())) last_shutdown_end_ = world().now();
  printed_ready_text_.erase(host->id());
  ReadOtherRecords(host->id());
  commands_->OnNodeStopped(host->id());
  const NodeCrashReport report =
      GuestDeployment::StopServer(host, death, choice);
  health_->Reset(host->id());
  return report;
}

void ProgramsDeployment::Terminate(NodeId node) {
  GuestDeployment::Terminate(node);
  deferred_.Schedule(
      group(node).stop_grace_period, [this, node, stops = stops_[node]] {
        if (!Up(node) || stops_[node] != stops) return;
        Log(node,
            absl::StrCat(kHarnessLinePrefix, "killed after stop_grace_period"));
        Kill(node, CrashType::kProcess, {});
      });
}

std::string ProgramsDeployment::Recreate(NodeId node, bool keep_root) {
  if (!keep_root) guests().ResetRoot(node);
  const std::optional<std::string> address = UsesAddressOf(scenario(), node)
                                                 ? std::nullopt
                                                 : guests().ChangeAddress(node);
  const std::string parts =
      absl::StrCat(keep_root ? "its old root" : "a fresh root", " and ",
                   address ? "the new address " + *address
                           : "its old address, which is used without a lookup");
  Log(node, absl::StrCat(kHarnessLinePrefix, "recreated with ", parts));
  return parts;
}

bool ProgramsDeployment::ConsumeProtocolLine(const guest::OutputLine& line) {
  const NodeId node = line.command.node;
  return IsClient(node) ? client_programs_[node]->TakeResponse(line)
                        : health_->TakeLine(line) || model_->TakeLine(line);
}

void ProgramsDeployment::OnRecord(const guest::OutputLine& record) {
  constexpr std::size_t kShownBytes = 500;
  const NodeId node = record.command.node;
  const std::string shown =
      reports::PrintableText(record.text.substr(0, kShownBytes));
  const auto assertions = ParseSdkRecord(record.text);
  if (!assertions.ok()) {
    return Abort(absl::InvalidArgumentError(absl::StrCat(
        NodeName(node), " wrote a malformed Antithesis assertion: ", shown,
        guest::kAdvicePrefix, "correct it: ", assertions.status().message())));
  }
  if (!MentionsSdkAssertion(record.text)) Log(node, "[sdk] " + shown);
  for (const SdkAssertion& one : *assertions) {
    Assert({one.rule, one.holds, one.name, one.detail}, node);
  }
}

// Only the original file is watched. A program may have replaced it, or may use
// another name in its directory.
void ProgramsDeployment::ReadOtherRecords(NodeId node) {
  for (const auto& [name, text] :
       guests().ReadDirectory(node, guest::kRecordDirectory)) {
    for (const Slice line : absl::StrSplit(text, '\n')) {
      if (!name.ends_with(".jsonl") || !MentionsSdkAssertion(line)) continue;
      OnRecord({.command = {.node = node}, .text = std::string(line)});
    }
  }
}

void ProgramsDeployment::OnOperation(const guest::OutputLine& line,
                                     Slice json) {
  if (Aborted() || history_closed_) return;
  const absl::Status added =
      spec_.client
          ? absl::InvalidArgumentError(
                "logged operations cannot share a history with [client]; "
                "remove one of them")
          : operations_.Add(line.command.id.value(), json,
                            commands_->IsFinalCheck(line.command.id)
                                ? reports::Phase::kFinal
                                : reports::Phase::kLoad,
                            world().scenario_now());
  if (!added.ok()) {
    return Abort(absl::InvalidArgumentError(absl::StrCat(
        NodeName(line.command.node), " logged an invalid operation: ",
        reports::PrintableText(json), guest::kAdvicePrefix, added.message())));
  }
  reports::History& history = testbed().result.history;
  history.requirements().fresh_reads =
      !history.exchanges().empty() &&
      scenario().expect.consistency.value_or(Consistency::kLinearizable) ==
          Consistency::kLinearizable;
}

void ProgramsDeployment::OnLogLine(const guest::OutputLine& line) {
  const NodeId node = line.command.node;
  if (date_advice_.empty())
    date_advice_ = AdviceAboutDate(line.text, StartDateOf(scenario()));
  if (IsClient(node)) return;
  commands_->OnLine(line);
  if (const auto json = FindLoggedOperation(line.text))
    OnOperation(line, *json);
  Abort(HandleQuietRequest(line.text, &testbed()));
  if (!Up(node)) return;
  const GuestSpec& row = group(node);
  if (absl::StrContains(line.text, row.ready.says))
    printed_ready_text_.insert(node);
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
  if (health_->TakeExit(exit) || model_->TakeExit(exit)) return;
  commands_->OnExit(exit, IsShuttingDown(node));
  if (IsShuttingDown(node) && !group(node).image.empty() &&
      exit.command.id == guests().MainCommand(node)) {
    Kill(node, CrashType::kProcess,
         {});  // a container ends with its entry point
  } else if (!TakeProgramExit(exit)) {
    GuestDeployment::OnExit(exit);
  }
}

// A server may also exit with code 0, when a fault makes it give up. So after a
// fault the exit is a halt, unless a rerun refutes that (liveness/halts.h).
void ProgramsDeployment::NoteUndeclaredJob(const guest::CommandExit& exit) {
  std::string note =
      NodeName(exit.command.node) + " exited with code 0, and counts as a job";
  if (testbed().driver->change_count() > 0) {
    RecordExit(exit);
    note += " only if it also does so without faults";
  }
  guest_result().remarks.emplace_back("one-shot", note);
  testbed().result.caveats.push_back(note);
}

bool ProgramsDeployment::TakeProgramExit(const guest::CommandExit& exit) {
  const NodeId node = exit.command.node;
  if (exit.command.role != guest::Command::Role::kMain ||
      !IsUnexpectedExit(exit)) {
    return false;
  }
  if (MayBeOneShot(group(node)) && exit.code == 0) {
    finished_jobs_.insert(node);
    health_->Remove(node);
    if (!group(node).role) NoteUndeclaredJob(exit);
    if (!group(node).image.empty()) guests().KillCommand(node, exit.command.id);
    return true;
  }
  // A file system that has become read-only needs a restart of the node. The
  // fault that has caused this makes one when it ends.
  if ((DiskOwner(node).disk().read_only() &&
       testbed().driver->ActiveFaults().empty()) ||
      !restarts_->OnExit(exit, output(node).ExitMessage(world().now()),
                         LastShutdownTime())) {
    return false;
  }
  printed_ready_text_.erase(node);
  health_->Reset(node);
  ResetProcessState(node);
  RecordDiskAtStop(&machine(node));
  return true;
}

// ---- the end ----

void ProgramsDeployment::AwaitCommands(Phase phase) {
  const Nanos settle = phase == Phase::kLoad ? scenario().run.settle : 0;
  loop().RunFor(kStepLimit + settle + commands_->TotalTimeoutOf(phase),
                [this] { return !commands_->busy(); });
}

void ProgramsDeployment::AwaitConvergence() {
  AnnouncePhase(kFaultsEndedFile, Replicas(), &guests());
  deferred_.Schedule(scenario().run.settle, [this] {
    AnnouncePhase(kSettledFile, Replicas(), &guests());
  });
  AwaitCommands(Phase::kLoad);
  // Without clients, the programs' own assertions are the whole test.
  if (Clients().empty()) loop().RunTo(world().now() + scenario().run.settle);
}

// A node may have become ready after the faults, and sick again since.
void ProgramsDeployment::RecheckNodes() {
  LivenessFacts& facts = testbed().result.liveness;
  if (!facts.unready_nodes.empty()) return;
  const auto is_ready = [this](NodeId node) {
    return WhyNotReady(node).value_or("").empty();
  };
  health_->ResetAll();
  const auto all_ready = [&] {
    return std::ranges::all_of(Replicas(), is_ready);
  };
  if (all_ready()) return;
  if (testbed().has_short_ending()) {
    loop().RunUntil(testbed().FullEndingTime(scenario().run.settle), all_ready);
  }
  Nanos check_time = 0;
  for (const auto& [node, health] : health_specs_)
    check_time = std::max(check_time, health.timeout);
  loop().RunFor(scenario().run.settle + check_time, all_ready);
  for (const NodeId node : Replicas()) {
    if (loop().has_ended_early() || is_ready(node)) continue;
    facts.unready_nodes.push_back(
        {node, *WhyNotReady(node), world().scenario_now() - facts.healed_at});
  }
}

void ProgramsDeployment::RunFinalChecks() {
  const auto is_final = [](const CommandSpec& command) {
    return command.at.phase == Phase::kEnd;
  };
  if (std::ranges::any_of(spec_.commands, is_final))
    testbed().RunToFullEndingTime(scenario().run.settle);
  // A program may react to a disk error only after the recovery phase.
  if (AwaitsRestart() && RestartNodes())
    loop().RunTo(world().now() + scenario().run.settle);
  RecheckNodes();
  commands_->Begin(Phase::kEnd);
  AwaitCommands(Phase::kEnd);
  history_closed_ = true;
  if (operations_.HasUnreadWrites()) {
    testbed().result.liveness.final_reads.status =
        FinalReadFacts::Status::kIncomplete;
  }
  const auto is_unhealthy = [this](NodeId node) {
    return Up(node) && !health_->WhyUnhealthy(node).empty();
  };
  if (restarts_->AwaitStablePrograms() ||
      std::ranges::any_of(Replicas(), is_unhealthy)) {
    RecheckNodes();
  }
  if (!Aborted()) Abort(model_->Judge());
}

// An explicit role needs no reminder.
void ProgramsDeployment::NoteSparedNodes() {
  std::vector<std::string>& caveats = testbed().result.caveats;
  for (const GuestSpec& row : spec_.guests) {
    const std::string names = absl::StrJoin(row.nodes, ", ");
    if (!row.role && RoleOf(row) == NodeRole::kDriver) {
      caveats.push_back("only network faults for " + names + " (no `run`)");
    } else if (!row.spare_from.empty()) {
      caveats.push_back(absl::StrCat("`exclude_faults` protects ", names,
                                     " from ",
                                     absl::StrJoin(row.spare_from, ", ")));
    }
  }
}

absl::Status ProgramsDeployment::Report() {
  if (!loop().has_ended_early() &&
      testbed().result.liveness.start_failure.empty()) {
    for (auto& remark : commands_->Conclude()) {
      guest_result().remarks.push_back(std::move(remark));
    }
  }
  for (const NodeId node : Replicas()) ReadOtherRecords(node);
  if (!date_advice_.empty())
    guest_result().remarks.emplace_back("date", date_advice_);
  NoteSparedNodes();
  std::vector<std::string>& caveats = testbed().result.caveats;
  if (const std::optional<Nanos> end = commands_->LoadCommandsEndTime();
      Clients().empty() && end && *end < scenario().run.length / 2) {
    guest_result().remarks.emplace_back(
        "short load",
        absl::StrCat("the last command ended at ", reports::TimestampText(*end),
                     ", but faults continue until run.length"));
    caveats.push_back("the commands ended in the first half of run.length");
  }
  for (auto& [node, summary] : restarts_->Summaries()) {
    guest_result().remarks.emplace_back("restarts", std::move(summary));
    caveats.push_back(NodeName(node) + " exited and was restarted");
  }
  for (const auto& [node, failure] : health_->relapses()) {
    const std::string note =
        NodeName(node) + " became unhealthy without a fault";
    caveats.push_back(note);
    guest_result().remarks.emplace_back("health",
                                        absl::StrCat(note, " (", failure, ")"));
  }
  for (const auto& [node, count] : stops_without_fault_) {
    caveats.push_back(NodeName(node) + " stopped listening without a fault");
    guest_result().remarks.emplace_back(
        "restarts",
        absl::StrCat(NodeName(node), " stopped listening on port ",
                     service_ports_[node], " ", Pluralize(count, "time"),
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
                                                           SetupCache* setups,
                                                           ImageStore* images) {
  WR_RETURN_IF_ERROR(CheckCertificateDates(testbed->scenario));
  auto deployment = std::make_unique<ProgramsDeployment>(testbed);
  WR_RETURN_IF_ERROR(deployment->Create(setups, images));
  return deployment;
}

}  // namespace wringer::sim
