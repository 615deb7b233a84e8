// Holds all participants of one run: replicas, config service, clients and
// network. Implements FaultTarget, through which the nemesis injects faults.
//
// The cluster records which nodes were up and which were leaders, and forwards
// the reports of nodes to the oracles. run.cc controls the phases of a run.
#ifndef WR_SIM_SYSTEMS_KV_CLUSTER_CLUSTER_H_
#define WR_SIM_SYSTEMS_KV_CLUSTER_CLUSTER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "engine/replica/contract/introspection.h"
#include "engine/shard/table.h"
#include "reports/history/history.h"
#include "sim/harness/halt.h"
#include "sim/scenario/scenario.h"
#include "sim/systems/kv/cluster/client_host.h"
#include "sim/systems/kv/cluster/config_host.h"
#include "sim/systems/kv/cluster/directory_mirror.h"
#include "sim/systems/kv/cluster/group_monitor.h"
#include "sim/systems/kv/cluster/role_recorder.h"
#include "sim/systems/kv/cluster/shard_operator.h"
#include "sim/systems/kv/cluster/sim_node.h"
#include "sim/systems/kv/cluster/supervisor.h"
#include "sim/systems/kv/oracle/leaderless/store_mirror.h"
#include "sim/systems/kv/oracle/log/purge_ledger.h"
#include "sim/systems/kv/oracle/oracle.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/workload/op_source.h"
#include "sim/systems/kv/workload/recorder.h"
#include "sim/world/core/trace.h"
#include "sim/world/core/world.h"
#include "sim/world/fault/fault_driver.h"
#include "sim/world/fault/fault_target.h"
#include "sim/world/net/sim_network.h"

