#include "sim/systems/maelstrom/clients.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "reports/exchanges/proof.h"
#include "sim/harness/workloads/store.h"
#include "sim/scenario/names.h"
#include "sim/world/core/node_runtime.h"

namespace wringer::sim::maelstrom {
namespace {

using reports::Exchange;
using reports::Outcome;
using reports::Phase;
using enum ScriptKind;

// Seconds, for all logs and nodes together.
constexpr int kMaxWaitsForLogs = 10;

// The keys that the requests in `history` have named.
std::set<std::uint64_t> KeysUsed(const reports::History& history) {
  std::set<std::uint64_t> keys;
  const auto add = [&keys](const Json& key) {  // a number, or one as a string
    std::uint64_t number = 0;
    if (key.GetUint(&number) || absl::SimpleAtoi(key.text, &number))
      keys.insert(number);
  };
  for (const Exchange& call : history.exchanges()) {
    const Json request = reports::RequestOf(call);
    add(Member(request, "key"));
    for (const Json& step : Member(request, "txn").items) add(step.items[1]);
  }
  if (keys.empty()) keys.insert(0);
  return keys;
}

}  // namespace

// Nodes may need seconds for an election, and a script does not wait for one.
WorkloadPlan PlanOf(const Scenario& scenario) {
  const Exercise& exercise = ExerciseOf(scenario);
  std::vector<RequestKind> pings = {RequestKind::kPut};
  if (absl::c_linear_search(KindsOf(exercise.workload), kCas))
    pings.push_back(RequestKind::kCas);
  if (HasReads(exercise.workload))
    pings.insert(pings.begin(), RequestKind::kGet);
  return {.mix = {MixOf(exercise.workload)},
          .pings = std::move(pings),
          .open_loop_interval = exercise.gap,
          .idle_time = RecoveryTimeOf(exercise),
          .retry_time = scenario.run.settle};
}

// Maelstrom's checkers need every request, so even pings are recorded.
class ExerciseClients::Process final : public Client {
 public:
  Process(ExerciseClients* all, const Context& context)
      : all_(*all), context_(context) {}

  void Execute(const Operation& next) override {
    const Nanos now = all_.world_.scenario_now();
    const bool after_load = now >= all_.scenario_.run.length;
    ScriptedOp op =
        next.scripted != nullptr
            ? *next.scripted
            : all_.builder_.DrawOperation(next.kind, after_load,
                                          context_.generator, context_.random);
    if (next.scripted == nullptr) op.id = all_.last_id_ + 1;
    op.client = number();
    op.at = now;
    if (!after_load) all_.script_.push_back(op);
    const Exchange& call =
        all_.Call(op, server(), after_load ? Phase::kRecovery : Phase::kLoad);
    if (!reports::WasServed(all_.history_, call) && FailsOver()) ++turn_;
  }

  absl::Status Ping(RequestKind request) override {
    const ScriptKind kind = request == RequestKind::kGet   ? kGet
                            : request == RequestKind::kCas ? kCas
                                                           : kPut;
    return Send(kind, kPingKey, Phase::kRecovery);
  }

  absl::Status RepeatRequest(RequestKind, const std::string& key) override {
    std::uint64_t number = 0;
    if (!absl::SimpleAtoi(key, &number)) number = 0;
    return Send(kGet, number, Phase::kRecovery);
  }

  std::vector<FinalRequest> FinalReads(StringMap<std::string>*) override {
    if (!HasReads(all_.workload_)) return {Final(kPut, 0)};
    all_.builder_.RewindConsumers();
    std::vector<FinalRequest> reads;
    const std::set<std::uint64_t> keys = KeysUsed(all_.history_);
    for (const std::uint64_t key : keys) {
      reads.push_back({RequestKind::kGet, NameOf(key),
                       [=, this] { return ReadToEnd(key); }});
    }
    if (all_.workload_ != maelstrom::Workload::kKafka) return reads;
    // These come last, because they move the client's position in the log.
    for (const std::uint64_t key : keys) reads.push_back(Final(kScan, key));
    return reads;
  }

  std::vector<FinalRequest> FinalWrites() override {
    std::vector<FinalRequest> requests;
    if (all_.workload_ == maelstrom::Workload::kLinKv) {
      for (const std::uint64_t key : KeysUsed(all_.history_)) {
        if (key >= all_.scenario_.workload.keys.count) break;
        // The read lets the checker see whether the write took effect.
        requests.push_back(Final(kPut, key));
        requests.push_back(Final(kGet, key));
      }
    }
    for (const ScriptKind kind : KindsOf(all_.workload_)) {
      if (kind != kGet) requests.push_back(Final(kind, 0));
    }
    return requests;
  }

 private:
  std::uint32_t number() const {
    return context_.machine.value() - kClientNodeBase;
  }
  NodeId server() const {
    return context_.servers[turn_ % context_.servers.size()];
  }
  std::string NameOf(std::uint64_t key) const {
    return HasKeys(all_.workload_) ? absl::StrCat(key) : "";
  }

