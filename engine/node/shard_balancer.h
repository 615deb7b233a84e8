// Balances data size and load between the groups. It periodically measures all
// groups (a "survey"), lets the policy in engine/shard/balancer.h decide, and
// writes the decision (split, move or merge a shard) into the directory.
// ShardManager uses this class while this node leads group 1 and fewer than
// kMaxConcurrentMoves tasks exist. A task is a decision that is not carried out
// yet.
#ifndef WR_ENGINE_NODE_SHARD_BALANCER_H_
#define WR_ENGINE_NODE_SHARD_BALANCER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "engine/base/slice.h"
#include "engine/client/sharded_client.h"
#include "engine/env/env.h"
#include "engine/shard/balancer.h"

namespace wringer::node {

class ShardBalancer {
 public:
  // `groups` lists all groups that may own shards. Pointers must outlive the
  // balancer. It works during one `term` of the leader of group 1.
  ShardBalancer(const shard::BalancerOptions& options,
                std::vector<GroupId> groups, Term term, const env::Env* env,
                client::ShardedClient* client);

  // Starts a survey of the groups if one is due. The client's copy of the
  // directory must be up to date.
  void Poll();
  // Handles the response to an operation of kind kMeasure. Ignores it if the
  // balancer of an earlier term has sent the operation.
  void OnCompleted(const client::Completion& completion);

 private:
  struct ShardCooldown {
    Nanos cooldown_until = 0;  // not changed again before this time
    Nanos no_merge_until = 0;  // not merged before this time
  };

  void RequestLoads(GroupId group, std::vector<shard::KeyRange> ranges);
  void PlanRebalance();
  // The balancer's input for each shard, in the order of the table. `later` is
  // the table as it will be when all tasks are done.
  std::vector<shard::ShardLoad> Loads(const shard::Table& later, Nanos now);
  void IssueCommand(const shard::Command& command, Nanos now);

  const shard::BalancerOptions options_;
  const std::vector<GroupId> groups_;
  const Term term_;  // stored in operations, to recognize their responses
  const env::Env* const env_;
  client::ShardedClient* const client_;

  Nanos next_poll_ = 0;
  // Requests of the survey that have not ended.
  std::size_t outstanding_requests_ = 0;
  std::size_t groups_without_load_ = 0;  // groups whose loads are not known yet
  shard::Directory directory_;           // as it was when the survey began
  StringMap<shard::Load> measured_loads_;  // by first key
  StringMap<ShardCooldown> cooldowns_;     // by first key
};

}  // namespace wringer::node

#endif  // WR_ENGINE_NODE_SHARD_BALANCER_H_
