#include "sim/maelstrom/clients.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/world/core/node_runtime.h"

namespace wringer::sim::maelstrom {

WorkloadClients::WorkloadClients(const Scenario* scenario, World* world,
                                 Transcript* transcript, Send send)
    : scenario_(*scenario),
      world_(*world),
      transcript_(*transcript),
      send_(std::move(send)),
      maker_(scenario),
      plan_(PlanLoad(*scenario, world->seed())),
      clients_(scenario->workload.clients) {
  for (const ScriptedOp& op : plan_) last_id_ = std::max(last_id_, op.id);
}

void WorkloadClients::StartLoad() { ScheduleNext(); }

// The last event is at the end of the load, so that the clock gets there even
// if all nodes are idle.
void WorkloadClients::ScheduleNext() {
  const Nanos end = scenario_.run.length;
  if (next_ < plan_.size() && plan_[next_].at >= end) next_ = plan_.size();
  const Nanos at = next_ < plan_.size() ? plan_[next_].at : end;
  world_.Schedule({.at = world_.scenario_start() + at,
                   .kind = EventKind::kWorkload,
                   .fn =
                       [](void* self, std::uint64_t) {
                         static_cast<WorkloadClients*>(self)->CallNext();
                       },
                   .object = this});
}

void WorkloadClients::CallNext() {
  if (stopped_ || next_ == plan_.size()) return;
  ScriptedOp op = plan_[next_++];
  ScheduleNext();
  const auto count = std::uint32_t(clients_.size());
  for (std::uint32_t i = 0; i < count; ++i, op.client = op.client % count + 1) {
    const Client& client = clients_[op.client - 1];
    if (client.pending && world_.now() < client.deadline) continue;
    if (world_.node(NodeId(kClientNodeBase + op.client))->paused()) continue;
    return Begin(op, NodeId((op.client - 1) % scenario_.cluster.nodes + 1),
                 /*final=*/false);
  }
}

std::vector<ScriptedOp> WorkloadClients::Script() const {
  std::vector<ScriptedOp> script;
  for (const Call& call : transcript_.calls) {
    if (!call.final) script.push_back(call.op);
  }
  return script;
}

void WorkloadClients::CallFinal(const FinalRequest& request, NodeId node) {
  if (transcript_.calls.empty() || !transcript_.calls.back().final) {
    maker_.Rewind();
  }
  Begin({.id = ++last_id_, .kind = request.kind, .key = request.key}, node,
        /*final=*/true);
}

void WorkloadClients::Begin(const ScriptedOp& op, NodeId node, bool final) {
  Client& client = clients_[op.client - 1];
  client.pending = transcript_.calls.size();
  client.deadline = world_.now() + scenario_.workload.timeout;
  has_more_ = false;
  const EventIndex request =
      send_(NodeId(kClientNodeBase + op.client), node,
            absl::StrCat("{", maker_.Members(op),
                         ",\"msg_id\":", ++client.last_msg_id, "}"));
  transcript_.calls.push_back({op, node, final, request});
}

std::string WorkloadClients::OnReply(NodeId id, EventIndex event,
                                     const Json& body) {
  Client& client = clients_[id.value() - kClientNodeBase - 1];
  const auto answered = IntegerMember(body, "in_reply_to");
  if (!answered || *answered < 1 || *answered > client.last_msg_id) {
    return "\"in_reply_to\" must be the msg_id of a request of this client";
  }
  if (*answered != client.last_msg_id || !client.pending ||
      world_.now() >= client.deadline) {
    return "";
  }
  Call& call = transcript_.calls[*std::exchange(client.pending, std::nullopt)];
  const Workload workload = ExerciseOf(scenario_).workload;
  const Json request = JsonOf(transcript_.events[call.request].text);
  std::string problem = ProblemOfReply(workload, request, body);
  if (!problem.empty()) return problem;
  call.reply = event;
  const ScriptKind kind = call.op.kind;
  if (TextMember(body, "type") != "error") {
    call.outcome = reports::Outcome::kOk;
    call.served = true;
    has_more_ = maker_.Learn(call.op, request, body);
    if (kind != ScriptKind::kGet) on_write_acked_(call.node);
    return "";
  }
  const std::int64_t code = *IntegerMember(body, "code");
  if (IsDefinite(code)) call.outcome = reports::Outcome::kFail;
  if (workload != Workload::kLinKv || kind == ScriptKind::kPut) return "";
  call.served = code == kKeyDoesNotExist ||
                (code == kPreconditionFailed && kind == ScriptKind::kCas);
  if (call.served && kind == ScriptKind::kGet) {
    call.outcome = reports::Outcome::kOk;
  }
  return "";
}

}  // namespace wringer::sim::maelstrom
