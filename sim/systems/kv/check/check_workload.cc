// Checks the workload against the design.
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/settings/units.h"
#include "sim/scenario/check/load_changes.h"
#include "sim/scenario/check/target.h"
#include "sim/scenario/names.h"
#include "sim/scenario/schema/codecs_special.h"
#include "sim/systems/kv/check/checks.h"
#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/scenario/kv_spec.h"

namespace wringer::sim {
namespace {

using Write = WriteLevelSpec::Kind;

Slice NameOfLevel(Write level) {
  return kWriteLevels[static_cast<std::size_t>(level)];
}

// The write level k(N) asks for N copies. Only the nodes that store the key can
// provide them.
void CheckWriteCopies(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const bool owned = !DesignOf(s).facts().has_log;
  const std::uint32_t most = DesignOf(s).ReplicationFactor(s);
  const std::uint32_t copies = s.workload.levels.write.copies;
  if (copies <= most) return;
  diagnostics->Error(
      "workload.levels.write",
      absl::StrCat(
          "k(", copies, ") requires more copies than ",
          owned ? absl::StrCat("there are owners per key (n = ", most, ")")
                : "there are nodes"),
      absl::StrCat("use k(1) to k(", most, ")",
                   owned ? ", or raise replication.quorum.n" : ""));
}

void CheckWriteLevel(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const Write level = s.workload.levels.write.kind;
  const Slice name = NameOfLevel(level);
  const Design::WriteLevels known = DesignOf(s).WriteLevelsOf(s);
  const auto has = [&known](Write wanted) {
    return absl::c_linear_search(known, wanted);
  };
  constexpr Slice kPath = "workload.levels.write";
  if (!has(level)) {
    std::string names;
    for (const Write other : known) {
      absl::StrAppend(&names, names.empty() ? "" : ", ", NameOfLevel(other));
    }
    diagnostics->Error(
        kPath,
        absl::StrCat("model \"", NameOf(Kv(s).replication.model),
                     "\" does not support write level \"", name, "\""),
        absl::StrCat("supported levels: ", names));
  } else if (RequiresSyncedCopies(s.workload.levels.write) &&
             !SyncsBeforeAck(Kv(s).wal)) {
    diagnostics->Error(
        kPath,
        absl::StrCat("level \"", name,
                     "\" guarantees synced copies, but "
                     "wal.sync = \"",
                     NameOf(Kv(s).wal.sync), "\" provides at most \"os\""),
        absl::StrCat("use wal.sync = \"every\" or \"group\", or write = \"",
                     has(Write::kOs) ? "os" : "default", "\""));
  } else if (level == Write::kCount) {
    CheckWriteCopies(s, diagnostics);
  } else {
    diagnostics->ErrorUnlessOk(kPath, DesignOf(s).CheckWriteLevel(s));
  }
}

// Redis has no command for compare-and-set by version.
void CheckResp(const Scenario& s, DiagnosticsByPath* diagnostics) {
  if (s.workload.through != ClientPath::kResp) return;
  constexpr Slice kPath = "workload.protocol";
  const auto has = [&s](ScriptKind kind) {
    return absl::c_any_of(s.workload.script,
                          [kind](const auto& op) { return op.kind == kind; });
  };
  if (s.workload.mix.scan > 0 || s.workload.records || has(ScriptKind::kScan)) {
    diagnostics->Error(
        kPath, "Redis workload clients do not support scans or records",
        "remove scan and records, or set protocol = \"library\"");
  }
  if (s.workload.mix.merge > 0 || has(ScriptKind::kMerge)) {
    diagnostics->Error(kPath, "Redis workload clients do not support merge",
                       "remove merge, or set protocol = \"library\"");
  }
  if (s.workload.mix.cas > 0 || has(ScriptKind::kCas)) {
    diagnostics->Error(kPath,
                       "Redis does not support compare-and-set by version",
                       "remove cas, or set protocol = \"library\"");
  }
}

void CheckScript(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const WorkloadSpec& w = s.workload;
  if (w.index_at > 0 && !w.records) {
    diagnostics->Error("workload.index_at", "an index requires records",
                       "set records = true");
  }
  if (w.ttl > 0 && w.mix.multi == 0 && w.script.empty() &&
      !DesignOf(s).PutsMayExpire(s)) {
    diagnostics->Error("workload.ttl",
                       "ttl applies only to `multi`, and to library puts in a "
                       "leaderless cluster with lww or abd",
                       "set mix.multi");
  }
  if (w.ttl > 300 * kSecond) {
    diagnostics->Warning("workload.ttl",
                         "the run waits this long for the last value to expire",
                         "choose a time below run.length");
  }
  if (w.ttl % kMillisecond != 0) {
    diagnostics->Error("workload.ttl", "a time to live has a precision of 1ms",
                       "use a whole number of milliseconds");
  }
  std::set<std::uint64_t> ids;
  for (std::size_t i = 0; i < w.script.size(); ++i) {
    const ScriptedOp& op = w.script[i];
    const std::string path = absl::StrCat("workload.script.", i);
    if (!ids.insert(op.id).second) {
      diagnostics->Error(path + ".id",
                         absl::StrCat("duplicate operation id ", op.id),
                         "use a unique id for each operation: it identifies "
                         "the value written");
    }
    if (op.client > w.clients) {
      diagnostics->Error(path + ".client",
                         absl::StrCat("unknown client ", op.client),
                         absl::StrCat("clients are 1 to ", w.clients,
                                      "; raise workload.clients"));
    }
    if (op.key >= w.keys.count) {
      diagnostics->Error(path + ".key", absl::StrCat("unknown key ", op.key),
                         absl::StrCat("keys are 0 to ", w.keys.count - 1,
                                      "; raise workload.keys.count"));
    }
    if (op.kind == ScriptKind::kCas && !DesignOf(s).facts().supports_cas) {
      diagnostics->Error(
          path + ".do",
          absl::StrCat("the ", NameOf(Kv(s).replication.model),
                       " model does not support compare-and-set"),
          "use put, or choose raft or primary_backup");
    }
    if (op.kind == ScriptKind::kScan && !DesignOf(s).facts().has_log) {
      diagnostics->Error(path + ".do",
                         absl::StrCat("the ", NameOf(Kv(s).replication.model),
                                      " model does not support scans"),
                         "use get, or choose raft or primary_backup");
    }
  }
  if (!w.script.empty() && w.operations) {
    diagnostics->Error("workload.operations",
                       "`operations` cannot be combined with a script",
                       "remove `operations` or the script");
  }
}

// Finds parts of the load that would never happen.
void CheckLoadTiming(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const WorkloadSpec& w = s.workload;
  const auto too_late = [&](Nanos at, const std::string& path) {
    if (at <= s.run.length || diagnostics->IsWritten("capsule")) return false;
    const std::string why =
        ", because the load ends at " + DurationText(s.run.length);
    constexpr char kHelp[] = "raise run.length, or choose an earlier time";
    if (absl::StartsWith(path, "workload.script")) {
      diagnostics->Warning(path, "this may never happen" + why, kHelp);
    } else {
      diagnostics->Error(path, "this never happens" + why, kHelp);
    }
    return true;
  };
  too_late(w.index_at, "workload.index_at");
  for (std::size_t i = 0; i < w.script.size(); ++i) {
    if (too_late(w.script[i].at, absl::StrCat("workload.script.", i, ".at")))
      break;
  }
  for (std::size_t i = 0; i < w.changes.size(); ++i) {
    too_late(w.changes[i].at, absl::StrCat("workload.changes.", i, ".at"));
  }
  CheckLoadChanges(s, diagnostics);
}

void CheckMerges(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const WorkloadSpec& w = s.workload;
  const bool regions = !DesignOf(s).facts().has_log &&
                       Kv(s).replication.quorum.scope == QuorumScope::kRegion;
  const bool merges =
      w.mix.merge > 0 || absl::c_any_of(w.script, [](const auto& op) {
        return op.kind == ScriptKind::kMerge;
      });
  if (merges && !regions) {
    diagnostics->Error(
        "workload.mix.merge",
        "merge requires regions that accept writes independently",
        "set merge = 0, or model = \"quorum\" and replication.quorum.scope = "
        "\"region\"");
  }
}

// `--set workload.mix.put=100` looks like a load without reads, but `get` keeps
// its default weight.
void CheckDefaultWeights(const MixSpec& mix, DiagnosticsByPath* diagnostics) {
  std::uint64_t written = mix.total();
  std::vector<Slice> defaults;
  for (const auto& [name, weight] :
       {std::pair("get", mix.get), std::pair("put", mix.put)}) {
    if (diagnostics->IsWritten(absl::StrCat("workload.mix.", name))) continue;
    written -= weight;
    defaults.push_back(name);
  }
  if (written != 100 || defaults.empty()) return;
  diagnostics->Warning(
      "workload.mix",
      absl::StrCat(
          "these weights add up to 100, but the default weight of 50 for ",
          absl::StrJoin(defaults, " and "), " also applies"),
      absl::StrCat("add ", absl::StrJoin(defaults, " = 0, "),
                   " = 0, or another weight"));
}

void CheckMix(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const WorkloadSpec& w = s.workload;
  const MixSpec& mix = w.mix;
  CheckDefaultWeights(mix, diagnostics);
  if (mix.total() == 0) {
    diagnostics->Error("workload.mix", "this mix generates no operations",
                       "set at least one weight above 0");
  }
  if (!DesignOf(s).facts().supports_cas && mix.cas > 0) {
    diagnostics->Error("workload.mix.cas",
                       absl::StrCat("the ", NameOf(Kv(s).replication.model),
                                    " model does not support compare-and-set, "
                                    "which requires consensus per key"),
                       "set cas = 0, or choose raft or primary_backup");
  }
  if (!DesignOf(s).facts().has_log && mix.scan > 0) {
    diagnostics->Error("workload.mix.scan",
                       absl::StrCat("the ", NameOf(Kv(s).replication.model),
                                    " model does not support scans, which "
                                    "require a consistent snapshot"),
                       "set scan = 0, or choose raft or primary_backup");
  }
  if (!DesignOf(s).facts().has_log && w.records) {
    diagnostics->Error("workload.records",
                       absl::StrCat("the ", NameOf(Kv(s).replication.model),
                                    " model supports only string values"),
                       "set records = false, or choose raft or primary_backup");
  }
}

void CheckTransactions(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const WorkloadSpec& w = s.workload;
  const bool transactions =
      w.mix.has_transactions() || absl::c_any_of(w.script, [](const auto& op) {
        return IsTransaction(op.kind);
      });
  if (!transactions) return;
  if (!DesignOf(s).facts().has_log) {
    diagnostics->Error(
        "workload.mix",
        absl::StrCat("the ", NameOf(Kv(s).replication.model),
                     " model does not support transactions, which require a "
                     "total order"),
        "set transfer, multi, pair and lock to 0, or choose raft or "
        "primary_backup");
  }
  const Write level = w.levels.write.kind;
  // `quorum` is the default level of Raft.
  if (level != Write::kDefault && level != Write::kQuorum) {
    diagnostics->Warning(
        "workload.levels.write",
        "transactions ignore this write level: they use the default level",
        "only put, delete and cas test it. With primary_backup, `ack` sets the "
        "default level");
  }
  if (w.through == ClientPath::kResp) {
    diagnostics->Error(
        "workload.mix", "Redis workload clients do not support transactions",
        "set transfer, multi, pair and lock to 0, or protocol = \"library\"");
  }
}

}  // namespace

void CheckWorkload(const Scenario& s, DiagnosticsByPath* diagnostics) {
  const WorkloadSpec& w = s.workload;
  CheckMix(s, diagnostics);
  CheckTransactions(s, diagnostics);
  CheckMerges(s, diagnostics);
  if (w.timeout > s.run.length && w.script.empty() &&
      diagnostics->IsWritten("workload.timeout")) {
    diagnostics->Warning("workload.timeout",
                         "operations may not time out within the run",
                         "keep timeout below run.length");
  }
  const bool changes = !w.changes.empty() || w.day.length > 0;
  if (changes && w.pace.kind == PaceSpec::Kind::kClosed &&
      w.pace.think_time.high == 0) {
    diagnostics->Error(
        w.changes.empty() ? "workload.day" : "workload.changes",
        "the load cannot vary with closed-loop clients that have no think time",
        "set workload.pace = \"open 500/s\", or a think time: \"closed 5ms\"");
  }
  // The load generator makes one step for each hour of the simulated day. A
  // step must last at least a millisecond.
  if (w.day.length > 0 && w.day.length < 24 * kMillisecond) {
    diagnostics->Error("workload.day.length", "the day length is too short",
                       "set \"24ms\" or more, or \"0s\" for no daily curve");
  }
  CheckLoadTiming(s, diagnostics);
  CheckResp(s, diagnostics);
  CheckScript(s, diagnostics);
  CheckWriteLevel(s, diagnostics);
  diagnostics->ErrorUnlessOk("workload.levels.read",
                             DesignOf(s).CheckReadLevel(s));
}

}  // namespace wringer::sim
