// Exchanges reports (report.h) with the other nodes. From them, the leader of
// each group computes how many more failures the group survives, and tells the
// followers. A node that is not a member only gets a rejection.
#ifndef WR_ENGINE_SERVER_DAEMON_MONITOR_MONITOR_H_
#define WR_ENGINE_SERVER_DAEMON_MONITOR_MONITOR_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "engine/posix/world.h"
#include "engine/server/daemon/monitor/membership_filter.h"
#include "engine/server/daemon/monitor/report.h"

namespace wringer::daemon {

// How many more of `voters` may fail while a majority has no problem.
std::uint32_t FailureTolerance(const std::vector<NodeId>& voters,
                               const std::map<NodeId, Problem>& problems);

class Monitor final : private env::MessageReceiver {
 public:
  // None of these functions may yield.
  class Host {
   public:
    virtual ~Host() = default;
    // The problem that this node has detected in itself.
    virtual Problem OwnProblem() const = 0;
    // The version of this node's list of users, and its text.
    virtual std::uint64_t UsersVersion() const = 0;
    virtual std::string UsersText() const = 0;
    // A member has sent its list of users.
    virtual void OnUsers(Slice text) = 0;
    // The node `by` does not count this one as a member. Without `certain`,
    // this node has too little of the log to tell whether it was removed or is
    // not added yet, but no node has accepted it for several seconds.
    virtual void OnRejectedAsNonMember(NodeId by, bool certain) = 0;
  };

  // Puts the filter in front of `node`, which receives from `bus` and has
  // booted. All pointers must outlive the monitor. See `MembershipFilter` for
  // `listed`.
  Monitor(NodeId self, posix::World* world, node::Node* node,
          env::MessageBus* bus, const MembershipFilter::Addresses* listed,
          Host* host);

  // The health of the replica's group as its leader has last reported it. If
  // there is no recent report, as this node sees it. REQUIRES: the replica has
  // started.
  GroupHealth HealthOf(const replica::Replica& replica) const;
  // The problem of this node, as detected by itself or by the leader of one of
  // its groups.
  Problem problem() const;
  const MembershipFilter& filter() const { return filter_; }
  // The last report of the member `peer`; null if there is no recent one.
  const Report* ReportOf(NodeId peer) const;

  // Sends the reports immediately.
  void SendReports();
  // False just after the start, until a member has reported that it has no
  // newer users, or none has answered for 2 s.
  bool KnowsUsers() const;
  // True if all connected members that report have the users of this node.
  bool UsersArePropagated() const;

 private:
  struct ReceivedReport {
    Report report;
    Nanos received_at = 0;
  };

  void OnMessage(NodeId from, Slice bytes) override;
  void RefuseNonMember(NodeId peer, const std::string& address);
  void OnRefusal(NodeId by, LogPosition at);
  void Run();
  GroupHealth ComputeHealth(const replica::Replica& replica) const;
  Problem ProblemOf(NodeId member, const replica::Replica& replica) const;
  Nanos Now() const { return world_->loop().Monotonic(); }

  const NodeId self_;
  posix::World* const world_;
  node::Node* const node_;
  Host* const host_;
  MembershipFilter filter_;
  const std::unique_ptr<env::MessageBus> bus_;  // for reports
  const Nanos started_;
  Nanos last_accepted_at_;  // when the last report arrived that was no refusal
  bool knows_users_ = false;
  std::map<NodeId, ReceivedReport> reports_;
  std::map<NodeId, Nanos> next_warning_;
  // The commit index of each group at the last reports, the oldest first.
  std::map<GroupId, std::deque<LogIndex>> commit_history_;
};

}  // namespace wringer::daemon

#endif  // WR_ENGINE_SERVER_DAEMON_MONITOR_MONITOR_H_
