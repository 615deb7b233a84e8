// Drops messages from nodes that are not members, before they reach this node's
// replicas.
//
// A removed node still knows the secret of the cluster, so it can connect. But
// the members must execute nothing for its clients. The log says who is a
// member. It may be out of date on this node, and the leader may be a member
// that it does not name yet. So the filter passes all replication messages, and
// Raft validates them.
#ifndef WR_ENGINE_SERVER_DAEMON_MONITOR_MEMBERSHIP_FILTER_H_
#define WR_ENGINE_SERVER_DAEMON_MONITOR_MEMBERSHIP_FILTER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "engine/env/message_bus.h"
#include "engine/node/node.h"

namespace wringer::daemon {

// All nodes that get the log of a group; some may be listed twice.
std::vector<NodeId> MembersIn(const replication::Status& status);

class MembershipFilter final : public env::MessageReceiver {
 public:
  using Addresses = std::map<NodeId, std::string>;

  // `listed` are the `members` of node.toml. It and `node` must outlive the
  // filter.
  MembershipFilter(NodeId self, node::Node* node, const Addresses* listed)
      : self_(self), node_(node), configured_members_(listed) {}

  void OnMessage(NodeId from, Slice bytes) override;

  // True if `peer` is a member of any group. In a leaderless cluster, the
  // members are those of node.toml.
  bool IsMember(NodeId peer) const;
  // How far this node has executed the log of the first data group, if all its
  // memberships are committed and it has lost no data. Only then may it tell
  // another node that it is not a member.
  std::optional<LogPosition> StablePosition() const;
  // True if this node was certainly removed, given that another node has
  // executed the log up to `at` and does not count it as a member.
  bool IsRemovedAt(LogPosition at) const;

  const Addresses& configured_members() const { return *configured_members_; }
  std::uint64_t refused_messages() const {
    return refused_messages_;
  }  // messages so far

 private:
  const NodeId self_;
  node::Node* const node_;
  const Addresses* const configured_members_;
  std::uint64_t refused_messages_ = 0;
};

}  // namespace wringer::daemon

#endif  // WR_ENGINE_SERVER_DAEMON_MONITOR_MEMBERSHIP_FILTER_H_
