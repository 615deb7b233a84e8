#include "sim/maelstrom/maelstrom_deployment.h"

#include <map>
#include <memory>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/status_macros.h"
#include "reports/exchanges/proof.h"
#include "sim/guest/deployment/guest_deployment.h"
#include "sim/guest/net/network_stack.h"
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

class ExerciseDeployment final : public GuestDeployment, private sim::Workload {
 public:
  explicit ExerciseDeployment(Testbed* testbed);

  absl::Status Create();

 private:
  struct Parcel {
    EventIndex event = 0;
    std::string line;
  };
  struct Server {
    std::optional<EventIndex> unanswered;  // `init` or `topology`
    std::vector<Parcel> held;  // requests of clients, until it has answered
  };

  // ---- GuestDeployment ----
  sim::Workload& workload() override { return *this; }
  absl::Status Boot() override;
  absl::Status Report() override;
  void ShutDown() override;
  void StartServer(Machine* host) override;
  bool TakeMessage(const guest::OutputLine& line) override;
  void OnLogLine(const guest::OutputLine& line) override;
  void OnExit(const guest::CommandExit& exit) override;

  // ---- Workload ----
  void Start() override {
    if (!Broken() && !last_exit()) workload_.StartLoad();
  }
  void Stop() override { workload_.StopLoad(); }
  bool Finished() const override { return true; }
  WorkloadCounts Counts() const override;
  CallsView Calls() const override {
    return {testbed().result.history, nullptr, scenario().workload.clients};
  }
  void ReadEverything() override;

  // ---- messages ----
  void Listen(NodeId party, guest::NetworkStack* stack);
  EventIndex Record(std::string from, std::string to, std::string text);
  void Transmit(NodeId from, NodeId to, EventIndex event, Slice line);
  void Receive(NodeId party, Parcel parcel);
  void Deliver(NodeId node, const Parcel& parcel);
  void Instruct(NodeId node, const std::string& members, int msg_id);
  void OnMessageLine(NodeId node, const std::string& line);
  std::string OnInstructed(NodeId node, const Json& reply);
  void Offend(Offence offence);

  // ---- phases ----
  void Wait(Nanos time, absl::FunctionRef<bool()> done);
  void DemandInit();
  bool Serve(const FinalRequest& request);
  bool Broken() const { return transcript_.offence || !status().ok(); }

  const Scenario& given_;
  const NodeId service_host_;
  std::map<std::string, NodeId> parties_;  // by the names that programs use
  std::map<NodeId, Server> programs_;
  std::map<NodeId, std::unique_ptr<guest::NetworkStack>> stacks_;  // of clients
  Transcript transcript_;
  WorkloadClients workload_;
  Services services_;
  std::uint32_t final_node_ = 0;  // the last one that has served, from 0
};

// One more client machine runs the services.
ExerciseDeployment::ExerciseDeployment(Testbed* testbed)
    : GuestDeployment(testbed),
      given_(testbed->scenario),
      service_host_(kClientNodeBase + given_.workload.clients + 1),
      workload_(&given_, &world(), &transcript_,
                [this](NodeId client, NodeId node, const std::string& body) {
                  const std::string name = NodeName(client);
                  const EventIndex event = Record(name, NodeName(node), body);
                  Transmit(client, node, event,
                           EnvelopeLine(name, WireName(given_, node), body));
                  return event;
                }),
      services_(world().seed()) {
  for (const NodeId node : Replicas()) parties_[WireName(given_, node)] = node;
  for (const NodeId client : Clients()) parties_[NodeName(client)] = client;
  for (const Slice name : kServiceNames) {
    parties_[std::string(name)] = service_host_;
  }
  workload_.set_on_write_acked(
      [this](NodeId node) { Trigger(FaultEvent::kWriteAcked, node); });
}

