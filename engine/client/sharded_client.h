// A client of a cluster with several groups. It has a Client for each group and
// a copy of the shard table, which says which group owns which keys.
//
// An operation is sent to the group that the table names, with the epoch of the
// table. If that group does not own the key (any more), it answers kWrongShard
// and will never execute the operation. Then this client reads the newest table
// from the directory in group 1 and tries again until the operation's deadline
// (but see Operation::is_multi_key and SubmitTo). While a range moves, which
// takes milliseconds, no group accepts its keys. If group 1 is down, all
// clients go on with the tables that they have. If the members of groups can
// change, the directory also lists them.
//
// A group that is down cannot say that a key has left it. So the client also
// reads the directory when a group has served none of its operations for a
// second. It then takes back the operations on keys that have moved.
//
// This class translates user keys to routing keys (engine/shard/placement.h).
// Completions contain the user keys again.
//
// This class never yields: it uses only handlers and timers.
#ifndef WR_ENGINE_CLIENT_SHARDED_CLIENT_H_
#define WR_ENGINE_CLIENT_SHARDED_CLIENT_H_

#include <map>
#include <memory>
#include <vector>

#include "engine/base/group.h"
#include "engine/client/client.h"
#include "engine/client/directory_client.h"
#include "engine/shard/table.h"

namespace wringer::client {

struct GroupNodes {
  GroupId group;
  std::vector<NodeId> nodes;  // its replicas, ascending
};

struct ShardedOptions {
  ClientOptions client;  // for all groups; `group` and `nodes` are replaced
  // If empty, the data is not sharded, and `client` names the nodes.
  std::vector<GroupNodes> groups;
  std::vector<NodeId> directory_nodes;  // the replicas of group 1, ascending
  shard::Table initial_shards;          // the initial shard table
  // For clients that change the directory (DirectoryClient).
  DirectoryClient::OpIdGenerator next_op;
  // How often the client reads the directory again, because the members of the
  // groups may change; 0: they never change.
  Nanos refresh_interval = 0;
};

class ShardedClient final : public env::MessageReceiver,
                            private CompletionSink,
                            private env::TimerTarget {
 public:
  // REQUIRES: valid options, as for Client. `env` and `sink` must outlive the
  // client.
  ShardedClient(const ShardedOptions& options, env::Env* env,
                CompletionSink* sink);

  // Registers as receiver of the bus and opens a session in each group.
  void Start();
  // An operation on several keys goes to the group that owns its `key`. The
  // sink is never called from inside Submit. REQUIRES: Start() was called; with
  // hash placement, the requirements of ToRoutingKeys hold.
  void Submit(Operation operation);
  // Sends an operation without `key` to `group`. All keys in its value are
  // routing keys. Used for work that is divided by group: shard moves, queries
  // and transactions. If the group does not own the keys, the operation is not
  // retried: the caller gets the refusal, and Table() is refreshed soon.
  void SubmitTo(GroupId group, Operation operation);
  // Replaces the nodes of every group.
  void SetNodes(const std::vector<NodeId>& nodes);
  // The newest known table of shards. Valid until the next event.
  const shard::Table& Table() const;
  // All data groups, even those that own no keys. Empty unless sharded().
  std::vector<GroupId> Groups() const;
  // True if there are several groups and a directory.
  bool sharded() const { return directory_ != nullptr; }
  // REQUIRES: sharded().
  DirectoryClient& directory() { return *directory_; }

  void OnMessage(NodeId from, Slice bytes) override;
  void OnDisconnected(NodeId node) override;

 private:
  Client& ClientOf(GroupId group) const;
  // Sends `operation` to the group that owns its key. Its keys must already be
  // routing keys.
  void Route(Operation operation);
  void Send(GroupId group, Operation operation);
  // Gives the completion to the caller.
  void DeliverCompletion(Completion& completion);
  void OnCompleted(Completion& completion) override;
  void OnTimer(std::uint64_t cookie) override;
  // Reads the directory after a pause, and sends the refused operations again.
  void RefreshAndRetry();
  void ResendRefused();
  void CheckSilentGroups();
  // Reads the directory periodically, every options_.refresh_interval.
  void RefreshMembers();
  // Gives each group's client the members that the directory lists.
  void ApplyDirectoryMembers();

  const ShardedOptions options_;
  env::Env* const env_;
  CompletionSink* const sink_;
  std::map<GroupId, std::unique_ptr<Client>> clients_;
  std::unique_ptr<DirectoryClient> directory_;
  // Operations refused by a group that does not own their key, oldest first.
  std::vector<Completion> misrouted_ops_;
  bool refreshing_ = false;
  // For each group: since when the client has waited for a successful response;
  // 0: it does not wait.
  std::map<GroupId, Nanos> awaited_since_;
  bool silence_timer_armed_ = false;  // the timer for CheckSilentGroups is set
};

}  // namespace wringer::client

#endif  // WR_ENGINE_CLIENT_SHARDED_CLIENT_H_
