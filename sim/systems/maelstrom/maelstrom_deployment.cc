#include "sim/systems/maelstrom/maelstrom_deployment.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/base/counted.h"
#include "engine/base/status_macros.h"
#include "reports/exchanges/proof.h"
#include "reports/history/describe.h"
#include "reports/history/utf8.h"
#include "sim/harness/logs/crash_message.h"
#include "sim/harness/workloads/client_workload.h"
#include "sim/linux/deployment/guest_deployment.h"
#include "sim/linux/net/network_stack.h"
#include "sim/scenario/names.h"
#include "sim/systems/maelstrom/clients.h"
#include "sim/systems/maelstrom/protocol/services.h"
#include "sim/systems/maelstrom/protocol/storm.h"

namespace wringer::sim::maelstrom {
namespace {

using reports::Excerpt;
using reports::MessageIndex;

// A log line with these words names the node's state: "wringer-state leader".
constexpr Slice kStateMarker = "wringer-state ";
// The sender of `init` and `topology`. Its messages do not use the network.
constexpr Slice kSetupSender = "c0";
constexpr std::uint16_t kMessagePort = 1;
constexpr Nanos kInitTimeout = 10 * kSecond;

class ExerciseDeployment final : public GuestDeployment, private Transport {
 public:
  explicit ExerciseDeployment(Testbed* testbed);

  absl::Status Create();

 private:
  struct QueuedMessage {
    MessageIndex event = 0;
    std::string line;
  };
  struct Server {
    std::optional<MessageIndex> unserved;  // `init` or `topology`
    // Requests of clients, until it has answered.
    std::vector<QueuedMessage> held;
  };

  // ---- GuestDeployment ----
  sim::Workload& workload() override { return workload_; }
  absl::Status Boot() override;
  void OnLoadBegins() override;
  RecoveryPolicy recovery_policy() const override;
  void AwaitConvergence() override;
  absl::Status Report() override;
  void ShutDown() override;
  void StartServer(Machine* host) override;
  bool ConsumeProtocolLine(const guest::OutputLine& line) override;
  void OnLogLine(const guest::OutputLine& line) override;
  void OnExit(const guest::CommandExit& exit) override;

  // ---- Transport ----
  void PowerOn(NodeId client) override;
  void PowerOff(NodeId client) override;
  MessageIndex Send(NodeId client, NodeId node,
                    const std::string& body) override;
  void OnWriteAcked(NodeId node) override {
    TriggerFaults(FaultEvent::kWriteAcked, node);
  }
  bool HasFailed() const override;

  // ---- messages ----
  void Listen(NodeId party, guest::NetworkStack* stack);
  MessageIndex RecordMessage(std::string from, std::string to,
                             std::string text);
  void NoteArrival(MessageIndex event);
  void TraceMessage(Slice word, const reports::Message& message);
  void Transmit(NodeId from, NodeId to, MessageIndex event, Slice line);
  void Receive(NodeId party, QueuedMessage parcel);
  void CountServiceRequest(NodeId node, const Envelope& request);
  void Deliver(NodeId node, const QueuedMessage& parcel);
  void SendSetupMessage(NodeId node, const std::string& members, int msg_id);
  void OnMessageLine(NodeId node, const std::string& line);
  std::string OnSetupReply(NodeId node, const Json& reply);
  void ReportError(reports::ProtocolError error);

  // True after a protocol error, or once the run has lost its verdict.
  bool HasFatalError() const { return log_.error || storm_ || !status().ok(); }
  // Runs the world until every running node has responded to `init`. One that
  // takes too long causes a protocol error.
  void AwaitInit();
  // The first running node that has not responded to `init` or `topology`.
  const Server* FindUnresponsiveServer() const;
  // The time of the world by which it must.
  Nanos InitDeadline() const;

