// Forwards each event only to the oracles for which it is relevant.
//
// An event changes only the node on which it runs. So the oracles of a group
// need only the events of the nodes that have a replica of that group. With 100
// groups on 100 nodes, each event goes to three or four groups. Events without
// a node, such as faults, may change any node, so every oracle gets them.
#ifndef WR_SIM_RUN_GROUP_EVENTS_H_
#define WR_SIM_RUN_GROUP_EVENTS_H_

#include <cstddef>
#include <vector>

#include "engine/base/types.h"
#include "sim/core/world.h"

namespace wringer::sim {

class GroupEvents final : public WorldObserver {
 public:
  // `observer` gets the events of `nodes` and those without a node. Observers
  // are called in order of addition.
  void Add(const std::vector<NodeId>& nodes, WorldObserver* observer) {
    AddTo(kNoNode, observer);
    for (const NodeId node : nodes) AddTo(node, observer);
  }

  void AfterEvent(const EventRecord& event) override {
    const std::size_t node = event.node.value();
    if (node >= observers_.size()) return;
    for (WorldObserver* observer : observers_[node]) {
      observer->AfterEvent(event);
    }
  }

 private:
  void AddTo(NodeId node, WorldObserver* observer) {
    if (node.value() >= observers_.size()) observers_.resize(node.value() + 1);
    observers_[node.value()].push_back(observer);
  }

  std::vector<std::vector<WorldObserver*>> observers_;  // by node number
};

}  // namespace wringer::sim

#endif  // WR_SIM_RUN_GROUP_EVENTS_H_
