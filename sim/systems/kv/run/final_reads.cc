#include "sim/systems/kv/run/final_reads.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"

namespace wringer::sim {

void FinalReads::StartReads() {
  OpSource& source = cluster_->op_source();
  std::vector<PlannedOp> gets;
  for (std::uint64_t key = 0; key < source.key_count(); ++key) {
    gets.push_back(source.MakeGet(key, ScriptOpId(kFinalReadIds, key)));
  }
  if (auto audit =
          source.MakeAudit(ScriptOpId(kFinalReadIds, source.key_count()))) {
    gets.push_back(*std::move(audit));
  }
  constexpr std::size_t kAtATime = 16;
  cluster_->NewScriptClient().StartScript(
      std::move(gets), kAtATime,
      [state = state_] { state->reads_done = true; });
}

std::vector<std::uint64_t> FinalReads::UnreadKeys() const {
  const std::uint64_t first = ScriptOpId(kFinalReadIds, 0).value();
  const std::uint64_t keys = cluster_->op_source().key_count();
  std::vector<std::uint64_t> unread;
  for (const reports::Operation& op : history_->ops()) {
    if (op.op_id < first || op.op_id >= first + keys) continue;
    if (op.outcome != reports::Outcome::kOk) unread.push_back(op.op_id - first);
  }
  return unread;
}

void FinalReads::StartDumps() {
  const std::vector<const SimNode*> core = recoverability_->CoreNodes();
  state_->dumps.clear();
  state_->groups_read.clear();
  state_->txn_versions.clear();
  for (const reports::Transaction& txn : history_->transactions()) {
    for (const reports::TxnAccess& access : txn.accesses) {
      state_->txn_keys.emplace(history_->key_name(access.key));
    }
  }
  owners_ = FindOwners();
  for (const auto& node : cluster_->nodes()) {
    const std::size_t place = state_->dumps.size();
    Dump dump;
    dump.node = node->id();
    state_->dumps.push_back(std::move(dump));
    const bool asked = absl::c_linear_search(core, node.get());
    if (!asked || !node->up() || node->id() == cluster_->Witness()) continue;
    state_->dumps.back().applied = node->Inspect().applied.index.value();
    for (const auto& replica : node->replicas()) {
      if (!recoverability_->IsMember(node->id(), replica->group())) continue;
      if (!node->Serves(replica->group())) {
        state_->dumps.back().unreadable = true;
        continue;
      }
      ++state_->dumps.back().pending_replicas;
      StartDump(node.get(), replica->group(), place);
    }
  }
}

namespace {

// Adds the tombstones that the replica has purged, so that the checkers know
// which deletion removed each absent key.
void AddPurgedTombstones(const StringMap<OpId>& purged,
                         shard::Placement placement,
                         std::vector<SimNode::StoredItem>* items) {
  if (purged.empty()) return;
  StringSet stored;
  for (const SimNode::StoredItem& item : *items) stored.insert(item.key);
  for (const auto& [name, tag] : purged) {
    std::string key = shard::RoutingKey(placement, name);
    if (stored.contains(key)) continue;
    items->push_back({.key = std::move(key), .tag = tag, .purged = true});
  }
  std::ranges::sort(*items, {}, &SimNode::StoredItem::key);
}

}  // namespace

// A group may still store keys of a range that has moved to another group. The
// dump omits them, because no client can read them. It also omits keys with a
// '/' (IsTxnKey) that no transaction in the history uses, such as the counters
// and sets of `merge` operations.
void FinalReads::StartDump(SimNode* node, GroupId group, std::size_t place) {
  ++state_->pending_dumps;
  // An engine that detects damage reports an error instead of returning the
  // data. That is correct behaviour and not a finding, but the data is then
  // unknown.
  const bool corrupt = node->node_disk().corrupt();
  node->Dump(
      group, [state = state_, cluster = cluster_, group, place, corrupt](
                 std::vector<SimNode::StoredItem> items, absl::Status audit) {
        Dump& taken = state->dumps[place];
        taken.unreadable |= !audit.ok() && !absl::IsInternal(audit);
        const shard::Table& table = cluster->shard_table();
        if (const PurgeLedger* const purges = cluster->purge_ledger()) {
          AddPurgedTombstones(purges->PurgedOn(group, taken.node),
                              table.placement(), &items);
        }
        for (SimNode::StoredItem& item : items) {
          if (table.Find(item.key).group != group) continue;
          item.key = std::string(shard::UserKey(table.placement(), item.key));
          if (TxnSource::IsTxnKey(item.key)) {
            if (audit.ok()) state->txn_versions[item.key] = item.tag.value();
            if (!state->txn_keys.contains(item.key)) continue;
          }
          taken.items.push_back(std::move(item));
        }
        if (audit.ok()) state->groups_read.insert(group);
        const bool waived =
            corrupt && (absl::IsDataLoss(audit) || absl::IsUnavailable(audit));
        if (!waived) taken.audit.Update(audit);
        if (--taken.pending_replicas == 0) taken.complete = !taken.unreadable;
        if (taken.unreadable) taken.items.clear();
        --state->pending_dumps;
      });
}

void FinalReads::Audit(RunOracles* oracles) const {
  for (const Dump& dump : state_->dumps) {
    if (!dump.audit.ok()) oracles->OnAudit(dump.node, dump.audit);
  }
}

void FinalReads::RecordFinalState(Nanos healed,
                                  std::optional<Nanos> converged_after,
                                  std::optional<Nanos> limit,
                                  NodeId reference_node) {
  reports::FinalState& final_state = history_->final_state();
  final_state.recorded = true;
  final_state.healed_ns = healed;
  if (converged_after) final_state.converged_ns = healed + *converged_after;
  final_state.limit_ns = limit.value_or(0);
  final_state.owners = std::move(owners_);
  for (const Dump& dump : state_->dumps) {
    reports::FinalReplica replica;
    replica.node = history_->InternName(NodeName(dump.node));
    replica.applied = dump.applied;
    replica.reachable = dump.complete;
    replica.authoritative = dump.node == reference_node;
    for (const SimNode::StoredItem& item : dump.items) {
      replica.entries.push_back({.key = history_->InternKey(item.key),
                                 .tag = wire::TagBeforeExpiry(item.tag).value(),
                                 .digest = item.digest,
                                 .found = item.found});
    }
    final_state.replicas.push_back(std::move(replica));
  }
}

std::map<reports::KeyId, reports::Tag> FinalReads::TxnVersions(
    std::set<reports::KeyId>* expired) const {
  std::map<reports::KeyId, reports::Tag> versions;
  if (history_->transactions().empty()) return versions;
  for (reports::KeyId key = 0; key < history_->key_count(); ++key) {
    const Slice name = history_->key_name(key);
    if (!TxnSource::IsTxnKey(name)) continue;
    const GroupId group = cluster_->shard_table().FindUserKey(name).group;
    if (!state_->groups_read.contains(group)) continue;
    const auto held = state_->txn_versions.find(std::string(name));
    const OpId tag(held == state_->txn_versions.end() ? reports::kInitialTag
                                                      : held->second);
    versions[key] = wire::TagBeforeExpiry(tag).value();
    if (versions[key] != tag.value()) expired->insert(key);
  }
  return versions;
}

std::set<std::pair<std::string, OpId>> FinalReads::Tombstones() const {
  std::set<std::pair<std::string, OpId>> tombstones;
  for (const Dump& dump : state_->dumps) {
    for (const SimNode::StoredItem& item : dump.items) {
      if (!item.found && !item.purged) tombstones.emplace(item.key, item.tag);
    }
  }
  return tombstones;
}

std::vector<reports::KeyOwners> FinalReads::FindOwners() const {
  std::vector<reports::KeyOwners> all;
  StoreMirror* stores = cluster_->store_mirror();
  if (stores == nullptr && !cluster_->sharded()) return all;
  std::vector<std::string> names(state_->txn_keys.begin(),
                                 state_->txn_keys.end());
  for (std::uint64_t key = 0; key < cluster_->op_source().key_count(); ++key) {
    names.push_back(cluster_->op_source().KeyName(key));
  }
  for (const std::string& name : names) {
    reports::KeyOwners owners{.key = history_->InternKey(name)};
    const std::vector<NodeId> nodes = stores != nullptr
                                          ? stores->Owners(name)
                                          : cluster_->NodesHostingKey(name);
    const GroupId group = cluster_->shard_table().FindUserKey(name).group;
    for (const NodeId node : nodes) {
      // A new member may have no replica yet.
      const bool dumped =
          stores != nullptr || (recoverability_->IsMember(node, group) &&
                                cluster_->FindNode(node)->Serves(group));
      if (!dumped) continue;
      owners.nodes.push_back(history_->InternName(NodeName(node)));
    }
    all.push_back(std::move(owners));
  }
  return all;
}

}  // namespace wringer::sim
