// Makes the separately drawn parts of a scenario fit together. Draws nothing.
#include <algorithm>
#include <bit>

#include "sim/systems/kv/design/design.h"
#include "sim/systems/kv/scenario/kv_spec.h"
#include "sim/systems/kv/swarm/draws.h"

namespace wringer::sim::swarm {
namespace {

// True if the model supports the drawn write level with its current options.
bool HasWriteLevel(const Scenario& s) {
  const WriteLevelSpec& level = s.workload.levels.write;
  if (level.kind == WriteLevelSpec::Kind::kDefault) return true;
  if (RequiresSyncedCopies(level) && !SyncsBeforeAck(Kv(s).wal)) return false;
  const Design::WriteLevels levels = DesignOf(s).WriteLevelsOf(s);
  return std::find(levels.begin(), levels.end(), level.kind) != levels.end() &&
         DesignOf(s).CheckWriteLevel(s).ok();
}

void FitLevels(Scenario* s) {
  const Design& design = DesignOf(*s);
  WriteLevelSpec& write = s->workload.levels.write;
  if (!HasWriteLevel(*s)) write = WriteLevelSpec{};
  write.copies = std::min(write.copies, design.ReplicationFactor(*s));
  ReadLevelSpec& read = s->workload.levels.read;
  if (design.CheckReadLevel(*s).ok()) return;
  read = ReadLevelSpec{};
  if (!design.CheckReadLevel(*s).ok()) read.kind = ReadLevelSpec::Kind::kQuorum;
}

void FitClients(Scenario* s) {
  WorkloadSpec& workload = s->workload;
  if (workload.through != ClientPath::kResp) return;
  const auto has_no_command = [](const ScriptedOp& op) {
    return op.kind == ScriptKind::kCas || op.kind == ScriptKind::kScan ||
           op.kind == ScriptKind::kMerge;
  };
  const bool fits = std::none_of(workload.script.begin(), workload.script.end(),
                                 has_no_command);
  if (fits) {
    workload.mix.cas = 0;
    workload.mix.scan = 0;
    workload.mix.merge = 0;
    workload.mix.transfer = 0;
    workload.mix.multi = 0;
    workload.mix.pair = 0;
    workload.mix.lock = 0;
    workload.records = false;
    workload.index_at = 0;
  } else {
    workload.through = ClientPath::kLibrary;
  }
}

// Raises the session limit for loads that need many sessions at once, because
// clients would otherwise evict each other's sessions before using them. With
// transactions over several groups, nodes need sessions too, to end abandoned
// transactions and to move shards.
void FitSessions(Scenario* s) {
  // Clients that do not wait for their answers need one session each. Other
  // clients still evict each other, but a part of their writes succeeds.
  const bool open = s->workload.pace.kind == PaceSpec::Kind::kOpen;
  const std::uint32_t clients = s->workload.clients;
  Kv(s->cluster).sessions =
      std::max(Kv(s->cluster).sessions, open ? clients : clients / 2 + 1);
  if (!s->workload.mix.has_transactions() || Kv(s->cluster).groups < 2) return;
  Kv(s->cluster).sessions =
      std::max(Kv(s->cluster).sessions, clients + 2 * s->cluster.nodes);
}

}  // namespace

void FitLargeState(Scenario* s) {
  if (!HasLargeState(s->workload)) return;
  auto raise = [](auto* option, std::uint64_t least) {
    if (*option != 0) *option = std::max<std::uint64_t>(*option, least);
  };
  raise(&Kv(*s).storage.memory.checkpoint_every, 128 * kKiB);
  // A few dozen tables are enough to fill several levels. A thousand tables
  // test nothing more, and every scan, scrub and merge has to open them.
  constexpr std::uint64_t kMaxTables = 48;
  const WorkloadSpec& load = s->workload;
  const std::uint64_t bytes =
      load.keys.count * (load.values.low + load.values.high) / 2 +
      load.max_value_size.value_or(0);
  const std::uint64_t table = std::bit_ceil(bytes / kMaxTables);
  raise(&Kv(*s).storage.lsm.memtable_bytes, std::max(table, 8 * kKiB));
  raise(&Kv(*s).storage.lsm.table_bytes, table);
  raise(&Kv(*s).storage.lsm.level_bytes, 2 * table);
  // zstd would take most of the time of the run.
  if (load.values.low >= kKiB || load.max_value_size > 0u)
    Kv(*s).storage.lsm.compression = Compression::kNone;
  raise(&Kv(*s).replication.raft.snapshot_every, 200);
  raise(&Kv(*s).replication.raft.snapshot_chunk, 64 * kKiB);
  if (s->disk.device == DiskDevice::kHdd7200) {
    s->disk.device = DiskDevice::kSataSsd;
  }
  if (s->network.profile == NetworkProfile::kFlakyWifi) {
    s->network.profile = NetworkProfile::kWan;
    s->network.quality = QualityOf(s->network.profile);
  }
}

void FitHardDisk(Scenario* s) {
  if (s->disk.device != DiskDevice::kHdd7200) return;
  Kv(*s).storage.lsm.direct_io = false;
  Kv(*s).storage.btree.direct_io = false;
}

void FitDesign(const SwarmOptions& options, Scenario* scenario) {
  if (!options.beyond_tolerance) {
    for (const ReplicationModel model : AllModels()) {
      DesignOf(model).DisableUnsupportedOptions(&Kv(*scenario).replication);
    }
  }
  scenario->workload.mix.merge = 0;  // a design that can merge sets it again
  DesignOf(*scenario).AdaptScenario(scenario);
  FitGroups(scenario);
  FitLevels(scenario);
  FitClients(scenario);
  if (scenario->workload.mix.multi == 0 && scenario->workload.script.empty() &&
      !DesignOf(*scenario).PutsMayExpire(*scenario)) {
    scenario->workload.ttl = 0;
  }
  FitSessions(scenario);
  if (!DesignOf(*scenario).facts().has_log)
    Kv(scenario->cluster).keep_tombstones = 0;
  if (!CanLoseNodes(*scenario)) scenario->run.core = HealedCore::kAll;
}

}  // namespace wringer::sim::swarm
