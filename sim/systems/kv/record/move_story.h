// The story of a shard that arrives incomplete: a key that was written in the
// old group, and whose new version the new group never received.
#ifndef WR_SIM_SYSTEMS_KV_RECORD_MOVE_STORY_H_
#define WR_SIM_SYSTEMS_KV_RECORD_MOVE_STORY_H_

#include <map>
#include <optional>
#include <set>
#include <string>

#include "engine/shard/change.h"
#include "sim/harness/record/story_recorder.h"

namespace wringer::sim {

class MoveStory {
 public:
  // `question` must outlive this object.
  MoveStory(const StoryQuery* question, shard::Placement placement)
      : question_(*question), placement_(placement) {}

  // Where and when the first replica of a group has executed an entry.
  struct ExecutionPoint {
    Nanos at = 0;
    NodeId node{};
    GroupId group{};
  };
  // `key` is a routing key, and `command` reads like "put k3 = v77".
  void OnWrite(const ExecutionPoint& place, Slice key, OpId tag,
               std::string command);
  void OnChange(const ExecutionPoint& place, const shard::Change& change);
  void AddTo(NodeNarrative* account) const;

 private:
  struct KeyState {
    ExecutionPoint written_at{};
    std::string command{};
    OpId tag{};
    std::set<OpId> older_tags{};
    std::optional<ExecutionPoint> copied_at{};
    OpId copied_tag{};
  };

  static bool IsBehind(const KeyState& key, GroupId new_owner);
  void AddStep(const std::string& routing_key, const KeyState& key,
               GroupId new_owner);

  const StoryQuery& question_;
  const shard::Placement placement_;
  std::map<std::string, KeyState> keys_;
  ExecutionPoint frozen_at_;  // by the last move
  ShardEpoch frozen_epoch_;
  ExecutionPoint last_move_step_;  // the last step of a move
  shard::Change::Kind last_kind_ = shard::Change::Kind::kDrop;
  NodeNarrative narrative_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RECORD_MOVE_STORY_H_
