// Checks that consecutive configurations overlap, so that no two of them can
// decide independently. A view is one decision of the config service: an epoch,
// its primary and its in-sync set.
//
//   view    all nodes install the same view for an epoch;
//           each epoch is the previous one plus 1, or jumps ahead to a multiple
//           of kEpochsPerRound (engine/replication/types.h explains why);
//           the primary is in sync;
//           a new primary comes from the previous in-sync set, and its view
//           adds no node to that set
//   quorum  when a leader changes the voters, every old majority overlaps
//           every new one (by single-node steps or by joint quorums)
#ifndef WR_SIM_SYSTEMS_KV_ORACLE_CONFIG_ORACLE_H_
#define WR_SIM_SYSTEMS_KV_ORACLE_CONFIG_ORACLE_H_

#include <cstddef>
#include <map>
#include <optional>
#include <vector>

#include "sim/systems/kv/oracle/by_node.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

// Whether every majority of `a` shares a node with every majority of `b`.
// REQUIRES: both are in ascending order.
bool MajoritiesIntersect(const std::vector<NodeId>& a,
                         const std::vector<NodeId>& b);

class ConfigOracle final : public Oracle {
 public:
  explicit ConfigOracle(FindingLog* log) : findings_(log) {}

  void OnViewInstalled(const replica::ViewInstalled& installed) override;
  void OnRoleChanged(const replica::RoleChanged& change) override {
    SetLeads(change.node, change.role == replication::Role::kLeader);
  }
  void OnDeath(const NodeCrashEvent& death) override {
    SetLeads(death.node, false);
  }
  void OnEntriesLost(Term) override {
    if (!views_.empty()) maybe_forgotten_epoch_ = views_.rbegin()->first;
  }
  void AfterEvent(NodeId node, const replication::Status* status) {
    Leader* const leader = leaders_.Find(node);
    if (status == nullptr || leader == nullptr) return;
    if (leader->leads) CheckLeader(node, *status, leader);
  }

  // Set if a config service lost data and then granted an epoch a second time.
  // The value is the number of findings in `findings_` at that moment. Later
  // findings prove nothing, because all rules assume that epochs are unique.
  std::optional<std::size_t> findings_before_regrant() const {
    return findings_before_regrant_;
  }

 private:
  struct Voters {
    Term term;
    std::uint64_t version = 0;
    std::vector<NodeId> current;
    std::vector<NodeId> next;  // empty unless in a joint configuration
  };
  struct Leader {
    bool leads = false;
    Voters last_voters{};  // term 0: none seen yet
  };
  void SetLeads(NodeId node, bool leads);
  void CheckLeader(NodeId node, const replication::Status& status,
                   Leader* leader);
  static bool QuorumsIntersect(const Voters& a, const Voters& b);
  void CheckViewChange(NodeId node, const replication::ClusterView& before,
                       const replication::ClusterView& view);

  FindingLog* const findings_;
  std::map<Epoch, replication::ClusterView> views_;
  // The service may have lost the views up to this one.
  Epoch maybe_forgotten_epoch_;
  std::optional<std::size_t> findings_before_regrant_;
  ByNode<Leader> leaders_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_ORACLE_CONFIG_ORACLE_H_
