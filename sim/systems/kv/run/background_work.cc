#include "sim/systems/kv/run/background_work.h"

#include <optional>
#include <set>

#include "absl/algorithm/container.h"
#include "engine/base/format.h"
#include "sim/systems/kv/run/settling.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {
namespace {

// The first format in which a leader may complete an index by itself.
constexpr Format kMinFormatForIndexBuild = 2;

constexpr Nanos kTombstoneRetention = 50 * kMillisecond;

// A group purges nothing until it has been upgraded.
bool MayPurge(const SimNode* node) {
  return node->up() && absl::c_all_of(node->replicas(), [](const auto& one) {
           return one->format() == kNewestFormat;
         });
}

bool IsPrepared(const txn::Participant::Records::value_type& record) {
  return record.second.state == txn::TxnRecord::State::kPrepared;
}

bool HoldsLocks(const replica::Replica& replica) {
  const auto* const records = replica.transactions();
  return records != nullptr && absl::c_any_of(*records, IsPrepared);
}

// Calls `visit` for each replica in the core that holds locks.
template <typename Visit>
void VisitLockHolders(const Cluster& cluster, const Recoverability& core,
                      Visit visit) {
  for (const auto& node : cluster.nodes()) {
    if (!node->up()) continue;
    for (const auto& replica : node->replicas()) {
      if (HoldsLocks(*replica) && core.IsMember(node->id(), replica->group())) {
        visit(*replica);
      }
    }
  }
}

class GroupWork {
 public:
  GroupWork(const Cluster& cluster, const Recoverability& core,
            const client::GroupNodes& group, std::vector<BackgroundWork>* all)
      : cluster_(cluster), core_(core), group_(group), all_(all) {}

  void Find(bool upgrades) {
    for (const NodeId id : group_.nodes) {
      const SimNode& node = *cluster_.FindNode(id);
      const replica::Replica* const replica = node.FindReplica(group_.group);
      if (replica == nullptr || replica->status() == nullptr) continue;
      if (!core_.IsHealed(id, group_.group)) continue;
      const bool building = replica->indexes() != nullptr &&
                            absl::c_any_of(*replica->indexes(), IsIncomplete);
      // A witness gets entries without their commands, so its format stays.
      const bool old = upgrades && id != cluster_.Witness() &&
                       replica->indexes() != nullptr &&
                       replica->format() < kNewestFormat;
      const replication::Status& status = *replica->status();
      const bool has_work = HoldsLocks(*replica) || building || old ||
                            status.lost_data || !status.demoted.empty();
      if (!has_work || !core_.IsMember(id, group_.group)) continue;
      if (HoldsLocks(*replica)) Add(Rule::kLocksEnd, id);
      if (old) Add(Rule::kUpgradeEnds, id, WhyNoUpgrade());
      if (building) {
        const bool may = replica->format() >= kMinFormatForIndexBuild;
        Add(Rule::kIndexEnds, id, may ? std::nullopt : WhyNoUpgrade());
      }
      FindRebuilds(id, *replica);
    }
  }

 private:
  static bool IsIncomplete(const query::Index& index) {
    return index.completed_at == LogIndex();
  }

  void FindRebuilds(NodeId id, const replica::Replica& replica) {
    const replication::Status& status = *replica.status();
    if (status.lost_data) {
      // Without a log, a rebuild reads from all other nodes.
      const bool waits = !cluster_.capabilities().has_log && !AllAreHealed();
      Add(Rule::kRebuildEnds, id,
          waits ? std::optional(Waiver::kNeedsNodes) : std::nullopt);
    }
    if (!replica.is_leader()) return;
    for (const NodeId demoted : status.demoted) {
      if (!core_.IsHealed(demoted, group_.group)) continue;
      Add(Rule::kRebuildEnds, demoted);
    }
  }

  bool AllAreHealed() const {
    return absl::c_all_of(group_.nodes, [this](NodeId id) {
      return core_.IsHealed(id, group_.group);
    });
  }

