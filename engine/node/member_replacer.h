// Finds dead members of groups, and writes into the directory which nodes
// replace them. Also writes there the voters that the leaders report.
// ShardManager uses this class while this node leads group 1.
// engine/shard/members.h describes all steps of a replacement.
#ifndef WR_ENGINE_NODE_MEMBER_REPLACER_H_
#define WR_ENGINE_NODE_MEMBER_REPLACER_H_

#include <map>
#include <memory>
#include <set>
#include <vector>

#include "engine/client/sharded_client.h"
#include "engine/env/env.h"
#include "engine/node/options.h"
#include "engine/shard/balancer.h"
#include "engine/shard/members.h"

namespace wringer::node {

class MemberReplacer {
 public:
  // Pointers must outlive the replacer.
  MemberReplacer(const ShardManagerOptions& options, const env::Env* env,
                 client::ShardedClient* client);

  // Records that `from` is alive and leads the groups in `reports`.
  void OnReport(NodeId from, const std::vector<shard::GroupReport>& reports);
  // Starts a change of the directory, if one is needed.
  void Poll();

 private:
  // Returns one row for every group, even if its members never changed.
  std::vector<shard::GroupMembers> MembersOfAllGroups() const;
  std::vector<shard::NodeState> NodeStates() const;
  static bool ReplacesDeadMember(const shard::GroupMembers& row,
                                 const std::vector<shard::NodeState>& nodes);
  void WriteMembers(const shard::GroupMembers& row);

  const ShardManagerOptions& options_;
  const env::Env* const env_;
  client::ShardedClient* const client_;
  const Nanos started_at_;
  Nanos next_poll_;
  std::map<NodeId, Nanos> last_report_at_;  // when each node last reported
  std::map<GroupId, shard::GroupReport> reports_;  // newest per group
  // Groups in which a dead member is being replaced.
  std::set<GroupId> groups_in_replacement_;
  // True while a directory change is in flight. Only one is allowed, because
  // more would queue up and delay moves of shards. Shared with the change's
  // callback, which may outlive this replacer.
  std::shared_ptr<bool> change_in_flight_ = std::make_shared<bool>(false);
};

}  // namespace wringer::node

#endif  // WR_ENGINE_NODE_MEMBER_REPLACER_H_
