#include "sim/programs/programs_run.h"

#include <map>
#include <memory>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "engine/base/status_macros.h"
#include "sim/guest/deployment/host_record.h"
#include "sim/guest/guests.h"
#include "sim/harness/black_box/black_box.h"
#include "sim/harness/workloads/workload_client.h"
#include "sim/programs/clients/built_in_stores.h"
#include "sim/programs/clients/client_program.h"
#include "sim/programs/connection_log.h"
#include "sim/programs/operator_commands.h"
#include "sim/scenario/names.h"

namespace wringer::sim {
namespace {

using Phase = CommandTime::Phase;

// How long each step before and after the load may take.
constexpr Nanos kStepLimit = 60 * kSecond;
constexpr char kStepLimitText[] = " within 60 simulated seconds";

class ProgramsRun final : public BlackBox {
 public:
  ProgramsRun(const Scenario* scenario, const RunOptions* options)
      : BlackBox(scenario, options),
        spec_(Programs(*scenario)),
        own_(options->own.As<ProgramsOptions>()),
        traced_(options->trace_sink != nullptr) {}

  absl::Status status() const { return status_; }

 private:
  absl::Status Prepare() override;
  absl::Status Boot() override;
  void StartNode(Machine* host) override;
  DeathReport StopNode(Machine* host, Death death,
                       const PowerLossChoice& choice) override;
  void SetPaused(Machine* host, bool paused) override;
  bool Up(NodeId node) const override {
    return IsClient(node) ? working_.contains(node)
                          : guests_ != nullptr && guests_->Up(node);
  }
  bool Paused(NodeId node) const override {
    return IsClient(node) ? BlackBox::Paused(node) : guests_->Paused(node);
  }
  bool ClientsFinished() const override { return Clients().empty(); }
  void ReadEverything() override;
  void Report(RunResult* result) override;

  bool clients_are_guests() const {
    return spec_.client && spec_.client->protocol == "command";
  }
  guest::GuestOptions OptionsForGuests();
  // Runs the world until `done`, and returns it. Gives up at kStepLimit, or if
  // the start has failed in a way that the run reports itself.
  bool AwaitStep(absl::FunctionRef<bool()> done);
  bool IsReady(NodeId node) const;
  // These return what is wrong, or "".
  std::string StartRows();
  std::string AwaitFirstWrite();
  // Runs `body` with a new connection, on a fiber of the client's machine.
  // `recorded_as` is the client in the history.
  void Spawn(NodeId client, NodeId recorded_as,
             std::function<void(WorkloadClient*)> body);
  void OnLine(const guest::OutputLine& line);
  void OnExit(const guest::CommandExit& exit);
  void KeepNodes(Nanos load_began);

