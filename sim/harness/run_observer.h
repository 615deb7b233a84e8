// Records a run for a later report: it sees every event, every message, and
// when nodes start and stop. An observer must never change the run.
#ifndef WR_SIM_HARNESS_RUN_OBSERVER_H_
#define WR_SIM_HARNESS_RUN_OBSERVER_H_

#include <functional>
#include <string>

#include "engine/base/types.h"
#include "sim/world/core/message_watcher.h"
#include "sim/world/core/world.h"

namespace wringer::sim {

class SimDisk;

struct NodeCrashEvent {
  NodeId node;
  Incarnation incarnation;
  bool power_lost = false;  // unsynced bytes were lost as well
  bool disk_wiped = false;
  bool disk_failed = false;  // it had an I/O error since it booted

  bool MayHaveLostUnsyncedData() const { return power_lost || disk_failed; }
};

// Looks at nodes between events. The functions are valid while the run lasts.
struct NodeAccess {
  // The state of a node in a few words: "down", "leader, term 3 ...".
  std::function<std::string(NodeId)> describe;
  // Null if the node has no disk.
  std::function<SimDisk*(NodeId)> disk;
};

class RunObserver : public WorldObserver, public MessageWatcher {
 public:
  // Called before the first event.
  virtual void Attach(const World*, const NodeAccess&) {}
  void AfterEvent(const EventRecord&) override {}
  virtual void OnNodeStarted(NodeId) {}
  virtual void OnNodeStopped(const NodeCrashEvent&) {}
};

}  // namespace wringer::sim

#endif  // WR_SIM_HARNESS_RUN_OBSERVER_H_