absl::Status ExerciseDeployment::Create() {
  WR_RETURN_IF_ERROR(CreateMachines(/*extra_clients=*/1));
  const Exercise& exercise = ExerciseOf(given_);
  const std::vector<std::string> none;
  std::vector<guest::GuestNode> nodes;
  for (const NodeId node : Replicas()) {
    nodes.push_back({.runtime = &machine(node).runtime(),
                     .disk = &machine(node).disk(),
                     .command = exercise.run,
                     .environment = exercise.environment.value_or(none)});
  }
  WR_RETURN_IF_ERROR(CreateGuests(
      std::move(nodes), {.host_folders = exercise.folders.value_or(none)}));
  std::vector<NodeId> clients = Clients();
  clients.push_back(service_host_);
  for (const NodeId client : clients) {
    NodeRuntime& runtime = machine(client).runtime();
    runtime.Boot();
    stacks_[client] =
        std::make_unique<guest::NetworkStack>(&network(), &runtime);
    Listen(client, stacks_[client].get());
  }
  return absl::OkStatus();
}

void ExerciseDeployment::StartServer(Machine* host) {
  const NodeId node = host->id();
  GuestDeployment::StartServer(host);
  if (!status()->ok()) return;
  Listen(node, guests().Stack(node));
  programs_[node] = {};
  Instruct(node, InitMembers(given_, node), 1);
}

void ExerciseDeployment::ShutDown() {
  for (const auto& [client, stack] : stacks_) {
    stack->PowerOff();
    machine(client).runtime().Fence();
  }
  GuestDeployment::ShutDown();
}

// ---- messages. A datagram has the index of its event, a space, and the line.

