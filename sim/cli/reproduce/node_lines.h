// Prints the state of a node in one line, and of all nodes at a given event.
#ifndef WR_SIM_CLI_REPRODUCE_NODE_LINES_H_
#define WR_SIM_CLI_REPRODUCE_NODE_LINES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/harness/run_observer.h"
#include "sim/scenario/scenario.h"

namespace wringer::cli {

// The replicas, then the members of the config service if it uses Raft.
std::vector<NodeId> NodesOf(const sim::Scenario& scenario);

// The node's name and state, and a line break.
std::string NodeLine(NodeId node, const sim::NodeAccess& nodes);

// Records the state of the nodes after the event with the given number.
class NodesAtEvent final : public sim::RunObserver {
 public:
  NodesAtEvent(std::vector<NodeId> nodes, std::uint64_t event)
      : nodes_(std::move(nodes)), event_(event) {}

  void Attach(const sim::World*, const sim::NodeAccess& access) override {
    access_ = access;
  }
  void AfterEvent(const sim::EventRecord& event) override {
    if (event.number != event_) return;
    for (const NodeId node : nodes_) text_ += NodeLine(node, access_);
  }
  const std::string& text() const { return text_; }

 private:
  const std::vector<NodeId> nodes_;
  const std::uint64_t event_;
  sim::NodeAccess access_;
  std::string text_;
};

}  // namespace wringer::cli

#endif  // WR_SIM_CLI_REPRODUCE_NODE_LINES_H_
