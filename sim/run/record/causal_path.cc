#include "sim/run/record/causal_path.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/replication/replicator.h"

namespace wringer::sim {
namespace {

// The message id in a trace detail: "m#812" for "m#812 to n2 97B".
std::string MessageOf(Slice detail) {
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

std::string EntryText(std::uint64_t index) {
  return absl::StrCat("entry ", index);
}

}  // namespace

void CausalPath::Attach(const World* world, LookAt look) {
  world_ = world;
  look_ = std::move(look);
}

Oracle* CausalPath::AttachGroup(const FirstGroup& group) {
  for (const NodeId node : group.nodes) first_group_.emplace(node, group.group);
  return group.group == question_.group ? &reports_ : nullptr;
}

void CausalPath::Add(NodeId node, std::string what, std::string cause) {
  if (steps_.size() >= kStepsMost) {
    ++cut_;
    return;
  }
  steps_.push_back({.at = world_->scenario_now(),
                    .node = node,
                    .what = std::move(what),
                    .cause = std::move(cause)});
}

void CausalPath::AddLost(LostLink link, const std::string& message) {
  const auto known = lost_.find(link);
  if (known != lost_.end()) {
    PathStep& step = steps_[known->second];
    ++step.more;
    step.last = world_->scenario_now();
    return;
  }
  const auto& [call, from, to, reason] = link;
  const std::size_t place = steps_.size();
  Add(to, absl::StrCat("never receives ", message, " from ", from), reason);
  if (steps_.size() > place) lost_.emplace(std::move(link), place);
}

const PathCall* CausalPath::CallBetween(NodeId a, NodeId b) const {
  const Nanos now = world_->scenario_now();
  for (const PathCall& call : question_.calls) {
    if (now < call.from || now > call.to) continue;
    const NodeId client(kClientNodeBase + call.client);
    if (a == client || b == client) return &call;
    const bool coordinates = call.node == a || call.node == b;
    if (!question_.has_log && call.node != kNoNode && coordinates &&
        !IsClient(a) && !IsClient(b)) {
      return &call;
    }
  }
  return nullptr;
}

void CausalPath::OnTrace(const TraceLine& line) {
  if (line.component != env::Component::kNetwork) return;
  const std::string id = MessageOf(line.detail);
  if (line.word == "msg.send") {
    sent_[id] = {.from = line.node, .sent = line.at};
    return;
  }
  const auto it = sent_.find(id);
  const std::string from = SenderOf(line.detail);
  const Message message = it != sent_.end() ? it->second : Message{};
  const std::string when =
      it != sent_.end()
          ? absl::StrCat("sent by ", from, " at ", TimeText(message.sent), " s")
          : absl::StrCat("sent by ", from);
  if (it != sent_.end()) sent_.erase(it);
  if (line.word == "msg.recv") received_ = absl::StrCat(when, " (", id, ")");
  const PathCall* call = CallBetween(message.from, line.node);
  if (call == nullptr) return;
  if (line.word == "msg.recv") {
    Add(line.node, absl::StrCat("receives ", id, " from ", from), when);
  } else if (line.word == "msg.lost") {
    // "m#812 from n1: cut"
    const std::size_t colon = line.detail.find(": ");
    const Slice reason =
        colon == Slice::npos ? line.detail : line.detail.substr(colon + 2);
    AddLost({call, from, line.node, std::string(reason)}, id);
  }
}

std::string CausalPath::CauseOf(const EventRecord& event) const {
  switch (event.kind) {
    case EventKind::kDelivery:
      return received_;
    case EventKind::kDisk:
      return "a disk operation completed";
    case EventKind::kFault:
      return "a fault";
    default:
      return "";
  }
}

void CausalPath::AfterEvent(const EventRecord& event) {
  if (event.node == kNoNode) {
    // Events without a node, such as faults, may concern any node.
    for (const auto& [place, copy] : copies_) {
      EventRecord one = event;
      one.node = place.first;
      LookAtNode(one);
    }
  } else if (IsReplica(event.node)) {
    LookAtNode(event);
  }
  received_.clear();
}

void CausalPath::LookAtNode(const EventRecord& event) {
  const auto first = first_group_.find(event.node);
  const GroupId shown =
      first == first_group_.end() ? kFirstDataGroup : first->second;
  if (question_.entries.empty() || shown != question_.group) return;
  const auto view = look_(event.node);
  // A node that is down is inspected again after its restart.
  if (!view || view->state == replica::ReplicaState::kBooting) return;
  for (const std::uint64_t index : question_.entries) {
    Copy& copy = copies_[{event.node, index}];
    const bool held = view->log_last.index.value() >= index;
    const bool durable = view->durable.log.index.value() >= index;
    if (held && copy.first_held < 0) copy.first_held = world_->scenario_now();
    if (held && !copy.held) {
      Add(event.node, absl::StrCat("has ", EntryText(index)), CauseOf(event));
    } else if (!held && copy.held) {
      Add(event.node,
          absl::StrCat("no longer has ", EntryText(index),
                       copy.durable ? ", which was durable"
                                    : ", which was never durable here",
                       copy.promised ? ", although it had promised it" : ""),
          absl::StrCat("its log ends at ", view->log_last.index.value()));
      copy.promised = false;
    }
    if (durable && !copy.durable) {
      // The node only believes that the entry is durable. The disk may have
      // ignored the sync, or may lose the entry later.
      Add(event.node, absl::StrCat("reports ", EntryText(index), " as durable"),
          CauseOf(event));
    }
    copy.held = held;
    copy.durable = durable;
  }
}

std::vector<NodeId> CausalPath::Without(std::uint64_t index, Nanos by) const {
  std::vector<NodeId> nodes;
  for (const auto& [place, copy] : copies_) {
    const bool had = copy.first_held >= 0 && copy.first_held <= by;
    if (place.second == index && !had) nodes.push_back(place.first);
  }
  return nodes;
}

void CausalPath::Reports::OnPromise(
    const replica::PromisingMessageSent& promise) {
  if (promise.promise == nullptr) return;
  for (const std::uint64_t index : path->question_.entries) {
    if (promise.promise->log.index.value() < index) continue;
    Copy& copy = path->copies_[{promise.node, index}];
    if (copy.promised) continue;
    copy.promised = true;
    if (copy.first_held < 0) copy.first_held = path->world_->scenario_now();
    path->Add(promise.node,
              absl::StrCat("promises ", EntryText(index), " to ",
                           NodeName(promise.to)),
              promise.is_reply ? "an answer to a client" : "");
  }
}

void CausalPath::Reports::OnApplied(const replica::EntryApplied& applied) {
  const std::uint64_t index = applied.position.index.value();
  if (!absl::c_linear_search(path->question_.entries, index)) return;
  Copy& copy = path->copies_[{applied.node, index}];
  if (copy.first_held < 0) copy.first_held = path->world_->scenario_now();
  path->Add(applied.node,
            absl::StrCat("executes ", EntryText(index), " (term ",
                         applied.position.term.value(), ")"),
            "");
}

void CausalPath::Reports::OnRole(const replica::RoleChanged& role) {
  if (role.role != replication::Role::kLeader) return;
  path->Add(role.node, absl::StrCat("becomes leader, term ", role.term.value()),
            "");
}

}  // namespace wringer::sim
