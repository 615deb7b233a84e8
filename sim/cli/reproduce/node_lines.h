// Prints the state of a node in one line, and of all nodes at a given event.
#ifndef WR_SIM_CLI_REPRODUCE_NODE_LINES_H_
#define WR_SIM_CLI_REPRODUCE_NODE_LINES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/kv/oracle/cluster_observer.h"
#include "sim/scenario/scenario.h"

namespace wringer::cli {

// The replicas, then the members of the config service if it uses Raft.
std::vector<NodeId> NodesOf(const sim::Scenario& scenario);

// Returns the node's name, role and term, and how far its log is written,
// durable and applied. The text ends in a line break. An empty `view` means
// that the node is down.
std::string NodeLine(NodeId node,
                     const std::optional<replica::ReplicaView>& view);

// Records the state of the nodes after the event with the given number.
class NodesAtEvent final : public sim::RunObserver {
 public:
  NodesAtEvent(std::vector<NodeId> nodes, std::uint64_t event)
      : nodes_(std::move(nodes)), event_(event) {}

  void Attach(const sim::World*, LookAt look) override {
    look_ = std::move(look);
  }
  void AfterEvent(const sim::EventRecord& event) override {
    if (event.number != event_) return;
    for (const NodeId node : nodes_) text_ += NodeLine(node, look_(node));
  }
  const std::string& text() const { return text_; }

 private:
  const std::vector<NodeId> nodes_;
  const std::uint64_t event_;
  LookAt look_;
  std::string text_;
};

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_REPRODUCE_NODE_LINES_H_