void ExerciseDeployment::Listen(NodeId party, guest::NetworkStack* stack) {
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

EventIndex ExerciseDeployment::Record(std::string from, std::string to,
                                      std::string text) {
  transcript_.events.push_back(
      {world().now(), std::move(from), std::move(to), std::move(text)});
  return transcript_.events.size() - 1;
}

void ExerciseDeployment::Transmit(NodeId from, NodeId to, EventIndex event,
                                  Slice line) {
  const auto is_caller = [this](NodeId party) {
    return IsClient(party) && party != service_host_;
  };
  if (!is_caller(from) && !is_caller(to)) ++transcript_.server_messages;
  guest::NetworkStack* const stack =
      IsClient(from) ? stacks_[from].get() : guests().Stack(from);
  stack->SendDatagram({guest::kAnyAddress, kMessagePort},
                      {guest::AddressOf(to), kMessagePort},
                      absl::StrCat(event, " ", line));
}

void ExerciseDeployment::Receive(NodeId party, Parcel parcel) {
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

void ExerciseDeployment::Deliver(NodeId node, const Parcel& parcel) {
  transcript_.events[parcel.event].arrivals.push_back(world().now());
  guests().WriteLine(guests().MainCommand(node), parcel.line);
}

void ExerciseDeployment::Instruct(NodeId node, const std::string& members,
                                  int msg_id) {
  const std::string body =
      absl::StrCat("{", members, ",\"msg_id\":", msg_id, "}");
  const EventIndex event = Record(std::string(kOperator), NodeName(node), body);
  programs_[node].unanswered = event;
  Deliver(node, {event, EnvelopeLine(kOperator, WireName(given_, node), body)});
}

void ExerciseDeployment::OnMessageLine(NodeId node, const std::string& line) {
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
std::string ExerciseDeployment::OnInstructed(NodeId node, const Json& reply) {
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
  if (msg_id == 1 &&
      ExerciseOf(given_).workload == maelstrom::Workload::kBroadcast) {
    Instruct(node, TopologyMembers(given_), 2);
    return "";
  }
  for (const Parcel& one : std::exchange(server.held, {})) Deliver(node, one);
  return "";
}

bool ExerciseDeployment::TakeMessage(const guest::OutputLine& line) {
  const NodeId node = line.command.node;
  if (line.is_stderr) return false;
  if (Up(node) && line.command.id == guests().MainCommand(node)) {
    OnMessageLine(node, line.text);
  }
  return true;
}

void ExerciseDeployment::OnLogLine(const guest::OutputLine& line) {
  const NodeId node = line.command.node;
  Record(NodeName(node), "", line.text);
  const std::size_t at = Slice(line.text).find(kStateMarker);
  if (at == Slice::npos || !Up(node)) return;
  NoteState(node, Excerpt(absl::StripAsciiWhitespace(
                      Slice(line.text).substr(at + kStateMarker.size()))));
}

void ExerciseDeployment::OnExit(const guest::CommandExit& exit) {
  const NodeId node = exit.command.node;
  if (!Up(node) || exit.command.id != guests().MainCommand(node)) return;
  Record(NodeName(node), "",
         absl::StrCat("(the program exited with code ", exit.code, ")"));
  GuestDeployment::OnExit(exit);
}

void ExerciseDeployment::Offend(Offence offence) {
  if (!transcript_.offence) transcript_.offence = std::move(offence);
  workload_.StopLoad();
}

// ---- phases

// An event at the deadline moves the clock even if all nodes are idle.
void ExerciseDeployment::Wait(Nanos time, absl::FunctionRef<bool()> done) {
  const Nanos deadline = world().now() + time;
  const EventId alarm = world().Schedule({.at = deadline,
                                          .kind = EventKind::kWorkload,
                                          .fn = [](void*, std::uint64_t) {}});
  loop().RunUntil(deadline, [&] { return Broken() || done(); }, kMillisecond);
  world().Cancel(alarm);
}

void ExerciseDeployment::DemandInit() {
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

absl::Status ExerciseDeployment::Boot() {
  RestartNodes();
  DemandInit();
  return *status();
}

// Repeats the request until it is served. Returns false if it never is.
bool ExerciseDeployment::Serve(const FinalRequest& request) {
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
  testbed().result.liveness.unanswered.push_back(
      {{.request = reads ? Request::kGet : Request::kPut}, kPatience, error});
  return false;
}

// The final requests are left out if a program has exited again: the halt is
// then the cause of all that they could show.
void ExerciseDeployment::ReadEverything() {
  LivenessFacts& facts = testbed().result.liveness;
  if (transcript_.calls.empty()) return;
  facts.final_reads.status = FinalReadFacts::Status::kIncomplete;
  DemandInit();
  Wait(RecoveryOf(ExerciseOf(given_)), [] { return false; });
  const auto up = [this](NodeId node) { return Up(node); };
  if (Broken() || loop().over() || !absl::c_all_of(Replicas(), up)) return;
  for (const auto& request : PlanFinalRequests(given_, workload_.Script())) {
    if (Serve(request)) continue;
    facts.probed = !facts.unanswered.empty();
    return;
  }
  facts.probed = true;
  facts.final_reads.status = FinalReadFacts::Status::kComplete;
}

WorkloadCounts ExerciseDeployment::Counts() const {
  WorkloadCounts counts;
  for (const Call& call : transcript_.calls) {
    ++counts.called;
    ++(call.served                               ? counts.ok
       : call.outcome == reports::Outcome::kFail ? counts.failed
                                                 : counts.unknown);
  }
  return counts;
}

absl::Status ExerciseDeployment::Report() {
  RunResult* const result = &testbed().result;
  transcript_.exited = last_exit().has_value();
  for (Event& event : transcript_.events) {
    event.at -= result->load_began;
    for (Nanos& arrival : event.arrivals) arrival -= result->load_began;
  }
  ExerciseResult& own = guest_result().own.As<ExerciseResult>();
  own.script = workload_.Script();
  own.judgement = JudgeTranscript(ExerciseOf(given_), transcript_,
                                  result->history.faults());
  own.transcript = std::move(transcript_);
  return GuestDeployment::Report();
}

}  // namespace

const ExerciseResult& ExerciseResultOf(const RunResult& result) {
  return result.own.As<GuestRunResult>().own.As<ExerciseResult>();
}

absl::StatusOr<std::unique_ptr<Deployment>> DeployExercise(Testbed* testbed) {
  auto deployment = std::make_unique<ExerciseDeployment>(testbed);
  WR_RETURN_IF_ERROR(deployment->Create());
  return deployment;
}

}  // namespace wringer::sim::maelstrom
