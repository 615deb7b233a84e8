// Records the film (animation) of a run: messages, the log of each node, and
// shard moves between groups. Add the recorder to RunOptions::run_observers.
//
// A node with replicas of several groups is shown with its first group only.
//
// If the film begins after the start of the run, its first events describe the
// content of each log at that time.
#ifndef WR_SIM_KV_RECORD_CLUSTER_SCENE_H_
#define WR_SIM_KV_RECORD_CLUSTER_SCENE_H_

#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "engine/base/group.h"
#include "engine/base/types.h"
#include "engine/shard/ownership.h"
#include "reports/scene/scene.h"
#include "sim/kv/oracle/cluster_observer.h"
#include "sim/kv/record/message_reader.h"
#include "sim/scenario/scenario.h"

namespace wringer::sim {

class SceneRecorder final : public RunObserver {
 public:
  struct Options {
    // The recorded time span, in simulated time since the start of the run.
    Nanos from = std::numeric_limits<Nanos>::min();
    Nanos to = std::numeric_limits<Nanos>::max();
    std::size_t most_messages = 20'000;
    bool files = false;  // records Scene::files, which takes time
  };

  SceneRecorder(const Scenario& scenario, const Options& options);
  ~SceneRecorder() override;

  // Call it after the run. `load_began`: RunResult::load_began.
  reports::Scene Take(Nanos load_began);

  void Attach(const World* world, LookAt look) override;
  void AttachDisks(DiskOf disk_of) override;
  Oracle* AttachGroup(const FirstGroup& group) override;
  void AfterEvent(const EventRecord& event) override;
  void OnSent(const MessageSent& sent) override;
  void OnArrived(std::uint64_t id) override { EndMessage(id, false); }
  void OnLost(std::uint64_t id) override { EndMessage(id, true); }
  void OnAppended(const replica::EntriesAppended& appended) override {
    Append(kFirstDataGroup, appended);
  }
  void OnRole(const replica::RoleChanged& change) override {
    ChangeRole(kFirstDataGroup, change);
  }
  void OnOwnership(const replica::OwnershipChanged& change) override;
  void OnStoreChanged(const replica::StoreChanged& change) override;
  void OnBoot(NodeId node, Incarnation) override;
  void OnDeath(const DeathNotice& death) override;

 private:
  // The log of a node according to the recorded events.
  struct Log {
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
    std::uint64_t durable = 0;
  };
  struct File {
    std::int64_t bytes = 0;
    std::int64_t on_disk = 0;
    bool operator==(const File&) const = default;
  };
  struct Files {
    std::uint64_t change = 0;  // SimDisk::change_count() when last read
    std::map<std::string, File> by_path;
  };

  // The state of a node at the beginning of the film.
  struct Before {
    std::vector<reports::SceneEvent> last;        // last event of each kind
    std::map<std::uint64_t, std::uint64_t> log;   // the last entries
    std::map<std::uint64_t, std::uint64_t> held;  // key number -> write's tag
  };

  // Forwards the events of a group other than the first one to the recorder.
  class OtherGroup;

  reports::SceneShards::Range RangeOf(const std::string& begin,
                                      const std::string& end,
                                      shard::Holding holding) const;
  // The group whose replica the film shows for this node.
  GroupId GroupOf(NodeId node) const;
  void Append(GroupId group, const replica::EntriesAppended& appended);
  void ChangeRole(GroupId group, const replica::RoleChanged& change);
  std::int32_t PlaceOf(NodeId party);
  void Remember(const reports::SceneEvent& event, Before* before) const;
  void Begin();
  void Add(NodeId node, reports::SceneEvent::Kind kind, std::uint64_t a,
           std::uint64_t b = 0);
  void EndMessage(std::uint64_t id, bool lost);
  void LookAtFiles(NodeId node);

  const Options options_;
  const shard::Placement placement_;
  MessageReader reader_;
  const World* world_ = nullptr;  // valid only during the run
  LookAt look_;
  std::map<NodeId, std::int32_t> places_;
  std::map<NodeId, GroupId> group_of_;
  std::vector<std::unique_ptr<Oracle>> other_groups_;
  std::map<GroupId, LogIndex> moved_;  // each group's last ownership change
  std::map<NodeId, Log> logs_;
  DiskOf disk_of_;  // empty unless options_.files
  std::map<NodeId, Files> files_;
  std::map<NodeId, Before> before_;
  absl::flat_hash_map<std::uint64_t, std::size_t> under_way_;  // by id
  reports::Scene scene_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_KV_RECORD_CLUSTER_SCENE_H_