  const Scenario& given_;
  const NodeId service_host_;
  std::map<std::string, NodeId> parties_;  // by name
  std::map<NodeId, Server> programs_;
  std::map<NodeId, std::unique_ptr<guest::NetworkStack>> stacks_;  // of clients
  reports::MessageLog& log_;
  ExerciseClients callers_;
  ClientWorkload workload_;
  Services services_;
  std::uint64_t service_writes_ = 0;
  std::map<NodeId, CrashMessage> exceptions_;
  std::string first_exception_;  // with its node and time
  StormDetector storm_detector_;
  bool storm_ = false;  // no more messages are delivered
};

// Two more client machines make the final requests and run the services.
ExerciseDeployment::ExerciseDeployment(Testbed* testbed)
    : GuestDeployment(testbed),
      given_(testbed->scenario),
      service_host_(FinalClient(given_).value() + 1),
      log_(testbed->result.history.message_log()),
      callers_(testbed, this),
      workload_(testbed, &calls(), &callers_, PlanOf(given_)),
      services_(world().seed()),
      storm_detector_(given_.cluster.nodes) {
  for (const NodeId node : Replicas()) parties_[NodeName(node)] = node;
  parties_[NodeName(FinalClient(given_))] = FinalClient(given_);
  for (const NodeId client : Clients()) parties_[NodeName(client)] = client;
  for (const Slice name : kServiceNames) {
    parties_[std::string(name)] = service_host_;
  }
}

absl::Status ExerciseDeployment::Create() {
  WR_RETURN_IF_ERROR(CreateMachines(/*extra_clients=*/2));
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
      std::move(nodes), {.host_directories = exercise.folders.value_or(none)}));
  PowerOn(service_host_);
  return absl::OkStatus();
}

void ExerciseDeployment::PowerOn(NodeId client) {
  NodeRuntime& runtime = machine(client).runtime();
  runtime.Boot();
  stacks_[client] = std::make_unique<guest::NetworkStack>(&network(), &runtime);
  Listen(client, stacks_[client].get());
}

void ExerciseDeployment::PowerOff(NodeId client) {
  NodeRuntime& runtime = machine(client).runtime();
  stacks_[client]->PowerOff();
  runtime.Fence();
  runtime.UnwindFibers();
  stacks_.erase(client);
  runtime.CheckNothingLeft();
}

void ExerciseDeployment::StartServer(Machine* host) {
  const NodeId node = host->id();
  GuestDeployment::StartServer(host);
  if (!status()->ok()) return;
  Listen(node, guests().NetworkStackOf(node));
  programs_[node] = {};
  SendSetupMessage(node, InitMembers(given_, node), 1);
}

void ExerciseDeployment::ShutDown() {
  PowerOff(service_host_);
  GuestDeployment::ShutDown();
}

// ---- messages. A datagram has the index of its event, a space, and the line.

void ExerciseDeployment::Listen(NodeId party, guest::NetworkStack* stack) {
  stack->StartReceiving(
      {guest::kAnyAddress, kMessagePort},
      [this, party](guest::Endpoint, Slice data) {
        const std::pair<Slice, Slice> parts =
            absl::StrSplit(data, absl::MaxSplits(' ', 1));
        QueuedMessage parcel{.line = std::string(parts.second)};
        // A program could send datagrams of its own to this port.
        if (!absl::SimpleAtoi(parts.first, &parcel.event) ||
            parcel.event >= log_.messages.size()) {
          return;
        }
        Receive(party, std::move(parcel));
      });
}

// The network's own trace shows only the sizes of datagrams.
void ExerciseDeployment::TraceMessage(Slice word,
                                      const reports::Message& message) {
  const NodeId party =
      ParseNodeName(word == "send" ? message.from : message.to);
  if (message.to.empty() || !parties_.contains(NodeName(party))) return;
  env::Trace* const trace = testbed().trace.ForNode(party);
  if (!trace->enabled(env::Component::kClient)) return;
  trace->Log(env::Component::kClient, word,
             absl::StrCat(message.from, " -> ", message.to, " ", message.text));
}

void ExerciseDeployment::NoteArrival(MessageIndex event) {
  log_.messages[event].arrivals_ns.push_back(world().scenario_now());
  TraceMessage("recv", log_.messages[event]);
}