  std::optional<Waiver> WhyNoUpgrade() const {
    const bool all_new = absl::c_all_of(group_.nodes, [this](NodeId id) {
      const replica::Replica* const replica =
          cluster_.FindNode(id)->FindReplica(group_.group);
      if (replica == nullptr) return !cluster_.HostsReplica(id, group_.group);
      return replica->options().newest_format == kNewestFormat;
    });
    if (all_new && AllAreHealed()) return std::nullopt;
    return Waiver::kOldNodes;
  }

  void Add(Rule rule, NodeId node, std::optional<Waiver> waiver = {}) {
    if (!found_.insert(rule).second) return;
    const std::uint32_t group = cluster_.sharded() ? group_.group.value() : 0;
    all_->push_back({rule, group, node, waiver});
  }

  const Cluster& cluster_;
  const Recoverability& core_;
  const client::GroupNodes& group_;
  std::vector<BackgroundWork>* const all_;
  std::set<Rule> found_;
};

}  // namespace

std::vector<BackgroundWork> PendingWork(const Scenario& scenario,
                                        const Cluster& cluster,
                                        const Recoverability& core) {
  std::vector<BackgroundWork> all;
  if (cluster.HasPendingShardChange()) all.push_back({Rule::kMoveEnds});
  for (const client::GroupNodes& group : cluster.all_groups()) {
    GroupWork(cluster, core, group, &all).Find(Kv(scenario.cluster).upgrade);
  }
  return all;
}

bool HasLocks(const Cluster& cluster, const Recoverability& core) {
  bool any = false;
  VisitLockHolders(cluster, core, [&any](const auto&) { any = true; });
  return any;
}

std::vector<std::string> LockedKeys(const Cluster& cluster,
                                    const Recoverability& core) {
  std::set<std::string> keys;
  const auto add = [&](Slice key) {
    keys.emplace(shard::UserKey(cluster.shard_table().placement(), key));
  };
  VisitLockHolders(cluster, core, [&](const replica::Replica& replica) {
    for (const auto& [id, record] : *replica.transactions()) {
      for (const txn::BufferedWrite& write : record.writes) add(write.key);
      for (const std::string& key : record.reads) add(key);
    }
  });
  return {keys.begin(), keys.end()};
}

std::uint64_t WorkDone(const Cluster& cluster) {
  std::uint64_t sum = 0;
  for (const auto& node : cluster.nodes()) {
    if (!node->serving()) continue;
    for (const auto& replica : node->replicas()) {
      const replica::ReplicaView view = replica->Inspect();
      sum += view.applied.index.value() + view.snapshot_progress;
    }
  }
  return sum;
}

PurgeResult AwaitPurge(const Scenario& scenario, const Cluster& cluster,
                       const Recoverability& core,
                       const FinalReads& final_reads,
                       absl::FunctionRef<bool(Nanos pause)> dump_after) {
  if (!absl::c_all_of(core.CoreNodes(), MayPurge)) return {};
  if (!dump_after(0) || !final_reads.dumps_done()) return {};
  auto left = final_reads.Tombstones();
  PurgeResult result{.tombstones = left.size(), .unpurged_keys = {}};
  for (const auto& node : cluster.nodes()) {
    node->KeepTombstonesFor(kTombstoneRetention);
  }
  const Nanos limit =
      kSecond + RepairTimeOf(scenario) + Kv(scenario.cluster).keep_tombstones;
  for (Nanos waited = 0; !left.empty() && waited < limit;) {
    const Nanos pause = waited + 2 * kTombstoneRetention;
    if (!dump_after(pause) || !final_reads.dumps_done()) return {};
    waited += pause;
    const auto stored = final_reads.Tombstones();
    std::erase_if(left, [&](const auto& one) { return !stored.contains(one); });
  }
  for (const auto& [key, tag] : left) result.unpurged_keys.push_back(key);
  return result;
}

}  // namespace wringer::sim
