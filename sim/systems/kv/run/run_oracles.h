// Creates the oracles of one group of replicas and connects them with the
// cluster. The guarantees of the design decide which oracles there are. Each
// oracle is a file in sim/systems/kv/oracle. The oracles of the first data
// group also watch the config service.
#ifndef WR_SIM_SYSTEMS_KV_RUN_RUN_ORACLES_H_
#define WR_SIM_SYSTEMS_KV_RUN_RUN_ORACLES_H_

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "sim/harness/run.h"
#include "sim/scenario/scenario.h"
#include "sim/systems/kv/cluster/cluster.h"
#include "sim/systems/kv/oracle/by_node.h"
#include "sim/systems/kv/oracle/config_oracle.h"
#include "sim/systems/kv/oracle/corruption_oracle.h"
#include "sim/systems/kv/oracle/election/amnesia_oracle.h"
#include "sim/systems/kv/oracle/election/commit_oracle.h"
#include "sim/systems/kv/oracle/election/majority_oracle.h"
#include "sim/systems/kv/oracle/election/membership_oracle.h"
#include "sim/systems/kv/oracle/election/silent_losses.h"
#include "sim/systems/kv/oracle/election/vote_oracle.h"
#include "sim/systems/kv/oracle/fence_oracle.h"
#include "sim/systems/kv/oracle/leader_oracle.h"
#include "sim/systems/kv/oracle/leaderless/conflict_oracle.h"
#include "sim/systems/kv/oracle/leaderless/hint_oracle.h"
#include "sim/systems/kv/oracle/leaderless/overlap_oracle.h"
#include "sim/systems/kv/oracle/leaderless/rebuild_oracle.h"
#include "sim/systems/kv/oracle/leaderless/version_oracle.h"
#include "sim/systems/kv/oracle/lease_oracle.h"
#include "sim/systems/kv/oracle/log/admission_oracle.h"
#include "sim/systems/kv/oracle/log/claim_oracle.h"
#include "sim/systems/kv/oracle/log/decision_oracle.h"
#include "sim/systems/kv/oracle/log/kept_log_oracle.h"
#include "sim/systems/kv/oracle/log/leader_logs.h"
#include "sim/systems/kv/oracle/log/lineage_oracle.h"
#include "sim/systems/kv/oracle/log/lock_oracle.h"
#include "sim/systems/kv/oracle/log/log_oracle.h"
#include "sim/systems/kv/oracle/log/once_oracle.h"
#include "sim/systems/kv/oracle/owner_oracle.h"
#include "sim/systems/kv/oracle/promise_oracle.h"
#include "sim/systems/kv/oracle/state_oracle.h"
#include "sim/systems/kv/oracle/unsynced_losses.h"
#include "sim/systems/kv/run/group_events.h"
#include "sim/world/core/world.h"

namespace wringer::sim {

class RunOracles final : public ReplicaProbe, private WorldObserver {
 public:
  // The oracles get their events from `events`. REQUIRES: the arguments stay
  // valid while this object is used, and `cluster` is destroyed before this
  // object, because the destructors of its nodes still report to the oracles.
  RunOracles(const Scenario& scenario, Cluster* cluster, World* world,
             GroupEvents* events, const client::GroupNodes& group);
  RunOracles(const RunOracles&) = delete;
  RunOracles& operator=(const RunOracles&) = delete;

  // Adds a finding for `audit`, the error of the final scan of a node's data.
  void OnAudit(NodeId node, const absl::Status& audit) {
    findings_.Add(node, "state",
                  "failed the final audit: " + std::string(audit.message()));
  }

  bool OwnersMayDisagree() const {
    return owner_oracle_ != nullptr && owner_oracle_->may_disagree();
  }
  // Checks the final owners of all shards. Does nothing while a shard moves, or
  // if this is not the first data group.
  void CheckShards();

  // Leaderless models: checks every successful response against the versions
  // that the owners of its key stored at that time. Returns nullopt for other
  // models.
  std::optional<CopyCoverage> CheckCopies(const reports::History& history);

  // The entries that replicas had executed and that none of `survivors` has.
  std::optional<LogForks> ForksFrom(
      const LineageOracle::Survivors& survivors) const;