MessageIndex ExerciseDeployment::RecordMessage(std::string from, std::string to,
                                               std::string text) {
  log_.messages.push_back({world().scenario_now(), std::move(from),
                           std::move(to), std::move(text)});
  TraceMessage("send", log_.messages.back());
  return log_.messages.size() - 1;
}

MessageIndex ExerciseDeployment::Send(NodeId client, NodeId node,
                                      const std::string& body) {
  const std::string name = NodeName(client);
  const MessageIndex event = RecordMessage(name, NodeName(node), body);
  Transmit(client, node, event,
           EnvelopeLine(event, name, NodeName(node), body));
  return event;
}

void ExerciseDeployment::Transmit(NodeId from, NodeId to, MessageIndex event,
                                  Slice line) {
  const auto is_caller = [this](NodeId party) {
    return IsClient(party) && party != service_host_;
  };
  if (storm_) return;
  if (is_caller(from)) {
    storm_detector_.NoteRequest(world().now());
  } else if (!is_caller(to)) {
    ++log_.between_servers;
    storm_ = storm_detector_.NoteMessage(world().now());
  }
  if (storm_) {
    Assert({Rule::kAlways, false, "the nodes do not flood each other",
            DescribeStorm(log_.messages, storm_detector_.messages()),
            "message storm"},
           IsClient(from) ? to : from);
    return workload_.Stop();
  }
  guest::NetworkStack* const stack =
      IsClient(from) ? stacks_[from].get() : guests().NetworkStackOf(from);
  stack->SendDatagram({guest::kAnyAddress, kMessagePort},
                      {guest::AddressOf(to), kMessagePort},
                      absl::StrCat(event, " ", line));
}

void ExerciseDeployment::Receive(NodeId party, QueuedMessage parcel) {
  if (!IsClient(party)) {
    if (!Up(party)) return;
    Server& server = programs_[party];
    const bool of_client = log_.messages[parcel.event].from[0] == 'c';
    if (!server.unserved || !of_client) return Deliver(party, parcel);
    return server.held.push_back(std::move(parcel));
  }
  const absl::StatusOr<Envelope> message = ParseEnvelope(parcel.line);
  if (!message.ok()) return;
  NoteArrival(parcel.event);
  if (party != service_host_) {
    std::string problem =
        callers_.OnResponse(party, parcel.event, message->body);
    if (problem.empty()) return;
    return ReportError({parcel.event, false, parcel.line, std::move(problem)});
  }
  const auto asker = parties_.find(message->src);
  if (asker == parties_.end() || IsClient(asker->second)) {
    return ReportError(
        {parcel.event, false, parcel.line,
         "the \"src\" of a request to a service must be a node"});
  }
  CountServiceRequest(asker->second, *message);
  const std::string body = services_.HandleRequest(*message);
  const MessageIndex event =
      RecordMessage(message->dest, NodeName(asker->second), body);
  Transmit(party, asker->second, event,
           EnvelopeLine(event, message->dest, message->src, body));
}

void ExerciseDeployment::CountServiceRequest(NodeId node,
                                             const Envelope& request) {
  const std::optional<std::uint32_t> limit = ExerciseOf(given_).service_writes;
  const Slice type = TextMember(request.body, "type");
  if (!limit || type == "read" || service_writes_++ != *limit) return;
  Assert({Rule::kAlways, false, "the nodes keep the data themselves",
          absl::StrCat("it sent `", Excerpt(type), "` to ", request.dest,
                       ", but this exercise allows ",
                       Pluralize(*limit, "write"), " to services"),
          "too many writes to services"},
         node);
}

void ExerciseDeployment::Deliver(NodeId node, const QueuedMessage& parcel) {
  NoteArrival(parcel.event);
  guests().WriteLine(guests().MainCommand(node), parcel.line);
}

void ExerciseDeployment::SendSetupMessage(NodeId node,
                                          const std::string& members,
                                          int msg_id) {
  const std::string body =
      absl::StrCat("{", members, ",\"msg_id\":", msg_id, "}");
  const MessageIndex event =
      RecordMessage(std::string(kSetupSender), NodeName(node), body);
  programs_[node].unserved = event;
  Deliver(node,
          {event, EnvelopeLine(event, kSetupSender, NodeName(node), body)});
}

