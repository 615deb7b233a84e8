// The groups of a real node. Usually there is one, which has all keys. With
//
//   split_at = "m t"
//
// in node.toml there are three, each with its own log: one for the keys before
// "m", one for the keys from "m" up to "t", and one for the rest. The setting
// must be equal on all nodes and must never change. Group 1 then holds the
// directory of shards.
#ifndef WR_ENGINE_SERVER_DAEMON_GROUPS_H_
#define WR_ENGINE_SERVER_DAEMON_GROUPS_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "engine/base/slice.h"
#include "engine/client/sharded_client.h"
#include "engine/node/options.h"
#include "engine/replica/contract/introspection.h"
#include "engine/replica/contract/options.h"
#include "engine/shard/table.h"

namespace wringer::daemon {

// Returns kInvalidArgument, with the remedy, if the keys do not ascend.
absl::StatusOr<shard::Table> ParseShardTable(Slice split_at);

class Groups {
 public:
  using HaltHandler = std::function<void(const replica::ReplicaHalted&)>;

  // `dir` is the node's data directory. `on_halted` is called when a replica
  // halts, except for the replica of the first data group.
  Groups(shard::Table initial_shards, std::string dir, HaltHandler on_halted);
  ~Groups();

  bool has_multiple_groups() const { return initial_shards_.rows().size() > 1; }
  client::ShardedOptions MakeClientOptions(
      const client::ClientOptions& client) const;
  // `first`: the options of the replica of the first data group. `first_op`:
  // see node::TxnResolverOptions.
  node::NodeOptions MakeNodeOptions(const replica::ReplicaOptions& first,
                                    Incarnation incarnation, OpId first_op);
  // Returns null for the first data group.
  replica::ReplicaObserver* ObserverOf(GroupId group) const;

 private:
  class GroupObserver;

  const shard::Table initial_shards_;
  const std::string dir_;
  const HaltHandler on_halted_;
  std::map<GroupId, std::unique_ptr<GroupObserver>> observers_;
};

}  // namespace wringer::daemon

#endif  // WR_ENGINE_SERVER_DAEMON_GROUPS_H_
