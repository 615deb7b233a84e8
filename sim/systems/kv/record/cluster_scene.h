// Adds to the scene of a run the log of each node, and shard moves between
// groups. A node with replicas of several groups is shown with its first only.
#ifndef WR_SIM_SYSTEMS_KV_RECORD_CLUSTER_SCENE_H_
#define WR_SIM_SYSTEMS_KV_RECORD_CLUSTER_SCENE_H_

#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "engine/base/group.h"
#include "engine/base/types.h"
#include "engine/shard/ownership.h"
#include "reports/scene/scene.h"
#include "sim/harness/record/scene_recorder.h"
#include "sim/scenario/scenario.h"
#include "sim/systems/kv/oracle/cluster_observer.h"
#include "sim/systems/kv/record/message_reader.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {

class ClusterScene final : public SceneRecorder, public ClusterObserver {
 public:
  ClusterScene(const Scenario& scenario, const Options& options);
  ~ClusterScene() override;

  void AttachReplicas(ReplicaInspector inspect) override {
    inspect_ = std::move(inspect);
  }
  Oracle* AttachGroup(const InitialGroup& group) override;
  void AfterEvent(const EventRecord& event) override;
  void OnAppended(const replica::EntriesAppended& appended) override {
    Append(kFirstDataGroup, appended);
  }
  void OnRoleChanged(const replica::RoleChanged& change) override {
    ChangeRole(kFirstDataGroup, change);
  }
  void OnOwnershipChanged(const replica::OwnershipChanged& change) override;
  void OnStoreChanged(const replica::StoreChanged& change) override;
  void OnDeath(const NodeCrashEvent& death) override;

 private:
  // The log of a node according to the recorded events.
  struct Log {
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
    std::uint64_t durable = 0;
  };
  // Forwards the events of a group other than the first one to the recorder.
  class OtherGroup;

  reports::SceneShards::Range RangeOf(
      const std::string& begin, const std::string& end,
      shard::IntervalState interval_state) const;
  // The group whose replica the scene shows for this node.
  GroupId GroupOf(NodeId node) const;
  void Append(GroupId group, const replica::EntriesAppended& appended);
  void ChangeRole(GroupId group, const replica::RoleChanged& change);
  void DecodeMessage(const MessageSent& sent,
                     reports::SceneMessage* message) override {
    reader_.Read(sent.bytes, GroupOf(sent.from), message);
  }

  const shard::Placement placement_;
  MessageReader reader_;
  ReplicaInspector inspect_;
  std::map<NodeId, GroupId> group_of_;
  std::vector<std::unique_ptr<Oracle>> other_groups_;
  // Each group's last ownership change.
  std::map<GroupId, LogIndex> last_ownership_change_;
  std::map<NodeId, Log> logs_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RECORD_CLUSTER_SCENE_H_