void ExerciseDeployment::OnMessageLine(NodeId node, const std::string& line) {
  const auto refuse = [&](std::string problem) {
    ReportError({RecordMessage(NodeName(node), "", "(stdout) " + line), false,
                 line, std::move(problem)});
  };
  const absl::StatusOr<Envelope> message = ParseEnvelope(line);
  if (!message.ok()) return refuse(std::string(message.status().message()));
  // A node may pass a message on, with the `src` that it had.
  for (const std::string* name : {&message->src, &message->dest}) {
    if (parties_.contains(*name) || *name == kSetupSender) continue;
    return refuse(
        absl::StrCat("unknown destination \"", Excerpt(*name),
                     "\"; `init` names the nodes, and "
                     "the services are lin-kv, seq-kv, lww-kv and lin-tso"));
  }
  const auto to = parties_.find(message->dest);
  const MessageIndex event =
      RecordMessage(NodeName(node), message->dest, JsonText(message->body));
  if (to != parties_.end()) {
    if (!IsClient(to->second)) {
      storm_detector_.NoteBody(world().now(), node, to->second, message->body);
    }
    const bool needs_id = !IsClient(to->second) && !message->has_id;
    return Transmit(node, to->second, event,
                    needs_id ? WithId(event, line) : line);
  }
  NoteArrival(event);
  std::string problem = OnSetupReply(node, message->body);
  if (!problem.empty()) ReportError({event, false, line, std::move(problem)});
}

// Takes the reply to `init` or `topology`. Returns what is wrong with it, or
// "".
std::string ExerciseDeployment::OnSetupReply(NodeId node, const Json& reply) {
  Server& server = programs_[node];
  if (!server.unserved) return "";
  const Json request = JsonOf(log_.messages[*server.unserved].text);
  const std::string wanted = absl::StrCat(TextMember(request, "type"), "_ok");
  const std::int64_t msg_id = *IntegerMember(request, "msg_id");
  server.unserved.reset();
  if (TextMember(reply, "type") != wanted ||
      IntegerMember(reply, "in_reply_to") != msg_id) {
    return absl::StrCat("the reply must have \"type\": \"", wanted,
                        "\" and \"in_reply_to\": ", msg_id);
  }
  if (msg_id == 1 &&
      ExerciseOf(given_).workload == maelstrom::Workload::kBroadcast) {
    SendSetupMessage(node, TopologyMembers(given_), 2);
    return "";
  }
  for (const QueuedMessage& one : std::exchange(server.held, {}))
    Deliver(node, one);
  return "";
}

bool ExerciseDeployment::ConsumeProtocolLine(const guest::OutputLine& line) {
  const NodeId node = line.command.node;
  if (line.is_stderr) return false;
  if (Up(node) && line.command.id == guests().MainCommand(node)) {
    OnMessageLine(node, line.text);
  }
  return true;
}

void ExerciseDeployment::OnLogLine(const guest::OutputLine& line) {
  const NodeId node = line.command.node;
  RecordMessage(NodeName(node), "", line.text);
  // An exception may end only the thread of one handler.
  exceptions_[node].Add(line.at, line.text);
  if (const std::string text = exceptions_[node].Text(line.at);
      !text.empty() && first_exception_.empty()) {
    first_exception_ =
        absl::StrCat(NodeName(node), " logged at ",
                     reports::TimestampText(world().scenario_now()), ": ",
                     reports::PrintableText(text));
  }
  const std::size_t at = Slice(line.text).find(kStateMarker);
  if (at == Slice::npos || !Up(node)) return;
  NoteState(node, Excerpt(absl::StripAsciiWhitespace(
                      Slice(line.text).substr(at + kStateMarker.size()))));
}

void ExerciseDeployment::OnExit(const guest::CommandExit& exit) {
  const NodeId node = exit.command.node;
  if (!Up(node) || exit.command.id != guests().MainCommand(node)) return;
  RecordMessage(NodeName(node), "",
                absl::StrCat(reports::kExitLinePrefix, exit.code, ")"));
  GuestDeployment::OnExit(exit);
}

