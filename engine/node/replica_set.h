// The replicas of a node, by group.
//
// The replicas of a node share its clock, disk, message bus and processor, but
// nothing else. Each has its own log, storage engine and recovery, so if one
// halts, the others continue.
//
// In a cluster that replaces dead members (engine/shard/members.h), a running
// node may become a member of further groups, and may leave groups. Then this
// class creates empty replicas, and closes and deletes others. When the node
// starts, the directories on its disk say which replicas it has
// (replica_dir.h).
#ifndef WR_ENGINE_NODE_REPLICA_SET_H_
#define WR_ENGINE_NODE_REPLICA_SET_H_

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "engine/env/env.h"
#include "engine/node/fiber_scope.h"
#include "engine/node/options.h"
#include "engine/node/replica_dir.h"
#include "engine/replica/replica.h"

namespace wringer::node {

class ReplicaSet {
 public:
  using Replicas = std::vector<std::unique_ptr<replica::Replica>>;
  // Returns the observer for the replica of a group; may return null.
  using ObserverLookup = std::function<replica::ReplicaObserver*(GroupId)>;
  // Called with the node's new replica of group 1, or with null when the node
  // is about to leave that group.
  using DirectoryCallback = std::function<void(const replica::Replica*)>;

  // Set `changes` if the node may join and leave groups. `env` and the
  // observers must outlive this object.
  ReplicaSet(const NodeOptions& options, bool changes, env::Env* env,
             ObserverLookup observer_of, DirectoryCallback on_directory);

  // Creates the replicas of NodeOptions::replicas. Returns kInvalidArgument if
  // their options are invalid.
  absl::Status Create();
  // Starts the recovery of all replicas. Does not yield.
  void Boot();

  // Returns null if the node has no replica of `group`.
  replica::Replica* Find(GroupId group) const {
    for (const auto& [id, replica] : by_group_) {
      if (id == group) return replica;
    }
    return nullptr;
  }
  const Replicas& all() const { return all_; }
  // Replicas that are being closed. Their files are still intact.
  const Replicas& closing() const { return closing_; }

  // Join creates and starts an empty replica of `group`, if there is none.
  // Leave closes the replica, and deletes it in the background. Both do nothing
  // if `changes` is false, if the options do not list the group, before the
  // node has read its directories, and while a replica of this group is being
  // deleted. Neither yields.
  void Join(GroupId group);
  void Leave(GroupId group);

 private:
  // The state for one group that this node may join or leave.
  struct GroupSlot {
    explicit GroupSlot(const replica::ReplicaOptions& options) : dir(options) {}
    ReplicaDir dir;
    // The fibers and Env of the present replica. They outlive the replica.
    std::unique_ptr<FiberScope> fibers;
    env::Env env;
    bool deleting = false;
  };

  GroupSlot* FindSlot(GroupId group);
  absl::Status Add(const replica::ReplicaOptions& options);
  // Removes the group's replica from `from`, where it must be, and returns it.
  std::unique_ptr<replica::Replica> Take(GroupId group, Replicas* from);

  // These run on fibers.
  void DiscoverReplicasOnDisk();
  void BootCurrentReplica(GroupId group, GroupSlot* place);
  void Delete(GroupId group, GroupSlot* place);
  void RemoveGarbage(GroupId group, GroupSlot* place);

  const NodeOptions& options_;
  const bool membership_may_change_;
  env::Env* const env_;
  const ObserverLookup observer_of_;
  const DirectoryCallback on_directory_;
  bool discovery_done_ = false;  // the directories have been read
  std::map<GroupId, std::unique_ptr<GroupSlot>> slots_;
  Replicas all_;
  // The same as `all_`. Find runs for each message, and needs no other memory.
  absl::InlinedVector<std::pair<GroupId, replica::Replica*>, 2> by_group_;
  Replicas closing_;
};

}  // namespace wringer::node

#endif  // WR_ENGINE_NODE_REPLICA_SET_H_