  const ProgramsSpec& spec_;
  const ProgramsOptions& own_;
  const bool traced_;
  Later later_{&world()};
  ConnectionLog connections_{
      [this](NodeId node, Slice text) { Trace(node, kConnectionWord, text); }};
  WorkloadState workload_;
  std::map<NodeId, NodeOutput> output_;
  std::map<NodeId, std::unique_ptr<guest::NetworkStack>> stacks_;  // of clients
  std::map<NodeId, std::unique_ptr<ClientProgram>> client_programs_;
  std::unique_ptr<guest::Guests> guests_;
  std::optional<OperatorCommands> commands_;
  std::set<NodeId> working_;     // clients
  std::set<NodeId> said_ready_;  // servers
  std::vector<Halt> halts_;
  absl::Status status_;
  int busy_ = 0;  // fibers of clients
  bool stop_ = false;
  std::string unread_;  // why the final reads are incomplete
};

guest::GuestOptions ProgramsRun::OptionsForGuests() {
  guest::GuestOptions options{.audit = own_.audit};
  StringSet folders;
  const auto show = [&](const std::vector<std::string>& wanted) {
    for (const std::string& folder : wanted) {
      folders.insert(Filled(scenario(), Replicas().front(), folder));
    }
  };
  for (const GuestSpec& row : spec_.guests) show(row.folders);
  if (spec_.client) show(spec_.client->folders);
  options.host_folders.assign(folders.begin(), folders.end());
  for (const FileSpec& file : spec_.files) options.files[file.name] = file.text;
  options.on_line = [this](const auto& line) { OnLine(line); };
  options.on_exit = [this](const auto& exit) { OnExit(exit); };
  options.on_disk_moment = [this](const guest::DiskMoment& moment) {
    if (moment.kind == guest::DiskMoment::Kind::kSyncBegins) {
      Trigger(FaultEvent::kDiskSync, moment.node);
    }
    Trigger(FaultEvent::kDiskChange, moment.node);
  };
  return options;
}

absl::Status ProgramsRun::Prepare() {
  std::vector<guest::GuestNode> nodes;
  for (const NodeId node : Replicas()) {
    const GuestSpec& row = GuestOf(scenario(), node);
    nodes.push_back({.runtime = &machine(node).runtime(),
                     .disk = &machine(node).disk(),
                     .setup = Filled(scenario(), node, row.setup),
                     .command = Filled(scenario(), node, row.run)});
    for (const std::string& variable : row.environment) {
      nodes.back().environment.push_back(Filled(scenario(), node, variable));
    }
  }
  for (const NodeId client : Clients()) {
    if (!clients_are_guests()) break;
    nodes.push_back({.runtime = &machine(client).runtime(),
                     .command = Filled(scenario(), client, spec_.client->run)});
  }
  WR_RETURN_IF_ERROR(guest::CheckMachine());
  WR_ASSIGN_OR_RETURN(
      guests_,
      guest::Guests::Create(&network(), std::move(nodes), OptionsForGuests()));
  commands_.emplace(&scenario(), this, guests_.get(), &later_);
  if (traced_) network().AddWatcher(&connections_);
  return absl::OkStatus();
}

bool ProgramsRun::AwaitStep(absl::FunctionRef<bool()> done) {
  loop().RunFor(kStepLimit,
                [&] { return done() || !halts_.empty() || !status_.ok(); });
  return done();
}

bool ProgramsRun::IsReady(NodeId node) const {
  const ReadySpec& ready = GuestOf(scenario(), node).ready;
  return (ready.says.empty() || said_ready_.contains(node)) &&
         (ready.port == 0 ||
          guests_->IsListening(node, static_cast<std::uint16_t>(ready.port)));
}

std::string ProgramsRun::StartRows() {
  for (const GuestSpec& row : spec_.guests) {
    for (const std::string& name : row.nodes) Restart(ParseNodeName(name));
    for (const std::string& name : row.nodes) {
      const NodeId node = ParseNodeName(name);
      if (AwaitStep([&] { return IsReady(node); })) continue;
      const bool said = row.ready.says.empty() || said_ready_.contains(node);
      return absl::StrCat(
          name,
          said ? absl::StrCat(" has not listened on port ", row.ready.port,
                              " (ready.port)")
               : absl::StrCat(" has not printed \"", row.ready.says,
                              "\" (ready.says)"),
          kStepLimitText, ". Its last lines:", output_[node].Tail());
    }
  }
  return "";
}

std::string ProgramsRun::AwaitFirstWrite() {
  if (Clients().empty()) return "";
  const NodeId client = Clients().front();
  const auto last = std::make_shared<absl::Status>(absl::UnknownError("none"));
  Spawn(client, client, [last](WorkloadClient* first) {
    while (!(*last = first->Prepare()).ok()) {
    }
  });
  const bool written = AwaitStep([&] { return last->ok(); });
  StopNode(&machine(client), Death::kProcess, {});
  busy_ = 0;
  if (written) return "";
  std::string text = absl::StrCat("the first write has not succeeded",
                                  kStepLimitText, ": ", last->message());
  std::vector<NodeId> shown = {ServersFor(scenario(), client).front()};
  if (clients_are_guests()) shown.push_back(client);
  for (const NodeId node : shown) {
    absl::StrAppend(&text, "\n  The last lines of ", NodeName(node), ":",
                    output_[node].Tail());
  }
  return text;
}

// A program that exits before the load has never met a fault, so that is a
// mistake in the scenario, and no finding.
absl::Status ProgramsRun::Boot() {
  std::string problem = StartRows();
  if (problem.empty()) {
    commands_->Begin(Phase::kStart);
    AwaitStep([this] { return !commands_->busy(); });
    problem = commands_->FirstProblem(Phase::kStart);
  }
  if (problem.empty()) problem = AwaitFirstWrite();
  if (!halts_.empty()) {
    const Halt& halt = halts_.front();
    problem = absl::StrCat(NodeName(halt.node), " did not start: ",
                           halt.why.substr(0, halt.why.find(" after: ")),
                           ". Its last lines:", output_[halt.node].Tail());
  }
  if (!problem.empty() && !loop().over()) {
    return absl::FailedPreconditionError(problem);
  }
  commands_->Begin(Phase::kLoad);
  return status_;
}

void ProgramsRun::Spawn(NodeId client, NodeId recorded_as,
                        std::function<void(WorkloadClient*)> body) {
  NodeRuntime& runtime = machine(client).runtime();
  if (working_.insert(client).second) {
    if (clients_are_guests()) {
      status_.Update(guests_->Start(client));
      client_programs_[client] = std::make_unique<ClientProgram>(
          &scenario(), &runtime, guests_.get(), &later_, &status_);
    } else {
      runtime.Boot();
      stacks_[client] =
          std::make_unique<guest::NetworkStack>(&network(), &runtime);
    }
  }
  if (!runtime.alive()) return;
  ++busy_;
  runtime.Spawn("client", [=, this, &runtime] {
    const std::unique_ptr<Store> built_in =
        clients_are_guests()
            ? nullptr
            : NewBuiltInStore(scenario(), stacks_[client].get());
    WorkloadClient worker(
        {.scenario = &scenario(),
         .run = this,
         .runtime = &runtime,
         .store = built_in ? built_in.get() : client_programs_[client].get(),
         .state = &workload_,
         .recorded_as = recorded_as});
    body(&worker);
    --busy_;
  });
}

void ProgramsRun::StartNode(Machine* host) {
  if (!IsClient(host->id())) return status_.Update(guests_->Start(host->id()));
  Spawn(host->id(), host->id(), [this](WorkloadClient* client) {
    while (!stop_ && status_.ok()) client->CallNext();
  });
}

DeathReport ProgramsRun::StopNode(Machine* host, Death death,
                                  const PowerLossChoice& choice) {
  DeathReport report;
  const NodeId node = host->id();
  if (IsClient(node)) {
    if (working_.erase(node) == 0) return report;
    if (clients_are_guests()) {
      guests_->PowerOff(node, [](SimDisk&) {});
    } else {
      stacks_[node]->PowerOff();
      host->runtime().Fence();
      host->runtime().UnwindFibers();
      stacks_.erase(node);
      host->runtime().CheckNothingLeft();
    }
    return report;
  }
  commands_->OnNodeStopped(node);
  if (death != Death::kProcess) {
    guests_->PowerOff(node,
                      [&](SimDisk&) { host->HitDisk(death, choice, &report); });
  } else if (Up(node)) {
    guests_->Kill(node);
    host->node_disk().NoteKill();
  }
  return report;
}

void ProgramsRun::SetPaused(Machine* host, bool paused) {
  if (IsClient(host->id())) return BlackBox::SetPaused(host, paused);
  paused ? guests_->Pause(host->id()) : guests_->Resume(host->id());
}

// A deposed primary may serve for a while, so the reads wait for run.settle.
void ProgramsRun::ReadEverything() {
  stop_ = true;
  loop().RunTo(world().now() + scenario().run.settle);
  loop().RunFor(kStepLimit,
                [this] { return busy_ == 0 && !commands_->busy(); });
  if (!Clients().empty() && busy_ == 0 && !loop().over()) {
    const NodeId reader(Clients().back().value() + 1);
    Spawn(Clients().front(), reader, [this](WorkloadClient* client) {
      unread_ = std::string(client->ReadAll().message());
    });
    loop().RunUntil(kNever, [this] { return busy_ == 0; });
  }
  commands_->Begin(Phase::kEnd);
  loop().RunFor(kStepLimit, [this] { return !commands_->busy(); });
}

void ProgramsRun::OnLine(const guest::OutputLine& line) {
  const NodeId node = line.command.node;
  if (IsClient(node) && client_programs_[node]->TakeAnswer(line)) return;
  Log(node, line.text);
  output_[node].Add(line.at, line.text, !own_.keep_in.empty());
  if (const std::optional<Assertion> said = FindAssertion(line.text)) {
    Check(said->rule, said->name, said->holds, node, said->detail);
  }
  if (IsClient(node)) return;
  commands_->OnLine(line);
  const GuestSpec& row = GuestOf(scenario(), node);
  if (absl::StrContains(line.text, row.ready.says)) said_ready_.insert(node);
  if (row.leader_says.empty() || !Up(node) ||
      !absl::StrContains(line.text, row.leader_says)) {
    return;
  }
  if (Leader() != node && Leader() != kNoNode && Up(Leader())) {
    NoteState(Leader(), "up");
  }
  NoteState(node, "leader");
}

void ProgramsRun::OnExit(const guest::CommandExit& exit) {
  using Role = guest::Command::Role;
  const NodeId node = exit.command.node;
  if (IsClient(node)) return client_programs_[node]->OnExit(exit);
  if (exit.command.role == Role::kExtra) return commands_->OnExit(exit);
  const bool setup = exit.command.role == Role::kSetup;
  if ((setup && exit.code == 0) || !Up(node)) return;
  const std::string said = output_[node].LastLine();
  halts_.push_back(
      {.node = node,
       .at = world().scenario_now(),
       .why = absl::StrCat(setup ? "`setup`" : "`run`", " exited with code ",
                           exit.code, said.empty() ? "" : " after: ", said)});
  Kill(node, Death::kProcess, {});
}

void ProgramsRun::KeepNodes(Nanos load_began) {
  for (const NodeId node : Replicas()) {
    const DurableImage disk = machine(node).disk().VisibleImage();
    status_.Update(
        KeepNode(own_.keep_in, node, output_[node].Text(load_began), &disk));
  }
  for (const auto& [node, output] : output_) {
    if (!IsClient(node)) continue;
    status_.Update(
        KeepNode(own_.keep_in, node, output.Text(load_began), nullptr));
  }
}

void ProgramsRun::Report(RunResult* result) {
  result->halts = halts_;
  // The charts end here, before the final reads.
  result->history.final_state().healed_ns = result->liveness.clients_stopped;
  result->digest = Mix64(result->digest ^ guests_->audit().digest());
  ProgramsResult& own = result->own.As<ProgramsResult>();
  own.audit = guests_->audit();
  if (!loop().over()) own.remarks = commands_->Conclude();
  if (!unread_.empty() && result->liveness.unanswered.empty()) {
    Check(Rule::kInTheEnd, "every key can be read", false, kNoNode, unread_);
  }
  if (const std::uint64_t loops = guests_->stats().spin_loops; loops > 0) {
    own.remarks.emplace_back(
        "busy waiting", absl::StrCat(Counted(loops, "loop"),
                                     " without a system call slept for 1 ms"));
  }
  if (!own_.keep_in.empty()) KeepNodes(result->load_began);
  for (const guest::Unsupported& call : guests_->unsupported()) {
    status_.Update(absl::UnimplementedError(
        absl::StrCat(call.program, " used ", call.what,
                     ", which Wringer cannot simulate; there is no verdict")));
  }
}

}  // namespace

absl::StatusOr<RunResult> RunPrograms(const Scenario& scenario,
                                      const RunOptions& options) {
  ProgramsRun run(&scenario, &options);
  absl::StatusOr<RunResult> result = run.Run();
  WR_RETURN_IF_ERROR(run.status());
  return result;
}

}  // namespace wringer::sim
