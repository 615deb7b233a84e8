#include "sim/maelstrom/maelstrom_run.h"

#include <map>
#include <memory>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/status_macros.h"
#include "reports/history/utf8.h"
#include "sim/guest/guests.h"
#include "sim/guest/net/network_stack.h"
#include "sim/harness/black_box/black_box.h"
#include "sim/maelstrom/checks/proof.h"
#include "sim/maelstrom/clients.h"
#include "sim/maelstrom/protocol/services.h"

namespace wringer::sim::maelstrom {
namespace {

// A log line with these words names the node's state: "wringer-state leader".
constexpr Slice kStateMarker = "wringer-state ";
// The sender of `init` and `topology`. Its messages do not use the network.
constexpr Slice kOperator = "c0";
constexpr std::uint16_t kMessagePort = 1;
constexpr Nanos kInitLimit = 10 * kSecond;
// How long a final request is repeated, and the pause between attempts.
constexpr Nanos kPatience = 30 * kSecond;
constexpr Nanos kAttemptPause = 20 * kMillisecond;

class ExerciseRun final : public BlackBox {
 public:
  // `widened` is `scenario` with one more client, which runs the services.
  ExerciseRun(const Scenario* scenario, const Scenario* widened,
              const RunOptions* options);

  absl::Status status() const { return status_; }

 private:
  struct Parcel {
    EventIndex event = 0;
    std::string line;
  };
  struct Server {
    std::optional<EventIndex> unanswered;  // `init` or `topology`
    std::vector<Parcel> held;  // requests of clients, until it has answered
    std::string last_log;
  };

  // ---- BlackBox ----
  const std::vector<NodeId>& Clients() const override { return callers_; }
  absl::Status Prepare() override;
  void StartNode(Machine* host) override;
  DeathReport StopNode(Machine* host, Death death,
                       const PowerLossChoice& choice) override;
  void SetPaused(Machine* host, bool paused) override;
  bool Up(NodeId node) const override {
    return IsClient(node) ? BlackBox::Up(node) : guests_->Up(node);
  }
  bool Paused(NodeId node) const override {
    return IsClient(node) ? BlackBox::Paused(node) : guests_->Paused(node);
  }
  void AwaitReady() override;
  bool ClientsFinished() const override { return true; }
  void ReadEverything() override;
  void Report(RunResult* result) override;

  // ---- messages ----
  void Listen(NodeId party, guest::NetworkStack* stack);
  EventIndex Record(std::string from, std::string to, std::string text);
  void Transmit(NodeId from, NodeId to, EventIndex event, Slice line);
  void Receive(NodeId party, Parcel parcel);
  void Deliver(NodeId node, const Parcel& parcel);
  void Instruct(NodeId node, const std::string& members, int msg_id);
  void OnMessageLine(NodeId node, const std::string& line);
  std::string OnInstructed(NodeId node, const Json& reply);
  void OnLogLine(NodeId node, const std::string& line);
  void OnExit(const guest::CommandExit& exit);
  void Offend(Offence offence);

  // ---- phases ----
  void Wait(Nanos time, absl::FunctionRef<bool()> done);
  void DemandInit();
  bool Serve(const FinalRequest& request);
  bool Broken() const { return transcript_.offence || !status_.ok(); }

