// One node of our database, on a simulated machine.
#ifndef WR_SIM_SYSTEMS_KV_CLUSTER_SIM_NODE_H_
#define WR_SIM_SYSTEMS_KV_CLUSTER_SIM_NODE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "engine/env/env.h"
#include "engine/node/node.h"
#include "engine/replica/contract/introspection.h"
#include "engine/replica/replica.h"
#include "sim/world/core/trace.h"
#include "sim/world/machine/machine.h"

namespace wringer::sim {

struct SimNodeDependencies {
  World* world = nullptr;
  SimNetwork* network = nullptr;
  env::Trace* trace = nullptr;
  // Returns the observer for the replica of a group.
  std::function<replica::ReplicaObserver*(GroupId)> observer_of;
  DiskEventHook on_disk_event;      // empty if no scenario trigger needs it
  DiskCallHook before_disk_call{};  // likewise
};

class SimNode {
 public:
  // Returns the options that the node has at its first boot.
  using OptionsFactory = std::function<node::NodeOptions()>;

  SimNode(const SimNodeDependencies& parts, NodeId id, const DiskOptions& disk,
          OptionsFactory options);
  ~SimNode();
  SimNode(const SimNode&) = delete;
  SimNode& operator=(const SimNode&) = delete;

  // Starts a process; recovery runs on a fiber. REQUIRES: !up().
  void Boot();
  // REQUIRES: up(), and the caller is not running inside an event of this node.
  NodeCrashReport Kill(CrashType death, const PowerLossChoice& choice);

  NodeId id() const { return machine_.id(); }
  bool up() const { return node_ != nullptr; }
  // True if all replicas of the node have finished recovery, and none has
  // halted.
  bool serving() const;
  // True if the node is up, and one of its replicas has halted.
  bool halted() const;
  // Like serving() and halted(), for the replica of one group. If a replica
  // halts, the node's replicas of other groups continue.
  bool Serves(GroupId group) const {
    return StateOf(group) == replica::ReplicaState::kServing;
  }
  bool Halted(GroupId group) const {
    return StateOf(group) == replica::ReplicaState::kHalted;
  }
  // Returns first_replica().Inspect(). If the node has no replica, returns the
  // view of a booting replica. REQUIRES: up().
  replica::ReplicaView Inspect() const;
  // The replica of the node's first group. Without shards it is the only one.
  // REQUIRES: the node has not left all its groups.
  replica::Replica& first_replica() const { return *node_->replicas().front(); }
  // Returns null if the node is down or has no replica of `group`.
  replica::Replica* FindReplica(GroupId group) const {
    return up() ? node_->Find(group) : nullptr;
  }
  // The replicas, in the order of NodeOptions::replicas. REQUIRES: up().
  const std::vector<std::unique_ptr<replica::Replica>>& replicas() const {
    return node_->replicas();
  }
  // Whether the node has a replica of `group` or, if it is down, had one that
  // stored something.
  bool HostsReplica(GroupId group) const {
    return up() ? FindReplica(group) != nullptr
                : bootstrapped_groups_.contains(group) && !HasLeft(group);
  }
  // True if the node left the group, deleted its replica, and has not created a
  // new replica.
  bool HasLeft(GroupId group) const {
    return left_groups_.contains(group) && FindReplica(group) == nullptr;
  }
  // Call this when the node has deleted its replica of `group`. A later replica
  // then starts as if it had lost its data, and does not bootstrap the group.
  void NoteLeftGroup(GroupId group) {
    left_groups_.insert(group);
    bootstrapped_groups_.insert(group);
  }
  // From now on, an empty disk means that the replica has lost its data.
  void MarkBootstrapped(GroupId group) { bootstrapped_groups_.insert(group); }

  // Lets the replicas purge tombstones after `time`, now and after each boot.
  // Until then they keep them, because the checks identify a deletion by the
  // tag in its tombstone.
  void KeepTombstonesFor(Nanos time);

  // What the replica of a group has done in all incarnations of the node.
  struct EngineWork {
    replica::BusyTimes busy;
    std::uint64_t bytes_written = 0;
    std::uint64_t cache_hits = 0;
    std::uint64_t cache_misses = 0;
  };
  std::map<GroupId, EngineWork> EngineWorkByGroup() const;
  // The world's time of the last Boot.
  Nanos booted_at() const { return booted_at_; }

  NodeRuntime& runtime() { return machine_.runtime(); }
  const NodeRuntime& runtime() const { return machine_.runtime(); }
  SimDisk& disk() { return machine_.disk(); }
  const SimDisk& disk() const { return machine_.disk(); }
  NodeDisk& node_disk() { return machine_.node_disk(); }
  const NodeDisk& node_disk() const { return machine_.node_disk(); }

  struct StoredItem {
    std::string key;
    OpId tag;
    std::uint64_t digest = 0;  // hash of the value; 0 for a tombstone
    bool found = false;
    bool purged = false;  // a tombstone that the replica no longer stores
  };
  using OnDumped =
      std::function<void(std::vector<StoredItem> items, absl::Status audit)>;
  // Reads every user key that the replica of `group` holds, including
  // tombstones, on a fiber of the node. `on_done` gets the items in key order
  // and the result of replica::AuditState. REQUIRES: up(), and the node has a
  // replica of `group`.
  void Dump(GroupId group, OnDumped on_done);

 private:
  // Returns kBooting if the node is down or has no replica of `group`.
  replica::ReplicaState StateOf(GroupId group) const {
    const replica::Replica* const replica = FindReplica(group);
    return replica == nullptr ? replica::ReplicaState::kBooting
                              : replica->Inspect().state;
  }
  void StartProcess(env::Env* env);
  // Adds the number of the replica's unsynced log entries to `report`. Also
  // adds its group to `bootstrapped_groups_` if the replica has durable state.
  void NoteLosses(const replica::Replica& replica, NodeCrashReport* report);

  const std::function<replica::ReplicaObserver*(GroupId)> observer_of_;
  OptionsFactory options_factory_;
  Machine machine_;
  // Groups whose replica has stored or promised something. A replica that dies
  // before that restarts as a new replica, because its empty disk does not mean
  // that data was lost.
  std::set<GroupId> bootstrapped_groups_;
  std::set<GroupId> left_groups_;
  std::optional<Nanos> tombstone_retention_;    // unset: as the options say
  std::map<GroupId, EngineWork> earlier_work_;  // of the dead incarnations
  Nanos booted_at_ = 0;

  std::unique_ptr<node::Node> node_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_CLUSTER_SIM_NODE_H_
