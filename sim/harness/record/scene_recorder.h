// Records the scene of a run, which the HTML report animates: its messages, and
// when nodes start and stop. A white-box system adds the logs of its nodes.
//
// If the scene begins after the start of the run, its first events describe the
// state of each node at that time.
#ifndef WR_SIM_HARNESS_RECORD_SCENE_RECORDER_H_
#define WR_SIM_HARNESS_RECORD_SCENE_RECORDER_H_

#include <cstdint>
#include <limits>
#include <map>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "reports/scene/scene.h"
#include "sim/harness/run_observer.h"

namespace wringer::sim {

class SceneRecorder : public RunObserver {
 public:
  struct Options {
    // The recorded time span, in simulated time since the start of the run.
    Nanos from = std::numeric_limits<Nanos>::min();
    Nanos to = std::numeric_limits<Nanos>::max();
    std::size_t max_messages = 20'000;
    bool records_files = false;  // records Scene::files, which takes time
  };

  explicit SceneRecorder(const Options& options) : options_(options) {}

  // Call it after the run. `load_began`: RunResult::load_began.
  reports::Scene TakeScene(Nanos load_began);

  void Attach(const World* world, const NodeAccess& access) override;
  void AfterEvent(const EventRecord& event) override;
  void OnSent(const MessageSent& sent) override;
  void OnArrived(std::uint64_t id) override { EndMessage(id, false); }
  void OnLost(std::uint64_t id) override { EndMessage(id, true); }
  void OnNodeStarted(NodeId node) override;
  void OnNodeStopped(const NodeCrashEvent& death) override;

 protected:
  // Says what kind of message it is. Called for each message of the run.
  virtual void DecodeMessage(const MessageSent&, reports::SceneMessage*) {}
  void AddEvent(NodeId node, reports::SceneEvent::Kind kind, std::uint64_t a,
                std::uint64_t b = 0);

  const World* world_ = nullptr;  // valid only during the run
  reports::Scene scene_;

 private:
  struct SceneFileSize {
    std::int64_t bytes = 0;
    std::int64_t bytes_on_disk = 0;
    bool operator==(const SceneFileSize&) const = default;
  };
  struct NodeFileSizes {
    // SimDisk::change_count() when last read.
    std::uint64_t disk_change_count = 0;
    std::map<std::string, SceneFileSize> by_path;
  };

  // The state of a node at the beginning of the scene.
  struct InitialNodeState {
    // Last event of each kind.
    std::vector<reports::SceneEvent> last_event_of_each_kind;
    std::map<std::uint64_t, std::uint64_t> log_tail;  // the last entries
    // Key number -> write's tag.
    std::map<std::uint64_t, std::uint64_t> write_tag_by_key;
  };

  std::int32_t PartyIndexOf(NodeId party);
  void UpdateInitialState(const reports::SceneEvent& event,
                          InitialNodeState* before) const;
  void BeginScene();
  void EndMessage(std::uint64_t id, bool lost);
  void RecordFileChanges(NodeId node);

  const Options options_;
  NodeAccess access_;
  std::map<NodeId, std::int32_t> party_indexes_;
  std::map<NodeId, NodeFileSizes> files_;
  std::map<NodeId, InitialNodeState> initial_states_;
  absl::flat_hash_map<std::uint64_t, std::size_t> in_flight_messages_;  // by id
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_RECORD_SCENE_RECORDER_H_
