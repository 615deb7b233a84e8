// Forwards the reports of one group's replicas to the oracles of that group,
// and the important reports also to the cluster. Each group has its own log,
// leader and state, so each needs its own oracles. The config service is also
// such a group.
#ifndef WR_SIM_SYSTEMS_KV_CLUSTER_GROUP_MONITOR_H_
#define WR_SIM_SYSTEMS_KV_CLUSTER_GROUP_MONITOR_H_

#include <map>
#include <set>
#include <vector>

#include "engine/base/group.h"
#include "engine/replica/contract/introspection.h"
#include "sim/systems/kv/oracle/by_node.h"
#include "sim/systems/kv/oracle/leaderless/store_mirror.h"
#include "sim/systems/kv/oracle/oracle.h"

namespace wringer::sim {

// Gets the reports that matter to the whole cluster, after the oracles.
class GroupListener {
 public:
  virtual ~GroupListener() = default;
  // Called when the replica of `group` on `node` starts to serve after a boot.
  virtual void OnServing(GroupId group, NodeId node) = 0;
  virtual void OnRole(GroupId group, const replica::RoleChanged& role) = 0;
  virtual void OnOwnership(const replica::OwnershipChanged& change) = 0;
  virtual void OnHalted(const replica::ReplicaHalted& halted) = 0;
  virtual void OnDeleted(const replica::ReplicaDeleted& deleted) = 0;
};

struct GroupMonitorOptions {
  GroupId group;
  bool has_log = true;         // false: leaderless
  bool watches_store = false;  // see ReplicaObserver
  // Leaderless only: what the stores hold, and the number of copies that a
  // write waits for.
  const StoreMirror* store_mirror = nullptr;
  std::size_t write_copies = 0;
};

class GroupMonitor final : public replica::ReplicaObserver {
 public:
  // `listener` must outlive the monitor.
  GroupMonitor(const GroupMonitorOptions& options, GroupListener* listener)
      : options_(options), listener_(listener) {}

  // `observer` gets all reports from now on. Observers are called in order of
  // addition.
  void AddObserver(Oracle* observer);
  // `observer` gets only the views that a config service installs.
  void AddViewObserver(Oracle* observer) {
    view_observers_.push_back(observer);
  }
  const std::vector<Oracle*>& observers() const { return observers_; }

  GroupId group() const { return options_.group; }
  // The leader of the highest term, even if it is down; kNoNode before the
  // first leader.
  NodeId leader() const { return leader_; }
  Term leader_term() const { return leader_term_; }
  // The leader before leader(); kNoNode if there was none.
  NodeId former_leader() const { return former_leader_; }

  // Whether the node has ever promised, executed or stored something. A real
  // server records the same fact in its data directory (daemon/data_dir.h).
  bool HasServed(NodeId node) { return has_served_[node] != 0; }

  void OnDeath(NodeCrashEvent death);
  // A write or sync failed. That can lose unsynced data, even if the node dies
  // before it notices the error.
  void OnFailedWrite(NodeId node) { nodes_with_failed_io_.insert(node); }
  // The node lost synced data and cannot detect the loss. `only_log`: the node
  // still has its term and vote, so it cannot vote twice in one term.
  void OnSilentLoss(NodeId node, bool only_log = false);
  // Records how far the replica's log is durable and applied. Call it before a
  // replica dies, and for all replicas before OnDiskReplaced.
  void NoteState(const replica::ReplicaView& view);
  // The greatest end of the node's durable log that NoteState has seen.
  LogPosition LongestLog(NodeId node) { return longest_log_[node]; }
  // The disk of `node` was wiped, or replaced by an old copy. Returns true if
  // the group can continue only from old copies. A member counts as replaced
  // until it has caught up. The result is true if at least one replaced member
  // has an old copy, and:
  //   - all `members` are replaced, or
  //   - a majority is replaced, and the other members lack an entry that a
  //     replaced member had executed, or
  //   - leaderless: as many members are replaced as a write waits for, and an
  //     acknowledged write is in no store now.
  bool OnDiskReplaced(NodeId node, bool old_copy,
                      const std::vector<NodeId>& members);

  bool watches_store() const override { return options_.watches_store; }
  void OnServing(const replica::ReplicaView& view) override;
  void OnPromise(const replica::PromiseSent& promise) override;
  void OnAppended(const replica::EntriesAppended& appended) override;
  void OnApplied(const replica::EntryApplied& applied) override;
  void OnPurging(const replica::TombstonesPurging& purging) override;
  void OnStoreChanged(const replica::StoreChanged& change) override;
  void OnStoreRead(const replica::StoreRead& read) override;
  void OnStateLost(NodeId node, const absl::Status& damage) override;
  void OnSnapshotCorrupt(NodeId node, const absl::Status& why) override;
  void OnScrubbed(NodeId node) override;
  void OnWriteAcknowledged(const replica::WriteAcknowledged& answer) override;
  void OnSnapshotInstalling(
      const replica::SnapshotInstalling& installing) override;
  void OnSnapshotInstalled(
      const replica::SnapshotInstallFinished& installed) override;
  void OnRoleChanged(const replica::RoleChanged& role) override;
  void OnViewInstalled(const replica::ViewInstalled& installed) override;
  void OnOwnershipChanged(const replica::OwnershipChanged& change) override;
  void OnHalted(const replica::ReplicaHalted& halted) override;
  void OnDeleted(const replica::ReplicaDeleted& deleted) override;

 private:
  // Called with the first entries that a node appends as leader.
  void OnTermBegins(const replica::EntriesAppended& appended);
  // Leaderless only: whether an acknowledged write is in no store.
  bool StoresLackWrites(const std::vector<NodeId>& members) const;

  const GroupMonitorOptions options_;
  GroupListener* const listener_;
  std::vector<Oracle*> observers_;
  std::vector<Oracle*> view_observers_;
  // Nodes that discarded log and data since boot.
  std::set<NodeId> reset_nodes_;
  // Nodes with a failed write or sync since their boot, and leaderless nodes
  // that a disk failure has halted.
  std::set<NodeId> nodes_with_failed_io_;
  // Nodes that have not caught up since their disk was replaced. The value is
  // true for an old copy, and false for an empty disk.
  std::map<NodeId, bool> replaced_disks_;
  ByNode<LogPosition> longest_log_;
  ByNode<LogPosition> max_executed_;  // the greatest, also on earlier disks
  ByNode<std::uint8_t> has_served_;
  // The last term that the node has begun since its boot.
  ByNode<Term> last_term_begun_;
  std::set<Term> begun_terms_;  // all terms that a node has begun
  // A copy of `begun_terms_` from the last silent loss that was not `only_log`.
  // The node may have forgotten these terms, so they may begin again.
  std::set<Term> maybe_forgotten_terms_;
  std::set<Term> terms_begun_twice_;
  bool had_silent_loss_ = false;
  // The greatest term in a node's log, or in messages on their way to it.
  ByNode<std::optional<Term>> max_possible_term_;
  LogPosition newest_executed_;
  NodeId leader_;
  NodeId former_leader_;
  Term leader_term_;
};

}  // namespace wringer::sim

#endif  // WR_SIM_SYSTEMS_KV_CLUSTER_GROUP_MONITOR_H_
