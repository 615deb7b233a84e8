// Decides what to change in a cluster with shards: which dead member of a group
// to replace, and which shard to split, move or merge. These are pure functions
// of the cluster's reports.
//
//   split  a shard that is too large, or that has most of the load of a busy
//          group, so that its load can be divided between groups
//   move   a shard from the fullest group to the emptiest, or from the busiest
//          to the least busy; picks the shard that balances them best
//   merge  two small and idle neighbouring shards of one group
//
// Each decision (a Command) makes the loads of the groups more even, or brings
// the number of shards closer to the needed one. No decision undoes another.
// Decisions can ignore zones: each group has its replicas in different zones,
// so any group may get any shard.
#ifndef WR_ENGINE_SHARD_BALANCER_H_
#define WR_ENGINE_SHARD_BALANCER_H_

#include <optional>
#include <vector>

#include "engine/base/group.h"
#include "engine/shard/directory.h"
#include "engine/shard/load.h"
#include "engine/shard/members.h"
#include "engine/shard/options.h"
#include "engine/shard/table.h"

namespace wringer::shard {

struct ShardLoad {
  Load load;
  // The balancer must not change the shard: a task is about to change it, or it
  // was moved a short time ago and its load is not known well yet.
  bool in_cooldown = false;
  // No client has used its keys for a long time. Only idle shards are merged.
  bool idle = true;
};

// `loads` has one element per shard of `table`, in the same order. `groups` are
// all groups that may own shards. Returns nullopt if the cluster is balanced,
// or if no shard that would help may be changed now.
std::optional<Command> NextCommand(const Table& table,
                                   const std::vector<ShardLoad>& loads,
                                   const std::vector<GroupId>& groups,
                                   const BalancerOptions& options);

// The location of a node. All nodes of a zone may fail at once. Zone 0: no
// other node fails together with this one.
struct NodeLocation {
  NodeId node;
  std::uint32_t zone = 0;
  bool operator==(const NodeLocation&) const = default;
};
struct NodeState {
  NodeLocation location;
  bool dead = false;
};

// Returns one of `groups`, with its new members in `wanted`; nullopt if no
// change is needed or possible. First, dead members are replaced: if possible
// by a living node in a zone where the group has no other member, and among
// these by the node with the fewest replicas. Then, if two members are in one
// zone and a node in another zone is free, that node replaces one of them. A
// group without a majority of living members cannot change its members, so it
// is skipped.
std::optional<GroupMembers> NextReplacement(
    const std::vector<GroupMembers>& groups,
    const std::vector<NodeState>& nodes);

}  // namespace wringer::shard

#endif  // WR_ENGINE_SHARD_BALANCER_H_
