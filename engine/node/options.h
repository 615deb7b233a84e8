// Options of a node.
#ifndef WR_ENGINE_NODE_OPTIONS_H_
#define WR_ENGINE_NODE_OPTIONS_H_

#include <cstddef>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "engine/client/sharded_client.h"
#include "engine/replica/contract/options.h"
#include "engine/shard/balancer.h"
#include "engine/shard/options.h"

namespace wringer::node {

struct ShardManagerOptions {
  // A client of all groups. Its sessions are new at each start of the process.
  client::ShardedOptions client;
  // The first of a range of operation ids that no other process uses, and that
  // no earlier start of this process has used.
  OpId first_op;
  shard::BalancerOptions balancer;
  // All nodes that may keep replicas. Only needed to replace dead ones.
  std::vector<shard::NodeLocation> nodes{};
};

struct TxnResolverOptions {
  // As in ShardManagerOptions, but `client.client.lane` must differ from the
  // manager's.
  client::ShardedOptions client;
  OpId first_op;
};

struct NodeOptions {
  // One for each group in which the node takes part. All must have the same
  // node id and cluster, and different directories.
  std::vector<replica::ReplicaOptions> replicas;
  // One for each other group that the node may join while it runs. Such a
  // replica never starts a new group, so `bootstrap` must not be set.
  std::vector<replica::ReplicaOptions> joinable_replicas{};
  // Set in a cluster with shards, on nodes that have a replica of group 1 or
  // may get one.
  std::optional<ShardManagerOptions> shard_manager{};
  // Set on every node of a cluster in which transactions use several groups.
  std::optional<TxnResolverOptions> txn_resolver{};
  // Longer frames are dropped without decoding them.
  std::size_t max_frame_bytes = 64 << 20;
};

// Returns kInvalidArgument, naming the first invalid option.
absl::Status Validate(const NodeOptions& options);

}  // namespace wringer::node

#endif  // WR_ENGINE_NODE_OPTIONS_H_
