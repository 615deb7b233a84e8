// The StoryRecorder of our database. It follows the log entry of the question
// itself, and leaves keys, transactions, shard moves, elections and the storage
// engine to the other stories of this directory. The context is made of
// restarts, snapshots, shard moves and coverage probes.
#ifndef WR_SIM_SYSTEMS_KV_RECORD_CLUSTER_STORY_H_
#define WR_SIM_SYSTEMS_KV_RECORD_CLUSTER_STORY_H_

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/run_context.h"
#include "sim/scenario/scenario.h"
#include "sim/systems/kv/oracle/cluster_observer.h"
#include "sim/systems/kv/record/engine_story.h"
#include "sim/systems/kv/record/key_story.h"
#include "sim/systems/kv/record/move_story.h"
#include "sim/systems/kv/record/raft_story.h"
#include "sim/systems/kv/record/step_list.h"
#include "sim/systems/kv/record/txn_story.h"

namespace wringer::sim {

class ClusterStory final : public StoryRecorder, public ClusterObserver {
 public:
  ClusterStory(const Scenario& scenario, StoryQuery question);

  NodeNarrative Narrative(const reports::History& history) const override;

  void Attach(const World* world, const NodeAccess&) override {
    world_ = world;
  }
  void AttachReplicas(ReplicaInspector inspect) override {
    inspect_ = std::move(inspect);
  }
  void OnSent(const MessageSent& message) override {
    if (uses_raft_) raft_story_.OnSent(now(), message);
  }
  void OnArrived(std::uint64_t id) override {
    raft_story_.OnArrived(now(), id);
  }
  Oracle* AttachGroup(const InitialGroup& group) override;
  void AfterEvent(const EventRecord& event) override;
  void OnNodeStopped(const NodeCrashEvent& death) override;
  void OnServed(const KeysServed& served) override {
    txn_story_.OnServed(served);
  }

 private:
  class GroupReports;
  // The last time that something rare happened, and how often it did.
  struct RareEvent {
    NodeStep last;
    std::uint64_t count = 0;
  };

  Nanos now() const { return world_->now() - question_.load_began; }
  void NoteSync(NodeId node);
  // Notes an event of the context. `kind` is equal for events that repeat.
  void NoteContextEvent(NodeId node, std::string kind, std::string text);

  const StoryQuery question_;
  const shard::Placement placement_;
  const NodeId witness_;  // kNoNode if there is none
  const bool uses_raft_;
  ReplicaInspector inspect_;
  const World* world_ = nullptr;  // valid only during the run
  std::vector<std::unique_ptr<Oracle>> group_observers_;
  StepList entry_steps_;
  KeyStory key_story_;
  TxnStory txn_story_;
  MoveStory move_story_;
  RaftStory raft_story_;
  EngineStory engine_story_;
  // The nodes that have the entry of the question, and have not yet counted it
  // as durable, or not yet acknowledged it.
  std::map<NodeId, LogPosition> unsynced_;
  std::map<NodeId, LogPosition> unacknowledged_;
  // By kind, and by whether it happened on the node of the question.
  std::map<std::pair<std::string, bool>, RareEvent> context_events_;
  std::set<NodeId> nodes_ever_down_;  // nodes that have been down
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RECORD_CLUSTER_STORY_H_
