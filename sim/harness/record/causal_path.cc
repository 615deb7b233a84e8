#include "sim/harness/record/causal_path.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace wringer::sim {
namespace {

// The message id in a trace detail: "m#812" for "m#812 to n2 97B".
std::string MessageIdOf(Slice detail) {
  return std::string(detail.substr(0, detail.find(' ')));
}

// The sender in a trace detail: "n1" for "m#812 from n1: cut".
std::string SenderOf(Slice detail) {
  const std::vector<std::string> words = absl::StrSplit(detail, ' ');
  for (std::size_t i = 0; i + 1 < words.size(); ++i) {
    if (words[i] != "from") continue;
    std::string name = words[i + 1];
    if (!name.empty() && name.back() == ':') name.pop_back();
    return name;
  }
  return "";
}

}  // namespace

void CausalPath::Add(NodeId node, std::string what, std::string cause) {
  if (steps_.size() >= kMaxSteps) {
    ++omitted_steps_;
    return;
  }
  steps_.push_back({.at = world_->scenario_now(),
                    .node = node,
                    .what = std::move(what),
                    .cause = std::move(cause)});
}

void CausalPath::AddLostMessage(LostLink link, const std::string& message) {
  const auto known = step_by_lost_link_.find(link);
  if (known != step_by_lost_link_.end()) {
    PathStep& step = steps_[known->second];
    ++step.further_losses;
    step.last_loss_at = world_->scenario_now();
    return;
  }
  const auto& [call, from, to, reason] = link;
  const std::size_t place = steps_.size();
  Add(to, absl::StrCat("never receives ", message, " from ", from), reason);
  if (steps_.size() > place) step_by_lost_link_.emplace(std::move(link), place);
}

const PathClientCall* CausalPath::CallBetween(NodeId a, NodeId b) const {
  const Nanos now = world_->scenario_now();
  for (const PathClientCall& call : query_.calls) {
    if (now < call.from || now > call.to) continue;
    const NodeId client(kClientNodeBase + call.client);
    if (a == client || b == client) return &call;
    const bool coordinates = call.node == a || call.node == b;
    if (!query_.has_log && call.node != kNoNode && coordinates &&
        !IsClient(a) && !IsClient(b)) {
      return &call;
    }
  }
  return nullptr;
}

void CausalPath::OnTrace(const TraceLine& line) {
  if (line.component != env::Component::kNetwork) return;
  if (line.event_name == "conn.reset") {
    received_message_id_ =
        absl::StrCat("a connection reset by ", SenderOf(line.detail));
    return;
  }
  const std::string id = MessageIdOf(line.detail);
  if (line.event_name == "msg.send") {
    sent_messages_[id] = {.from = line.node, .sent_at = line.at};
    return;
  }
  const auto it = sent_messages_.find(id);
  const std::string from = SenderOf(line.detail);
  const Message message = it != sent_messages_.end() ? it->second : Message{};
  const std::string when = it != sent_messages_.end()
                               ? absl::StrCat("sent by ", from, " at ",
                                              TimeText(message.sent_at), " s")
                               : absl::StrCat("sent by ", from);
  if (it != sent_messages_.end()) sent_messages_.erase(it);
  if (line.event_name == "msg.recv")
    received_message_id_ = absl::StrCat(when, " (", id, ")");
  const PathClientCall* call = CallBetween(message.from, line.node);
  if (call == nullptr) return;
  if (line.event_name == "msg.recv") {
    Add(line.node, absl::StrCat("receives ", id, " from ", from), when);
  } else if (line.event_name == "msg.lost") {
    // "m#812 from n1: cut"
    const std::size_t colon = line.detail.find(": ");
    const Slice reason =
        colon == Slice::npos ? line.detail : line.detail.substr(colon + 2);
    AddLostMessage({call, from, line.node, std::string(reason)}, id);
  }
}

std::string CausalPath::CauseOf(const EventRecord& event) const {
  switch (event.kind) {
    case EventKind::kDelivery:
      return received_message_id_;
    case EventKind::kDisk:
      return "a disk operation completed";
    case EventKind::kFault:
      return "a fault";
    default:
      return "";
  }
}

}  // namespace wringer::sim
