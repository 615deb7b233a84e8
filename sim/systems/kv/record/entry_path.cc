#include "sim/systems/kv/record/entry_path.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/replication/replicator.h"

namespace wringer::sim {
namespace {

std::string EntryText(std::uint64_t index) {
  return absl::StrCat("entry ", index);
}

}  // namespace

Oracle* EntryPath::AttachGroup(const InitialGroup& group) {
  for (const NodeId node : group.nodes) first_group_.emplace(node, group.group);
  return group.group == query_.group ? &group_observer_ : nullptr;
}

void EntryPath::AfterEvent(const EventRecord& event) {
  if (event.node == kNoNode) {
    // Events without a node, such as faults, may concern any node.
    for (const auto& [place, copy] : copies_) {
      EventRecord one = event;
      one.node = place.first;
      InspectNode(one);
    }
  } else if (IsReplica(event.node)) {
    InspectNode(event);
  }
  CausalPath::AfterEvent(event);
}

void EntryPath::InspectNode(const EventRecord& event) {
  const auto first = first_group_.find(event.node);
  const GroupId shown =
      first == first_group_.end() ? kFirstDataGroup : first->second;
  if (query_.log_indexes.empty() || shown != query_.group) return;
  const auto view = inspect_(event.node);
  // A node that is down is inspected again after its restart.
  if (!view || view->state == replica::ReplicaState::kBooting) return;
  for (const std::uint64_t index : query_.log_indexes) {
    Copy& copy = copies_[{event.node, index}];
    const bool held = view->log_last.index.value() >= index;
    const bool durable = view->durable.log.index.value() >= index;
    if (held && copy.first_held < 0) copy.first_held = world_->scenario_now();
    if (held && !copy.held) {
      Add(event.node, absl::StrCat("stores ", EntryText(index)),
          CauseOf(event));
    } else if (!held && copy.held) {
      Add(event.node,
          absl::StrCat(
              "no longer has ", EntryText(index),
              copy.durable ? ", which was durable"
                           : ", which was never durable here",
              copy.promised ? ", although it had acknowledged it" : ""),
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

std::vector<NodeId> EntryPath::ReplicasWithoutEntry(std::uint64_t index,
                                                    Nanos by) const {
  std::vector<NodeId> nodes;
  for (const auto& [place, copy] : copies_) {
    const bool had = copy.first_held >= 0 && copy.first_held <= by;
    if (place.second == index && !had) nodes.push_back(place.first);
  }
  return nodes;
}

void EntryPath::GroupObserver::OnPromise(const replica::PromiseSent& promise) {
  if (promise.promise == nullptr) return;
  for (const std::uint64_t index : path->query_.log_indexes) {
    if (promise.promise->log.index.value() < index) continue;
    Copy& copy = path->copies_[{promise.node, index}];
    if (copy.promised) continue;
    copy.promised = true;
    if (copy.first_held < 0) copy.first_held = path->world_->scenario_now();
    path->Add(promise.node,
              absl::StrCat("acknowledges ", EntryText(index), " to ",
                           NodeName(promise.to)),
              promise.is_reply ? "a response to a client" : "");
  }
}

void EntryPath::GroupObserver::OnApplied(const replica::EntryApplied& applied) {
  const std::uint64_t index = applied.position.index.value();
  if (!absl::c_linear_search(path->query_.log_indexes, index)) return;
  Copy& copy = path->copies_[{applied.node, index}];
  if (copy.first_held < 0) copy.first_held = path->world_->scenario_now();
  path->Add(applied.node,
            absl::StrCat("applies ", EntryText(index), " (term ",
                         applied.position.term.value(), ")"),
            "");
}

}  // namespace wringer::sim
