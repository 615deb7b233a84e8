// Explains the result of an operation by the messages and disk operations that
// led to it. They are recorded while the run is repeated.
//
// For every log entry in the PathQuestion and every replica, CausalPath records
// when the replica received the entry and from which node, and when the entry
// became durable, was promised, was executed and was lost again. For every
// call, it records the messages between the client and the nodes. In a model
// without a log, it also records the messages of the node that executed the
// call. If one link loses several messages of a call for the same reason, they
// form one step. At most kStepsMost steps are kept; further steps are only
// counted.
#ifndef WR_SIM_RUN_RECORD_CAUSAL_PATH_H_
#define WR_SIM_RUN_RECORD_CAUSAL_PATH_H_

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "engine/base/group.h"
#include "engine/base/types.h"
#include "sim/kv/oracle/cluster_observer.h"
#include "sim/world/core/trace.h"

namespace wringer::sim {

struct PathCall {
  std::uint32_t client = 0;
  NodeId node;  // the node that answered; kNoNode if unknown
  Nanos from = 0;
  Nanos to = 0;
};

struct PathQuestion {
  GroupId group = kFirstDataGroup;
  std::vector<std::uint64_t> entries;  // indexes in its log, ascending
  std::vector<PathCall> calls;
  bool has_log = true;
};

struct PathStep {
  Nanos at = 0;
  NodeId node;
  std::string what;   // "has entry 17"
  std::string cause;  // "from n2, sent at 7.108500000 s (m#812)"
  // For a lost message: how many more the link lost, and when it lost the last.
  std::uint64_t more = 0;
  Nanos last = 0;
};

class CausalPath final : public RunObserver {
 public:
  static constexpr std::size_t kStepsMost = 200;

  explicit CausalPath(PathQuestion question) : question_(std::move(question)) {}

  // Call it for every network line of the trace, through
  // RunOptions::trace_sink.
  void OnTrace(const TraceLine& line);
  const std::vector<PathStep>& steps() const { return steps_; }
  std::size_t cut() const { return cut_; }
  // Replicas that had not received the entry at time `by`, ascending.
  std::vector<NodeId> Without(std::uint64_t index, Nanos by) const;

  void Attach(const World* world, LookAt look) override;
  void AfterEvent(const EventRecord& event) override;
  Oracle* AttachGroup(const FirstGroup& group) override;

 private:
  // Receives the reports of the group that the question is about.
  struct Reports final : Oracle {
    explicit Reports(CausalPath* to) : path(to) {}
    void OnPromise(const replica::PromisingMessageSent& promise) override;
    void OnApplied(const replica::EntryApplied& applied) override;
    void OnRole(const replica::RoleChanged& role) override;
    CausalPath* const path;
  };
  // The state of one entry on one replica.
  struct Copy {
    bool held = false;
    bool durable = false;
    bool promised = false;
    Nanos first_held = -1;  // -1: never
  };
  struct Message {
    NodeId from;
    Nanos sent = 0;
  };

  // Identifies a link that lost messages: call, sender, receiver and reason.
  using LostLink =
      std::tuple<const PathCall*, std::string, NodeId, std::string>;

  void Add(NodeId node, std::string what, std::string cause);
  void AddLost(LostLink link, const std::string& message);
  void LookAtNode(const EventRecord& event);
  // The cause of the current event, as text.
  std::string CauseOf(const EventRecord& event) const;
  const PathCall* CallBetween(NodeId client, NodeId node) const;

  const PathQuestion question_;
  const World* world_ = nullptr;
  Reports reports_{this};
  LookAt look_;
  // The first group of each node. `look_` shows only the replica of this group.
  std::map<NodeId, GroupId> first_group_;
  std::map<std::pair<NodeId, std::uint64_t>, Copy> copies_;
  std::map<std::string, Message> sent_;  // by "m#812"
  std::string received_;  // the message received in the current event
  std::vector<PathStep> steps_;
  std::map<LostLink, std::size_t> lost_;  // indexes into steps_
  std::size_t cut_ = 0;
};

}  // namespace wringer::sim

#endif  // WR_SIM_RUN_RECORD_CAUSAL_PATH_H_