  GroupId group() const { return group_.group; }
  const FindingLog& findings() const { return findings_; }
  const PromiseOracle& promise_oracle() const { return promise_oracle_; }
  const ConfigOracle& config_oracle() const { return config_oracle_; }
  const StateOracle& state_oracle() const { return state_oracle_; }
  // Statistics of write conflicts; nullopt unless several leaders accept
  // writes.
  std::optional<WriteConflicts> CountConflicts(
      const reports::History& history) const;
  const LineageOracle& lineage() const { return lineage_; }
  // Nodes whose damaged disks lost the end of the log in an undetectable way.
  std::vector<NodeId> NodesWithSilentLoss() const {
    return election_oracles_ ? election_oracles_->losses.NodesWithLoss()
                             : std::vector<NodeId>();
  }

 private:
  // The oracles of elections, for the replicas or for the config group.
  struct ElectionOracles {
    // `first_voters` are the initial voters among `nodes`.
    ElectionOracles(RunOracles* run, const std::vector<NodeId>& nodes,
                    const std::vector<NodeId>& first_voters);
    std::array<Oracle*, 5> all() {
      return {&losses, &commit_oracle, &majority_oracle, &amnesia_oracle,
              &membership_oracle};
    }

    SilentLosses losses;
    CommitOracle commit_oracle;
    MajorityOracle majority_oracle;
    AmnesiaOracle amnesia_oracle;
    MembershipOracle membership_oracle;
  };

  // Passes the event to the oracles that check something after each event.
  void AfterEvent(const EventRecord& event) override;
  // Does nothing if the node's replica has not changed since the last call.
  void UpdateElectionOracles(NodeId node, ElectionOracles* elections);

  void UpdateKeptLogOracle(NodeId node);

  void WatchReplicas();
  void WatchAdmissions();
  void WatchStores();
  void WatchConfigGroup();
  void WatchLeases();
  void WatchElections();
  void WatchShards();

  void Observe(Oracle* oracle) { cluster_->AddObserver(oracle, group_.group); }
  // Returns the node's replica of this group; for a config node, its replica of
  // the config group. Null if there is none.
  const replica::Replica* ReplicaOn(NodeId id) const;
  std::optional<replica::ReplicaView> InspectReplica(NodeId id) const override;
  const replication::Status* StatusOf(NodeId id) const override;
  replication::ElectionView ElectionOf(NodeId id) const override;
  MetaVersion DurableMetaOf(NodeId id) const override;
  Nanos LeaseLeft(NodeId id) const override;
  std::string MissingAfterPowerLoss(
      NodeId id, LogPosition log, MetaVersion meta,
      const std::vector<LogIndex>& known) const override;
  // kNoNode if no replica has that name.
  NodeId NodeOf(Slice name) const;

  const Scenario& scenario_;
  Cluster* const cluster_;
  World* const world_;
  const client::GroupNodes group_;
  FindingLog findings_;
  UnsyncedLosses unsynced_losses_;
  PromiseOracle promise_oracle_;
  StateOracle state_oracle_;
  LineageOracle lineage_;
  LeaderLogs leader_logs_;
  OnceOracle at_most_once_;
  LockOracle lock_oracle_;
  LogOracle log_oracle_;
  LeaderOracle leader_oracle_;
  FenceOracle fence_oracle_;
  CorruptionOracle corruption_oracle_;
  LeaseOracle lease_oracle_;
  bool watches_leases_ = false;
  ConfigOracle config_oracle_;
  VoteOracle vote_oracle_;  // checks replicas and config nodes
  // For the config group, which has its own log.
  StateOracle config_state_oracle_;
  LogOracle config_log_oracle_;
  LeaderOracle config_leader_oracle_;
  std::unique_ptr<HintOracle> hint_oracle_;          // leaderless models
  std::unique_ptr<OverlapOracle> overlap_oracle_;    // leaderless models
  std::unique_ptr<RebuildOracle> rebuild_oracle_;    // leaderless models
  std::unique_ptr<VersionOracle> version_oracle_;    // last writer wins
  std::unique_ptr<ConflictOracle> conflict_oracle_;  // multi-leader
  std::unique_ptr<ClaimOracle> claim_oracle_;        // models with a log
  std::unique_ptr<KeptLogOracle> kept_log_oracle_;  // with replication.keep_log
  std::unique_ptr<AdmissionOracle> admission_oracle_;  // primary-backup, sync
  std::unique_ptr<OwnerOracle> owner_oracle_;          // checks all groups
  std::unique_ptr<DecisionOracle> decision_oracle_;    // checks all groups
  std::unique_ptr<ElectionOracles> election_oracles_;  // raft
  // For the config group.
  std::unique_ptr<ElectionOracles> config_election_oracles_;
  // The replica that the election oracles last saw, and its
  // Replica::change_count at that time.
  ByNode<std::pair<const replica::Replica*, std::uint64_t>> last_seen_replicas_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_RUN_RUN_ORACLES_H_
