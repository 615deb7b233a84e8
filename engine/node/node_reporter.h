// Reports which groups this node leads to the shard manager, which runs on the
// leader of group 1. Also makes the node's replicas match the rows of the
// directory. A row lists the members of one group (engine/shard/members.h).
// The reporter:
//
//   * creates a replica if the node should be a member of another group
//   * as leader of a group, changes its members to match the directory
//   * deletes its replica of a group that it has left
//
// The reports also show that the node is alive. Every response contains all
// rows of the directory that differ from the initial configuration, so a lost
// message only causes a delay. Every node, not only the manager, answers
// reports with the rows that it has. So a node that was down for a long time
// finds the manager, even if all members of group 1 have changed.
#ifndef WR_ENGINE_NODE_NODE_REPORTER_H_
#define WR_ENGINE_NODE_NODE_REPORTER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "engine/env/env.h"
#include "engine/node/removal_checker.h"
#include "engine/node/replica_set.h"
#include "engine/replication/replicator.h"
#include "engine/shard/members.h"

namespace wringer::node {

// Returns the next membership change that brings the leader's group closer to
// the voters `wanted`. New members first become learners, then voters. Learners
// that are not wanted are removed. Returns nullopt if nothing is left to do, or
// the next change must wait. Without `supports_joint_consensus`, one voter
// changes at a time.
std::optional<replication::ChangeMembers> NextMembershipChange(
    const replication::Status& leader, const std::vector<NodeId>& wanted,
    bool joint);

struct ReporterOptions {
  std::uint64_t cluster = 0;
  Nanos report_interval = 0;            // time between two reports
  std::vector<NodeId> directory_nodes;  // the initial members of group 1
  // The model can change several voters at once.
  bool supports_joint_consensus = true;
};

class NodeReporter final : private env::TimerTarget {
 public:
  // Pointers must outlive the reporter.
  NodeReporter(const ReporterOptions& options, env::Env* env,
               ReplicaSet* replicas);

  void Start();
  // Handles a response to a report: rows of the directory, from the manager or
  // another node.
  void OnReportResponse(Slice body);
  // Answers the report of node `from` when this node is not the active manager.
  void RespondToReport(NodeId from);
  // Handle the messages of removal_checker.h. OnMembersRequest: node `from`
  // asks whether it is a member of `group`. OnMembersResponse: node `from`
  // responds to this node's request.
  void OnMembersRequest(NodeId from, GroupId group, Slice body);
  void OnMembersResponse(NodeId from, GroupId group, Slice body);

 private:
  void OnTimer(std::uint64_t cookie) override;
  void Report();
  // The nodes that may manage the shards.
  std::vector<NodeId> ManagerCandidates() const;
  // Joins, leaves or reconfigures the group as `row` requires.
  void ReconcileGroup(const shard::GroupMembers& row);

  const ReporterOptions options_;
  env::Env* const env_;
  ReplicaSet* const replicas_;
  RemovalChecker removal_checker_;
  // The newest known row of each group that has changed.
  std::map<GroupId, shard::GroupMembers> members_by_group_;
};

}  // namespace wringer::node

#endif  // WR_ENGINE_NODE_NODE_REPORTER_H_
