// Explains the result of an operation by the messages and disk operations that
// led to it. They are recorded while the run is repeated.
//
// For every call in the CausalPathQuery, CausalPath records the messages
// between the client and the nodes. In a system without a log, it also records
// the messages of the node that executed the call. If one link loses several
// messages of a call for the same reason, they form one step. At most
// kMaxSteps steps are kept; further steps are only counted.
#ifndef WR_SIM_HARNESS_RECORD_CAUSAL_PATH_H_
#define WR_SIM_HARNESS_RECORD_CAUSAL_PATH_H_

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "engine/base/group.h"
#include "engine/base/types.h"
#include "sim/harness/run_observer.h"
#include "sim/world/core/trace.h"

namespace wringer::sim {

struct PathClientCall {
  std::uint32_t client = 0;
  NodeId node;  // the node that answered; kNoNode if unknown
  Nanos from = 0;
  Nanos to = 0;
};

struct CausalPathQuery {
  GroupId group = kFirstDataGroup;
  std::vector<std::uint64_t> log_indexes;  // indexes in its log, ascending
  std::vector<PathClientCall> calls;
  bool has_log = true;
  // The logs are compared at this time, or after this event if it is earlier.
  Nanos compare_logs_at = 0;
  std::uint64_t last_event = 0;
};

struct PathStep {
  Nanos at = 0;
  NodeId node;
  std::string what;   // "has entry 17"
  std::string cause;  // "from n2, sent at 7.108500000 s (m#812)"
  // For a lost message: how many more the link lost, and when it lost the last.
  std::uint64_t further_losses = 0;
  Nanos last_loss_at = 0;
};

class CausalPath : public RunObserver {
 public:
  static constexpr std::size_t kMaxSteps = 200;

  explicit CausalPath(CausalPathQuery question) : query_(std::move(question)) {}

  // Call it for every network line of the trace, through
  // RunOptions::trace_sink.
  void OnTrace(const TraceLine& line);
  const std::vector<PathStep>& steps() const { return steps_; }
  std::size_t omitted_steps() const { return omitted_steps_; }
  // Replicas that had not received the entry at time `by`, ascending.
  virtual std::vector<NodeId> ReplicasWithoutEntry(std::uint64_t /*index*/,
                                                   Nanos /*by*/) const {
    return {};
  }
  // A sentence for each replica whose log differs from the others.
  virtual std::vector<std::string> DescribeLogDifferences() const { return {}; }
  // Add these to RunOptions::run_observers.
  virtual std::vector<RunObserver*> observers() { return {this}; }

  void Attach(const World* world, const NodeAccess&) override {
    world_ = world;
  }
  void AfterEvent(const EventRecord&) override { received_message_id_.clear(); }

 protected:
  void Add(NodeId node, std::string what, std::string cause);
  // The cause of the current event, as text.
  std::string CauseOf(const EventRecord& event) const;

  const CausalPathQuery query_;
  const World* world_ = nullptr;

 private:
  struct Message {
    NodeId from;
    Nanos sent_at = 0;
  };

  // Identifies a link that lost messages: call, sender, receiver and reason.
  using LostLink =
      std::tuple<const PathClientCall*, std::string, NodeId, std::string>;

  void AddLostMessage(LostLink link, const std::string& message);
  const PathClientCall* CallBetween(NodeId client, NodeId node) const;

  std::map<std::string, Message> sent_messages_;  // by "m#812"
  // The message received in the current event.
  std::string received_message_id_;
  std::vector<PathStep> steps_;
  std::map<LostLink, std::size_t> step_by_lost_link_;  // indexes into steps_
  std::size_t omitted_steps_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_RECORD_CAUSAL_PATH_H_
