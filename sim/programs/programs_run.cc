#include "sim/programs/programs_run.h"

#include <map>
#include <memory>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "engine/base/status_macros.h"
#include "sim/black_box/black_box.h"
#include "sim/guest/guests.h"
#include "sim/programs/programs_spec.h"
#include "sim/programs/register_client.h"

namespace wringer::sim {
namespace {

// How long the programs may need until they first answer.
constexpr Nanos kStartLimit = 60 * kSecond;

class ProgramsRun final : public BlackBox {
 public:
  using BlackBox::BlackBox;

  absl::Status status() const { return status_; }

 private:
  absl::Status Prepare() override;
  void StartNode(Machine* host) override;
  DeathReport StopNode(Machine* host, Death death,
                       const PowerLossChoice& choice) override;
  void SetPaused(Machine* host, bool paused) override;
  bool Up(NodeId node) const override {
    return IsClient(node) ? working_.contains(node) : guests_->Up(node);
  }
  bool Paused(NodeId node) const override {
    return IsClient(node) ? BlackBox::Paused(node) : guests_->Paused(node);
  }
  void AwaitReady() override;
  bool ClientsFinished() const override { return false; }
  void ReadEverything() override;
  void Report(RunResult* result) override;

  const GuestSpec& SpecOf(NodeId node) const;
  // Runs `body` with a new connection, on a fiber of the client.
  void Spawn(NodeId client, std::function<void(RegisterClient*)> body);
  void OnLine(const guest::OutputLine& line);
  void OnExit(const guest::CommandExit& exit);

  std::unique_ptr<guest::Guests> guests_;
  std::map<NodeId, std::unique_ptr<guest::NetworkStack>> stacks_;  // of clients
  std::set<NodeId> working_;  // the clients of the load
  std::map<NodeId, std::string> last_line_;
  std::vector<Halt> halts_;
  absl::Status status_;
  int busy_ = 0;  // fibers of clients
  bool stop_ = false;
};

const GuestSpec& ProgramsRun::SpecOf(NodeId node) const {
  return *absl::c_find_if(
      Programs(scenario()).guests, [node](const GuestSpec& spec) {
        return absl::c_linear_search(spec.nodes, NodeName(node));
      });
}

absl::Status ProgramsRun::Prepare() {
  guest::GuestOptions options;
  std::vector<guest::GuestNode> nodes;
  for (const NodeId node : Replicas()) {
    const GuestSpec& spec = SpecOf(node);
    const auto filled = [node](const std::string& command) {
      return absl::StrReplaceAll(
          command, {{"{node}", NodeName(node)},
                    {"{ip}", guest::AddressText(guest::AddressOf(node))}});
    };
    nodes.push_back({.runtime = &machine(node).runtime(),
                     .disk = &machine(node).disk(),
                     .setup = filled(spec.setup),
                     .command = filled(spec.run),
                     .environment = spec.environment});
    for (const std::string& folder : spec.folders) {
      if (absl::c_linear_search(options.host_folders, folder)) continue;
      options.host_folders.push_back(folder);
    }
  }
  options.on_line = [this](const auto& line) { OnLine(line); };
  options.on_exit = [this](const auto& exit) { OnExit(exit); };
  options.on_disk_moment = [this](const guest::DiskMoment& moment) {
    if (moment.kind == guest::DiskMoment::Kind::kSyncBegins) {
      Trigger(FaultEvent::kDiskSync, moment.node);
    }
    Trigger(FaultEvent::kDiskChange, moment.node);
  };
  WR_RETURN_IF_ERROR(guest::CheckMachine());
  WR_ASSIGN_OR_RETURN(
      guests_,
      guest::Guests::Create(&network(), std::move(nodes), std::move(options)));
  return absl::OkStatus();
}

void ProgramsRun::Spawn(NodeId client,
                        std::function<void(RegisterClient*)> body) {
  NodeRuntime& runtime = machine(client).runtime();
  if (!runtime.alive()) {
    runtime.Boot();
    stacks_[client] =
        std::make_unique<guest::NetworkStack>(&network(), &runtime);
  }
  ++busy_;
  runtime.Spawn("client", [this, client, body = std::move(body)] {
    RegisterClient connection(&scenario(), stacks_[client].get(), &calls());
    body(&connection);
    --busy_;
  });
}

void ProgramsRun::AwaitReady() {
  Spawn(Clients().front(), [this](RegisterClient* client) {
    while (!client->Answers() && world().now() < kStartLimit) {
    }
  });
  loop().RunFor(2 * kStartLimit, [this] {
    return busy_ == 0 || !halts_.empty() || !status_.ok();
  });
}

void ProgramsRun::StartNode(Machine* host) {
  if (!IsClient(host->id())) return status_.Update(guests_->Start(host->id()));
  working_.insert(host->id());
  Spawn(host->id(), [this](RegisterClient* client) {
    while (!stop_) client->CallNext();
  });
}

DeathReport ProgramsRun::StopNode(Machine* host, Death death,
                                  const PowerLossChoice& choice) {
  DeathReport report;
  const NodeId node = host->id();
  if (IsClient(node)) {
    working_.erase(node);
    host->runtime().Fence();
    host->runtime().UnwindFibers();
    return report;
  }
  report.fibers = Up(node) ? 1 : 0;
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
  if (!Up(Clients().front()) || loop().over()) return;
  Spawn(Clients().front(), [](RegisterClient* client) { client->ReadAll(); });
  loop().RunFor(kStartLimit, [this] { return busy_ == 0; });
}

void ProgramsRun::OnLine(const guest::OutputLine& line) {
  const NodeId node = line.command.node;
  Log(node, line.text);
  if (!line.text.empty()) last_line_[node] = line.text;
  const std::string& leads = SpecOf(node).leader_says;
  if (leads.empty() || !absl::StrContains(line.text, leads)) return;
  if (Leader() != node && Leader() != kNoNode && Up(Leader())) {
    NoteState(Leader(), "up");
  }
  NoteState(node, "leader");
}

void ProgramsRun::OnExit(const guest::CommandExit& exit) {
  const NodeId node = exit.command.node;
  const bool setup = exit.command.role == guest::Command::Role::kSetup;
  if ((setup && exit.code == 0) || !Up(node)) return;
  const std::string& said = last_line_[node];
  halts_.push_back(
      {.node = node,
       .at = world().scenario_now(),
       .why = absl::StrCat(setup ? "`setup`" : "`run`", " exited with code ",
                           exit.code, said.empty() ? "" : " after: ", said)});
  Kill(node, Death::kProcess, {});
}

void ProgramsRun::Report(RunResult* result) {
  result->halts = halts_;
  result->digest = Mix64(result->digest ^ guests_->audit().digest());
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