  // Without failover, a system whose followers refuse would never look
  // recovered. If every node should serve, failover would hide a sick one.
  bool FailsOver() {
    if (all_.world_.scenario_now() < all_.scenario_.run.length) return false;
    if (!all_.fails_over_)
      all_.fails_over_ =
          !all_.NodesServedConcurrently(all_.scenario_.cluster.nodes);
    return *all_.fails_over_;
  }

  FinalRequest Final(ScriptKind kind, std::uint64_t key) {
    const RequestKind request = kind == kGet     ? RequestKind::kGet
                                : kind == kMulti ? RequestKind::kTransaction
                                                 : RequestKind::kPut;
    return {request, NameOf(key),
            [=, this] { return Send(kind, key, Phase::kFinal); }};
  }

  absl::Status Send(ScriptKind kind, std::uint64_t key, Phase phase) {
    const NodeId node = server();
    const Exchange& call = all_.Call(
        {.id = all_.last_id_ + 1, .client = number(), .kind = kind, .key = key},
        node, phase);
    if (reports::WasServed(all_.history_, call)) return absl::OkStatus();
    ++turn_;
    const bool responded = !call.response.empty();
    const std::string error = absl::StrCat(
        NodeName(node), responded ? " responded to `" : " did not respond to `",
        TextMember(reports::RequestOf(call), "type"),
        responded ? "` with " : "`",
        responded ? reports::Excerpt(call.response) : "");
    // The history has the exact outcome. Here, any error is a refusal.
    return responded ? NoEffect(error) : UnknownEffect(error);
  }

  // A poll may return a part of a log, and a log may be replicated in the
  // background.
  absl::Status ReadToEnd(std::uint64_t key) {
    const Nanos deadline = all_.world_.now() + all_.scenario_.run.settle;
    while (true) {
      WR_RETURN_IF_ERROR(Send(kGet, key, Phase::kFinal));
      if (all_.sessions_[context_.machine].has_more &&
          all_.world_.now() < deadline) {
        continue;
      }
      if (!all_.builder_.LagsBehind(number(), key) ||
          all_.log_wait_count_++ >= kMaxWaitsForLogs) {
        return absl::OkStatus();
      }
      all_.world_.node(context_.machine)->Sleep(kSecond);
    }
  }

