#include "sim/systems/kv/cluster/sim_node.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/base/check.h"
#include "engine/base/hash.h"
#include "engine/replica/audit/state_audit.h"
#include "engine/replica/state/stored_value.h"

namespace wringer::sim {
namespace {

// The first id for operations that the node itself issues. Greater than the ids
// of all clients, and different at each boot.
OpId FirstOpOf(NodeId node, Incarnation boot) {
  constexpr int kNodeShift = 44;
  constexpr int kBootShift = 24;
  return OpId{std::uint64_t{1} << 60 |
              std::uint64_t{node.value()} << kNodeShift |
              std::uint64_t{boot.value()} << kBootShift};
}

}  // namespace

SimNode::SimNode(const SimNodeDependencies& parts, NodeId id,
                 const DiskOptions& disk, OptionsFactory options)
    : observer_of_(parts.observer_of),
      options_factory_(std::move(options)),
      machine_({parts.world, parts.network, parts.trace, parts.on_disk_event,
                parts.before_disk_call},
               id, disk) {}

SimNode::~SimNode() {
  if (up()) Kill(CrashType::kProcess, {});
}

void SimNode::Boot() {
  booted_at_ = runtime().world()->now();
  machine_.Boot([this](env::Env* env) { StartProcess(env); });
}

void SimNode::StartProcess(env::Env* env) {
  const Incarnation boot = runtime().incarnation();
  node::NodeOptions options = options_factory_();
  for (replica::ReplicaOptions& one : options.replicas) {
    one.replication.bootstrap = !bootstrapped_groups_.contains(one.group);
  }
  for (auto* const replicas : {&options.replicas, &options.joinable_replicas}) {
    for (replica::ReplicaOptions& one : *replicas) {
      // With ClusterSpec::upgrade, the first boot runs the old program, which
      // knows no newer log format.
      if (boot == Incarnation{1}) one.newest_format = one.initial_format;
      one.keep_tombstones = tombstone_retention_.value_or(one.keep_tombstones);
    }
  }
  if (options.shard_manager.has_value()) {
    options.shard_manager->client.client.incarnation = boot;
    options.shard_manager->first_op = FirstOpOf(id(), boot);
  }
  if (options.txn_resolver.has_value()) {
    options.txn_resolver->client.client.incarnation = boot;
    options.txn_resolver->first_op = FirstOpOf(id(), boot);
  }
  auto node = node::Node::Create(options, env, observer_of_);
  WR_CHECK_MSG(node.ok(), std::string(node.status().message()));
  node_ = std::move(*node);
  node_->Boot();
}

void SimNode::KeepTombstonesFor(Nanos time) {
  tombstone_retention_ = time;
  if (!up()) return;
  const WorldScope scope(runtime().world(), id());
  for (const auto& replica : replicas()) replica->KeepTombstonesFor(time);
}

replica::ReplicaView SimNode::Inspect() const {
  if (!replicas().empty()) return first_replica().Inspect();
  replica::ReplicaView none;
  none.id = id();
  return none;
}

bool SimNode::serving() const {
  if (!up()) return false;
  return absl::c_all_of(replicas(), [](const auto& replica) {
    return replica->Inspect().state == replica::ReplicaState::kServing;
  });
}

bool SimNode::halted() const {
  if (!up()) return false;
  return absl::c_any_of(replicas(), [](const auto& replica) {
    return replica->Inspect().state == replica::ReplicaState::kHalted;
  });
}

void SimNode::NoteLosses(const replica::Replica& replica,
                         NodeCrashReport* report) {
  const replica::ReplicaView view = replica.Inspect();
  if (view.durable != log_store::DurablePoint{})
    bootstrapped_groups_.insert(replica.group());
  if (view.log_last.index > view.durable.log.index) {
    report->log_entries_lost += view.log_last.index - view.durable.log.index;
  }
}

std::map<GroupId, SimNode::EngineWork> SimNode::EngineWorkByGroup() const {
  std::map<GroupId, EngineWork> all = earlier_work_;
  if (!up()) return all;
  for (const auto& replica : replicas()) {
    // A replica that does not serve may have no open storage engine.
    if (!Serves(replica->group())) continue;
    const storage::EngineStats stats = replica->engine_stats();
    const replica::BusyTimes busy = replica->busy_times();
    EngineWork& work = all[replica->group()];
    work.busy.reads += busy.reads;
    work.busy.writes += busy.writes;
    work.bytes_written += stats.bytes_written;
    work.cache_hits += stats.cache_hits;
    work.cache_misses += stats.cache_misses;
  }
  return all;
}

NodeCrashReport SimNode::Kill(CrashType death, const PowerLossChoice& choice) {
  WR_CHECK(up());
  earlier_work_ = EngineWorkByGroup();
  NodeCrashReport losses;
  for (const auto& replica : replicas()) {
    NoteLosses(*replica, &losses);
    left_groups_.erase(replica->group());
  }
  for (const auto& replica : node_->closing_replicas())
    NoteLosses(*replica, &losses);
  NodeCrashReport report =
      machine_.Kill(death, choice, [this] { node_.reset(); });
  report.log_entries_lost = losses.log_entries_lost;
  return report;
}

namespace {

bool DecodeStoredItem(bool has_log, Slice stored, SimNode::StoredItem* item) {
  Slice value;
  std::string held;
  if (has_log) {
    replica::StoredValue decoded;
    if (!replica::DecodeStored(stored, &decoded)) return false;
    item->tag = decoded.tag;
    item->found = !decoded.tombstone;
    value = decoded.value;
  } else {
    replication::VersionedValue decoded;
    if (!replica::DecodeVersioned(stored, &decoded)) return false;
    item->tag = decoded.version.op;
    item->found = !decoded.tombstone;
    held = std::move(decoded.value);
    value = held;
  }
  item->digest = item->found ? Hash64(value) : 0;
  return true;
}

}  // namespace

void SimNode::Dump(GroupId group, OnDumped on_done) {
  replica::Replica* const replica = FindReplica(group);
  WR_CHECK(replica != nullptr);
  runtime().Spawn("dump", [replica, on_done = std::move(on_done)] {
    std::vector<StoredItem> items;
    const bool has_log = replica->capabilities().has_log;
    absl::Status audit = replica::AuditState(
        replica->engine(), has_log, [&](Slice key, Slice stored) {
          StoredItem item;
          item.key = std::string(key);
          if (DecodeStoredItem(has_log, stored, &item))
            items.push_back(std::move(item));
        });
    on_done(std::move(items), std::move(audit));
  });
}

}  // namespace wringer::sim
