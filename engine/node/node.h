// One node of a cluster: a process with one replica of each group in which it
// takes part.
//
//   bus ──> OnMessage ──> checks ──> by group ──> replica::Replica::OnFrame
//                              ├──> client replies ──> ShardManager,
//                              │                       TxnResolver
//                              ├──> reports of nodes ──> ShardManager
//                              └──> the directory, and who is a member of which
//                                   group ──> NodeReporter
//
// A running node may join groups and leave them (replica_set.h).
#ifndef WR_ENGINE_NODE_NODE_H_
#define WR_ENGINE_NODE_NODE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/env/env.h"
#include "engine/node/node_reporter.h"
#include "engine/node/options.h"
#include "engine/node/replica_set.h"
#include "engine/node/shard_manager.h"
#include "engine/node/txn_resolver.h"
#include "engine/replica/replica.h"
#include "engine/wire/messages.h"

namespace wringer::node {

struct NodeCounters {
  std::uint64_t frames = 0;  // messages received
  // The other counters count frames that were dropped.
  std::uint64_t corrupt_frames = 0;        // wrong checksum, or too long
  std::uint64_t malformed_frames = 0;      // correct checksum, malformed header
  std::uint64_t wrong_cluster_frames = 0;  // from another cluster
  // Frames for a group without a replica on this node.
  std::uint64_t unknown_group_frames = 0;
};

class Node final : public env::MessageReceiver {
 public:
  // Returns the observer for the replica of a group; may return null.
  using ObserverLookup = ReplicaSet::ObserverLookup;

  // Returns kInvalidArgument if the options are invalid. `env` and the
  // observers must outlive the node.
  static absl::StatusOr<std::unique_ptr<Node>> Create(
      const NodeOptions& options, env::Env* env, ObserverLookup observer_of);

  // Starts the recovery of each replica on its own fiber. A replica accepts
  // frames once its recovery is done. Does not yield. Call once.
  void Boot();

  // Call when nodes have joined or left the cluster. From now on, the
  // TxnResolver looks for the members of all groups among `nodes`.
  void SetNodes(const std::vector<NodeId>& nodes) {
    if (txn_resolver_ != nullptr) txn_resolver_->SetNodes(nodes);
  }

  // Called as a handler: does not yield.
  void OnMessage(NodeId from, Slice bytes) override;

  // Returns null if the node has no replica of `group`.
  replica::Replica* Find(GroupId group) const { return replicas_.Find(group); }
  // In the order of the options, followed by replicas that were created later.
  // Empty if the node has left all its groups.
  const ReplicaSet::Replicas& replicas() const { return replicas_.all(); }
  // Replicas that the node is about to delete.
  const ReplicaSet::Replicas& closing_replicas() const {
    return replicas_.closing();
  }
  const NodeCounters& counters() const { return counters_; }

 private:
  Node(const NodeOptions& options, env::Env* env, ObserverLookup observer_of);

  // Called when this node's replica of group 1 changes. `directory` is null if
  // the node no longer has one.
  void SetDirectoryReplica(const replica::Replica* directory);
  // Handles a frame that is not for a replica. Returns false for other frames.
  bool HandleNodeFrame(NodeId from, const wire::FrameHeader& header,
                       Slice frame, Slice body);
  // Answers a client's request for a group without a replica here.
  void Redirect(NodeId from, const wire::FrameHeader& header, Slice body);
  void OnReport(NodeId from, Slice body);

  const NodeOptions options_;
  env::Env* const env_;
  NodeCounters counters_;
  bool booted_ = false;
  ReplicaSet replicas_;
  // See SetDirectoryReplica.
  const replica::Replica* directory_replica_ = nullptr;
  std::unique_ptr<ShardManager> shard_manager_;  // null: no shards
  std::unique_ptr<NodeReporter> reporter_;     // null: no node is ever replaced
  std::unique_ptr<TxnResolver> txn_resolver_;  // null if not in the options
};

}  // namespace wringer::node

#endif  // WR_ENGINE_NODE_NODE_H_