  const Scenario& given_;
  const NodeId service_host_;
  std::vector<NodeId> callers_;
  std::map<std::string, NodeId> parties_;  // by the names that programs use
  std::map<NodeId, Server> programs_;
  std::unique_ptr<guest::Guests> guests_;
  std::map<NodeId, std::unique_ptr<guest::NetworkStack>> stacks_;  // of clients
  Transcript transcript_;
  WorkloadClients workload_;
  Services services_;
  std::vector<Halt> halts_;
  absl::Status status_;
  std::uint32_t final_node_ = 0;  // the last one that has served, from 0
  bool probed_ = false;
  std::vector<Unanswered> unanswered_;
};

ExerciseRun::ExerciseRun(const Scenario* scenario, const Scenario* widened,
                         const RunOptions* options)
    : BlackBox(widened, options),
      given_(*scenario),
      service_host_(kClientNodeBase + widened->workload.clients),
      callers_(BlackBox::Clients()),
      workload_(scenario, &world(), &transcript_,
                [this](NodeId client, NodeId node, const std::string& body) {
                  const std::string name = NodeName(client);
                  const EventIndex event = Record(name, NodeName(node), body);
                  Transmit(client, node, event,
                           EnvelopeLine(name, WireName(given_, node), body));
                  return event;
                }),
      services_(options->seed) {
  callers_.pop_back();
  for (const NodeId node : Replicas()) parties_[WireName(given_, node)] = node;
  for (const NodeId client : callers_) parties_[NodeName(client)] = client;
  for (const Slice name : kServiceNames) {
    parties_[std::string(name)] = service_host_;
  }
  workload_.set_on_write_acked(
      [this](NodeId node) { Trigger(FaultEvent::kWriteAcked, node); });
}

absl::Status ExerciseRun::Prepare() {
  const Exercise& exercise = ExerciseOf(given_);
  const std::vector<std::string> none;
  std::vector<guest::GuestNode> nodes;
  for (const NodeId node : Replicas()) {
    nodes.push_back({.runtime = &machine(node).runtime(),
                     .disk = &machine(node).disk(),
                     .command = exercise.run,
                     .environment = exercise.environment.value_or(none)});
  }
  guest::GuestOptions options{.host_folders = exercise.folders.value_or(none)};
  options.on_line = [this](const guest::OutputLine& line) {
    const NodeId node = line.command.node;
    if (line.is_stderr) return OnLogLine(node, line.text);
    if (Up(node) && line.command.id == guests_->MainCommand(node)) {
      OnMessageLine(node, line.text);
    }
  };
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
  for (const NodeId client : BlackBox::Clients()) {
    NodeRuntime& runtime = machine(client).runtime();
    runtime.Boot();
    stacks_[client] =
        std::make_unique<guest::NetworkStack>(&network(), &runtime);
    Listen(client, stacks_[client].get());
  }
  return absl::OkStatus();
}

void ExerciseRun::StartNode(Machine* host) {
  const NodeId node = host->id();
  if (node == service_host_ && !Broken() && halts_.empty()) {
    workload_.StartLoad();  // it is the last client to start
  }
  if (IsClient(node)) return;
  status_.Update(guests_->Start(node));
  if (!status_.ok()) return;
  Listen(node, guests_->Stack(node));
  programs_[node] = {};
  Instruct(node, InitMembers(given_, node), 1);
}

DeathReport ExerciseRun::StopNode(Machine* host, Death death,
                                  const PowerLossChoice& choice) {
  DeathReport report;
  const NodeId node = host->id();
  if (IsClient(node)) {
    stacks_[node]->PowerOff();
    host->runtime().Fence();
    return report;
  }
  if (death != Death::kProcess) {
    guests_->PowerOff(node,
                      [&](SimDisk&) { host->HitDisk(death, choice, &report); });
  } else if (Up(node)) {
    guests_->Kill(node);
    host->node_disk().NoteKill();
  }
  return report;
}

void ExerciseRun::SetPaused(Machine* host, bool paused) {
  if (IsClient(host->id())) return BlackBox::SetPaused(host, paused);
  paused ? guests_->Pause(host->id()) : guests_->Resume(host->id());
}

// ---- messages. A datagram has the index of its event, a space, and the line.

void ExerciseRun::Listen(NodeId party, guest::NetworkStack* stack) {
  stack->Receive({guest::kAnyAddress, kMessagePort},
                 [this, party](guest::Endpoint, Slice data) {
                   const std::pair<Slice, Slice> parts =
                       absl::StrSplit(data, absl::MaxSplits(' ', 1));
                   Parcel parcel{.line = std::string(parts.second)};
                   // A program could send datagrams of its own to this port.
                   if (!absl::SimpleAtoi(parts.first, &parcel.event) ||
                       parcel.event >= transcript_.events.size()) {
                     return;
                   }
                   Receive(party, std::move(parcel));
                 });
}

EventIndex ExerciseRun::Record(std::string from, std::string to,
                               std::string text) {
  transcript_.events.push_back(
      {world().now(), std::move(from), std::move(to), std::move(text)});
  return transcript_.events.size() - 1;
}

void ExerciseRun::Transmit(NodeId from, NodeId to, EventIndex event,
                           Slice line) {
  const auto is_caller = [this](NodeId party) {
    return IsClient(party) && party != service_host_;
  };
  if (!is_caller(from) && !is_caller(to)) ++transcript_.server_messages;
  guest::NetworkStack* const stack =
      IsClient(from) ? stacks_[from].get() : guests_->Stack(from);
  stack->SendDatagram({guest::kAnyAddress, kMessagePort},
                      {guest::AddressOf(to), kMessagePort},
                      absl::StrCat(event, " ", line));
}

void ExerciseRun::Receive(NodeId party, Parcel parcel) {
  if (!IsClient(party)) {
    if (!Up(party)) return;
    Server& server = programs_[party];
    const bool of_client = transcript_.events[parcel.event].from[0] == 'c';
    if (!server.unanswered || !of_client) return Deliver(party, parcel);
    return server.held.push_back(std::move(parcel));
  }
  const absl::StatusOr<Envelope> message = ParseEnvelope(parcel.line);
  if (!message.ok()) return;
  transcript_.events[parcel.event].arrivals.push_back(world().now());
  if (party != service_host_) {
    std::string problem = workload_.OnReply(party, parcel.event, message->body);
    if (problem.empty()) return;
    return Offend({parcel.event, false, parcel.line, std::move(problem)});
  }
  const auto asker = parties_.find(message->src);
  if (asker == parties_.end() || IsClient(asker->second)) {
    return Offend({parcel.event, false, parcel.line,
                   "the \"src\" of a request to a service must be a node"});
  }
  const std::string body = services_.Answer(*message);
  Transmit(party, asker->second,
           Record(message->dest, NodeName(asker->second), body),
           EnvelopeLine(message->dest, message->src, body));
}

void ExerciseRun::Deliver(NodeId node, const Parcel& parcel) {
  transcript_.events[parcel.event].arrivals.push_back(world().now());
  guests_->WriteLine(guests_->MainCommand(node), parcel.line);
}

void ExerciseRun::Instruct(NodeId node, const std::string& members,
                           int msg_id) {
  const std::string body =
      absl::StrCat("{", members, ",\"msg_id\":", msg_id, "}");
  const EventIndex event = Record(std::string(kOperator), NodeName(node), body);
  programs_[node].unanswered = event;
  Deliver(node, {event, EnvelopeLine(kOperator, WireName(given_, node), body)});
}

void ExerciseRun::OnMessageLine(NodeId node, const std::string& line) {
  const auto refuse = [&](std::string problem) {
    Offend({Record(NodeName(node), "", "(stdout) " + line), false, line,
            std::move(problem)});
  };
  const absl::StatusOr<Envelope> message = ParseEnvelope(line);
  if (!message.ok()) return refuse(std::string(message.status().message()));
  // A node may pass a message on, with the `src` that it had.
  for (const std::string* name : {&message->src, &message->dest}) {
    if (parties_.contains(*name) || *name == kOperator) continue;
    return refuse(
        absl::StrCat("nobody is called \"", Excerpt(*name),
                     "\"; `init` names the nodes, and "
                     "the services are lin-kv, seq-kv, lww-kv and lin-tso"));
  }
  const auto to = parties_.find(message->dest);
  const bool plain = to == parties_.end() || to->second == service_host_;
  const EventIndex event =
      Record(NodeName(node), plain ? message->dest : NodeName(to->second),
             JsonText(message->body));
  if (to != parties_.end()) return Transmit(node, to->second, event, line);
  transcript_.events[event].arrivals.push_back(world().now());
  std::string problem = OnInstructed(node, message->body);
  if (!problem.empty()) Offend({event, false, line, std::move(problem)});
}

// Takes the reply to `init` or `topology`. Returns what is wrong with it, or
// "".
std::string ExerciseRun::OnInstructed(NodeId node, const Json& reply) {
  Server& server = programs_[node];
  if (!server.unanswered) return "";
  const Json request = JsonOf(transcript_.events[*server.unanswered].text);
  const std::string wanted = absl::StrCat(TextMember(request, "type"), "_ok");
  const std::int64_t msg_id = *IntegerMember(request, "msg_id");
  server.unanswered.reset();
  if (TextMember(reply, "type") != wanted ||
      IntegerMember(reply, "in_reply_to") != msg_id) {
    return absl::StrCat("the reply must have \"type\": \"", wanted,
                        "\" and \"in_reply_to\": ", msg_id);
  }
  if (msg_id == 1 && ExerciseOf(given_).workload == Workload::kBroadcast) {
    Instruct(node, TopologyMembers(given_), 2);
    return "";
  }
  for (const Parcel& one : std::exchange(server.held, {})) Deliver(node, one);
  return "";
}

void ExerciseRun::OnLogLine(NodeId node, const std::string& line) {
  Log(node, line);
  Record(NodeName(node), "", line);
  if (!line.empty()) programs_[node].last_log = line;
  const std::size_t at = Slice(line).find(kStateMarker);
  if (at == Slice::npos || !Up(node)) return;
  NoteState(node, Excerpt(absl::StripAsciiWhitespace(
                      Slice(line).substr(at + kStateMarker.size()))));
}

void ExerciseRun::OnExit(const guest::CommandExit& exit) {
  const NodeId node = exit.command.node;
  if (!Up(node) || exit.command.id != guests_->MainCommand(node)) return;
  const std::string& said = programs_[node].last_log;
  const std::string why =
      absl::StrCat("the program exited with code ", exit.code);
  Record(NodeName(node), "", "(" + why + ")");
  const Halt halt{.node = node,
                  .at = world().scenario_now(),
                  .why = said.empty() ? why
                                      : why + " after: " +
                                            reports::PrintableText(
                                                Slice(said).substr(0, 200))};
  // A program that cannot start would repeat itself at every restart.
  if (halts_.empty() || halts_.back().text() != halt.text())
    halts_.push_back(halt);
  Kill(node, Death::kProcess, {});
}

void ExerciseRun::Offend(Offence offence) {
  if (!transcript_.offence) transcript_.offence = std::move(offence);
  workload_.StopLoad();
}

// ---- phases

// An event at the deadline moves the clock even if all nodes are idle.
void ExerciseRun::Wait(Nanos time, absl::FunctionRef<bool()> done) {
  const Nanos deadline = world().now() + time;
  const EventId alarm = world().Schedule({.at = deadline,
                                          .kind = EventKind::kWorkload,
                                          .fn = [](void*, std::uint64_t) {}});
  loop().RunUntil(deadline, [&] { return Broken() || done(); }, kMillisecond);
  world().Cancel(alarm);
}

void ExerciseRun::DemandInit() {
  const auto silent = [this] {
    return absl::c_find_if(programs_, [this](const auto& one) {
      return Up(one.first) && one.second.unanswered;
    });
  };
  Wait(kInitLimit, [&] { return silent() == programs_.end(); });
  if (silent() == programs_.end() || loop().over()) return;
  Offend({*silent()->second.unanswered, /*silent=*/true, "",
          "did not answer for 10 s"});
}

void ExerciseRun::AwaitReady() { DemandInit(); }

// Repeats the request until it is served. Returns false if it never is.
bool ExerciseRun::Serve(const FinalRequest& request) {
  const Nanos deadline = world().now() + kPatience;
  std::string error;
  while (world().now() < deadline) {
    const NodeId node =
        request.node != kNoNode ? request.node : NodeId(final_node_ + 1);
    workload_.CallFinal(request, node);
    const Call& call = transcript_.calls.back();
    Wait(given_.workload.timeout, [&call] { return call.reply.has_value(); });
    if (Broken() || loop().over() || !Up(node)) return false;
    if (call.served && !workload_.has_more()) return true;
    if (call.served) continue;
    error = absl::StrCat(
        NodeName(node), " answered `",
        TextMember(RequestOf(transcript_, call), "type"), "` with ",
        call.reply ? Excerpt(transcript_.events[*call.reply].text) : "nothing");
    final_node_ = (final_node_ + 1) % given_.cluster.nodes;
    Wait(kAttemptPause, [] { return false; });
  }
  if (transcript_.calls.back().served) return true;  // a very long log
  const bool reads = request.kind == ScriptKind::kGet;
  unanswered_.push_back(
      {{.request = reads ? Request::kGet : Request::kPut}, kPatience, error});
  return false;
}

// The final requests are left out if a program has exited again: the halt is
// then the cause of all that they could show.
void ExerciseRun::ReadEverything() {
  workload_.StopLoad();
  if (transcript_.calls.empty()) return;
  DemandInit();
  Wait(RecoveryOf(ExerciseOf(given_)), [] { return false; });
  const auto up = [this](NodeId node) { return Up(node); };
  if (Broken() || loop().over() || !absl::c_all_of(Replicas(), up)) return;
  for (const auto& request : PlanFinalRequests(given_, workload_.Script())) {
    if (Serve(request)) continue;
    probed_ = !unanswered_.empty();
    return;
  }
  probed_ = true;
}

void ExerciseRun::Report(RunResult* result) {
  result->halts = halts_;
  transcript_.exited = !halts_.empty();
  result->digest = Mix64(result->digest ^ guests_->audit().digest());
  result->liveness.probed = probed_;
  result->liveness.unanswered = unanswered_;
  for (const guest::Unsupported& call : guests_->unsupported()) {
    status_.Update(absl::UnimplementedError(
        absl::StrCat(call.program, " used ", call.what,
                     ", which Wringer cannot simulate; there is no verdict")));
  }
  WorkloadCounts& counts = result->metrics.operations;
  for (const Call& call : transcript_.calls) {
    ++counts.called;
    ++(call.served                               ? counts.ok
       : call.outcome == reports::Outcome::kFail ? counts.failed
                                                 : counts.unknown);
  }
  for (Event& event : transcript_.events) {
    event.at -= result->load_began;
    for (Nanos& arrival : event.arrivals) arrival -= result->load_began;
  }
  ExerciseResult& own = result->own.As<ExerciseResult>();
  own.script = workload_.Script();
  own.judgement = JudgeTranscript(ExerciseOf(given_), transcript_,
                                  result->history.faults());
  own.transcript = std::move(transcript_);
}

}  // namespace

absl::StatusOr<RunResult> RunExercise(const Scenario& scenario,
                                      const RunOptions& options) {
  Scenario widened = scenario;
  ++widened.workload.clients;
  ExerciseRun run(&scenario, &widened, &options);
  absl::StatusOr<RunResult> result = run.Run();
  WR_RETURN_IF_ERROR(run.status());
  return result;
}

}  // namespace wringer::sim::maelstrom