namespace wringer::sim {

struct ClusterOptions {
  // Report disk writes and syncs to the fault driver.
  bool report_disk_events = false;
  // Offer the disk calls of replicas to the fault driver, which may hold them.
  bool intercept_disk_calls = false;
  // See RunOptions::on_site. Needs `intercept_disk_calls`.
  std::function<void(NodeId node, Slice call, Slice file,
                     std::optional<Nanos> at)>
      on_site{};
  // Tell clients that a message may arrive twice.
  bool links_may_duplicate = false;
  // The initial shard table; unset: that of the scenario.
  std::optional<shard::Table> shards{};
};

// How long a probe client (see NewProbeClient) waits for one replica.
inline constexpr Nanos kProbeAttemptTimeout = 1 * kSecond;

class Cluster final : public FaultTarget,
                      private GroupListener,
                      private WorkloadListener {
 public:
  // Returns kInvalidArgument if the scenario is invalid. The objects behind the
  // pointers must outlive the cluster.
  static absl::StatusOr<std::unique_ptr<Cluster>> Create(
      const Scenario& scenario, const ClusterOptions& options, World* world,
      TraceHub* trace, reports::History* history);
  ~Cluster() override;

  void BootAll();
  // From now on, halted nodes are not restarted.
  void StopSupervisor() { supervisor_.Stop(); }
  // From now on `observer` gets all reports of the replicas of `group`, and the
  // boots, deaths and disk faults of nodes. Observers are called in the order
  // in which they were added.
  void AddObserver(Oracle* observer, GroupId group = kFirstDataGroup);
  // Tells all observers that the node lost synced data and cannot detect the
  // loss. `only_log`: the node still has its term and vote.
  void NotifySilentLoss(NodeId node, bool only_log) const;
  // Calls Oracle::OnUnsyncedLoss of all observers of the group.
  void NotifyUnsyncedLoss(GroupId group) const;
  // Like AddObserver, for the config service. Does nothing if there is no
  // config service.
  void AddConfigObserver(Oracle* observer) {
    if (config_monitor_ != nullptr) config_monitor_->AddObserver(observer);
  }
  // Like AddConfigObserver, but `observer` gets only the installed views.
  void AddViewObserver(Oracle* observer) {
    if (config_monitor_ != nullptr) config_monitor_->AddViewObserver(observer);
  }
  // Sets the driver that receives every event which can trigger a fault.
  // `driver` may be null.
  void set_driver(FaultDriver* driver) { driver_ = driver; }

  // ---- clients ----
  // `elapsed`: time since the clock of the scenario started.
  void StartClients(Nanos elapsed);
  void StopClients();
  // See Deployment::BeginFairWorld.
  void BeginFairLoad(std::uint32_t calls_per_second);
  bool ClientsIdle() const;
  // True if the workload has no further call to make or to wait for.
  bool ClientsFinished() const;
  // Creates the "script client", which sends the simulator's own requests, such
  // as preloading and final reads. Destroys the previous script client.
  SimClient& NewScriptClient();
  // Like NewScriptClient, for a single request while some replicas may be down.
  // The client has about enough time to try each replica once; in a leaderless
  // model, to try only one replica. Each `attempt` (0, 1, ...) starts at a
  // different replica and has its own session. It reports to `recorder`, which
  // must outlive the cluster. It reads at the level of the final reads if
  // `strong`, and otherwise at that of the workload.
  SimClient& NewProbeClient(std::uint32_t attempt, bool strong,
                            Recorder* recorder);
  OpSource& op_source() { return op_source_; }
  const Recorder& recorder() const { return recorder_; }
  // Null unless tombstones are purged under load.
  const PurgeLedger* purge_ledger() const { return purge_ledger_.get(); }

  // ---- state ----
  bool AllServing() const;
  // True if every replica serves and, in a model with leaders, each group has
  // had a leader (see GroupMonitor::leader).
  bool Ready() const;
  // True if ReplicasAgree() holds for each group. In leaderless models: if
  // every replica serves, all owners of a key hold the same version, and all
  // hints are delivered.
  bool Converged() const;
  // The node that votes and stores no data; kNoNode if there is none.
  NodeId Witness() const;
  // Whether the replicas of `group` on `nodes` serve, have applied their whole
  // logs, are at the same log index, and hold the same data (except a witness).
  // For models with a log.
  bool ReplicasAgree(const std::vector<const SimNode*>& nodes,
                     GroupId group = kFirstDataGroup) const;
  // The current view of the config service. For a Raft config service, this is
  // the newest view among the members that are up. Null if there is no view.
  const replication::ClusterView* ConfigView() const;
  const replication::Capabilities& capabilities() const {
    return capabilities_;
  }
  // The groups that store user data. Never empty.
  const std::vector<client::GroupNodes>& groups() const { return groups_; }
  // Returns groups(), followed by group 1 if it holds the directory of shards.
  // Each group lists all nodes that may ever have one of its replicas. If the
  // balancer replaces dead members, each group lists every node.
  const std::vector<client::GroupNodes>& all_groups() const {
    return possible_members_;
  }
  // The initial members of `group`.
  const std::vector<NodeId>& InitialMembers(GroupId group) const;
  // Whether `node` has a replica of `group` or, if it is down, had one.
  bool HostsReplica(NodeId node, GroupId group) const;
  // See GroupMonitor::LongestLog.
  LogPosition LongestLog(NodeId node, GroupId group) const {
    return MonitorOf(group).LongestLog(node);
  }
  bool sharded() const { return groups_.size() > 1; }
  // Which group owns which key range.
  const shard::Table& shard_table() const {
    return directory_.directory().table();
  }
  // Every table since the load began, oldest first.
  std::vector<TimestampedTable> ShardTableHistory() const {
    return directory_.TableHistory();
  }
  // Returns the initial members of every group, and all later changes.
  std::vector<TimestampedMembers> MembersOverTime() const;
  // True if !HasPendingShardChange(), and the balancer is off or paused.
  bool ShardsAreIdle() const;
  // True if a split, move or merge of a shard is pending.
  bool HasPendingShardChange() const;
  // Called after each change of the directory of shards.
  void set_on_directory_change(DirectoryMirror::ChangeCallback hook) {
    directory_.set_on_change(std::move(hook));
  }
  // The nodes that all_groups() lists for the group that owns `key`.
  const std::vector<NodeId>& NodesHostingKey(Slice key) const;
  std::vector<std::unique_ptr<SimNode>>& nodes() { return nodes_; }
  const std::vector<std::unique_ptr<SimNode>>& nodes() const { return nodes_; }
  // Returns null if `id` is not a replica.
  SimNode* FindNode(NodeId id) const {
    return IsReplica(id) ? FindProcess(id) : nullptr;
  }
  // Returns null if `id` is neither a replica nor a member of a Raft config
  // service.
  SimNode* FindProcess(NodeId id) const {
    return id.value() < processes_.size() ? processes_[id.value()] : nullptr;
  }
  // The contents of leaderless stores; null for other models.
  StoreMirror* store_mirror() { return store_mirror_.get(); }
  const StoreMirror* store_mirror() const { return store_mirror_.get(); }
  // The members of the Raft config service; empty if there is no such service.
  const std::vector<std::unique_ptr<SimNode>>& config_members() const {
    return config_members_;
  }
  // The calls that nodes made after they were killed.
  std::vector<std::string> Defects() const;
  // The first halt of each node for each reason.
  const std::vector<Halt>& halts() const { return halts_; }

  // FaultTarget.
  const std::vector<NodeId>& Replicas() const override { return replicas_; }
  const std::vector<NodeId>& ConfigNodes() const override {
    return config_nodes_;
  }
  const std::vector<NodeId>& Clients() const override { return client_ids_; }
  std::vector<NodeId> Zone(Slice name) const override;
  // SetLinks calls this before any group exists, so `monitors_` may be empty.
  NodeId Leader() const override {
    return monitors_.empty() ? kNoNode : monitors_.front()->leader();
  }
  std::vector<NodeId> Leaders() const override;
  NodeId FormerLeader() const override {
    return monitors_.front()->former_leader();
  }
  bool HasRoles() const override { return capabilities_.has_leader; }
  NodeId ConfigLeader() const override {
    return config_monitor_ == nullptr ? kNoNode : config_monitor_->leader();
  }
  bool Up(NodeId node) const override;
  bool Paused(NodeId node) const override;
  NodeCrashReport Kill(NodeId node, CrashType death,
                       const PowerLossChoice& choice) override;
  void Restart(NodeId node) override;
  void Pause(NodeId node) override;
  std::uint64_t Resume(NodeId node) override;
  World& world() override { return *world_; }
  Nanos now() const { return world_->now(); }
  SimNetwork& network() override { return network_; }
  const SimNetwork& network() const { return network_; }
  NodeRuntime* Runtime(NodeId node) override;
  NodeDisk* Disk(NodeId node) override;
  void NoteDiskCopied(NodeId node) override;
  bool NoteDiskReplaced(NodeId node, bool old_copy) override;
  void NoteClockFault(NodeId node, const FaultSpec& fault) override;
  CommandResult ChangeConfig(ConfigAction action, NodeId node,
                             const std::vector<NodeId>& in_sync) override;
  CommandResult ChangeMembership(MembershipAction action,
                                 const std::vector<NodeId>& nodes,
                                 GroupId group) override;
  CommandResult ChangeShards(const FaultSpec& command) override;

 private:
  Cluster(const Scenario& scenario, const ClusterOptions& options,
          const replication::Capabilities& capabilities, World* world,
          TraceHub* trace, reports::History* history);
  absl::Status Build();
  absl::Status BuildConfig(NodeId id);
  // Creates a process with its disk and clocks.
  absl::StatusOr<std::unique_ptr<SimNode>> NewProcess(NodeId id);
  void WatchGroups();
  node::NodeOptions OptionsOf(NodeId id) const;
  node::ShardManagerOptions MakeShardManagerOptions() const;
  node::TxnResolverOptions MakeTxnResolverOptions() const;
  bool replaces_dead_members() const {
    return sharded() &&
           shard::ReplacesDeadNodes(Kv(scenario_.cluster).balancer);
  }
  // REQUIRES: `group` exists. kClusterGroup means the config service, or the
  // directory of shards.
  GroupMonitor& MonitorOf(GroupId group) const;
  // Calls `callback` for the config service if `node` is one of its members.
  // Otherwise calls it for all groups, even those without a replica on `node`.
  void ForEachGroupMonitor(
      NodeId node, absl::FunctionRef<void(GroupMonitor*)> callback) const;
  // Like ForEachGroupMonitor, but calls `callback` for each oracle of these
  // groups.
  void ForEachOracle(NodeId node,
                     absl::FunctionRef<void(Oracle*)> callback) const;
  // Tells the oracles that a fault corrupted stored bytes of the node.
  void NotifyDiskCorrupted(NodeId node);
  // Called when the node has read corrupted bytes of `path`. Tells the oracles
  // if a scrub did the read.
  void OnCorruptRead(const SimNode& process, Slice path) const;
  // Tells the oracles that the node's disk has lost or corrupted stored bytes.
  void NotifyDataLoss(NodeId node, const DiskLosses& losses);
  void Boot(SimNode* process);
  void WatchPurges();
  // Blocks the calling fiber while a fault holds the call.
  void BeforeDiskCall(NodeRuntime* runtime, Slice call, Slice path);
  void BuildClients();
  void BuildShardOperator();
  // Returns options for a sharded client with many retries and a long deadline.
  client::ShardedOptions RetryingClientOptions() const;
  SimClientOptions ClientOptions(std::uint32_t number) const;
  SimClientOptions ScriptClientOptions() const;
  SimClient& ReplaceScriptClient(SimClientOptions options, Recorder* recorder);
  // Makes the config service appoint `node` as the primary.
  CommandResult GrantEpoch(NodeId node, const std::vector<NodeId>& in_sync);
  // Tells the replica directly to become leader, without the config service.
  CommandResult Promote(NodeId node);
  // Asks the leader of the raft config service to appoint `node`.
  CommandResult AppointViaConfigLeader(NodeId node,
                                       const std::vector<NodeId>& in_sync);
  CommandResult ChangeGroupMembers(MembershipAction action,
                                   const std::vector<NodeId>& nodes,
                                   GroupId group);
  void RecordNodeEvent(NodeId node, reports::NodeEventKind kind,
                       std::uint64_t term = 0);

  // GroupListener.
  void OnServing(GroupId group, NodeId node) override;
  void OnRole(GroupId group, const replica::RoleChanged& role) override;
  void OnOwnership(const replica::OwnershipChanged& change) override;
  void OnHalted(const replica::ReplicaHalted& halted) override;
  void OnDeleted(const replica::ReplicaDeleted& deleted) override;
  // Only the oracles of the first group check which keys were served.
  void NotifyKeysServed(const KeysServed& served) {
    for (Oracle* oracle : monitors_.front()->observers()) {
      oracle->OnServed(served);
    }
  }
  // WorkloadListener.
  void OnWriteAcked(NodeId by) override;
  void OnSucceeded(const client::Completion& completion) override;
  void OnScanned(OpId query, const query::QueryResult& answer) override;

  const Scenario scenario_;
  const ClusterOptions options_;
  const replication::Capabilities capabilities_;
  World* world_;
  TraceHub* trace_;
  reports::History* history_;
  SimNetwork network_;
  FaultDriver* driver_ = nullptr;
  std::unique_ptr<StoreMirror> store_mirror_;
  std::unique_ptr<PurgeLedger> purge_ledger_;
  // Parallel to initial_members_. Never empty.
  std::vector<std::unique_ptr<GroupMonitor>> monitors_;
  // Null without a config service.
  std::unique_ptr<GroupMonitor> config_monitor_;
  // One recorder for the config service, and one for each group if there are
  // several groups.
  std::vector<std::unique_ptr<RoleRecorder>> role_recorders_;

  const std::vector<client::GroupNodes> groups_;
  std::vector<client::GroupNodes> initial_members_;  // with their first members
  std::vector<client::GroupNodes> possible_members_;  // see all_groups()
  const shard::Table initial_shards_;                 // the initial table
  DirectoryMirror directory_;
  std::vector<NodeId> replicas_;
  std::vector<NodeId> config_nodes_;
  std::vector<NodeId> client_ids_;
  std::vector<std::unique_ptr<SimNode>> nodes_;  // parallel to replicas_
  std::vector<std::unique_ptr<SimNode>> config_members_;
  std::unique_ptr<ConfigHost> config_host_;  // scripted config service
  std::vector<SimNode*> processes_;          // by node number
  OpSource op_source_;
  Recorder recorder_;
  std::vector<std::unique_ptr<ClientHost>> clients_;
  std::unique_ptr<ClientHost> script_client_;
  std::uint32_t script_clients_created_ = 0;  // created so far
  std::unique_ptr<ShardOperator> operator_;   // null without shards

  std::vector<Halt> halts_;
  std::set<NodeId> nodes_ever_down_;  // nodes that were down at least once
  std::set<std::pair<NodeId, GroupId>> followers_;  // only on nodes that are up
  Supervisor supervisor_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_CLUSTER_CLUSTER_H_
