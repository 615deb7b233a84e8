// The story of one key in a leaderless cluster: which versions, tombstones and
// hints each node stored and removed. It explains old values that return after
// a tombstone was purged, and writes that lose because of a wrong clock.
#ifndef WR_SIM_SYSTEMS_KV_RECORD_KEY_STORY_H_
#define WR_SIM_SYSTEMS_KV_RECORD_KEY_STORY_H_

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "engine/replica/contract/introspection.h"
#include "engine/replication/options.h"
#include "sim/systems/kv/record/step_list.h"

namespace wringer::sim {

class KeyStory {
 public:
  // `question` must outlive this object.
  KeyStory(const StoryQuery* question,
           const replication::QuorumOptions& options)
      : question_(*question), options_(options) {}

  void OnStoreChanged(Nanos now, const replica::StoreChanged& change);
  void OnWriteAcknowledged(const replica::WriteAcknowledged& answer);
  void OnWiped(NodeId node);
  void AddTo(NodeNarrative* account) const;

 private:
  struct Copy {
    replication::Version version;
    bool tombstone = false;
    std::string values;  // "v7", or "v7 and v9" for concurrent writes
    Nanos since = 0;
  };

  void Remove(Nanos now, const replica::StoreChanged& change, const Copy& copy);
  bool IsPartOfStory(Nanos now, const Copy& copy) const;
  std::string ClockText() const;

  const StoryQuery& question_;
  const replication::QuorumOptions options_;
  // By node and owner. They differ for a hint.
  std::map<std::pair<NodeId, NodeId>, Copy> copies_;
  // Of StoryQuery::stale_write and StoryQuery::missed_write.
  std::map<reports::Tag, replication::Version> versions_;
  // When each tombstone was first stored. Repair may bring a purged one back.
  std::map<reports::Tag, Nanos> deleted_at_;
  std::string purge_text_;
  StepList steps_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RECORD_KEY_STORY_H_
