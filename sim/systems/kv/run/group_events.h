// Forwards each event only to the oracles for which it is relevant.
//
// An event changes only the node on which it runs. So the oracles of a group
// need only the events of the nodes that have a replica of that group. With 100
// groups on 100 nodes, each event goes to three or four groups. Events without
// a node, such as faults, may change any node, so every oracle gets them.
#ifndef WR_SIM_SYSTEMS_KV_RUN_GROUP_EVENTS_H_
#define WR_SIM_SYSTEMS_KV_RUN_GROUP_EVENTS_H_

#include <vector>

#include "absl/container/inlined_vector.h"
#include "engine/base/types.h"
#include "sim/systems/kv/oracle/by_node.h"
#include "sim/world/core/world.h"

namespace wringer::sim {

class GroupEvents final : public WorldObserver {
 public:
  // `observer` gets the events of `nodes` and those without a node. Observers
  // are called in order of addition.
  void Add(const std::vector<NodeId>& nodes, WorldObserver* observer) {
    observers_[kNoNode].push_back(observer);
    for (const NodeId node : nodes) observers_[node].push_back(observer);
  }

  void AfterEvent(const EventRecord& event) override {
    const auto* const observers = observers_.Find(event.node);
    if (observers == nullptr) return;
    for (WorldObserver* observer : *observers) {
      observer->AfterEvent(event);
    }
  }

 private:
  ByNode<absl::InlinedVector<WorldObserver*, 2>> observers_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RUN_GROUP_EVENTS_H_