  ExerciseClients& all_;
  const Context context_;
  std::size_t turn_ = 0;  // selects the server
};

ExerciseClients::ExerciseClients(Testbed* testbed, Transport* transport)
    : testbed_(*testbed),
      scenario_(testbed->scenario),
      workload_(ExerciseOf(scenario_).workload),
      world_(testbed->world),
      history_(testbed->result.history),
      transport_(*transport),
      builder_(&scenario_) {}

std::vector<NodeId> ExerciseClients::ServersOf(NodeId client) const {
  const std::uint32_t nodes = scenario_.cluster.nodes;
  const std::uint32_t first = client == FinalClientMachine()
                                  ? last_server_.value() - 1
                                  : client.value() - kClientNodeBase - 1;
  std::vector<NodeId> servers;
  for (std::uint32_t i = 0; i < nodes; ++i) {
    servers.push_back(NodeId((first + i) % nodes + 1));
  }
  return servers;
}

// Maelstrom lets followers ignore clients. So for workloads that may need a
// leader, the nodes must only do what they do without faults. The load usually
// shows what that is, which saves a control run.
NodeRequirement ExerciseClients::RequirementOfEachNode() const {
  if (!HasKeys(workload_)) return NodeRequirement::kServe;
  if (!scenario_.expect.nodes_recover) return NodeRequirement::kNothing;
  const std::uint32_t nodes = scenario_.cluster.nodes;
  if (NodesServedConcurrently(nodes)) return NodeRequirement::kServe;
  const bool leader_only =
      OnlyOneServedWithoutFaults() && !NodesServedConcurrently(2);
  if (testbed_.driver->change_count() > 0 && !leader_only)
    return NodeRequirement::kServeAsInControlRun;
  const auto responded = [](const Exchange& call) {
    return !call.response.empty();
  };
  return NodesServedInRotation(nodes, responded) ? NodeRequirement::kRespond
                                                 : NodeRequirement::kNothing;
}

void ExerciseClients::Launch(const Context& context,
                             std::function<void(Client*)> body) {
  transport_.PowerOn(context.machine);
  sessions_[context.machine].running = true;
  world_.node(context.machine)->Spawn("client", [=, this] {
    Process process(this, context);
    body(&process);
  });
}

void ExerciseClients::StopClient(NodeId machine) {
  Session& session = sessions_[machine];
  if (!std::exchange(session.running, false)) return;
  Abandon(&session);
  transport_.PowerOff(machine);
}

// Messages have a total order, so their indexes serve as event numbers.
const Exchange& ExerciseClients::Call(const ScriptedOp& op, NodeId node,
                                      Phase phase) {
  const NodeId client(kClientNodeBase + op.client);
  NodeRuntime& runtime = *world_.node(client);
  Session& session = sessions_[client];
  std::string body = absl::StrCat("{", builder_.BodyMembers(op),
                                  ",\"msg_id\":", ++session.last_msg_id, "}");
  const reports::MessageIndex message = transport_.Send(client, node, body);
  const std::size_t index =
      history_.CallExchange({.op_id = history_.call_count() + 1,
                             .client = op.client,
                             .type = DataTypeOf(workload_),
                             .kind = ExchangeKindOf(workload_, op.kind),
                             .phase = phase,
                             .node = history_.InternName(NodeName(node)),
                             .request = std::move(body),
                             .request_message = message},
                            {message, world_.scenario_now()});
  last_id_ = std::max(last_id_, op.id);
  session.op = op;
  session.pending_exchange = index;
  session.caller = runtime.self();
  session.has_more = false;
  const env::TimerId timer =
      runtime.ArmTimer(scenario_.workload.timeout, this, client.value());
  while (session.pending_exchange) runtime.Park();
  runtime.CancelTimer(timer);
  return history_.exchanges()[index];
}

void ExerciseClients::OnTimer(std::uint64_t client) {
  const NodeId id{std::uint32_t(client)};
  Abandon(&sessions_[id]);
  world_.node(id)->Unpark(sessions_[id].caller);
}

void ExerciseClients::Abandon(Session* session) {
  if (!session->pending_exchange) return;
  history_.CompleteExchange(
      *std::exchange(session->pending_exchange, std::nullopt),
      Outcome::kUnknown, {.ns = world_.scenario_now()});
}

bool ExerciseClients::NodesServedInRotation(
    std::uint32_t nodes, absl::FunctionRef<bool(const Exchange&)> did) const {
  constexpr int kRounds = 3;
  std::set<reports::NameId> seen;
  int rounds = 0;
  for (const Exchange& call : history_.exchanges()) {
    if (call.phase != Phase::kLoad) break;
    if (!did(call)) {
      seen.clear();
      rounds = 0;
      continue;
    }
    seen.insert(call.node);
    if (seen.size() < nodes) continue;
    if (++rounds == kRounds) return true;
    seen.clear();
  }
  return false;
}

bool ExerciseClients::NodesServedConcurrently(std::uint32_t nodes) const {
  return NodesServedInRotation(nodes, [this](const Exchange& call) {
    return reports::WasServed(history_, call);
  });
}

bool ExerciseClients::OnlyOneServedWithoutFaults() const {
  const Nanos until = testbed_.FirstFaultTime();
  Nanos first_served = kNever;
  std::set<reports::NameId> serving;
  bool refused = false;
  for (const Exchange& call : history_.exchanges()) {
    if (call.return_ns > until) continue;
    if (reports::WasServed(history_, call)) {
      first_served = std::min(first_served, call.return_ns);
      serving.insert(call.node);
    } else {
      refused |= call.call_ns > first_served;
    }
  }
  return refused && serving.size() == 1;
}

Outcome ExerciseClients::NoteError(const Json& body, Exchange* call) {
  using Kind = reports::ExchangeKind;
  const std::int64_t code = *IntegerMember(body, "code");
  const bool missing =
      code == kKeyDoesNotExist && call->type == reports::DataType::kRegister;
  if (missing && call->kind == Kind::kRead) return Outcome::kOk;
  const bool conflict =
      (call->kind == Kind::kCas && (missing || code == kPreconditionFailed)) ||
      (call->kind == Kind::kTxn && code == kTxnConflict);
  const Slice text = TextMember(body, "text");
  call->error = history_.InternName(
      conflict ? kConflictError
               : absl::StrCat("error ", code, text.empty() ? "" : ": ",
                              reports::Excerpt(text)));
  return IsDefiniteError(code) ? Outcome::kFail : Outcome::kUnknown;
}

std::string ExerciseClients::OnResponse(NodeId id,
                                        reports::MessageIndex message,
                                        const Json& body) {
  Session& client = sessions_[id];
  const auto answered = IntegerMember(body, "in_reply_to");
  if (!answered || *answered < 1 || *answered > client.last_msg_id) {
    return "\"in_reply_to\" must be the msg_id of a request from this client";
  }
  if (*answered != client.last_msg_id || !client.pending_exchange) return "";
  const std::size_t index = *client.pending_exchange;
  Exchange& call = history_.exchange(index);
  const Json request = reports::RequestOf(call);
  std::string problem = reports::ResponseFormatError(call.type, request, body);
  if (!problem.empty()) return problem;
  client.pending_exchange.reset();
  world_.node(id)->Unpark(client.caller);
  call.response = JsonText(body);
  call.response_message = message;
  const bool failed = TextMember(body, "type") == "error";
  history_.CompleteExchange(
      index, failed ? NoteError(body, &call) : Outcome::kOk,
      {message, history_.message_log().messages[message].ns});
  if (reports::WasServed(history_, call))
    last_server_ = ParseNodeName(history_.name(call.node));
  if (failed) return "";
  client.has_more = builder_.OnReply(client.op, request, body);
  if (client.op.kind != kGet) transport_.OnWriteAcked(last_server_);
  return "";
}

}  // namespace wringer::sim::maelstrom
