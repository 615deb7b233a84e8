#include "sim/systems/kv/run/lost_writes.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "sim/systems/kv/run/kv_result.h"

namespace wringer::sim {
namespace {

// For each answered write whose log entry is known: whether a replica has it. A
// write that was sent to several groups is kept if one of them has it.
absl::flat_hash_map<OpId, bool> WriteSurvivalInLogs(
    const Cluster& cluster, const Recoverability& core,
    const std::vector<std::unique_ptr<RunOracles>>& all_oracles,
    RunResult* result) {
  absl::flat_hash_map<OpId, bool> kept;
  for (const auto& oracles : all_oracles) {
    LineageOracle::Survivors survivors;
    for (const SimNode* node : core.CoreNodes()) {
      const replica::Replica* replica = node->FindReplica(oracles->group());
      if (replica == nullptr || !node->Serves(oracles->group())) continue;
      if (!core.IsMember(node->id(), oracles->group())) continue;
      if (node->id() == cluster.Witness()) continue;
      survivors.emplace_back(node->id(), replica->Inspect().applied.index);
    }
    if (!cluster.sharded()) Kv(*result).forks = oracles->ForksFrom(survivors);
    for (const auto& [op, has] : oracles->lineage().SurvivalByOp(survivors)) {
      kept[op] |= has;
    }
  }
  return kept;
}

}  // namespace

void CountLostWrites(
    const Cluster& cluster, const Recoverability& core,
    const std::vector<std::unique_ptr<RunOracles>>& all_oracles,
    RunResult* result) {
  absl::flat_hash_map<OpId, bool> kept;
  if (cluster.capabilities().has_log) {
    kept = WriteSurvivalInLogs(cluster, core, all_oracles, result);
  } else {
    std::set<NodeId> nodes;
    for (const SimNode* node : core.CoreNodes()) nodes.insert(node->id());
    for (const OpId op : cluster.store_mirror()->LostWrites(nodes)) {
      kept[op] = false;
    }
    absl::flat_hash_map<OpId, const reports::Operation*> writes;
    for (const reports::Operation& op : result->history.ops()) {
      if (op.WriteAcknowledged()) writes[OpId(op.op_id)] = &op;
    }
    for (const auto& [loser, winner] :
         cluster.store_mirror()->superseded_writes()) {
      if (writes.contains(loser) && writes.contains(winner) &&
          writes[winner]->return_seq < writes[loser]->call_seq) {
        kept[loser] = false;
      }
    }
  }
  std::vector<reports::OpIndex>& lost =
      Kv(*result).writes_lost_from_replicas.emplace();
  const reports::History& history = result->history;
  for (reports::OpIndex i = 0; i < history.size(); ++i) {
    const reports::Operation& op = history.op(i);
    if (!op.WriteAcknowledged()) continue;
    const auto entry = kept.find(OpId(op.op_id));
    if (entry != kept.end() && !entry->second) lost.push_back(i);
  }
}

void CountLostBeyondAllLogs(const Cluster& cluster, RunResult* result) {
  LogIndex end;
  for (const auto& node : cluster.nodes()) {
    const replica::Replica* const replica = node->FindReplica(kFirstDataGroup);
    // The disk of a replica that does not run may hold anything.
    if (replica == nullptr || replica->status() == nullptr) return;
    end = std::max(
        {end, replica->status()->last_log.index, replica->applied().index});
  }
  std::vector<reports::OpIndex> lost;
  const reports::History& history = result->history;
  for (reports::OpIndex i = 0; i < history.size(); ++i) {
    const reports::Operation& op = history.op(i);
    if (op.WriteAcknowledged() && op.log_position.entry() > end.value())
      lost.push_back(i);
  }
  if (!lost.empty()) Kv(*result).writes_lost_from_replicas = std::move(lost);
}

}  // namespace wringer::sim
