#include "sim/systems/maelstrom/clients.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "reports/exchanges/proof.h"
#include "sim/harness/workloads/store.h"
#include "sim/scenario/names.h"
#include "sim/world/core/node_runtime.h"

namespace wringer::sim::maelstrom {

using reports::Outcome;
using reports::Phase;

WorkloadClients::WorkloadClients(Testbed* testbed, Transport* transport)
    : scenario_(testbed->scenario),
      world_(testbed->world),
      history_(testbed->result.history),
      transport_(*transport),
      generator_(&scenario_, world_.seed()),
      maker_(&scenario_),
      clients_(scenario_.workload.clients + 1) {
  for (std::uint32_t i = 0; i < clients_.size(); ++i) {
    clients_[i].server = i % scenario_.cluster.nodes;
  }
}

void WorkloadClients::StartLoad() { ScheduleNext(); }

// After a script comes an event at the end of the load, so that the clock gets
// there even if all nodes are idle.
void WorkloadClients::ScheduleNext() {
  next_ = generator_.Next();
  const Nanos at = next_ ? next_->at : scenario_.run.length;
  world_.Schedule({.at = world_.scenario_start() + at,
                   .kind = EventKind::kWorkload,
                   .fn =
                       [](void* self, std::uint64_t) {
                         static_cast<WorkloadClients*>(self)->CallNext();
                       },
                   .object = this});
}

void WorkloadClients::CallNext() {
  if (!running()) return;
  ScriptedOp op = *next_;
  ScheduleNext();
  ExpireCalls(world_.scenario_now());
  const std::uint32_t count = scenario_.workload.clients;
  for (std::uint32_t i = 0; i < count; ++i, op.client = op.client % count + 1) {
    const Client& client = clients_[op.client - 1];
    if (client.pending) continue;
    if (world_.node(NodeId(kClientNodeBase + op.client))->paused()) continue;
    const bool of_load = op.at < scenario_.run.length;
    if (of_load) script_.push_back(op);
    return Begin(op, NodeId(client.server + 1),
                 of_load ? Phase::kLoad : Phase::kRecovery);
  }
}

void WorkloadClients::CallFinal(ScriptKind kind, std::uint64_t key,
                                NodeId node) {
  Begin({.id = last_id_ + 1,
         .client = std::uint32_t(clients_.size()),
         .kind = kind,
         .key = key},
        node, Phase::kFinal);
}

// Messages have a total order, so their indexes serve as event numbers.
void WorkloadClients::Begin(const ScriptedOp& op, NodeId node, Phase phase) {
  const Workload workload = ExerciseOf(scenario_).workload;
  const Nanos now = world_.scenario_now();
  Client& client = clients_[op.client - 1];
  std::string body = absl::StrCat("{", maker_.Members(op),
                                  ",\"msg_id\":", ++client.last_msg_id, "}");
  const reports::MessageIndex message =
      transport_.Send(NodeId(kClientNodeBase + op.client), node, body);
  client.op = op;
  client.deadline = now + scenario_.workload.timeout;
  client.pending =
      history_.CallExchange({.op_id = history_.call_count() + 1,
                             .client = op.client,
                             .type = DataTypeOf(workload),
                             .kind = ExchangeKindOf(workload, op.kind),
                             .phase = phase,
                             .node = history_.InternName(NodeName(node)),
                             .request = std::move(body),
                             .request_message = message},
                            {message, now});
  last_id_ = std::max(last_id_, op.id);
  has_more_ = false;
}

bool WorkloadClients::HasCallsInFlight(Nanos since) const {
  return absl::c_any_of(clients_, [&](const Client& client) {
    return client.pending && world_.scenario_now() < client.deadline &&
           history_.exchanges()[*client.pending].call_ns >= since;
  });
}

void WorkloadClients::ExpireCalls(Nanos time) {
  for (Client& client : clients_) {
    if (!client.pending || client.deadline > time) continue;
    history_.CompleteExchange(
        *std::exchange(client.pending, std::nullopt), Outcome::kUnknown,
        {.ns = std::min(client.deadline, world_.scenario_now())});
    FailOver(&client);
  }
}

bool WorkloadClients::AllNodesDid(
    absl::FunctionRef<bool(const reports::Exchange&)> did) const {
  constexpr int kRounds = 3;
  std::set<reports::NameId> seen;
  int rounds = 0;
  for (const reports::Exchange& call : history_.exchanges()) {
    if (call.phase != Phase::kLoad) break;
    if (!did(call)) {
      seen.clear();
      rounds = 0;
      continue;
    }
    seen.insert(call.node);
    if (seen.size() < scenario_.cluster.nodes) continue;
    if (++rounds == kRounds) return true;
    seen.clear();
  }
  return false;
}

bool WorkloadClients::AllNodesServed() const {
  return AllNodesDid([this](const reports::Exchange& call) {
    return reports::WasServed(history_, call);
  });
}

// Without failover, a system whose followers refuse would never look recovered.
// If every node should serve, failover would hide a sick one.
void WorkloadClients::FailOver(Client* client) {
  if (world_.scenario_now() < scenario_.run.length) return;
  if (!fails_over_) fails_over_ = !AllNodesServed();
  if (*fails_over_)
    client->server = (client->server + 1) % scenario_.cluster.nodes;
}

Outcome WorkloadClients::NoteError(const Json& body, reports::Exchange* call) {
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
  return IsDefinite(code) ? Outcome::kFail : Outcome::kUnknown;
}

std::string WorkloadClients::OnResponse(NodeId id,
                                        reports::MessageIndex message,
                                        const Json& body) {
  Client& client = clients_[id.value() - kClientNodeBase - 1];
  const auto answered = IntegerMember(body, "in_reply_to");
  if (!answered || *answered < 1 || *answered > client.last_msg_id) {
    return "\"in_reply_to\" must be the msg_id of a request of this client";
  }
  ExpireCalls(world_.scenario_now());
  if (*answered != client.last_msg_id || !client.pending) return "";
  const std::size_t index = *client.pending;
  reports::Exchange& call = history_.exchange(index);
  const Json request = reports::RequestOf(call);
  std::string problem = reports::ProblemOfResponse(call.type, request, body);
  if (!problem.empty()) return problem;
  client.pending.reset();
  call.response = JsonText(body);
  call.response_message = message;
  const bool failed = TextMember(body, "type") == "error";
  history_.CompleteExchange(
      index, failed ? NoteError(body, &call) : Outcome::kOk,
      {message, history_.message_log().messages[message].ns});
  if (failed) {
    if (!call.ok() && history_.name(call.error) != kConflictError)
      FailOver(&client);
    return "";
  }
  has_more_ = maker_.Learn(client.op, request, body);
  if (client.op.kind != ScriptKind::kGet) {
    transport_.OnWriteAcked(ParseNodeName(history_.name(call.node)));
  }
  return "";
}

}  // namespace wringer::sim::maelstrom
