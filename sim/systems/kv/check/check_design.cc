// Checks the design for contradictions: cluster, WAL, replication.
#include <map>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "engine/base/counted.h"
#include "sim/scenario/check/target.h"
#include "sim/scenario/names.h"
#include "sim/scenario/schema/schema.h"
#include "sim/systems/kv/check/checks.h"
#include "sim/systems/kv/design/common.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/scenario/synced_store.h"

namespace wringer::sim {
namespace {

void CheckWal(const Scenario& s, DiagnosticsByPath* diagnostics) {
  if (Kv(s).wal.delay == 0 && Kv(s).wal.sync == SyncPolicy::kInterval) {
    diagnostics->Error("wal.delay", "a sync interval cannot be 0s",
                       "set wal.delay, or sync = \"every\"");
  }
  if (Kv(s).wal.sync == SyncPolicy::kInterval &&
      !SyncsAtIntervals(Kv(s).storage, DesignOf(s).facts().has_log)) {
    diagnostics->Warning("wal.sync",
                         "SQLite does not sync at intervals, so in a "
                         "leaderless cluster this acts like \"none\"",
                         "use \"group\", or another storage.engine");
  }
}

void CheckStorage(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const auto& timeline = s.faults.timeline;
  const bool power_fails =
      absl::c_any_of(timeline,
                     [](const FaultSpec& fault) {
                       return fault.kind == FaultKind::kPowerLoss ||
                              fault.kind == FaultKind::kOsCrash;
                     }) ||
      (s.faults.random && (s.faults.random->power_loss.weight > 0 ||
                           s.faults.random->os_crash.weight > 0));
  const bool has_log = DesignOf(s).facts().has_log;
  if (!power_fails || KeepsDurableWrites(Kv(s).storage, has_log)) return;
  diagnostics->Warning(
      "storage.sqlite.synchronous",
      SyncsItsStore(Kv(s).storage)
          ? "a power loss may undo the last commits of this database, "
            "including acknowledged writes"
          : "a power loss may corrupt a database that is never synced: the "
            "node "
            "then refuses to serve it",
      "use \"full\" unless this is intended");
}

void CheckConfigGroup(const Scenario& s, DiagnosticsByPath* diagnostics) {
  if (s.cluster.config_service != ConfigServiceKind::kRaft) return;
  if (s.cluster.config_nodes % 2 == 0) {
    diagnostics->Warning(
        "cluster.config_nodes",
        absl::StrCat(s.cluster.config_nodes,
                     " members tolerate no more failures than ",
                     s.cluster.config_nodes - 1),
        "use an odd number");
  }
}

// Whether an axis of the file's [matrix] changes the key.
bool IsMatrixAxis(const Scenario& s, Slice key) {
  if (!s.matrix) return false;
  const auto& axes = s.matrix->axes;
  return absl::c_any_of(axes,
                        [key](const auto& axis) { return axis.key == key; });
}

// Warns about options for an engine or model ("part") that is not chosen,
// because they have no effect. `key` chooses one of `parts`; each part has its
// own table next to `key`.
//
// There is no warning if the file is meant to run with different parts: it has
// options for all of them, or its [matrix] varies `key`, or --set chose another
// part than the file.
void WarnOfUnselectedOptions(const Scenario& s, Slice key, Slice chosen,
                             const std::vector<std::string>& parts,
                             DiagnosticsByPath* diagnostics) {
  const Slice table = key.substr(0, key.rfind('.'));
  std::vector<std::string> idle;
  for (const std::string& part : parts) {
    const std::string path = absl::StrCat(table, ".", part);
    if (!diagnostics->IsWritten(path)) continue;
    const bool exchanged =
        diagnostics->IsFromSetFlag(key) && !diagnostics->IsFromSetFlag(path);
    if (part != chosen && !exchanged) idle.push_back(path);
  }
  if (idle.size() + 1 >= parts.size() || IsMatrixAxis(s, key)) return;
  // All engines use checkpoint_every, the only key of storage.memory.
  std::erase(idle, "storage.memory");
  // A replicated config service is a Raft group, so it uses replication.raft
  // with every model.
  if (s.cluster.config_service == ConfigServiceKind::kRaft) {
    std::erase(idle, "replication.raft");
  }
  for (const std::string& path : idle) {
    diagnostics->Warning(path,
                         absl::StrCat("these options have no effect: ", key,
                                      " is \"", chosen, "\""),
                         absl::StrCat("remove them, or choose ", key, " = \"",
                                      path.substr(table.size() + 1), "\""));
  }
}

std::vector<std::string> SubtableNames(const Table& table) {
  std::vector<std::string> names;
  for (const Field& field : table.fields) {
    if (field.form == Field::Form::kTable) names.emplace_back(field.key);
  }
  return names;
}

void CheckUnselectedOptions(const Scenario& s, DiagnosticsByPath* diagnostics) {
  std::vector<std::string> models = SubtableNames(ReplicationOptionTable());
  std::erase_if(models, [](const std::string& name) {
    return !FindName<ReplicationModel>(name);
  });
  WarnOfUnselectedOptions(s, "replication.model",
                          NameOf(Kv(s).replication.model), models, diagnostics);
  WarnOfUnselectedOptions(s, "storage.engine", Kv(s).storage.engine,
                          SubtableNames(StorageOptionTable()), diagnostics);
}

void CheckGroups(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const ClusterSpec& cluster = s.cluster;
  if (Kv(cluster).groups == 1) {
    const auto needs_groups = [&](const char* path, const char* what) {
      diagnostics->Error(path,
                         absl::StrCat(what, " requires more than one group"),
                         "set cluster.groups to 2 or more");
    };
    if (Kv(cluster).balancer.on) {
      needs_groups("cluster.balancer.on", "shard balancing");
    }
    if (Kv(cluster).balancer.replace_after > 0) {
      needs_groups("cluster.balancer.replace_after",
                   "automatic node replacement");
    }
    if (Kv(cluster).shards > 1) needs_groups("cluster.shards", "sharding");
    if (Kv(cluster).placement != shard::Placement::kRange) {
      needs_groups("cluster.placement", "hash placement");
    }
    return;
  }
  const std::string at = "cluster.groups";
  if (!DesignOf(s).facts().supports_sharding) {
    diagnostics->Error(at,
                       absl::StrCat("model \"", NameOf(Kv(s).replication.model),
                                    "\" does not support multiple groups"),
                       "set replication.model = \"raft\", or remove `groups`");
  }
  if (Kv(cluster).copies > cluster.nodes) {
    diagnostics->Error(
        "cluster.copies",
        absl::StrCat("a group cannot have ", Kv(cluster).copies,
                     " replicas on ", Pluralize(cluster.nodes, "node")),
        "lower copies, or raise cluster.nodes");
  } else if (Kv(cluster).groups * Kv(cluster).copies < cluster.nodes) {
    diagnostics->Error(
        at,
        absl::StrCat(Kv(cluster).groups, " groups of ",
                     Pluralize(Kv(cluster).copies, "replica"),
                     " leave some of the ", cluster.nodes, " nodes unused"),
        "raise groups or copies, or lower cluster.nodes");
  }
  const std::uint32_t shards =
      Kv(cluster).shards == 0 ? Kv(cluster).groups : Kv(cluster).shards;
  if (Kv(cluster).placement == shard::Placement::kHash) {
    if (shards <= shard::kSlots) return;
    diagnostics->Error("cluster.shards",
                       absl::StrCat("there are only ", shard::kSlots,
                                    " slots for ", shards, " shards"),
                       "lower shards, or set placement = \"range\"");
    return;
  }
  if (s.workload.keys.count < shards) {
    diagnostics->Error("workload.keys.count",
                       absl::StrCat("too few keys (", s.workload.keys.count,
                                    ") for ", shards, " shards"),
                       "raise the count: each shard needs at least one key");
  }
}

}  // namespace

void CheckDesign(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const Design& design = DesignOf(s);
  if (s.run.core != HealedCore::kAll) {
    diagnostics->ErrorUnlessOk("run.core", design.NeedsEveryNode(s));
  }
  CheckUnselectedOptions(s, diagnostics);
  CheckGroups(s, diagnostics);
  CheckWal(s, diagnostics);
  CheckStorage(s, diagnostics);
  CheckConfigGroup(s, diagnostics);
  design.CheckOptions(s, diagnostics);
}

}  // namespace wringer::sim