void ExerciseDeployment::ReportError(reports::ProtocolError error) {
  if (!log_.error) log_.error = std::move(error);
  workload_.Stop();
}

// ---- phases

auto ExerciseDeployment::FindUnresponsiveServer() const -> const Server* {
  for (const auto& [node, server] : programs_) {
    if (Up(node) && server.unserved) return &server;
  }
  return nullptr;
}

// Before the load, both times are 0.
Nanos ExerciseDeployment::InitDeadline() const {
  const RunResult& result = testbed().result;
  return result.load_began + result.liveness.healed_at + kInitTimeout;
}

// A program that has exited again is the cause of all that could still fail.
bool ExerciseDeployment::HasFailed() const {
  return HasFatalError() ||
         !absl::c_all_of(Replicas(), [this](NodeId id) { return Up(id); }) ||
         (FindUnresponsiveServer() != nullptr &&
          testbed().world.now() >= InitDeadline());
}

// An event at the deadline moves the clock even if all nodes are idle.
void ExerciseDeployment::AwaitInit() {
  const Nanos deadline = std::max(world().now(), InitDeadline());
  const EventId alarm = world().Schedule({.at = deadline,
                                          .kind = EventKind::kWorkload,
                                          .fn = [](void*, std::uint64_t) {}});
  loop().RunUntil(
      deadline,
      [this] { return HasFatalError() || FindUnresponsiveServer() == nullptr; },
      kMillisecond);
  world().Cancel(alarm);
  if (FindUnresponsiveServer() == nullptr || loop().has_ended_early()) return;
  ReportError({*FindUnresponsiveServer()->unserved, /*silent=*/true, "",
               "did not respond within 10 s"});
}

absl::Status ExerciseDeployment::Boot() {
  RestartNodes();
  AwaitInit();
  return *status();
}

// A program that exits at its first start gets no load.
void ExerciseDeployment::OnLoadBegins() {
  GuestDeployment::OnLoadBegins();
  if (HasFatalError() || !testbed().result.halts.empty()) workload_.Stop();
}

void ExerciseDeployment::AwaitConvergence() {
  GuestDeployment::AwaitConvergence();
  if (calls().history().call_count() > 0) AwaitInit();
}

// Students wait for these runs, and run.settle is long. So the clients stop as
// soon as the service is back, unless a whole recovery time costs little more.
// They call at a fixed rate, so their throughput shows nothing new.
RecoveryPolicy ExerciseDeployment::recovery_policy() const {
  RecoveryPolicy policy = GuestDeployment::recovery_policy();
  policy.max_observation_time = 5 * kSecond;
  policy.max_grace = policy.grace;
  policy.compares_throughput = false;
  return policy;
}

absl::Status ExerciseDeployment::Report() {
  workload_.ShutDown();
  guest_result().subclass_results.As<ExerciseResult>() = {
      callers_.script(), last_exit().has_value()};
  const Exercise& exercise = ExerciseOf(given_);
  reports::Requirements& required = testbed().result.history.requirements();
  required.isolation = exercise.consistency.value_or("");
  // A program that has exited says more than the limits that it then misses.
  if (!last_exit()) {
    if (!first_exception_.empty()) {
      guest_result().remarks.emplace_back("exception", first_exception_);
    }
    required.min_availability_ppm = exercise.availability;
    required.max_messages_per_op = exercise.messages_per_op;
    required.max_median_latency_ns = exercise.median_latency;
    required.max_latency_ns = exercise.max_latency;
  }
  return GuestDeployment::Report();
}

}  // namespace

const ExerciseResult& ExerciseResultOf(const RunResult& result) {
  return result.system_results.As<GuestRunResult>()
      .subclass_results.As<ExerciseResult>();
}

absl::StatusOr<std::unique_ptr<Deployment>> DeployExercise(Testbed* testbed) {
  auto deployment = std::make_unique<ExerciseDeployment>(testbed);
  WR_RETURN_IF_ERROR(deployment->Create());
  return deployment;
}

}  // namespace wringer::sim::maelstrom
