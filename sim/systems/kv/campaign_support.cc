#include "sim/systems/kv/campaign_support.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/scenario/names.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/run/kv_result.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/swarm/draws.h"
#include "sim/systems/kv/workload/op_source.h"

namespace wringer::sim {
namespace {

ScriptKind KindOf(const PlannedOp& op) {
  if (op.merge) return ScriptKind::kMerge;
  switch (op.kind) {
    case wire::OpKind::kPut:
      return ScriptKind::kPut;
    case wire::OpKind::kDelete:
      return ScriptKind::kDelete;
    case wire::OpKind::kCas:
      return ScriptKind::kCas;
    case wire::OpKind::kQuery:
      return ScriptKind::kScan;
    case wire::OpKind::kTxn:
      return op.txn.kind;
    case wire::OpKind::kGet:
    case wire::OpKind::kRegisterSession:
    case wire::OpKind::kBatch:
    case wire::OpKind::kRead:
    case wire::OpKind::kShard:
    case wire::OpKind::kFormat:
    case wire::OpKind::kMeasure:
    case wire::OpKind::kExpire:
    case wire::OpKind::kPurge:
    case wire::OpKind::kUsers:
      break;
  }
  return ScriptKind::kGet;
}

ScriptedOp ToScriptedOp(const PlannedOp& op, std::uint32_t client, Nanos at) {
  ScriptedOp row;
  row.id = op.id.value();
  row.client = client;
  row.at = at;
  row.kind = KindOf(op);
  row.key = op.key_number;
  if (op.value_size > 0) row.value = op.value_size;
  return row;
}

// True if the run uses the option at `path` even when the option's own model or
// engine is not selected.
bool IsUsedWhenUnselected(const Scenario& scenario, Slice path) {
  const ConfigServiceKind config = scenario.cluster.config_service;
  if (config != ConfigServiceKind::kNone &&
      DesignOf(scenario).UsesConfigEpochs(scenario)) {
    // The config service takes its timeouts from the options of the failure
    // detector. If it uses Raft, it also reads the options of Raft.
    if (absl::StartsWith(path, "replication.detector.")) return true;
    if (absl::StartsWith(path, "replication.raft.")) {
      return config == ConfigServiceKind::kRaft;
    }
  }
  // All engines use these.
  return path == "storage.memory.checkpoint_every" || path == "storage.scrub";
}

}  // namespace

std::vector<ScriptedOp> OperationsOf(const Scenario& scenario,
                                     const RunResult& result) {
  const WorkloadSpec& spec = scenario.workload;
  if (!spec.script.empty()) return spec.script;
  const OpSource source(spec, result.seed);
  std::vector<ScriptedOp> rows;
  for (std::uint32_t client = 1; client <= spec.clients; ++client) {
    const std::vector<Nanos>& due = Kv(result).schedule[client];
    for (std::size_t i = 0; i < due.size(); ++i) {
      rows.push_back(
          ToScriptedOp(source.Make(client, i, due[i] >= scenario.run.length),
                       client, due[i]));
    }
  }
  absl::c_stable_sort(rows, [](const ScriptedOp& a, const ScriptedOp& b) {
    return std::tie(a.at, a.client) < std::tie(b.at, b.client);
  });
  return rows;
}

bool IsUnusedSetting(const Scenario& scenario, Slice path) {
  if (IsUsedWhenUnselected(scenario, path)) return false;
  const auto below = [path](Slice table) {
    return path.size() > table.size() && path[table.size()] == '.' &&
           path.substr(0, table.size()) == table;
  };
  for (const ReplicationModel model : AllModels()) {
    if (model == Kv(scenario).replication.model) continue;
    if (below(absl::StrCat("replication.", NameOf(model)))) return true;
  }
  const bool of_an_engine = below("storage") && path != "storage.engine";
  if (of_an_engine && !below("storage." + Kv(scenario).storage.engine))
    return true;
  return below("replication.detector") && !RunsDetector(scenario);
}

bool RemoveReplica(NodeId node, Scenario* scenario) {
  NodeId& primary = Kv(*scenario).replication.primary_backup.primary;
  if (primary == node) return false;
  if (IsReplica(primary) && primary > node)
    primary = NodeId(primary.value() - 1);
  QuorumOptions& quorum = Kv(*scenario).replication.quorum;
  quorum.n = std::min<std::uint32_t>(quorum.n, scenario->cluster.nodes);
  quorum.w = std::min<std::uint32_t>(quorum.w, quorum.n / 2 + 1);
  quorum.r = std::min<std::uint32_t>(quorum.r, quorum.n / 2 + 1);
  return true;
}

std::vector<std::pair<std::string, Scenario>> WithOtherEngines(
    const Scenario& scenario) {
  std::vector<std::pair<std::string, Scenario>> all;
  for (const Slice name : StorageEngineChoices().ImplementedNames()) {
    if (name == Kv(scenario).storage.engine) continue;
    Scenario& other = all.emplace_back(name, scenario).second;
    Kv(other).storage.engine = std::string(name);
  }
  return all;
}

// A mark of a replication model, such as "raft.elected", needs that model.
bool CanReachMark(const Scenario& scenario, Slice mark) {
  return absl::c_none_of(AllModels(), [&](ReplicationModel model) {
    return model != Kv(scenario).replication.model &&
           absl::StartsWith(mark, absl::StrCat(NameOf(model), "."));
  });
}

}  // namespace wringer::sim
